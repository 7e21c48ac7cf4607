import { describe, expect, test } from '@jest/globals';
import { laterBy } from '../../src/causality/ballot.ts';
import { ballotOf } from '../../src/causality/cell.ts';
import { policies } from '../../src/consistency/policies.ts';
import { planRound } from '../../src/paxos/proposer.ts';
import { joinInto } from '../../src/repair/join-into.ts';
import { begun } from '../../src/topology/record.ts';
import { Bench, me, refusal } from '../support/bench.ts';

const idsOf = (...numbers) => numbers.map((number) => `replica-${number}`);
const keys = Array.from({ length: 20 }, (_, nth) => `key-${nth}`);

/** Six replicas, of which the first three hold the data. */
async function world() {
  const bench = new Bench(6, undefined, undefined, { share: 1, founders: idsOf(1, 2, 3) });
  await bench.run(bench.gateway.topology.keeper.begin());
  await bench.keyspace('cells');
  for (const key of keys)
    await bench.run(bench.store.put(me, { keyspace: 'cells', key, value: '1' }, {}));
  return bench;
}

const read = (gateway, key) => gateway.store.get(me, { keyspace: 'cells', key }, {});

describe('a gateway that has just started', () => {
  test('answers nothing before it knows which of its replicas hold the data', async () => {
    const bench = await world();
    // Its configuration names all six, of which three may be about to be added.
    const gateway = bench.addGateway(undefined, 0, { share: 1 });
    const { code } = await refusal(bench.run(read(gateway, keys[0])));
    expect(code).toBe('QUORUM_UNAVAILABLE');
    bench.replica('replica-2').all('down');
    await bench.run(gateway.topology.keeper.begin());
    for (const key of keys)
      expect((await bench.run(read(gateway, key))).entry.live).toHaveLength(1);
    const holders = bench.replicas.filter(({ inner }) =>
      [...inner.snapshot().keys()].some((name) => name.startsWith('acme\0')),
    );
    expect(holders.map(({ id }) => id)).toEqual(idsOf(1, 2, 3));
  });

  test('does not go by a change that one replica has accepted, and the others have passed over', async () => {
    const bench = await world();
    const ref = { tenant: '$system', storageName: 'topology', key: 'current' };
    const options = { deadlineMs: Infinity };
    const { cell } = await bench.run(bench.replica('replica-1').inner.read(ref, options));
    const accept = (id, ms, record) => {
      const version = { writeId: `write ${ms}`, writtenAtUs: ms, value: JSON.stringify(record) };
      const decide = () => ({ kind: 'write', answer: true, draft: { version } });
      const ballot = laterBy(ballotOf(cell), ms);
      const { next } = planRound([{ decide }], { cells: [cell], ballot, mustAccept: true });
      const request = { ref, cell: next, convergence: policies.SIBLINGS };
      return bench.run(joinInto(bench.replica(id).inner, request, options));
    };
    const { known } = bench.gateway.topology.keeper;
    const gateway = bench.addGateway();
    const [keyspace] = gateway.cluster.systemKeyspaces.filter(({ name }) => name === 'topology');
    const [first, ...others] = gateway.cluster.placeKey(keyspace, ref.key).targets;
    const to = idsOf(1, 2, 3, 4).map((id) => ({ id }));
    await accept(first.replica.id, 10, begun(known, { plan: 'p', to, lost: [] }));
    for (const { replica } of others) await accept(replica.id, 20, known);
    await bench.run(gateway.topology.keeper.begin());
    expect(gateway.cluster.topology.epoch).toBe(1);
  });

  test('serves ONE although no majority can confirm the topology', async () => {
    const bench = await world();
    for (const id of idsOf(2, 3)) bench.replica(id).all('down');
    const gateway = bench.addGateway();
    await refusal(bench.run(gateway.topology.keeper.begin()));
    const reading = gateway.store.get(me, { keyspace: 'cells', key: keys[0] }, { level: 'ONE' });
    expect((await bench.run(reading)).entry.live).toHaveLength(1);
  });

  test('is led on from replicas that have left, where its configuration is old', async () => {
    const bench = await world();
    const to = idsOf(4, 5, 6).map((id) => ({ id }));
    const { keeper } = bench.gateway.topology;
    await bench.run(keeper.change((found) => begun(found, { plan: 'p', to, lost: [] })));
    while (keeper.known.change) await bench.clock.advance(1_000);
    const gateway = bench.addGateway();
    await bench.run(gateway.topology.keeper.begin());
    expect(gateway.cluster.topology.members).toEqual(to);
    for (const key of keys)
      expect((await bench.run(read(gateway, key))).entry.live).toHaveLength(1);
  });
});

test('the first record is written where a replica was closed before there was any', async () => {
  const bench = new Bench(3, undefined, undefined, { share: 1, isOnlyFollowed: true });
  await bench.replica('replica-2').inner.closeBefore(1);
  const { keeper } = bench.gateway.topology;
  await bench.run(keeper.begin());
  expect(keeper.known.epoch).toBe(1);
});
