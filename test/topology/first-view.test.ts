import { describe, expect, test } from '@jest/globals';
import { advanceBallot } from '../../src/replication/causality/ballot.ts';
import { ballotOf } from '../../src/replication/causality/cell.ts';
import { policies } from '../../src/data/metadata/policies.ts';
import { planRound } from '../../src/replication/paxos/proposer.ts';
import { joinInto } from '../../src/replication/repair/join-into.ts';
import { startChange, setPaused, replaceRanges } from '../../src/data/topology/record.ts';
import { Bench, me, rejectionOf } from '../support/bench.ts';

const idsOf = (...numbers) => numbers.map((number) => `replica-${number}`);
const keys = Array.from({ length: 20 }, (_, nth) => `key-${nth}`);

/** Sets up six replicas, of which the first three are members. */
async function world() {
  const bench = new Bench(6, undefined, undefined, { share: 1, initialMembers: idsOf(1, 2, 3) });
  await bench.run(bench.gateway.topology.manager.initialize());
  await bench.keyspace('cells');
  for (const key of keys)
    await bench.run(bench.store.put(me, { keyspace: 'cells', key, value: '1' }, {}));
  return bench;
}

const read = (gateway, key) => gateway.store.get(me, { keyspace: 'cells', key }, {});

const inTime = { deadlineMs: Infinity };
const adding = (number) => (known) => {
  const to = idsOf(1, 2, 3, number).map((id) => ({ id }));
  return setPaused(startChange(known, { plan: `add ${number}`, to, lost: [] }), true);
};

/**
 * Adds a gateway whose first replica has accepted `lost`, while the other two have accepted `chosen` at a higher
 * ballot.
 */
async function outvoted(lost, chosen) {
  const bench = await world();
  const { manager, loops } = bench.gateway.topology;
  for (const loop of loops) loop.stop();
  const ref = { tenant: '$system', storageName: 'topology', key: 'current' };
  const { cell } = await bench.run(bench.replica('replica-1').inner.read(ref, inTime));
  const accept = (id, ms, record) => {
    const version = { writeId: `write ${ms}`, writtenAtUs: ms, value: JSON.stringify(record) };
    const decide = () => ({ kind: 'write', result: true, draft: { version } });
    const ballot = advanceBallot(ballotOf(cell), ms);
    const { next } = planRound([{ decide }], { cells: [cell], ballot, mustAccept: true });
    const request = { ref, cell: next, convergence: policies.SIBLINGS };
    return bench.run(joinInto(bench.replica(id).inner, request, inTime));
  };
  const gateway = bench.addGateway();
  const [keyspace] = gateway.cluster.systemKeyspaces.filter(({ name }) => name === 'topology');
  const { targets } = gateway.cluster.placeKey(keyspace, ref.key);
  const [first, ...others] = targets.map(({ replica }) => replica.id);
  await accept(first, 10, lost(manager.current));
  for (const id of others) await accept(id, 20, chosen(manager.current));
  const hideMajority = (fate) => others.forEach((id) => bench.replica(id).only('read', fate));
  return { bench, gateway, hideMajority };
}

describe('a gateway that has just started', () => {
  test('serves nothing until it knows the members', async () => {
    const bench = await world();
    // The configuration lists all six replicas, including the three spares.
    const gateway = bench.addGateway(undefined, 0, { share: 1 });
    const { code } = await rejectionOf(bench.run(read(gateway, keys[0])));
    expect(code).toBe('QUORUM_UNAVAILABLE');
    bench.replica('replica-2').all('down');
    await bench.run(gateway.topology.manager.initialize());
    for (const key of keys)
      expect((await bench.run(read(gateway, key))).entry.live).toHaveLength(1);
    const holders = bench.replicas.filter(({ inner }) =>
      [...inner.snapshot().keys()].some((name) => name.startsWith('acme\0')),
    );
    expect(holders.map(({ id }) => id)).toEqual(idsOf(1, 2, 3));
  });

  test('does not adopt a change that only a minority accepted', async () => {
    const { bench, gateway } = await outvoted(adding(4), (known) => known);
    await bench.run(gateway.topology.manager.initialize());
    expect(gateway.cluster.topology.epoch).toBe(1);
  });

  test('does not adopt it even if replicas are fenced for another change with that epoch', async () => {
    const { bench, gateway, hideMajority } = await outvoted(adding(4), adding(5));
    for (const { inner } of bench.replicas) await inner.raiseFence(2);
    for (const replica of gateway.cluster.replicas) await bench.run(replica.ping(inTime));
    hideMajority('down');
    await rejectionOf(bench.run(gateway.topology.manager.initialize()));
    expect(gateway.cluster.topology.epoch).toBe(0);
    hideMajority(undefined);
    await bench.clock.advance(3_000);
    expect(gateway.cluster.members.map(({ id }) => id)).toEqual(idsOf(1, 2, 3, 5));
  });

  test('replaces an unchosen split with the chosen change', async () => {
    const { bench, gateway, hideMajority } = await outvoted(
      (known) => replaceRanges(known, {}),
      adding(5),
    );
    hideMajority('down');
    await rejectionOf(bench.run(gateway.topology.manager.initialize()));
    expect(gateway.cluster.topology).toMatchObject({ epoch: 2, ranges: {} });
    hideMajority(undefined);
    await bench.clock.advance(3_000);
    expect(gateway.cluster.topology).toMatchObject({ epoch: 2, move: { stage: 'FILL' } });
  });

  test('serves ONE even if no majority can confirm the topology', async () => {
    const bench = await world();
    for (const id of idsOf(2, 3)) bench.replica(id).all('down');
    const gateway = bench.addGateway();
    await rejectionOf(bench.run(gateway.topology.manager.initialize()));
    const reading = gateway.store.get(me, { keyspace: 'cells', key: keys[0] }, { level: 'ONE' });
    expect((await bench.run(reading)).entry.live).toHaveLength(1);
  });

  test('finds the current members through former ones if its configuration is outdated', async () => {
    const bench = await world();
    const to = idsOf(4, 5, 6).map((id) => ({ id }));
    const { manager } = bench.gateway.topology;
    await bench.run(manager.change((found) => startChange(found, { plan: 'p', to, lost: [] })));
    while (manager.current.change) await bench.clock.advance(1_000);
    const gateway = bench.addGateway();
    await bench.run(gateway.topology.manager.initialize());
    expect(gateway.cluster.topology.members).toEqual(to);
    for (const key of keys)
      expect((await bench.run(read(gateway, key))).entry.live).toHaveLength(1);
  });
});

test('the first record can be created even if a replica is already fenced', async () => {
  const bench = new Bench(3, undefined, undefined, { share: 1, isPassive: true });
  await bench.replica('replica-2').inner.raiseFence(1);
  const { manager } = bench.gateway.topology;
  await bench.run(manager.initialize());
  expect(manager.current.epoch).toBe(1);
});
