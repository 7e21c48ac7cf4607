import { afterEach, expect, jest, test } from '@jest/globals';
import { DocumentEditor } from '../../src/replication/merging/editor.ts';
import { Bench, me, mintMs, rejectionOf } from '../support/bench.ts';

afterEach(() => jest.restoreAllMocks());

/** Makes each edit take longer than a time slice. Returns the number of edits in each turn of the event loop. */
function countEdits(clock) {
  const perTurn = [0];
  const [now, endOfTick] = [clock.monotonicMs.bind(clock), clock.endOfTick.bind(clock)];
  const { place } = DocumentEditor.prototype;
  let spentMs = 0;
  clock.monotonicMs = () => now() + spentMs;
  clock.endOfTick = (task) => endOfTick(() => (perTurn.push(0), task()));
  jest.spyOn(DocumentEditor.prototype, 'place').mockImplementation(function (...args) {
    spentMs += 30;
    perTurn[perTurn.length - 1] += 1;
    return place.apply(this, args);
  });
  return perTurn;
}

const onlyConsensus = { minimumWriteLevel: 'LINEARIZABLE', defaultWriteLevel: 'LINEARIZABLE' };

test.each([
  ['a quorum', {}, 'QUORUM'],
  ['consensus', {}, 'LINEARIZABLE'],
  ['consensus with kept promises', onlyConsensus, 'LINEARIZABLE'],
  ['a leader', { replication: 'LEADER' }, 'LINEARIZABLE'],
])('concurrent edits of large documents by %s take turns', async (_, settings, level) => {
  const bench = new Bench();
  await bench.keyspace('docs', { conflicts: 'MERGE', ...settings });
  const options = { level, timeoutMs: 10_000 };
  const keys = ['a', 'b', 'c'];
  const value = JSON.stringify({ text: 'x'.repeat(150_000) });
  for (const key of keys)
    await bench.run(bench.store.put(me, { keyspace: 'docs', key, value }, options));
  const perTurn = countEdits(bench.clock);
  // The second gateway has seen none of the documents.
  for (const [name, { store }] of Object.entries({
    warm: bench.gateway,
    cold: bench.addGateway(),
  })) {
    const updates = [...keys, ...keys, ...keys, ...keys].map((key, n) => {
      const changes = [{ kind: 'set', path: `/${name}${n}`, value: '1' }];
      return store.update(me, { keyspace: 'docs', key, changes }, options);
    });
    await bench.run(Promise.all(updates));
  }
  expect(Math.max(...perTurn)).toBe(1);
  const { entry } = await bench.run(bench.store.get(me, { keyspace: 'docs', key: 'a' }, options));
  expect(Object.keys(JSON.parse(entry.live[0].value))).toHaveLength(1 + 2 * 4);
});

/** Prepares an update whose merge takes 2.5 times the time limit of a replica, and moves the clock by itself. */
async function prepareLongMerge(timeoutMs) {
  const bench = new Bench();
  const keyspace = await bench.keyspace('docs', { conflicts: 'MERGE' });
  const { place } = DocumentEditor.prototype;
  const spy = jest.spyOn(DocumentEditor.prototype, 'place').mockImplementation(function* (...args) {
    bench.clock.pass(mintMs / 2);
    yield;
    yield* place.apply(this, args);
  });
  const value = JSON.stringify('x'.repeat(10_000));
  const changes = [...'abcde'].map((name) => ({ kind: 'set', path: `/${name}`, value }));
  const request = { keyspace: 'docs', key: 'k', changes };
  const update = () => bench.store.update(me, request, { level: 'ALL', timeoutMs });
  const versions = () => bench.replicas.map((one) => bench.values(one, keyspace, 'k').length);
  return { bench, update, versions, edits: spy.mock.calls };
}

test('a merge that outlasts the time limit of a replica runs once and is stored', async () => {
  const { update, versions, edits } = await prepareLongMerge(10_000);
  await update();
  expect([versions(), edits.length]).toEqual([[1, 1, 1], 5]);
});

test('a merge that outlasts the request writes nothing, and the error says so', async () => {
  const { bench, update, versions } = await prepareLongMerge(1.5 * mintMs);
  expect(await rejectionOf(update())).toMatchObject({ code: 'OVERLOADED', outcome: 'NONE' });
  await bench.quiet();
  expect(versions()).toEqual([0, 0, 0]);
});

test('writes that wait for long merges of their key are each merged once', async () => {
  const { update, edits } = await prepareLongMerge(30_000);
  const writers = 6;
  await Promise.all(Array.from({ length: writers }, update));
  expect(edits.length / 5).toBe(writers);
});
