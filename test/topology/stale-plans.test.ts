import { expect, test } from '@jest/globals';
import { systemPlan } from '../../src/data/metadata/system/system-keyspace.ts';
import { planForKey } from '../../src/replication/coordinator/plan.ts';
import { advanceChange, startChange, topologyOf } from '../../src/data/topology/record.ts';
import { Bench } from '../support/bench.ts';

const replicas = (count) =>
  Array.from({ length: count }, (_, nth) => ({ id: `replica-${nth + 1}` }));

/**
 * Plans a system record request for `from` members, and returns the responses that it needs at each stage of a change
 * to `to` members.
 */
async function repeated(from, to) {
  const bench = new Bench(3, undefined, undefined, {
    share: 1,
    initialMembers: replicas(from).map(({ id }) => id),
  });
  await bench.run(bench.gateway.topology.manager.initialize());
  const { cluster, topology } = bench.gateway;
  for (const loop of topology.loops) loop.stop();
  const keyspace = cluster.systemKeyspaces.find(({ name }) => name === 'keyspaces');
  let placed = cluster.placeKey(keyspace, 'acme/carts');
  const plan = systemPlan(bench.clock, placed);
  const steps = [planForKey(placed, plan).need];
  let record = startChange(topology.manager.current, { plan: 'p', to: replicas(to), lost: [] });
  while (record) {
    cluster.adopt(topologyOf(record));
    placed = await placed.relocate();
    steps.push(planForKey(placed, plan).need);
    record = advanceChange(record);
  }
  return steps;
}

test('a request planned for one copy needs a majority once there are three', async () => {
  const [before, filling, joint, cleared, after] = await repeated(1, 3);
  expect([before, filling, joint]).toEqual([1, 1, 3]);
  expect(cleared).toBeGreaterThanOrEqual(2);
  expect(after).toBeGreaterThanOrEqual(2);
});

test('a request planned for three copies needs no more replicas than remain', async () => {
  expect(await repeated(3, 1)).toEqual([2, 2, 3, 1, 1]);
});
