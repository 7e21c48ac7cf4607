import { expect, test } from '@jest/globals';
import { formatReceipt } from '../../src/app/cli/data/entry-format.ts';
import { me, statuses, threeHolders } from '../support/bench.ts';
import { RegionBench } from '../support/region-bench.ts';

const ref = { keyspace: 'carts', key: 'ann' };
const requests = {
  get: (store, options) => store.get(me, ref, options),
  getMany: (store, options) =>
    store.getMany(me, { keyspace: 'carts', keys: ['ann', 'bob'] }, options),
  range: (store, options) => store.range(me, { keyspace: 'carts', first: 10 }, options),
  put: (store, options) => store.put(me, { ...ref, value: '1' }, options),
  'failed CAS': (store) =>
    store.compareAndSet(me, { ...ref, value: '2', expect: { absent: true } }, {}),
};

test.each([
  ['get', 'ONE', {}],
  ['get', 'QUORUM', {}],
  ['get', 'LINEARIZABLE', {}],
  ['getMany', 'QUORUM', {}],
  ['range', 'ONE', {}],
  ['range', 'QUORUM', {}],
  ['put', 'ONE', {}],
  ['put', 'QUORUM', { conflicts: 'LAST_WRITE_WINS' }],
  ['put', 'LINEARIZABLE', {}],
  ['failed CAS', 'LINEARIZABLE', {}],
  ['failed CAS', 'LINEARIZABLE', { replication: 'LEADER' }],
])('the receipt of %s at %s shows a dead replica as DOWN (%j)', async (name, level, settings) => {
  const { bench, holders } = await threeHolders('ann', settings);
  await bench.run(
    requests.put(bench.store, { level: settings.conflicts ? 'ALL' : 'LINEARIZABLE' }),
  );
  const dead = holders[2];
  dead.all('down');
  await bench.run(bench.store.cluster().checkHealth());
  const { receipt } = await bench.run(requests[name](bench.store, { level }));
  expect(receipt.replicas.filter(({ status }) => status === 'DOWN')).toMatchObject([
    { replica: dead.id, reason: expect.stringContaining('connection refused') },
  ]);
  expect(formatReceipt(receipt)).toContain(`(${dead.id} is down)`);
});

test('a healthy replica that was not needed has no reason, and one under repair has', async () => {
  const { bench, holders } = await threeHolders('ann');
  bench.gateway.cluster.replica(holders[1].id).setStatus({ status: 'repairing', cause: 'empty' });
  const { receipt } = await bench.run(requests.get(bench.store, { level: 'ONE' }));
  expect(receipt.replicas.map(({ status, reason }) => [status, reason])).toEqual([
    ['OK', undefined],
    ['NOT_ASKED', undefined],
    ['NOT_ASKED', expect.stringContaining('being repaired')],
  ]);
  expect(formatReceipt(receipt)).not.toContain('(');
});

test('a local read shows a dead replica of another region', async () => {
  const bench = new RegionBench();
  await bench.keyspace('carts');
  const store = bench.store('eu');
  bench.replica('us-1').all('down');
  await bench.run(store.cluster().checkHealth());
  const { receipt } = await bench.run(requests.get(store, { level: 'LOCAL_QUORUM' }));
  expect(statuses(receipt.replicas)).toMatchObject({ 'us-1': 'DOWN', 'us-2': 'NOT_ASKED' });
});
