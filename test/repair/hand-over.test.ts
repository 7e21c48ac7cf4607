import { expect, test } from '@jest/globals';
import { advanceBallot } from '../../src/replication/causality/ballot.ts';
import { ballotOf, emptyCell } from '../../src/replication/causality/cell.ts';
import { finishRound } from '../../src/replication/coordinator/finish-round.ts';
import { handOver } from '../../src/replication/repair/hand-over/hand-over.ts';
import { Bench, me } from '../support/bench.ts';

const clear = (bench, view) =>
  bench.run(
    handOver(view, bench.replicas, { clock: bench.clock, throttle: async () => undefined }),
  );

test('a row is handed over even if a proposer with a higher ballot has died', async () => {
  const bench = new Bench(4);
  const keyspace = await bench.keyspace('locks', { replicationFactor: 3 });
  const write = (value) =>
    bench.run(
      bench.store.put(me, { keyspace: 'locks', key: 'k', value }, { level: 'LINEARIZABLE' }),
    );
  await write('1');
  const primaries = bench.holders(keyspace, 'k');
  const before = primaries.map(({ inner }) => inner.save());
  await write('2');
  const half = bench.held(primaries[0], keyspace, 'k');
  // Simulates a value that only a former primary accepted.
  primaries.forEach(({ inner }, at) => inner.restore(before[at]));
  const holder = bench.replicas.find((replica) => !primaries.includes(replica));
  const { ref } = bench.place(keyspace, 'k');
  const inTime = { deadlineMs: Infinity };
  await holder.inner.swap(ref, { expected: 0n, previous: emptyCell, next: half }, inTime);
  for (const { inner } of primaries)
    await inner.prepare(ref, advanceBallot(ballotOf(half), 1_000), inTime);
  const { deps, cluster } = bench.gateway;
  const settle = (key, above) => finishRound(deps, bench.place(keyspace, key), { above });
  const view = { ...cluster.repairView(keyspace), settle };
  expect(await clear(bench, view)).toEqual([holder.id]);
  expect(await clear(bench, view)).toEqual([]);
  expect(bench.held(holder, keyspace, 'k').siblings).toEqual([]);
});

test('data held only by an old replica reaches all new ones before it is deleted', async () => {
  const bench = new Bench(4);
  const keyspace = await bench.keyspace('carts', { replicationFactor: 3 });
  const primaries = bench.holders(keyspace, 'k');
  const before = primaries.map(({ inner }) => inner.save());
  const what = { keyspace: 'carts', key: 'k', value: '1' };
  await bench.run(bench.store.put(me, what, { level: 'ALL' }));
  const next = bench.held(primaries[0], keyspace, 'k');
  primaries.forEach(({ inner }, at) => inner.restore(before[at]));
  const holder = bench.replicas.find((replica) => !primaries.includes(replica));
  const { ref } = bench.place(keyspace, 'k');
  await holder.inner.swap(
    ref,
    { expected: 0n, previous: emptyCell, next },
    { deadlineMs: Infinity },
  );
  const view = bench.gateway.cluster.repairView(keyspace);
  expect(await clear(bench, view)).toEqual([]);
  expect(bench.held(holder, keyspace, 'k').siblings).toEqual([]);
  for (const primary of primaries) expect(bench.values(primary, keyspace, 'k')).toEqual(['1']);
});

test('identical rows are deleted without being read, even if the primaries hold many more', async () => {
  const bench = new Bench();
  const keyspace = await bench.keyspace('log', { partitioner: 'RANGE' });
  const [holder, ...primaries] = bench.replicas;
  const fill = async (prefix) => {
    const items = Array.from({ length: 150 }, (_, nth) => ({ key: prefix + nth, value: '1' }));
    await bench.run(bench.store.putMany(me, { keyspace: 'log', items }, { level: 'ALL' }));
  };
  await fill('a');
  const before = holder.inner.save();
  for (const prefix of 'bcd') await fill(prefix);
  holder.inner.restore(before);
  const reads = holder.calls('read').length;
  const view = { ...bench.gateway.cluster.repairView(keyspace), primariesOf: () => primaries };
  expect(await clear(bench, view)).toEqual([]);
  expect(bench.held(holder, keyspace, 'a7').siblings).toEqual([]);
  expect(holder.calls('read')).toHaveLength(reads);
});
