import { expect, test } from '@jest/globals';
import { ballotTimeUs } from '../../src/replication/causality/ballot.ts';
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

function start(maxBytes = Infinity, sinceUs = 0) {
  const memory = new FeedMemory(maxBytes);
  const history = new MergeHistory({
    join,
    isLww: false,
    holders: () => replicas,
    sinceUs,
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

const oldUs = ballotTimeUs(1);
const [startUs, newUs] = [oldUs + 1e6, oldUs + 2e6];

function stateOf(actor, counter, seen, more = {}) {
  const past = new Map(Object.entries(seen));
  const version = {
    dot: { actor, counter },
    writeId: actor + counter,
    writtenAtUs: newUs,
    value: '1',
    past,
  };
  return { siblings: [{ ...version, ...more }], context: new Map([...past, [actor, counter]]) };
}

test.each([
  ['a write', { a: oldUs }, stateOf('a', newUs, { a: oldUs })],
  [
    'a batch',
    { a: oldUs },
    stateOf('a', newUs + 1, { a: newUs }, { overtook: ['w'], overtookAt: [newUs, oldUs] }),
  ],
  ['a round', { pi: 1 }, stateOf('pi', 2, {}, { lineage: [1, 0] })],
])(
  'if %s replaces an unreported write, only a state that lacks that one needs a gap, once',
  (_name, old, successor) => {
    const gapsFor = (seen) => {
      const { add } = start(Infinity, startUs);
      add('r1', successor);
      return [0, 1].map((n) => add('r3', stateOf('b', newUs + n, seen)) === undefined);
    };
    expect(gapsFor({})).toEqual([true, false]);
    expect(gapsFor(old)).toEqual([false, false]);
  },
);
