import { describe, expect, test } from '@jest/globals';
import { MemoryGossipTable } from '../support/memory-replica/memory-gossip-table.ts';
import { silentLog } from '../../src/base/runtime/log.ts';
import { LoadMeter } from '../../src/data/topology/load/load-meter.ts';
import { RangeBalancer } from '../../src/data/topology/load/range-balancer.ts';
import { RangeSizes } from '../../src/data/topology/load/range-sizes.ts';
import { Bench, me } from '../support/bench.ts';

const letters = [...'abcdefghijklmnopqrstuvwxyzABCDEF'];

/** Sets up two gateways, six replicas and a keyspace with one range. */
async function world(ranges) {
  const settings = { automatic: true, splitMegabytes: 1, splitRequestsPerSecond: 20, ...ranges };
  const tables = [];
  const topology = { share: 1, gateway: 'b', ranges: settings, gossipTables: () => tables };
  const bench = new Bench(6, undefined, undefined, topology);
  tables.push(new MemoryGossipTable(bench.clock));
  bench.addGateway();
  for (const gateway of bench.gateways) await bench.run(gateway.topology.manager.initialize());
  await bench.keyspace('log', { partitioner: 'RANGE' });
  const desk = bench.gateway.topology.administration.ranges;
  const list = () => bench.run(desk.list({ tenant: 'acme', keyspace: 'log' }));
  const put = (key, value) =>
    bench.run(bench.store.put(me, { keyspace: 'log', key, value }, { level: 'ONE' }));
  return { bench, list, put };
}

/** Reads all keys through both gateways at about `perSecond`. */
async function busy({ bench }, seconds, perSecond) {
  for (let second = 0; second < seconds; second += 1) {
    const reads = Array.from({ length: perSecond }, (_, nth) =>
      bench.gateways[nth % 2].store.get(
        me,
        { keyspace: 'log', key: letters[(nth * 7 + second) % letters.length] },
        { level: 'ONE' },
      ),
    );
    await bench.run(Promise.all(reads));
    await bench.clock.advance(1_000);
  }
}

describe('automatic balancing', () => {
  test('splits a busy range and moves its halves apart', async () => {
    const world1 = await world();
    const { bench, list, put } = world1;
    for (const letter of letters) await put(letter, '1');
    await busy(world1, 130, 30);
    const ranges = await list();
    expect(ranges.length).toBeGreaterThan(1);
    expect(ranges.length).toBeLessThan(5);
    expect(new Set(ranges.map(({ replicas }) => replicas.toSorted().join())).size).toBeGreaterThan(
      1,
    );
    for (const { requestsPerSecond } of ranges) expect(requestsPerSecond).toBeGreaterThan(4);
    const { epoch } = bench.gateway.cluster.topology;
    await busy(world1, 30, 30);
    expect(bench.gateway.cluster.topology.epoch).toBe(epoch);
    for (const letter of letters) {
      const at = { keyspace: 'log', key: letter };
      const { entry } = await bench.run(bench.gateways[1].store.get(me, at, { level: 'ALL' }));
      expect(entry.live).toHaveLength(1);
    }
  }, 120_000);

  test('does not split for load when keys only increase', async () => {
    const { bench, list } = await world();
    for (let second = 0; second < 100; second += 1) {
      const reads = Array.from({ length: 30 }, (_, nth) =>
        bench.gateways[nth % 2].store.get(
          me,
          { keyspace: 'log', key: `${1e6 + 30 * second + nth}` },
          { level: 'ONE' },
        ),
      );
      await bench.run(Promise.all(reads));
      await bench.clock.advance(1_000);
    }
    const [only, ...others] = await list();
    expect(only.requestsPerSecond).toBeGreaterThan(20);
    expect(others).toEqual([]);
  }, 60_000);

  test('splits a large range in the middle', async () => {
    const { bench, list, put } = await world();
    const value = JSON.stringify('x'.repeat(50_000));
    for (const letter of letters) await put(letter, value);
    await bench.clock.advance(400_000);
    const ranges = await list();
    expect(ranges).toHaveLength(2);
    expect(ranges[0].bytes / ranges[1].bytes).toBeCloseTo(1, 0);
  }, 60_000);

  test('merges automatic splits after an idle hour, but not manual ones', async () => {
    const { bench, list } = await world({ automatic: false });
    const { cluster, directory, topology } = bench.gateway;
    const { ranges } = topology.administration;
    const log = { tenant: 'acme', keyspace: 'log' };
    await bench.run(ranges.split(log, 'd'));
    await bench.run(ranges.split(log, 'm', true));
    let minutes = 0;
    const clock = { ...bench.clock, monotonicMs: () => minutes * 60_000, nowMs: () => 0 };
    const judge = new RangeBalancer({
      ...{ clock, log: silentLog, cluster, directory, ranges, manager: topology.manager },
      ...{ owner: 'judge', meter: new LoadMeter(), hotModels: { observe: async () => {} } },
      sizes: new RangeSizes({ clock: bench.clock, cluster }),
      loadReports: { publish: async () => {}, collect: async () => new Map() },
      settings: { automatic: true, splitMegabytes: 1, splitRequestsPerSecond: 20 },
    });
    for (; minutes < 59; minutes += 1) await bench.run(judge.pass());
    expect(await list()).toHaveLength(3);
    for (; minutes < 65; minutes += 1) await bench.run(judge.pass());
    expect((await list()).map(({ from }) => from)).toEqual(['', 'd']);
  }, 60_000);

  test('spreads a large model over a cluster that grows from 3 to 12 replicas', async () => {
    const ids = Array.from({ length: 12 }, (_, nth) => `replica-${nth + 1}`);
    const ranges = { automatic: true, splitMegabytes: 1, splitRequestsPerSecond: 2_000 };
    const options = { share: 1, gateway: 'b', ranges, initialMembers: ids.slice(0, 3) };
    const bench = new Bench(12, undefined, undefined, options);
    const { manager, administration } = bench.gateway.topology;
    await bench.run(manager.initialize());
    const keyspace = await bench.keyspace('log', { partitioner: 'RANGE' });
    const keys = Array.from({ length: 200 }, (_, nth) => `${1e6 + nth}`);
    const value = JSON.stringify('x'.repeat(20_000));
    for (const key of keys)
      await bench.run(bench.store.put(me, { keyspace: 'log', key, value }, {}));
    await bench.clock.advance(20_000);
    expect(manager.current.ranges).toBeUndefined();
    const request = { add: ids.slice(3), remove: [], replace: [], acceptLoss: false };
    const plan = await bench.run(administration.plan(request));
    await bench.run(administration.commit(plan.id));
    // It takes at most 75 seconds from one automatic move to the next.
    for (let epoch = 0, rounds = 0; epoch !== manager.current.epoch; rounds += 1) {
      expect(rounds).toBeLessThan(8);
      ({ epoch } = manager.current);
      await bench.clock.advance(100_000);
    }
    const counts = bench.replicas.map((replica) => {
      const cells = replica.inner.snapshot();
      return keys.filter((key) => cells.get(`acme\0${keyspace.storageName}\0${key}`)?.digest)
        .length;
    });
    expect(counts.reduce((sum, count) => sum + count)).toBe(600);
    expect(Math.max(...counts)).toBeLessThanOrEqual(1.3 * 50);
    const { replicas } = await bench.run(administration.ranges.storage({ search: '', first: 0 }));
    for (const { id, bytes } of replicas)
      expect(Math.abs(bytes / 20_300 - counts[ids.indexOf(id)])).toBeLessThan(2);
  }, 120_000);

  test('advises another partitioner at every gateway when a last range stays hot', async () => {
    const { bench } = await world({ splitRequestsPerSecond: 2 });
    const model = { fields: [], objects: {} };
    await bench.run(
      bench.gateway.directory.changeForPush('acme', 'log', (record) => ({
        ...{ ...record, version: record.version + 1, settings: { ...record.settings, model } },
      })),
    );
    const adviceAt = async ({ store }) => (await bench.run(store.cluster().checkHealth())).advice;
    for (let step = 0; step < 34; step += 1) {
      if (step === 20) expect(await adviceAt(bench.gateway)).toEqual([]);
      const read = (nth) =>
        bench.store.get(me, { keyspace: 'log', key: `${1e6 + 30 * step + nth}` }, {});
      await bench.run(Promise.all(Array.from({ length: 30 }, (_, nth) => read(nth))));
      await bench.clock.advance(10_000);
    }
    for (const gateway of bench.gateways)
      expect(await adviceAt(gateway)).toEqual([
        { text: expect.stringMatching(/model log of tenant "acme" stays hot.*CONSISTENT_HASH/) },
      ]);
  }, 120_000);

  test('does nothing when disabled', async () => {
    const world1 = await world({ automatic: false });
    await busy(world1, 40, 40);
    expect(await world1.list()).toHaveLength(1);
  }, 60_000);
});
