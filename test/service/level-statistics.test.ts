import { levelStatisticsOf } from '../../src/api/graphql/resolvers/level-statistics.ts';
import { maxLevelRows } from '../../src/base/runtime/level-statistics.ts';
import { createMetrics } from '../../src/base/runtime/metrics.ts';
import { me } from '../support/bench.ts';
import { RegionBench, roundTripMs } from '../support/region-bench.ts';

const keys = ['a', 'b', 'c', 'd'];

/** Writes in `us` and reads in `eu`, whose one replica lags. A quorum is two of three. */
async function setUp(settings = {}) {
  const bench = new RegionBench({ eu: 1, us: 2 });
  const keyspace = await bench.keyspace('carts', settings);
  const gateway = bench.gateways.get('eu')!;
  const settle = () => bench.run(bench.clock.sleep(5 * roundTripMs));
  return {
    bench,
    keyspace,
    gateway,
    settle,
    get: (key, options) => bench.run(gateway.store.get(me, { keyspace: 'carts', key }, options)),
    put: (key, level = 'QUORUM') =>
      bench.run(bench.store('us').put(me, { keyspace: 'carts', key, value: '1' }, { level })),
    async lagging(write) {
      bench.isolated.add('eu');
      const result = await write();
      await settle();
      bench.isolated.clear();
      return result;
    },
    async row(operation, level) {
      await settle();
      return levelStatisticsOf(keyspace, gateway.deps).find(
        (row) => row.operation === operation && row.level === level,
      );
    },
  };
}

describe('level statistics', () => {
  it.each(['SIBLINGS', 'LAST_WRITE_WINS'])(
    'show stale reads at ONE and none at QUORUM with a lagging replica (%s)',
    async (conflicts) => {
      const { get, put, lagging, row, settle } = await setUp({ conflicts });
      await put('current', 'ALL');
      await lagging(async () => {
        for (const key of keys) await put(key);
      });
      await settle();
      for (const key of ['a', 'current']) await get(key, { level: 'ONE' });
      for (const key of ['c', 'd']) await get(key, { level: 'QUORUM' });
      const [one, quorum] = [await row('READ', 'ONE'), await row('READ', 'QUORUM')];
      expect(one).toMatchObject({ requests: 2, comparedReads: 2, staleReads: 1, staleShare: 0.5 });
      expect(quorum).toMatchObject({ requests: 2, comparedReads: 2, staleShare: 0 });
      expect(one.latencyP99Ms).toBeLessThan(roundTripMs / 2);
      expect(quorum.latencyP50Ms).toBeGreaterThanOrEqual(roundTripMs);
    },
  );

  it('compare each key of a batch', async () => {
    const { bench, gateway, put, lagging, row } = await setUp();
    await lagging(() => put('a'));
    await bench.run(gateway.store.getMany(me, { keyspace: 'carts', keys }, { level: 'ONE' }));
    expect(await row('READ', 'ONE')).toMatchObject({
      requests: 1,
      comparedReads: 4,
      staleReads: 1,
    });
  });

  it('evaluate the result that a session read returned, not its first response', async () => {
    const { get, put, lagging, row } = await setUp();
    const { session } = await lagging(() => put('a', 'SESSION'));
    expect((await get('a', { level: 'SESSION', session })).entry.live).toHaveLength(1);
    expect(await row('READ', 'SESSION')).toMatchObject({ requests: 1, staleReads: 0 });
  });

  it('ignore a write that began after the read', async () => {
    const { bench, gateway, row } = await setUp();
    const ref = { keyspace: 'carts', key: 'a' };
    // The write reaches the far replicas before the comparison does.
    const writing = bench.clock
      .sleep(5)
      .then(() => bench.store('us').put(me, { ...ref, value: '1' }, { level: 'LOCAL_QUORUM' }));
    await bench.run(Promise.all([gateway.store.get(me, ref, { level: 'ONE' }), writing]));
    expect(await row('READ', 'ONE')).toMatchObject({ comparedReads: 1, staleReads: 0 });
  });

  it('keep bounded reads apart from the level that they name', async () => {
    const { get, row } = await setUp();
    for (let read = 0; read < 3; read += 1) await get('a', { maxStalenessMs: 5_000 });
    expect(await row('BOUNDED_READ', 'ONE')).toMatchObject({ requests: 1, staleShare: null });
    expect(await row('CACHED_READ', 'ONE')).toMatchObject({ requests: 2, latencyP99Ms: 0 });
    expect(await row('READ', 'ONE')).toBeUndefined();
  });

  it('report an unknown share as null', async () => {
    const { bench, gateway, get, row } = await setUp();
    await bench.run(gateway.store.put(me, { keyspace: 'carts', key: 'a', value: '1' }, {}));
    bench.isolated.add('us');
    await get('a', { level: 'ONE' });
    await bench.run(bench.clock.sleep(10_000));
    expect(await row('READ', 'ONE')).toMatchObject({ requests: 1, staleShare: null });
    expect(await row('WRITE', 'QUORUM')).toMatchObject({ requests: 1, staleShare: null });
  });
});

describe('the table of level statistics', () => {
  const carts = { tenant: 'shop', storageName: 'carts' };
  const read = { operation: 'READ', level: 'ONE' } as const;

  it('gives percentiles to within 5%, and forgets requests after five minutes', () => {
    const { levels } = createMetrics();
    for (let ms = 1; ms <= 1_000; ms += 1) levels.addRequest(carts, read, 0, ms);
    const [{ latencyP50Ms, latencyP99Ms }] = levels.summarize(carts, 299_000);
    expect(Math.abs(latencyP50Ms / 500 - 1)).toBeLessThan(0.05);
    expect(Math.abs(latencyP99Ms / 990 - 1)).toBeLessThan(0.05);
    expect(levels.summarize(carts, 300_000)).toEqual([]);
  });

  it('separates tenants, and a keyspace from its dropped namesake', () => {
    const { levels } = createMetrics();
    levels.addRequest(carts, read, 0, 1);
    expect(levels.summarize(carts, 1)).toHaveLength(1);
    expect(levels.summarize({ ...carts, tenant: 'other' }, 1)).toEqual([]);
    expect(levels.summarize({ ...carts, storageName: 'carts@2' }, 1)).toEqual([]);
  });

  it('bounds its rows, and names no keyspace or tenant in the metrics', async () => {
    const { levels, registry } = createMetrics();
    const keyspaces = Array.from({ length: maxLevelRows + 500 }, (_, index) => ({
      tenant: 'shop',
      storageName: `k${index}`,
    }));
    for (const keyspace of keyspaces) levels.addRequest(keyspace, read, 0, 1);
    expect(keyspaces.flatMap((keyspace) => levels.summarize(keyspace, 1))).toHaveLength(
      maxLevelRows,
    );
    levels.addComparison(keyspaces[0], { level: 'ONE', isStale: true }, 1);
    const text = await registry.metrics();
    expect(text.match(/^quorate_(level_seconds_count|compared_reads_total).*/gm)).toHaveLength(2);
    expect(text).not.toMatch(/shop|k0/);
  });
});
