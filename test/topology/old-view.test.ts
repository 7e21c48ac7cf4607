import { describe, expect, test } from '@jest/globals';
import { finishRound } from '../../src/replication/coordinator/finish-round.ts';
import { startChange } from '../../src/data/topology/record.ts';
import { Bench } from '../support/bench.ts';

const idsOf = (...numbers) => numbers.map((number) => `replica-${number}`);

/** Changes the members and waits for the move to finish. */
async function move(bench, ...numbers) {
  const { manager } = bench.gateway.topology;
  const to = idsOf(...numbers).map((id) => ({ id }));
  await bench.run(manager.change((found) => startChange(found, { plan: 'p', to, lost: [] })));
  while (manager.current.change) await bench.clock.advance(1_000);
}

describe('a gateway with an outdated topology', () => {
  test.each([
    ['can', true],
    ['cannot', false],
  ])('does not restore an old record when it %s read the new one', async (_, hears) => {
    const bench = new Bench(5, undefined, undefined, { share: 1, initialMembers: idsOf(1, 2, 3) });
    const old = bench.addGateway();
    for (const { topology } of bench.gateways) await bench.run(topology.manager.initialize());
    for (const loop of old.topology.loops) loop.stop();
    if (!hears) old.cluster.setRefresher(async () => undefined);
    await move(bench, 3, 4, 5);
    const record = await bench.run(bench.gateway.topology.manager.refresh());
    const keyspace = old.cluster.systemKeyspaces.find(({ name }) => name === 'topology');
    const placed = old.cluster.placeKey(keyspace, 'current');
    // Only one replica that the old gateway knows has the current record, and it responds last.
    bench.replica('replica-3').only('prepare', { afterMs: 50 });
    await bench.clock.advance(100);
    await bench.run(finishRound(old.deps, placed).catch(() => undefined));
    const [version] = bench.held(bench.replica('replica-3'), keyspace, 'current').siblings;
    expect(JSON.parse(version.value)).toEqual(record);
    expect(old.cluster.topology.epoch).toBe(hears ? record.epoch : 1);
  });
});

test('a scan planned before a move repairs with its old epoch, which is fenced', async () => {
  const bench = new Bench(5, undefined, undefined, { share: 1, initialMembers: idsOf(1, 2, 3) });
  await bench.run(bench.gateway.topology.manager.initialize());
  const range = bench.gateway.cluster.placeRange(await bench.keyspace('carts'), {});
  await move(bench, 3, 4, 5);
  const { ref, targets } = range.placeKey('key');
  expect(ref.epoch).toBe(1);
  expect(targets.map(({ replica }) => replica.id).toSorted()).toEqual(idsOf(1, 2, 3));
});

test.each([
  ['is shut down, too', (replica) => replica.only('read', 'down')],
  ['keeps a promise', (replica, ref) => replica.prepare(ref, 2 ** 52, { deadlineMs: Infinity })],
])(
  'a gateway that missed a move finds the current members when a former one is shut down and another %s',
  async (_, spoil) => {
    const bench = new Bench(5, undefined, undefined, { share: 1, initialMembers: idsOf(1, 2, 3) });
    const old = bench.addGateway();
    for (const { topology } of bench.gateways) await bench.run(topology.manager.initialize());
    for (const loop of old.topology.loops) loop.stop();
    old.cluster.setRefresher(async () => undefined);
    await move(bench, 3, 4, 5);
    const ref = { tenant: '$system', storageName: 'topology', key: 'current' };
    bench.replica('replica-1').only('read', 'down');
    await bench.run(Promise.resolve(spoil(bench.replica('replica-2'), ref)));
    await bench.clock.advance(3_000);
    expect(old.cluster.topology.epoch).toBe(1);
    expect(await bench.run(old.topology.manager.refresh())).toEqual(
      bench.gateway.topology.manager.current,
    );
  },
);
