import { setImmediate } from 'node:timers/promises';
import { expect, test } from '@jest/globals';
import { repairKey } from '../../src/replication/coordinator/range/range-repair.ts';
import { deadlineIn } from '../../src/base/runtime/deadline.ts';
import { InFlightLimitError } from '../../src/replication/replica/replica.ts';
import { Bench, me, rejectionOf } from '../support/bench.ts';
import { RegionBench } from '../support/region-bench.ts';

// An unhandled rejection fails this test, as it would stop a gateway.
test('a range repair that fails in the first region also handles the failures in the next', async () => {
  const bench = new RegionBench();
  const keyspace = await bench.keyspace('carts');
  const { store, cluster } = bench.gateways.get('eu')!;
  const key = cluster.placeKey(keyspace, 'ann');
  const stored = await bench.run(bench.replica('eu-1').read(key.ref, deadlineIn(bench.clock, 100)));
  const args = { keyspace: 'carts', key: 'ann', value: '1' };
  const { entry } = await bench.run(store.put(me, args, { level: 'ALL' }));
  const replicas = ['eu-1', 'us-1'].map((id) => bench.replica(id));
  for (const replica of replicas) replica.swap = () => Promise.reject(new Error('no connection'));

  const startMs = bench.clock.monotonicMs();
  const repair = repairKey(bench.clock, {
    key,
    cell: entry.cell,
    plan: { need: 4, writeBack: true, startMs, deadlineMs: startMs + 1_000 },
    behind: replicas.map((replica) => ({ replica, stored })),
    needed: replicas.map(({ id, region }) => ({ region, replicas: [id], need: 1 })),
  });
  expect(await bench.run(repair)).toEqual({ isSettled: false, repaired: [] });
  await setImmediate();
});

test('a range whose write-back the gateway has no room for is overloaded, not late', async () => {
  const bench = new Bench(3);
  const keyspace = await bench.keyspace('c', {});
  const [, ...lagging] = bench.holders(keyspace, 'k');
  const write = { keyspace: 'c', key: 'k', overwrite: true };
  await bench.run(bench.store.put(me, { ...write, value: '1' }, { level: 'ALL' }));
  for (const replica of lagging) replica.swap = () => Promise.reject(new InFlightLimitError());
  await bench.run(bench.store.put(me, { ...write, value: '2' }, { level: 'ONE' }));
  const range = bench.store.range(me, { keyspace: 'c', first: 5 }, { level: 'ALL' });
  expect(await rejectionOf(bench.run(range))).toMatchObject({ code: 'OVERLOADED' });
});

test('a range reports the replica that it repairs on its second attempt', async () => {
  const bench = new Bench(3);
  const keyspace = await bench.keyspace('c', {});
  const lagging = bench.holders(keyspace, 'k')[2];
  const write = { keyspace: 'c', key: 'k', overwrite: true };
  await bench.run(bench.store.put(me, { ...write, value: '1' }, { level: 'ALL' }));
  const swap = lagging.swap.bind(lagging);
  let refusals = Infinity;
  lagging.swap = (...args) =>
    refusals-- > 0 ? Promise.reject(new InFlightLimitError()) : swap(...args);
  await bench.run(bench.store.put(me, { ...write, value: '2' }, { level: 'QUORUM' }));
  refusals = 1;
  const range = bench.store.range(me, { keyspace: 'c', first: 5 }, { level: 'ALL' });
  expect((await bench.run(range)).receipt).toMatchObject({ stale: 1, repaired: 1 });
});
