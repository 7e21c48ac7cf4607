import { expect, test } from '@jest/globals';
import { Gossip } from '../../src/replication/gossip/gossip.ts';
import { MemoryGossipTable } from '../support/memory-replica/memory-gossip-table.ts';
import { silentLog } from '../../src/base/runtime/log.ts';
import { GatewayRegistry } from '../../src/data/topology/gateway-registry.ts';
import { Bench } from '../support/bench.ts';

const ids = [1, 2, 3, 4].map((nth) => `replica-${nth}`);
const moverLease = { tenant: '$system', storageName: 'topology/mover', partitions: 1, everyMs: 0 };
const options = { deadlineMs: Infinity };

/** Starts one real gateway, and another that only gossips until the test kills it. */
async function setUp() {
  const gossipTables = [];
  const topology = {
    share: 1,
    initialMembers: ids.slice(0, 3),
    gateway: 'real',
    gossipTables: () => gossipTables,
  };
  const bench = new Bench(4, {}, undefined, topology);
  const { clock } = bench;
  gossipTables.push(new MemoryGossipTable(clock), new MemoryGossipTable(clock));
  const other = new GatewayRegistry({
    ...{ clock, log: silentLog, gateway: 'other', configuredReplicas: () => ids },
    gossip: new Gossip({ clock, gatewayId: 'other', tables: () => gossipTables }),
  }).start();
  await bench.run(bench.gateway.topology.manager.initialize());
  await bench.keyspace('carts');
  await clock.advance(5_000);
  return { bench, gossipTables, kill: () => other.stop() };
}

async function startChange(bench) {
  const { administration } = bench.gateway.topology;
  const request = { add: [ids[3]], remove: [], replace: [], acceptLoss: false };
  await bench.run(administration.commit((await bench.run(administration.plan(request))).id));
}

const holdMoverLease = (bench, owner) =>
  bench.run(bench.replicas[0].claimRepair({ ...moverLease, owner, leaseMs: 600_000 }, options));

test('the mover lease is taken over only after its holder is dead', async () => {
  const { bench, gossipTables, kill } = await setUp();
  const { mover, manager } = bench.gateway.topology;
  await holdMoverLease(bench, 'other');
  await startChange(bench);
  const { epoch } = manager.current;
  // One replica's copy of the report is stale, and the other is fresh.
  const [, stale] = gossipTables.splice(0, 2, gossipTables[0]);
  await bench.clock.advance(8_000);
  const request = { gateway: '', rows: [], keys: ['', '$gateways'], maxAgeMs: Infinity };
  const oldNotes = await stale.exchange(request, options);
  gossipTables.push({
    exchange: async () => oldNotes.filter(({ gateway }) => gateway === 'other'),
  });
  await bench.clock.advance(5_000);
  expect([mover.isActive, manager.current.epoch]).toEqual([false, epoch]);
  kill();
  await bench.clock.advance(9_000);
  expect(mover.isActive).toBe(true);
});

test('a dead gateway does not cause the lease of a third gateway to be revoked', async () => {
  const { bench, kill } = await setUp();
  await holdMoverLease(bench, 'a third');
  await startChange(bench);
  kill();
  await bench.clock.advance(12_000);
  expect(bench.gateway.topology.mover.isActive).toBe(false);
});

test('a readmission continues after its gateway dies', async () => {
  const { bench, kill } = await setUp();
  const { identityStore } = bench.replicas[2];
  const replica = bench.gateway.cluster.replica(ids[2]);
  await identityStore.lease({ owner: 'other', forMs: 600_000 }, options);
  identityStore.load(
    { ...identityStore.save(), status: 'repairing', cause: 'empty', sinceMs: -60_000 },
    '',
  );
  replica.setStatus(identityStore.latest);
  await bench.clock.advance(10_000);
  expect(replica.state).toBe('REPAIRING');
  kill();
  await bench.clock.advance(10_000);
  expect(replica.state).toBe('UP');
});
