import { afterAll, afterEach, beforeAll, describe, expect, test } from '@jest/globals';
import type { AssembledStore } from '../../src/assembly/store.ts';
import type { LocalReplica } from '../../src/local-cluster/cluster.ts';
import { startTestCluster, type TestCluster } from '../support/cluster.ts';
import { waitUntilHealthy, eventually, openStore } from '../support/store.ts';
import { startTcpProxy, type TcpProxy } from '../support/tcp-proxy.ts';
import { defaultTimeouts } from '../support/timeouts.ts';

const me = { tenant: 'far' };
const keyspace = 'away';
/** The round trip exceeds `timeouts.mintMs`. */
const eachWayMs = 300;
const patient = { timeoutMs: 20_000 };

let cluster: TestCluster;
let proxies: TcpProxy[];
let behindProxies: readonly LocalReplica[];
let gateway: AssembledStore;

beforeAll(async () => {
  cluster = await startTestCluster({ replicas: 3, shared: true });
  proxies = await Promise.all(cluster.replicas.map(({ url }) => startTcpProxy(url)));
  behindProxies = cluster.replicas.map((replica, nth) => ({
    ...replica,
    url: proxies[nth]!.url(replica.url),
  }));
  gateway = openStore(behindProxies, { connectMs: 10_000, mintMs: defaultTimeouts.mintMs });
  await waitUntilHealthy(gateway);
  await gateway.store.createKeyspace(me, keyspace, {});
});

afterEach(() => {
  for (const proxy of proxies) proxy.delay(0);
});

afterAll(async () => {
  await gateway.close();
  await Promise.all(proxies.map((proxy) => proxy.close()));
  await cluster.stop();
});

const away = (ms: number): void => {
  for (const proxy of proxies) proxy.delay(ms);
};

describe('high-latency replicas', () => {
  test('make a write slower but not uncertain, as long as the client waits', async () => {
    await gateway.store.put(me, { keyspace, key: 'known', value: '0' }, {});
    away(eachWayMs);
    for (const key of ['known', 'new']) {
      const { receipt } = await gateway.store.put(me, { keyspace, key, value: '1' }, patient);
      expect(receipt.answered).toBeGreaterThanOrEqual(2);
    }
  });

  test('have the same effect on every other kind of write', async () => {
    await gateway.store.put(me, { keyspace, key: 'counted', value: '1' }, {});
    away(eachWayMs);
    const { store } = gateway;
    const items = Array.from({ length: 40 }, (_, nth) => ({ key: `item-${nth}`, value: '1' }));
    const all = await store.putMany(me, { keyspace, items }, patient);
    expect(all.results.filter(({ result }) => result === undefined)).toEqual([]);
    await store.put(me, { keyspace, key: 'once', value: '1', idempotencyKey: 'a' }, patient);
    await store.delete(me, { keyspace, key: 'once' }, patient);
    const expect1 = { keyspace, key: 'counted', expect: { value: '1' }, value: '2' } as const;
    expect((await store.compareAndSet(me, expect1, patient)).applied).toBe(true);
    const atAll = { ...patient, level: 'ALL' } as const;
    await store.put(me, { keyspace, key: 'everywhere', value: '1' }, atAll);
  });

  test('accept connections even if connecting takes longer than the call timeout', async () => {
    // The connect timeout must apply to silence rather than to the whole handshake, or every attempt is abandoned.
    away(eachWayMs / 2);
    const another = openStore(behindProxies, { connectMs: 2 * eachWayMs });
    try {
      const look = () => another.store.get(me, { keyspace, key: 'known' }, patient);
      await eventually(look, 60_000);
    } finally {
      await another.close();
    }
  });
});
