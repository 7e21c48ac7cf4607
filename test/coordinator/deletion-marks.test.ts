import { expect, test } from '@jest/globals';
import type { Keyspace, KeyspaceSettings } from '../../src/data/metadata/keyspaces/keyspace.ts';
import type { LevelName } from '../../src/data/metadata/levels.ts';
import { Bench, me } from '../support/bench.ts';

/** Creates a gateway without background retirement, so any skipped key was marked by its deletion. */
async function benchOf(count: number, settings: Partial<KeyspaceSettings> = {}) {
  const bench = new Bench(count);
  await bench.gateway.repair.retirer.stop();
  return { bench, keyspace: await bench.keyspace('queue', settings) };
}

/** The replicas whose ranges list the key. */
async function listing(bench: Bench, { tenant, storageName }: Keyspace): Promise<string[]> {
  const stretch = { tenant, storageName, reverse: false, limit: 9, bytes: Infinity };
  const pages = await Promise.all(bench.replicas.map(({ inner }) => inner.scan(stretch)));
  return bench.replicas.flatMap(({ id }, at) => (pages[at]?.cells.length ? [id] : []));
}

async function writeAndDelete(bench: Bench, level: LevelName): Promise<void> {
  const where = { keyspace: 'queue', key: 'job' };
  await bench.run(bench.store.put(me, { ...where, value: '1' }, { level }));
  await bench.run(bench.store.delete(me, where, { level }));
}

test.each<[LevelName, number, Partial<KeyspaceSettings>, number]>([
  ['ONE', 3, {}, 50],
  ['QUORUM', 3, {}, 50],
  ['ALL', 1, {}, 50],
  ['ALL', 2, {}, 50],
  ['QUORUM', 5, { replicationFactor: 5 }, 50],
  ['LINEARIZABLE', 3, {}, 50],
  ['QUORUM', 3, { conflicts: 'LAST_WRITE_WINS' }, 2_050],
])(
  'ranges immediately skip keys deleted at %s on %d replicas',
  async (level, count, settings, afterMs) => {
    const { bench, keyspace } = await benchOf(count, settings);
    await writeAndDelete(bench, level);
    await bench.clock.advance(afterMs);
    expect(await listing(bench, keyspace)).toEqual([]);
  },
);

test('two of three replicas receive the mark with the deletion itself', async () => {
  const { bench, keyspace } = await benchOf(3);
  for (const replica of bench.replicas) replica.only('retire', 'down');
  await writeAndDelete(bench, 'ALL');
  await bench.clock.advance(50);
  const [minting] = bench.holders(keyspace, 'job');
  expect(await listing(bench, keyspace)).toEqual([minting?.id]);
});

// Otherwise a page from the minority would omit a key that a later read of the majority returns.
test('a deletion that only a minority holds is still listed', async () => {
  const { bench, keyspace } = await benchOf(3);
  const [first, ...others] = bench.holders(keyspace, 'job');
  const where = { keyspace: 'queue', key: 'job' };
  await bench.run(bench.store.put(me, { ...where, value: '1' }, { level: 'ALL' }));
  for (const replica of others) replica.only('swap', 'down');
  await bench.run(bench.store.delete(me, where, { level: 'ONE' }));
  await bench.clock.advance(50);
  expect(await listing(bench, keyspace)).toContain(first?.id);
});

test('a deletion that met a concurrent version is still listed', async () => {
  const { bench, keyspace } = await benchOf(3);
  const where = { keyspace: 'queue', key: 'job' };
  const put = await bench.run(bench.store.put(me, { ...where, value: '1' }, { level: 'ALL' }));
  const context = bench.store.contextOf(put.entry);
  await bench.run(bench.store.put(me, { ...where, value: '2' }, { level: 'ALL' }));
  await bench.run(bench.store.delete(me, { ...where, context }, { level: 'ALL' }));
  await bench.clock.advance(50);
  expect(await listing(bench, keyspace)).toHaveLength(3);
});
