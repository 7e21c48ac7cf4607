import { describe, expect, test } from '@jest/globals';
import { Mirrors } from '../../../src/app/assembly/mirrors.ts';
import { readinessDetails, whyNotReady } from '../../../src/app/assembly/readiness.ts';
import { assembleSchemas, openSchemas } from '../../../src/app/assembly/schemas.ts';
import { RecordCache } from '../../../src/data/metadata/system/record-cache.ts';
import { SystemRecords } from '../../../src/data/metadata/system/system-records.ts';
import { apiKeyRecords, issuerRecords } from '../../../src/security/tenancy/tenant-record.ts';
import { me } from '../../support/bench.ts';
import { RegionBench } from '../../support/region-bench.ts';

const key = { hash: 'ab', tenant: 'shop', generation: 1, role: 'WRITER', createdAtMs: 0 } as const;
const quiet = { repair: { antiEntropyEveryMs: 0, retireEveryMs: 0 } };

/** The two gateways of a cluster in which `us` holds every majority of the system records. */
async function open({ isMirrored = true, maxCutOffMs = 3_600_000, options = {} } = {}) {
  const bench = new RegionBench({ eu: 1, us: 3 }, { ...quiet, ...options });
  const gatewayOver = async (assembled = bench.createGateway('eu', quiet), starts = true) => {
    const { deps, cluster } = assembled;
    const keys = new SystemRecords(deps, cluster, apiKeyRecords);
    const issuers = new SystemRecords(deps, cluster, issuerRecords);
    const mirrors = new Mirrors(assembled, { credentials: [keys, issuers], maxCutOffMs });
    if (starts) await bench.run(mirrors.start());
    const readiness = { cluster, mirrors, isBootstrapped: () => true };
    return { ...assembled, keys, issuers, mirrors, readiness };
  };
  const us = await gatewayOver(bench.gateways.get('us'), false);
  await bench.run(us.keys.change('k', () => key));
  const regions = [
    { region: 'eu', copies: 1 },
    { region: 'us', copies: 3 },
  ];
  await bench.run(us.store.createKeyspace(me, 'notes', { regions, replicationFactor: 4 }));
  const eu = await gatewayOver(bench.gateways.get('eu'), isMirrored);
  /** Returns how long a request waits for its credential, issuer, keyspace and rules. */
  const waitMs = async (gateway = eu): Promise<number> => {
    const startMs = bench.clock.monotonicMs();
    const { keys, issuers, directory } = gateway;
    const found = await bench.run(
      Promise.all([keys.find('k'), directory.findRecent(me.tenant, 'notes'), issuers.find('none')]),
    );
    expect(found.slice(0, 2)).toMatchObject([key, { name: 'notes' }]);
    return bench.clock.monotonicMs() - startMs;
  };
  return { bench, eu, us, waitMs, restart: () => gatewayOver() };
}

describe('a gateway with a region', () => {
  test('waits for no record: not at first use, after a pause, or at any moment of a cut', async () => {
    const { bench, eu, waitMs } = await open();
    expect(await waitMs()).toBe(0);
    await bench.clock.advance(5_000);
    bench.isolated.add('eu');
    for (let step = 0; step < 80; step += 1) {
      expect(await waitMs()).toBe(0);
      await bench.clock.advance(100);
    }
    expect(whyNotReady(eu.readiness)).toBeUndefined();
    expect(readinessDetails(eu.readiness)).toEqual({ unreachableRegions: ['us'] });
  });

  test('control: without mirrors, it waits', async () => {
    const { waitMs } = await open({ isMirrored: false });
    expect(await waitMs()).toBeGreaterThan(0);
  });

  test('sees a revocation within two seconds, and new rules within one', async () => {
    const { bench, eu, us } = await open();
    await bench.run(us.keys.change('k', () => ({ ...key, revokedAtMs: 1 })));
    const rules = [{ keys: '**', allow: ['READ' as const] }];
    await bench.run(us.store.updateKeyspace(me, 'notes', { rules }));
    await bench.clock.advance(1_000);
    expect((await eu.directory.findRecent(me.tenant, 'notes'))?.rules).toMatchObject(rules);
    await bench.clock.advance(1_000);
    expect(eu.keys.peek('k')).toMatchObject({ revokedAtMs: 1 });
    await bench.run(us.keys.change('k', () => 'REMOVED'));
    await bench.clock.advance(2_000);
    expect(eu.keys.peek('k')).toBeUndefined();
  });

  test('trusts credentials until the limit, which a restart does not extend', async () => {
    const { bench, eu, waitMs, restart } = await open({ maxCutOffMs: 20_000 });
    bench.isolated.add('eu');
    const restarted = await restart();
    await bench.clock.advance(8_000);
    expect(await waitMs(restarted)).toBe(0);
    expect(restarted.mirrors.status).toBe('cutOff');
    await bench.clock.advance(12_000);
    for (const { keys, readiness } of [eu, restarted]) {
      await expect(bench.run(keys.find('k'))).rejects.toMatchObject({ name: 'StoreError' });
      expect(whyNotReady(readiness)).toMatch(/maxCutOffMinutes/);
    }
  });

  test('says why it is not ready if it starts in a cut without a snapshot', async () => {
    const { bench, restart } = await open({ isMirrored: false });
    bench.isolated.add('eu');
    const { readiness } = await restart();
    expect(whyNotReady(readiness)).toMatch(/no snapshot/);
  });

  test('lists keyspaces and reloads schemas from its mirror, but only where asked to', async () => {
    const { bench, eu } = await open();
    const list = () => eu.store.keyspaces(me, { mayBeStale: true });
    bench.isolated.add('eu');
    expect(await bench.run(list())).toMatchObject([{ name: 'notes' }]);
    const schemas = assembleSchemas(eu);
    const others = () =>
      eu.store.keyspaces({ tenant: me.tenant.slice(0, -1) }, { mayBeStale: true });
    expect(
      await bench.timed(() => Promise.all([list(), others(), schemas.reload('shop')])),
    ).toMatchObject({
      result: [[{ name: 'notes' }], [], null],
      crossings: 0,
    });
    await expect(bench.run(eu.store.keyspaces(me))).rejects.toMatchObject({ name: 'StoreError' });
  });

  test('saves a revocation although a schema cannot be read', async () => {
    const { bench, eu, us, restart } = await open();
    openSchemas(eu).preloaded.update = () => Promise.reject(new Error('unreadable'));
    await bench.run(us.keys.change('k', () => ({ ...key, revokedAtMs: 1 })));
    await bench.clock.advance(10_000);
    bench.isolated.add('eu');
    const restarted = await restart();
    await bench.clock.advance(8_000);
    expect(restarted.keys.peek('k')).toMatchObject({ revokedAtMs: 1 });
  });

  test('does not keep a record fresh that its mirror has not listed', async () => {
    const { bench, eu } = await open();
    const cache = new RecordCache(bench.clock, apiKeyRecords.cache);
    cache.follow(eu.keys.mirror!);
    for (const name of ['k', 'removed']) await cache.find(name, async () => key);
    await bench.clock.advance(5_000);
    await bench.run(eu.keys.mirror!.poll());
    expect([cache.getFresh('k'), cache.getFresh('removed')]).toEqual([key, undefined]);
  });

  test('does not report distant replicas as slow', async () => {
    const { bench, eu } = await open();
    for (let write = 0; write < 12; write += 1)
      await bench.run(eu.store.put(me, { keyspace: 'notes', key: `k${write}`, value: '1' }, {}));
    const { replicas } = eu.cluster.view(3, bench.clock.monotonicMs());
    expect(replicas.filter(({ slow, state }) => slow || state !== 'UP')).toEqual([]);
    expect(eu.cluster.replica('us-1')!.statsFor('write').far).toBe(true);
  });
});
