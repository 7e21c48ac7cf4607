import { expect, test } from '@jest/globals';
import { join } from '../../src/replication/causality/cell.ts';
import { MergeHistory } from '../../src/data/feed/dedup/merge-history.ts';
import { FeedMemory } from '../../src/data/feed/feed-memory.ts';

const replicas = ['r1', 'r2', 'r3'];
const writes = (actor, count) =>
  Array.from({ length: count }, (_, n) => ({
    siblings: [
      { dot: { actor, counter: n + 1 }, writeId: actor + n, writtenAtUs: n + 1, value: '1' },
    ],
    context: new Map([[actor, n + 1]]),
  }));

function start(maxBytes = Infinity) {
  const memory = new FeedMemory(maxBytes);
  const history = new MergeHistory({
    join,
    isLww: false,
    holders: () => replicas,
    sinceUs: 0,
    memory,
  });
  return { memory, add: (replica, cell, latest?) => history.add(replica, 'k', cell, latest) };
}

test('a burst of one writer needs no gap however late a replica is, and keeps no memory', () => {
  const { memory, add } = start();
  for (const replica of replicas)
    for (const cell of writes('a', 100)) expect(add(replica, cell)).toBeDefined();
  expect(memory.bytes).toBe(0);
});

test.each([
  [3, 4],
  [100, undefined],
])('a write that is concurrent with %i others adds %s states', (count, added) => {
  const { add } = start();
  for (const cell of writes('a', count)) add('r1', cell);
  expect(add('r3', writes('b', 1)[0])?.length).toBe(added);
});

test('after an eviction, only a report that is behind needs a gap', async () => {
  const { memory, add } = start(1);
  const [first, latest] = writes('a', 2);
  add('r1', latest);
  await Promise.resolve();
  expect(memory.bytes).toBe(0);
  expect(add('r2', first, latest)).toBeUndefined();
  expect(add('r3', latest, latest)).toEqual([latest]);
});
