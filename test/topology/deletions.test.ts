import { describe, expect, test } from '@jest/globals';
import { PurgeGuard } from '../../src/data/schemas/cascades/purge-guard.ts';
import { keyspaceId } from '../../src/data/topology/range-edits.ts';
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

describe('while one keyspace moves', () => {
  async function moving() {
    const bench = new Bench(4, undefined, undefined, { share: 1 });
    const { topology, repair, cluster } = bench.gateway;
    await bench.run(topology.manager.initialize());
    const keyspaces = [await bench.keyspace('moves'), await bench.keyspace('stays')];
    for (const { name: keyspace } of keyspaces) {
      const asked = { keyspace, key: 'k' };
      await bench.run(bench.store.put(me, { ...asked, value: '1' }, { level: 'ALL' }));
      const context = bench.store.contextOf(
        (await bench.run(bench.store.get(me, asked, {}))).entry,
      );
      await bench.run(bench.store.delete(me, { ...asked, context }, { level: 'ALL' }));
    }
    const start = async () => {
      const copies = { [keyspaceId(keyspaces[0])]: 4 };
      const change = { plan: 'p', copies, lost: [] };
      await bench.run(topology.manager.change((found) => startChange(found, change)));
      while (topology.manager.current.change.stage !== 'NEW') await bench.clock.advance(100);
      await bench.run(topology.manager.change((found) => setPaused(found, true)));
      bench.clock.skewMs += 30 * 3_600_000;
    };
    return { bench, repair, cluster, keyspaces, start };
  }

  test('only its own tombstones are kept', async () => {
    const { bench, repair, keyspaces, start } = await moving();
    await start();
    const reaped = keyspaces.map((keyspace) => repair.reaper.reap(repair.viewOf(keyspace)));
    expect((await bench.run(Promise.all(reaped))).map(({ collected }) => collected)).toEqual([
      0, 1,
    ]);
  });

  test('a round of anti-entropy that began earlier still serves the others', async () => {
    const { bench, repair, cluster, keyspaces, start } = await moving();
    const { promise, resolve } = Promise.withResolvers();
    const pass = repair.antiEntropy.pass.bind(repair.antiEntropy);
    const epochs = [];
    repair.antiEntropy.pass = async (keyspace, options) => {
      if (options.bystanders) await promise;
      if (options.bystanders) epochs.push(keyspace.epoch);
      return pass(keyspace, options);
    };
    bench.clock.skewMs += 30 * 3_600_000;
    const round = repair.loop.round();
    await bench.clock.advance(1_000);
    await start();
    resolve();
    await bench.run(round);
    expect(epochs.length).toBeGreaterThanOrEqual(keyspaces.length);
    expect(new Set(epochs.slice(1))).toEqual(new Set([cluster.topology.epoch]));
  });

  test("a parent's tombstone is kept if that keyspace has its children", async () => {
    const { bench, cluster, keyspaces, start } = await moving();
    await start();
    const cascades = [{ field: 'parentId', action: 'CASCADE', parent: 'stays' }];
    const child = { model: { cascades }, cascadesSinceMs: { 'parentId CASCADE stays': 0 } };
    const guard = new PurgeGuard({
      ...{ cluster, coordinator: bench.gateway.deps },
      directory: {
        list: async () => [
          { ...keyspaces[0], ...child },
          { ...keyspaces[1], model: {} },
        ],
      },
      store: { find: async () => ({ edges: [], hasNextPage: false }) },
    });
    expect(await guard.isNeeded({ ...keyspaces[1], key: 'k' })).toBe(true);
  });
});
