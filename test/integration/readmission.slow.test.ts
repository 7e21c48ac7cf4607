import { afterAll, beforeAll, expect, test } from '@jest/globals';
import type { AssembledStore } from '../../src/app/assembly/store.ts';
import { systemClock } from '../../src/base/runtime/clock.ts';
import { startTestCluster, type TestCluster } from '../support/cluster.ts';
import { waitUntilHealthy, eventually, openStore, pause } from '../support/store.ts';

const me = { tenant: 'acme' };
const victim = 'replica-2';
/** The test must see the replica in REPAIRING within this time. */
const identity = { settleMs: 8_000 };
let cluster: TestCluster;
const gateways: AssembledStore[] = [];

beforeAll(async () => {
  cluster = await startTestCluster();
  for (let nth = 0; nth < 2; nth += 1) {
    gateways.push(openStore(cluster.replicas, { identity }));
    await waitUntilHealthy(...gateways);
  }
  await gateways[0]!.store.createKeyspace(me, 'carts', {});
}, 120_000);
afterAll(async () => {
  await Promise.all(gateways.map((gateway) => gateway.close()));
  await cluster.stop();
});

const stateAt = ({ store }: AssembledStore) =>
  store.cluster().replicas.find(({ id }) => id === victim)!.state;
const read = ({ store }: AssembledStore) =>
  store.get(me, { keyspace: 'carts', key: 'k' }, { level: 'ALL', timeoutMs: 2_000 });

test('a replica readmitted by one gateway also votes at the other', async () => {
  // Guard: `Incarnations.#recheck` uses this gateway's state for the replica. An unrelated identity read refreshes
  // `latest` without restoring the vote.
  const [, second] = gateways;
  await eventually(() => Promise.all(gateways.map(read)), 30_000);
  await cluster.disks.wipe(victim);
  const replica = second!.cluster.replicas.find(({ id }) => id === victim)!;
  let isOver: boolean = false;
  const isStopped = (): boolean => isOver;
  const looking = (async () => {
    while (!isStopped()) {
      await replica.identityStore
        .readIdentity({ deadlineMs: systemClock.monotonicMs() + 500 })
        .catch(() => undefined);
      await pause(5);
    }
  })();
  try {
    await eventually(async () => {
      await read(second!).catch(() => undefined);
      expect(stateAt(second!)).toBe('REPAIRING');
    }, 30_000);
    await eventually(async () => {
      await Promise.all(gateways.map((gateway) => read(gateway).catch(() => undefined)));
      expect(gateways.map(stateAt)).toEqual(['UP', 'UP']);
    }, 40_000);
  } finally {
    isOver = true;
    await looking;
  }
}, 120_000);
