import { afterAll, afterEach, beforeAll, expect, test } from '@jest/globals';
import type { AssembledStore } from '../../src/app/assembly/store.ts';
import { connect } from '../../src/replication/replica/postgres/connection/connection.ts';
import { ConnectTimeoutError } from '../../src/replication/replica/replica.ts';
import { systemClock } from '../../src/base/runtime/clock.ts';
import { startTestCluster, type TestCluster } from '../support/cluster.ts';
import { openStore, waitUntilHealthy } from '../support/store.ts';
import { startTcpProxy, type TcpProxy } from '../support/tcp-proxy.ts';
import { defaultTimeouts } from '../support/timeouts.ts';

const me = { tenant: 'far' };
const keyspace = 'away';
const { mintMs } = defaultTimeouts;
/** A statement arrives within `mintMs`, but its response never does. */
const eachWayMs = 0.6 * mintMs;

let cluster: TestCluster;
let proxies: TcpProxy[];
let near: AssembledStore;
let far: AssembledStore | undefined;

beforeAll(async () => {
  cluster = await startTestCluster({ replicas: 3, shared: true });
  proxies = await Promise.all(cluster.replicas.map(({ url }) => startTcpProxy(url)));
  near = openStore(cluster.replicas);
  await waitUntilHealthy(near);
  await near.store.createKeyspace(me, keyspace, {});
});

afterEach(async () => {
  for (const proxy of proxies) proxy.heal();
  await far?.close();
  far = undefined;
});

afterAll(async () => {
  await near.close();
  await Promise.all(proxies.map((proxy) => proxy.close()));
  await cluster.stop();
});

/**
 * Opens a gateway and then delays its replicas. It must be a new one, because a gateway that has measured the delay
 * waits longer than `mintMs`.
 */
async function openDistantStore() {
  const replicas = cluster.replicas.map((replica, nth) => ({
    ...replica,
    url: proxies[nth]!.url(replica.url),
  }));
  far = openStore(replicas, { mintMs });
  await waitUntilHealthy(far);
  await far.store.get(me, { keyspace, key: 'loads the keyspace' }, {});
  for (const proxy of proxies) proxy.delay(eachWayMs);
  return far.store;
}

const at = (key: string) => ({ keyspace, key });

async function valuesOf(key: string) {
  const { entry } = await near.store.get(me, at(key), { level: 'ALL' });
  return entry.live.map(({ value }) => value);
}

test('every kind of write succeeds, and applies once, if its round trip exceeds mintMs', async () => {
  await near.store.put(me, { ...at('swapped'), value: '0' }, {});
  const { entry } = await near.store.put(me, { ...at('known'), value: '0' }, {});
  const doomed = await near.store.put(me, { ...at('deleted'), value: '0' }, {});
  const store = await openDistantStore();
  const items = Array.from({ length: 40 }, (_, nth) => ({ key: `item-${nth}`, value: '1' }));
  const [batch, swap] = await Promise.all([
    store.putMany(me, { keyspace, items }, {}),
    store.compareAndSet(me, { ...at('swapped'), expect: { value: '0' }, value: '1' }, {}),
    store.put(me, { ...at('new'), value: '1' }, {}),
    store.put(me, { ...at('known'), value: '1', context: near.store.contextOf(entry) }, {}),
    store.put(me, { ...at('keyed'), value: '1', idempotencyKey: 'a' }, {}),
    store.put(me, { ...at('everywhere'), value: '1' }, { level: 'ALL' }),
    store.delete(me, { ...at('deleted'), context: near.store.contextOf(doomed.entry) }, {}),
  ]);
  expect(batch.results.filter(({ result }) => result === undefined)).toEqual([]);
  expect(swap.applied).toBe(true);
  // A write that two replicas minted would have two siblings.
  const written = [
    'swapped',
    'new',
    'known',
    'keyed',
    'everywhere',
    ...items.map(({ key }) => key),
  ];
  expect(await Promise.all(written.map(valuesOf))).toEqual(written.map(() => ['1']));
  expect(await valuesOf('deleted')).toEqual([]);
});

test('control: a write whose client waits only for mintMs fails', async () => {
  const store = await openDistantStore();
  const write = store.put(me, { ...at('hurried'), value: '1' }, { timeoutMs: mintMs });
  // The code is OVERLOADED if the deadline passes while the write still waits for a connection.
  await expect(write).rejects.toMatchObject({
    code: expect.stringMatching(/^(WRITE_UNCERTAIN|QUORUM_UNAVAILABLE|OVERLOADED)$/),
  });
});

const connectThroughProxy = (connectMs: number) =>
  connect({
    url: proxies[0]!.url(cluster.replicas[0]!.url),
    clock: systemClock,
    connectMs,
    lane: 'write',
    onLost: () => undefined,
  });

test('a handshake may take longer than connectMs while the server keeps responding', async () => {
  // Authentication alone takes three round trips, and the session's queries take at least two more.
  proxies[0]!.delay(eachWayMs);
  const connection = await connectThroughProxy(4 * 2 * eachWayMs);
  expect(connection.identity.incarnation).toBeDefined();
  connection.destroy();
});

test('control: a handshake ends if the server is silent for connectMs', async () => {
  proxies[0]!.swallow('toClient');
  await expect(connectThroughProxy(200)).rejects.toBeInstanceOf(ConnectTimeoutError);
});
