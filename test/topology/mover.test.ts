import { expect, jest, test } from '@jest/globals';
import { ReplicaError } from '../../src/replication/replica/replica.ts';
import { startChange, setPaused } from '../../src/data/topology/record.ts';
import { Bench, me } from '../support/bench.ts';

const idsOf = (...numbers) => numbers.map((number) => `replica-${number}`);
const keys = 300;

/** Starts replacing two of three replicas. Each page takes 100 ms to copy. */
async function moving() {
  const bench = new Bench(5, undefined, undefined, { share: 1, initialMembers: idsOf(1, 2, 3) });
  const { manager, mover } = bench.gateway.topology;
  await bench.run(manager.initialize());
  await bench.keyspace('carts');
  for (let nth = 0; nth < keys; nth += 1)
    await bench.run(bench.store.put(me, { keyspace: 'carts', key: `k${nth}`, value: '1' }, {}));
  const newcomer = bench.replica('replica-4');
  const copyIn = newcomer.copyIn.bind(newcomer);
  const pages = jest
    .spyOn(newcomer, 'copyIn')
    .mockImplementation((...call) => bench.clock.sleep(100).then(() => copyIn(...call)));
  const to = idsOf(3, 4, 5).map((id) => ({ id }));
  await bench.run(manager.change((found) => startChange(found, { plan: 'p', to, lost: [] })));
  const sent = () =>
    pages.mock.calls
      .filter(([{ storageName }]) => storageName === 'carts')
      .reduce((sum, [{ count }]) => sum + count, 0);
  const until = async (holds) => {
    for (let step = 0; step < 1_000 && !holds(); step += 1) await bench.clock.advance(100);
    expect(holds()).toBe(true);
  };
  return { bench, manager, mover, pages, sent, until };
}

test('a pause stops copying immediately, and resuming sends no row twice', async () => {
  const { bench, manager, sent, until } = await moving();
  await until(() => sent() > keys / 4);
  await bench.run(manager.change((found) => setPaused(found, true)));
  await bench.clock.advance(20_000);
  expect(sent()).toBeLessThan(keys / 2);
  // Anti-entropy must not fill the new replicas either.
  await bench.run(bench.gateway.repair.loop.round());
  await bench.run(manager.change((found) => setPaused(found, false)));
  await until(() => !manager.current.change);
  expect(sent()).toBe(keys);
});

test('requests skip a replica during FILL, and writes made after the copy still reach it', async () => {
  const { bench, manager, sent, until } = await moving();
  await until(() => sent() > keys / 2);
  await bench.run(manager.change((found) => setPaused(found, true)));
  const all = Array.from({ length: keys }, (_, nth) => ({ keyspace: 'carts', key: `k${nth}` }));
  const asked = new Set();
  for (const at of all) {
    const read = await bench.run(bench.store.get(me, at, {}));
    const context = bench.store.contextOf(read.entry);
    const written = await bench.run(bench.store.put(me, { ...at, value: '2', context }, {}));
    for (const { receipt } of [read, written])
      for (const { replica } of receipt.replicas) asked.add(replica);
  }
  expect([...asked].toSorted()).toEqual(idsOf(1, 2, 3));
  await bench.run(manager.change((found) => setPaused(found, false)));
  await until(() => manager.current.change.stage === 'NEW');
  const carts = await bench.run(bench.gateway.directory.require(me.tenant, 'carts'));
  const held = all.flatMap(({ key }) => bench.values(bench.replica('replica-4'), carts, key));
  expect(held).toEqual(all.map(() => '2'));
});

test('progress counts one copy per new replica, and only the steps of user keyspaces', async () => {
  const { manager, mover, until } = await moving();
  await until(() => !manager.current.change);
  expect(Math.round(mover.copied.keys / keys)).toBe(2);
  const { partitions } = manager.current;
  expect(mover.steps).toEqual({ epoch: 4, done: partitions, of: partitions });
});

test('a copy error is reported with its replica until it clears', async () => {
  const { manager, mover, pages, until } = await moving();
  const working = pages.getMockImplementation();
  pages.mockRejectedValue(new ReplicaError('REFUSED', 'No space left on device', false));
  await until(() => mover.waitsFor !== '');
  expect(mover.waitsFor).toBe('replica-4: No space left on device');
  pages.mockImplementation(working);
  await until(() => mover.waitsFor === '');
  expect(manager.current.change.stage).toBe('FILL');
});

test('a partition that does not move does not inflate the next segment', async () => {
  const bench = new Bench();
  const view = bench.gateway.cluster.repairView(await bench.keyspace('carts'));
  const bucketDigests = async () => new Map([[0, { count: 1_000_000, digest: 1n }]]);
  const full = { id: 'full', fillTokens: async () => 0, bucketDigests };
  const joiningReplicasOf = (partition) => (partition % 2 === 0 ? [full] : []);
  const onSegment = jest.fn(async () => true);
  await bench.gateway.repair.antiEntropy.pass(
    { ...view, primariesOf: () => [full], joiningReplicasOf },
    { onlyMoving: true, onSegment },
  );
  expect(onSegment.mock.calls.length).toBeGreaterThan(view.partitions / 2);
});
