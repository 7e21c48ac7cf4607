import { expect, test } from '@jest/globals';
import { me, rejectionOf } from '../../support/bench.ts';
import { RegionBench } from '../../support/region-bench.ts';

const ref = { keyspace: 'profiles', key: 'ann' };
const local = { level: 'LOCAL_QUORUM' } as const;
const all = { level: 'ALL' } as const;

test.each([
  ['put', '{"name":"Ann"}', { name: 'Ann', unseen: 1 }],
  ['delete', undefined, { unseen: 1 }],
])(
  'a %s that saw one attempt of a write also removes the other, and nothing else',
  async (_, value, expected) => {
    const bench = new RegionBench();
    await bench.keyspace('profiles', { conflicts: 'MERGE' });
    const [eu, us] = [bench.store('eu'), bench.store('us')];
    const draft = { ...ref, value: '{"draft":"yes"}', idempotencyKey: 'once' };
    bench.isolated.add('us');
    await bench.run(eu.put(me, { ...ref, value: '{"unseen":1}' }, local));
    await bench.run(eu.put(me, draft, local));
    const context = us.contextOf((await bench.run(us.put(me, draft, local))).entry, me);
    await bench.run(bench.clock.sleep(5_000));
    bench.isolated.clear();
    await bench.run(bench.clock.sleep(5_000));
    // This read gives every replica both attempts.
    await bench.run(us.get(me, ref, all));

    const args = { ...ref, context };
    await bench.run(value ? us.put(me, { ...args, value }, all) : us.delete(me, args, all));
    const { entry } = await bench.run(eu.get(me, ref, all));
    expect(entry.live.map((version) => JSON.parse(version.value!))).toEqual([expected]);
  },
);

test('a delete is refused, not ignored, while only an unreachable region has what its context saw', async () => {
  const bench = new RegionBench({ eu: 3, us: 2 });
  await bench.keyspace('profiles', { conflicts: 'MERGE' });
  const [eu, us] = [bench.store('eu'), bench.store('us')];
  bench.isolated.add('us');
  const written = await bench.run(us.put(me, { ...ref, value: '{"draft":"yes"}' }, local));
  const args = { ...ref, context: us.contextOf(written.entry, me) };
  // The three replicas in eu are a majority of all five.
  expect((await rejectionOf(bench.run(eu.delete(me, args, local)))).outcome).toBe('NONE');

  await bench.run(bench.clock.sleep(5_000));
  bench.isolated.clear();
  await bench.run(bench.clock.sleep(5_000));
  await bench.run(eu.delete(me, args, local));
  expect((await bench.run(us.get(me, ref, all))).entry.live).toEqual([]);
});

test('a put keeps the members that it read from one replica, or is refused while that is unreachable', async () => {
  const bench = new RegionBench({ eu: 3 });
  const store = bench.store('eu');
  await bench.run(store.createKeyspace(me, 'profiles', { conflicts: 'MERGE' }));
  const [holder, ...others] = bench.replicas;
  const put = (value: string, level: 'ONE' | 'QUORUM', context?: string) =>
    bench.run(store.put(me, { ...ref, value, context }, { level }));
  for (const replica of others) replica.all('refuse');
  const context = store.contextOf((await put('{"a":1}', 'ONE')).entry, me);
  for (const replica of others) replica.all(undefined);
  holder!.all('refuse');
  const error = await rejectionOf(put('{"a":1,"b":2}', 'QUORUM', context));
  expect([error.code, error.outcome]).toEqual(['QUORUM_UNAVAILABLE', 'NONE']);

  holder!.fate = (call) => (call === 'read' ? undefined : 'refuse');
  await put('{"a":1,"b":2}', 'QUORUM', context);
  holder!.all('refuse');
  const { entry } = await bench.run(store.get(me, ref, { level: 'QUORUM' }));
  expect(JSON.parse(entry.live[0]!.value!)).toEqual({ a: 1, b: 2 });
});
