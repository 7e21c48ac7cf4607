import { expect, test } from '@jest/globals';
import { startChange, setPaused } from '../../src/data/topology/record.ts';
import { Bench, me } from '../support/bench.ts';

const idsOf = (...numbers) => numbers.map((number) => ({ id: `replica-${number}` }));

test('tombstones are not purged during a move, because old replicas could resurrect the value', async () => {
  const initialMembers = idsOf(1, 2, 3).map(({ id }) => id);
  const bench = new Bench(4, undefined, undefined, { share: 1, initialMembers });
  const { manager } = bench.gateway.topology;
  await bench.run(manager.initialize());
  const keyspace = await bench.keyspace('cells');
  const asked = { keyspace: 'cells', key: 'k' };
  await bench.run(bench.store.put(me, { ...asked, value: '1' }, { level: 'ALL' }));
  await bench.run(
    manager.change((found) => startChange(found, { plan: 'p', to: idsOf(2, 3, 4), lost: [] })),
  );
  while (manager.current.change.stage !== 'NEW') await bench.clock.advance(100);
  await bench.run(manager.change((found) => setPaused(found, true)));
  const { entry } = await bench.run(bench.store.get(me, asked, {}));
  const context = bench.store.contextOf(entry);
  await bench.run(bench.store.delete(me, { ...asked, context }, { level: 'ALL' }));
  bench.clock.skewMs += 30 * 3_600_000;
  const reap = () =>
    bench.run(bench.gateway.repair.reaper.reap(bench.gateway.cluster.repairView(keyspace)));
  expect(await reap()).toMatchObject({ collected: 0 });
  await bench.run(manager.change((found) => setPaused(found, false)));
  while (manager.current.change) await bench.clock.advance(100);
  expect(await reap()).toMatchObject({ collected: 1 });
  expect((await bench.run(bench.store.get(me, asked, {}))).entry.live).toEqual([]);
});
