import { describe, expect, jest, test } from '@jest/globals';
import { measureKeyspaces } from '../../src/data/topology/keyspace-sizes.ts';
import { withAutomaticEdits } from '../../src/data/topology/load/automatic-edits.ts';
import { weightOf } from '../../src/data/topology/load/split-key.ts';
import { moveTo, rangesIn } from '../../src/data/topology/range-edits.ts';
import { ringPositions } from '../../src/replication/placement/range-points.ts';
import { Bench, me } from '../support/bench.ts';

const times = (length, make) => Array.from({ length }, (_, nth) => make(nth));
const names = (count) => times(count, (nth) => `replica-${nth + 1}`);
const nothing = { add: [], remove: [], replace: [], acceptLoss: false };

async function world(replicas, members, automatic = false) {
  const ranges = { automatic, splitMegabytes: 1, splitRequestsPerSecond: 20 };
  const options = { share: 1, gateway: 'g', initialMembers: names(members), ranges };
  const bench = new Bench(replicas, undefined, undefined, options);
  const { topology, store } = bench.gateway;
  await bench.run(topology.manager.initialize());
  const fill = async (tenant, name, keys, settings = { partitioner: 'RANGE' }) => {
    const keyspace = await bench.run(store.createKeyspace({ tenant }, name, settings));
    const put = (nth) =>
      store.put({ tenant }, { keyspace: name, key: `k${nth}`, value: '1' }, { level: 'ALL' });
    await bench.run(Promise.all(times(keys, put)));
    return keyspace;
  };
  const samplers = bench.replicas.map((replica) => jest.spyOn(replica.inner, 'sampleSizes'));
  return { bench, fill, samplers, ...topology };
}

test('an idle cluster lists the keyspaces once in five minutes, and asks only their holders', async () => {
  const { bench, fill, samplers } = await world(6, 6, true);
  const { cluster, directory } = bench.gateway;
  const keyspaces = [];
  for (let nth = 0; nth < 20; nth += 1) keyspaces.push(await fill(`t${nth}`, 'notes', 1));
  const listings = jest.spyOn(directory, 'all');
  await bench.clock.advance(60_000);
  expect(listings).toHaveBeenCalledTimes(1);
  for (const [index, { mock }] of samplers.entries()) {
    const held = keyspaces.filter((keyspace) =>
      cluster.placeScan(keyspace).groups[0].includes(`replica-${index + 1}`),
    );
    expect(mock.calls.length).toBeLessThanOrEqual(4);
    const asked = new Set(mock.calls.flat(2).map(({ tenant }) => tenant));
    asked.delete('$system');
    expect([...asked].sort()).toEqual(held.map(({ tenant }) => tenant).sort());
  }
});

test('nothing is sampled or metered while every replica holds every key', async () => {
  const { bench, fill, samplers, gossip, administration } = await world(3, 3, true);
  const exchanges = jest.spyOn(gossip, 'exchange');
  await fill('acme', 'log', 300);
  await bench.clock.advance(25_000);
  expect(samplers.flatMap(({ mock }) => mock.calls)).toEqual([]);
  const published = exchanges.mock.calls.flatMap(([, { publish = [] }]) => publish);
  expect(published.map(([key]) => key)).not.toContain('$range-loads');
  const [range] = await bench.run(administration.ranges.list());
  expect(range).toMatchObject({ bytes: expect.any(Number), requestsPerSecond: undefined });
});

test('samples estimate the keys of hashed and ranged keyspaces, without a replica that is down', async () => {
  const { bench, fill } = await world(5, 5);
  const { cluster } = bench.gateway;
  // It is so much larger that the others get only small samples.
  const large = await bench.keyspace('large');
  const value = JSON.stringify('x'.repeat(200_000));
  for (let nth = 0; nth < 100; nth += 1)
    await bench.run(bench.store.put(me, { keyspace: 'large', key: `${nth}`, value }, {}));
  const keyspaces = [large];
  for (const partitioner of ['RANGE', 'CONSISTENT_HASH', 'MODULO_HASH'])
    keyspaces.push(await fill('acme', partitioner.toLowerCase(), 200, { partitioner }));
  bench.replica('replica-2').all('down');
  const measured = await bench.run(
    measureKeyspaces({ clock: bench.clock, cluster, start: 4e9 }, keyspaces),
  );
  expect(weightOf(measured.get(large).samples) / 2e7).toBeCloseTo(1, 0.5);
  for (const keyspace of keyspaces.slice(1)) {
    const { samples, gaps } = measured.get(keyspace);
    expect(gaps).toEqual([]);
    expect(Math.abs(Math.log(samples[0].keys / 200))).toBeLessThan(0.4);
  }
});

test('only the ranges without a live holder have no size', async () => {
  const { bench, fill, administration } = await world(5, 5);
  const splitKeys = times(9, (nth) => `k${nth + 1}`);
  const keyspace = await fill('acme', 'log', 10, {
    partitioner: 'RANGE',
    splitKeys,
    replicationFactor: 1,
  });
  const [lost] = bench.holders(keyspace, 'k5');
  lost.all('down');
  const ranges = await bench.run(administration.ranges.list());
  const isLost = ranges.map(({ replicas }) => replicas[0] === lost.id);
  expect(new Set(isLost).size).toBe(2);
  expect(ranges.map(({ bytes }) => !(bytes > 0))).toEqual(isLost);
  const storage = await bench.run(administration.ranges.storage({ search: 'cm', first: 5 }));
  expect(storage).toMatchObject({ isComplete: false, tenants: [{ name: 'acme', bytes: null }] });
});

test('a plan takes a few statements however many keyspaces there are', async () => {
  const { bench, fill, samplers, administration } = await world(5, 3);
  for (let nth = 0; nth < 20; nth += 1) await fill(`t${nth}`, 'notes', 5);
  const counters = bench.replicas.map((replica) => jest.spyOn(replica.inner, 'bucketDigests'));
  const plan = await bench.run(administration.plan({ ...nothing, add: names(5).slice(3) }));
  expect(Math.max(...samplers.map(({ mock }) => mock.calls.length))).toBeLessThanOrEqual(4);
  expect(counters.flatMap(({ mock }) => mock.calls)).toEqual([]);
  // The rest are system records.
  expect(plan.keys).toBeGreaterThanOrEqual(300);
  expect(plan.keys).toBeLessThan(400);
  expect(plan.replicas.filter(({ keysAfter }) => keysAfter > 20)).toHaveLength(5);
});

describe('an automatic move that is stuck on a lost replica', () => {
  test.each(['FILL', 'JOINT', 'NEW'])('gives way in %s to its replacement', async (stage) => {
    const { bench, fill, manager, administration } = await world(6, 5);
    const keyspace = await fill('acme', 'log', 20);
    const holders = () => bench.holders(keyspace, 'k0').map(({ id }) => id);
    const before = holders();
    const { point } = ringPositions(manager.current.members, 3).find(
      ({ primaries }) => primaries.filter((id) => before.includes(id)).join() === before[0],
    );
    const edits = new Map([[keyspace, moveTo(rangesIn({}, keyspace), '', point, 'balancer')]]);
    await bench.run(manager.change((record) => withAutomaticEdits(record, edits)));
    while (manager.current.change.stage !== stage) await bench.clock.advance(100);
    await bench.run(bench.store.put(me, { keyspace: 'log', key: 'late', value: '1' }, {}));
    bench.replica(before[0]).all('down');
    await bench.clock.advance(10_000);
    expect(manager.current.change.stage).toBe(stage);
    const replace = [{ old: before[0], new: 'replica-6' }];
    const plan = await bench.run(administration.plan({ ...nothing, replace, acceptLoss: true }));
    await bench.run(administration.commit(plan.id));
    for (let second = 0; second < 60 && manager.current.change; second += 1)
      await bench.clock.advance(1_000);
    expect(manager.current.change).toBeUndefined();
    for (const key of ['late', ...times(20, (nth) => `k${nth}`)]) {
      const storing = bench.replicas.filter(
        (replica) => replica.id !== before[0] && bench.values(replica, keyspace, key).length > 0,
      );
      expect(storing.map(({ id }) => id)).toEqual(holders().sort());
    }
  });
});
