import { afterAll, beforeAll, expect, test } from '@jest/globals';
import type { AssembledStore } from '../../src/app/assembly/store.ts';
import { postgresChangeSource } from '../../src/replication/replica/postgres/changes/change-source.ts';
import { inspect } from '../../src/replication/replica/postgres/inspect.ts';
import { systemClock } from '../../src/base/runtime/clock.ts';
import { rejectionOf } from '../support/bench.ts';
import { startTestCluster, type TestCluster } from '../support/cluster.ts';
import { startStandby, type Standby } from '../support/standby.ts';
import { waitUntilHealthy, eventually, openStore } from '../support/store.ts';
import { startTcpProxy, type TcpProxy } from '../support/tcp-proxy.ts';

const me = { tenant: 'acme' };
const quiet = {
  hints: { enabled: false },
  repair: { antiEntropyEveryMs: 0 },
  // Longer than any request in these tests. Production waits for the maximum request timeout.
  identity: { settleMs: 2_500 },
} as const;
let cluster: TestCluster;
/** A proxy that stands in for the third replica's host name, for one of the two gateways. */
let name: TcpProxy;
let standby: Standby;
let misled: AssembledStore;
let other: AssembledStore;

beforeAll(async () => {
  cluster = await startTestCluster();
  name = await startTcpProxy(cluster.url('replica-3'));
  other = openStore(cluster.replicas, quiet);
  await waitUntilHealthy(other);
  const byName = cluster.replicas.map((replica) =>
    replica.id === 'replica-3' ? { ...replica, url: name.url(replica.url) } : replica,
  );
  misled = openStore(byName, quiet);
  await waitUntilHealthy(misled);
  await other.store.createKeyspace(me, 'carts', {});
});
afterAll(async () => {
  await Promise.all([misled.close(), other.close()]);
  await standby.stop();
  await name.close();
  await cluster.stop();
});

const read = () => misled.store.get(me, { keyspace: 'carts', key: 'k' }, { level: 'QUORUM' });
const shown = async () => (await read()).entry.live[0]?.value;
const stateOf = (id: string) => misled.cluster.replicas.find((one) => one.id === id)?.state;

test('a lagging standby does not vote, so a QUORUM read fails instead of missing a write', async () => {
  const put = (value: string, level: 'ALL' | 'QUORUM') =>
    other.store.put(me, { keyspace: 'carts', key: 'k', value }, { level });
  await put('"old"', 'ALL');
  standby = await startStandby(cluster, 'replica-3');
  // The standby is caught up so far, so its identity looks current.
  name.lead(standby.url);
  for (let time = 0; time < 20; time += 1) await shown();
  await waitUntilHealthy(other);
  // The acknowledged write reaches only replicas 1 and 3, and then replica 1 fails.
  await cluster.kill('replica-2');
  await put('"new"', 'QUORUM');
  await cluster.restart('replica-2');
  await waitUntilHealthy({ cluster: { replicas: [misled.cluster.replica('replica-2')] } });
  await cluster.kill('replica-1');

  const page = () =>
    misled.store
      .range(me, { keyspace: 'carts', first: 10 }, { level: 'QUORUM' })
      .then(() => 'page');
  const codes = ['QUORUM_UNAVAILABLE', 'READ_TIMEOUT'];
  for (let time = 0; time < 10; time += 1) {
    expect(codes).toContain((await rejectionOf(read()))?.code);
    expect(codes).toContain((await rejectionOf(page()))?.code);
  }
  expect(stateOf('replica-3')).toBe('DOWN');
});

test('the change feed and inspect reject a standby too', async () => {
  const options = { id: 'replica-3', url: standby.url, clock: systemClock };
  const log = postgresChangeSource({ ...options, connectMs: 5_000, queryTimeoutMs: 5_000 });
  await expect(log.open({ onLost: () => undefined })).rejects.toThrow(/read-only standby/);
  const { monotonicMs } = systemClock;
  expect(await inspect(standby.url, { timeoutMs: 5_000, monotonicMs })).toMatchObject({
    ...{ state: 'DOWN', reason: expect.stringContaining('read-only standby') },
  });
});

test('the replica votes again once its URL points to the primary', async () => {
  name.lead(cluster.url('replica-3'));
  expect(await eventually(shown, 20_000)).toBe('"new"');
});

test('a promoted standby votes after it has been repaired', async () => {
  await cluster.restart('replica-1');
  await waitUntilHealthy(misled);
  name.lead(standby.url);
  await eventually(async () => expect(stateOf('replica-3')).toBe('DOWN'));
  await cluster.kill('replica-3');
  await standby.promote();
  await eventually(async () => expect(stateOf('replica-3')).toBe('UP'), 60_000);
  expect(await shown()).toBe('"new"');
});
