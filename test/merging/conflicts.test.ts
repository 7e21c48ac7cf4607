import { expect, test } from '@jest/globals';
import { filterConflicts } from '../../src/data/feed/conflicts.ts';
import { Bench, me } from '../support/bench.ts';
import { createMemoryStore } from '../support/memory-store.ts';

const keyspace = 'whole';

test('conflicts pages through conflicting keys and omits resolved ones', async () => {
  const bench = new Bench();
  await bench.keyspace(keyspace);
  const put = (key: string, value: string, context?: string) =>
    bench.run(bench.store.put(me, { keyspace, key, value, context }, {}));
  for (const key of ['a', 'b', 'c', 'd', 'e']) await put(key, '1');
  // Writing the same value again is not a conflict.
  await put('c', '1');
  for (const key of ['b', 'd', 'e']) await put(key, '2');
  const find = (more = {}) => bench.run(bench.store.conflicts(me, { keyspace, ...more }, {}));
  const keysOf = ({ edges }: Awaited<ReturnType<typeof find>>) =>
    edges.map(({ entry }) => entry.key);
  const all = await find();
  expect([keysOf(all), all.hasNextPage]).toEqual([['b', 'd', 'e'], false]);
  const first = await find({ first: 2 });
  expect([keysOf(first), first.hasNextPage]).toEqual([['b', 'd'], true]);
  expect(keysOf(await find({ first: 2, after: first.endCursor }))).toEqual(['e']);
  expect(keysOf(await find({ prefix: 'd' }))).toEqual(['d']);
  const bare = bench.store.conflicts(me, { keyspace, omitValues: true }, {});
  expect(keysOf(await bench.run(bare))).toEqual(['b', 'd', 'e']);
  await put('d', '3', bench.store.contextOf(all.edges[1]!.entry));
  expect(keysOf(await find())).toEqual(['b', 'e']);
});

test('a conflicts subscription reports a new conflict, and its resolution once', async () => {
  const { store, feed } = createMemoryStore();
  const at = { keyspace: 'demo', key: 'k' };
  const caller = { tenant: 'demo' };
  const events = filterConflicts(await feed.subscribe(caller, { keyspace: 'demo' }));
  const reported = async () => {
    const { value } = await events.next();
    return value.entry?.live.map(({ value: text }: { value: string }) => text) ?? value.__typename;
  };
  expect(await reported()).toBe('FeedBookmark');
  await store.put(caller, { ...at, value: '1' }, {});
  const { entry } = await store.put(caller, { ...at, value: '2' }, {});
  const context = store.contextOf(entry);
  await store.put(caller, { ...at, value: '3', context }, {});
  await store.put(caller, { ...at, value: '4' }, {});
  expect(await reported()).toEqual(['2', '1']);
  expect(await reported()).toEqual(['3']);
  expect(await reported()).toEqual(['4', '3']);
  const last = events.next();
  await events.return!();
  expect((await last).done).toBe(true);
});

test('the end of a conflict is reported however many other keys are in conflict', async () => {
  const keyspace = { conflicts: 'SIBLINGS' };
  const change = (key, ...values) => ({
    __typename: 'EntryChanged',
    entry: { keyspace, key, live: values.map((value) => ({ value })) },
  });
  const keys = Array.from({ length: 12_000 }, (_, index) => `k${index}`);
  const others = keys.map((key) => change(`other ${key}`, '1'));
  async function* changes() {
    yield* keys.map((key) => change(key, '1', '2'));
    yield* [...others, ...keys.map((key) => change(key, '3'))];
  }
  const events = await Array.fromAsync(filterConflicts(changes()));
  const ended = events.filter(({ entry }) => entry.live[0].value === '3');
  expect(ended.map(({ entry }) => entry.key)).toEqual(keys);
  expect(events.length - 2 * keys.length).toBeLessThan(others.length / 100);
});
