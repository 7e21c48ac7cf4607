import { expect, test } from '@jest/globals';
import { me } from '../../support/bench.ts';
import { clusterWith, refuse } from './build-support.ts';
import { byEmail, linearizable, uniqueCluster, untilBuilt } from './unique-support.ts';

const identity = { settleMs: 1_000 };
const isAdmitted = ({ inner }) => inner.identityStore.latest.status === 'admitted';

/** The gateways share the replica's identity store, so only the last one examines it. */
async function wipe(cluster, { inner }) {
  inner.wipe('second');
  const { identityStore } = inner;
  await cluster.run(identityStore.verify(identityStore.latest, Infinity));
}

test('a wiped replica is not readmitted before it has its catalogs', async () => {
  const cluster = await uniqueCluster({ identity });
  const [replica] = cluster.replicas;
  for (const gateway of cluster.gateways) {
    gateway.indexBuilder.stop();
    gateway.intercept = ({ method }) => (method === 'installIndexes' ? refuse() : undefined);
  }
  await wipe(cluster, replica);
  await cluster.clock.advance(5_000);
  const guarded = cluster.there.cluster.replica(replica.id);
  expect([guarded.state, guarded.mayMint]).toEqual(['REPAIRING', false]);
  for (const gateway of cluster.gateways) gateway.intercept = undefined;
  await cluster.until(() => isAdmitted(replica));
  expect((await cluster.stateOn(replica)).catalog.indexes).toMatchObject([byEmail]);
});

test('the build waits for a hint that is the only copy of a write', async () => {
  const cluster = await clusterWith(0, { replicas: 4, identity, hints: { enabled: true } });
  await cluster.put('ada', { email: 'a' }, { level: 'ALL' });
  for (const gateway of cluster.gateways)
    gateway.intercept = ({ method, args: [ref, request] }) =>
      method === 'swap' && ref.key === 'eve' && !request.mintedBy ? refuse() : undefined;
  await cluster.put('eve', { email: 'a' }, { level: 'ONE' });
  await cluster.clock.advance(100);
  const ref = { tenant: me.tenant, storageName: 'tasks', key: 'eve' };
  const stored = await Promise.all(cluster.replicas.map(({ inner }) => inner.read(ref)));
  const replica = cluster.replicas[stored.findIndex(({ digest }) => digest !== 0n)];
  await wipe(cluster, replica);
  await cluster.until(() => isAdmitted(replica));
  await cluster.run(cluster.here.store.updateKeyspace(me, 'tasks', linearizable));
  await cluster.create(byEmail);
  await cluster.clock.advance(3_000);
  expect((await cluster.record()).indexes).toMatchObject([{ isReady: false }]);
  for (const gateway of cluster.gateways) gateway.intercept = undefined;
  expect((await untilBuilt(cluster)).failure.violations).toHaveLength(1);
});
