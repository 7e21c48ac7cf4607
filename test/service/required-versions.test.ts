import { expect, test } from '@jest/globals';
import { startChange } from '../../src/data/topology/record.ts';
import { connect } from '../graphql/models/push/support.ts';
import { IndexedCluster, refuse } from './indexes/build-support.ts';

const sdl = (field) => `type Note @model { id: ID! ${field} }`;
const initialMembers = ['r1', 'r2', 'r3'];

/** Each gives the cluster a member with an empty disk, and returns its ID. */
const causes = {
  async 'was wiped'(cluster) {
    const { inner } = cluster.replicas[0];
    inner.wipe('second');
    const { identityStore } = inner;
    await cluster.run(identityStore.verify(identityStore.latest, Infinity));
    await cluster.until(() => identityStore.latest.status === 'admitted');
    return 'r1';
  },
  async 'has joined'(cluster) {
    const { manager } = cluster.here.topology;
    const to = [...initialMembers, 'r4'].map((id) => ({ id }));
    await cluster.run(manager.change((found) => startChange(found, { plan: 'p', to, lost: [] })));
    await cluster.until(() => !manager.current.change);
    return 'r4';
  },
};

test.each(Object.keys(causes))(
  'a member that %s stops a write under an old model',
  async (cause) => {
    const cluster = new IndexedCluster({
      replicas: 4,
      identity: { settleMs: 1_000 },
      topology: { share: 1, gateway: 'test', initialMembers },
    });
    const { here, there } = cluster;
    for (const { topology } of cluster.gateways) await cluster.run(topology.manager.initialize());
    const site = connect(here);
    await cluster.run(site.push(sdl('text: String')));
    const old = await cluster.run(site.keyspace('Note'));
    await cluster.run(site.push(sdl('text: String  owner: ID')));
    const current = await cluster.run(site.keyspace('Note'));
    await cluster.run(here.directory.replicate(old.tenant, 'Note'));

    const member = await causes[cause](cluster);
    await cluster.clock.advance(5_000);
    there.intercept = ({ replica }) => (replica.id === member ? undefined : refuse());
    const check = (keyspace) =>
      cluster.run(there.directory.checkWritable(keyspace, cluster.clock.monotonicMs() + 2_000));
    await expect(check(old)).rejects.toThrow(/its model has changed/);
    await check(current);
  },
);
