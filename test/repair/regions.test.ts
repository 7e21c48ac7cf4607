import { expect, test } from '@jest/globals';
import { Mirrors } from '../../src/app/assembly/mirrors.ts';
import { me } from '../support/bench.ts';
import { RegionBench } from '../support/region-bench.ts';

const local = { level: 'LOCAL_QUORUM' } as const;

test('without hints, a cut-off region repairs itself, keeps its tombstones and catches up', async () => {
  const repair = { antiEntropyEveryMs: 0, retireEveryMs: 0, tombstoneGraceMs: 100 };
  const bench = new RegionBench(undefined, { repair });
  const { storageName } = await bench.keyspace('notes');
  const eu = bench.gateways.get('eu')!;
  await bench.run(new Mirrors(eu, { credentials: [], maxCutOffMs: 3_600_000 }).start());
  const holders = async (key: string): Promise<string[]> => {
    const ref = { ...me, storageName, key };
    const reads = bench.replicas.map((replica) => replica.read(ref, { deadlineMs: Infinity }));
    const stored = await bench.run(Promise.all(reads));
    return bench.replicas.filter((_, index) => stored[index]!.digest !== 0n).map(({ id }) => id);
  };
  const reap = async () => {
    const keyspace = eu.cluster.repairView(
      await bench.run(eu.directory.require(me.tenant, 'notes')),
    );
    return (await bench.run(eu.repair.reaper.reap(keyspace).catch(() => ({ collected: 0 }))))
      .collected;
  };
  await bench.run(
    eu.store.put(me, { keyspace: 'notes', key: 'old', value: '1' }, { level: 'ALL' }),
  );

  bench.isolated.add('eu');
  await bench.run(eu.store.delete(me, { keyspace: 'notes', key: 'old' }, local));
  bench.replica('eu-3').all('down');
  await bench.run(eu.store.put(me, { keyspace: 'notes', key: 'new', value: '1' }, local));
  await bench.clock.advance(3_000);
  bench.replica('eu-3').all(undefined);
  await bench.clock.advance(4_000);
  expect(await holders('new')).toEqual(['eu-1', 'eu-2']);
  await bench.run(eu.repair.loop.round());
  expect(await holders('new')).toEqual(['eu-1', 'eu-2', 'eu-3']);
  expect(await reap()).toBe(0);
  expect(await holders('old')).toHaveLength(6);

  bench.isolated.clear();
  await bench.clock.advance(4_000);
  expect(await reap()).toBe(0);
  await bench.run(eu.repair.antiEntropy.run({ keyspace: 'notes' }));
  expect(await holders('new')).toHaveLength(6);
  // Control: once the other region has the tombstone, it is purged.
  expect(await reap()).toBe(1);
  expect(await holders('old')).toEqual([]);
});

test('a rebuild repairs partitions concurrently, so it does not wait for the far region once per partition', async () => {
  const repair = { antiEntropyEveryMs: 0, retireEveryMs: 0 };
  const bench = new RegionBench(undefined, { repair, partitions: 64 });
  await bench.keyspace('notes');
  const eu = bench.gateways.get('eu')!;
  bench.replica('us-3').all('down');
  const writes = Array.from({ length: 300 }, (_, index) =>
    eu.store.put(me, { keyspace: 'notes', key: `k${index}`, value: '1' }, { level: 'EACH_QUORUM' }),
  );
  await bench.run(Promise.all(writes));
  bench.replica('us-3').all(undefined);
  await bench.clock.advance(4_000);

  const scope = { keyspace: 'notes', replica: 'us-3' };
  const rebuild = () => eu.repair.antiEntropy.run(scope, { forRepair: true });
  const { result, crossings } = await bench.timed(rebuild);
  expect(result).toMatchObject({ repaired: 300, failed: 0 });
  expect(crossings).toBeLessThan(32);
  expect(await bench.run(rebuild())).toMatchObject({ compared: 300, different: 0 });
});
