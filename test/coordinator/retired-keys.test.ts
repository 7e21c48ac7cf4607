import { describe, expect, test } from '@jest/globals';
import fc from 'fast-check';
import { emptyCell, seenOf, write, type Cell } from '../../src/replication/causality/cell.ts';
import { me } from '../support/bench.ts';
import type { FaultyReplica } from '../support/faulty-replica.ts';
import { livingKeys, RangeWorld, seededKeys, type SeededKey } from './range-world.ts';

const everywhere = ['last', 'last', 'last'] as const;
const names = (count: number, prefix = 'k'): string[] =>
  Array.from({ length: count }, (_, index) => `${prefix}${String(index).padStart(4, '0')}`);

/** Retires every eligible key immediately. */
async function retire(world: RangeWorld): Promise<void> {
  while ((await world.bench.run(world.bench.gateway.repair.retirer.runPass())) > 0);
}

/** Returns the number of replica calls and cells that one page costs. */
async function asked(world: RangeWorld, args: Parameters<RangeWorld['page']>[0]) {
  for (const replica of world.bench.replicas) replica.seen.length = 0;
  const { edges, hasNextPage } = await world.page(args);
  const calls = world.bench.replicas.flatMap(({ seen }) => seen.map(({ call }) => call));
  return { keys: edges.map(({ entry }) => entry.key), hasNextPage, calls: calls.sort() };
}

describe('a range over retired keys', () => {
  test.each(['deleted', 'expired'] as const)(
    'costs the same with a thousand %s keys as without them',
    async (fate) => {
      const world = await RangeWorld.of(3);
      await world.seed(names(3, 'z').map((key) => ({ key, fate: 'live', held: everywhere })));
      const before = await asked(world, { first: 1 });
      await world.seed(names(1_000).map((key) => ({ key, fate, held: everywhere })));
      await retire(world);
      expect(await asked(world, { first: 1 })).toEqual(before);
      expect((await asked(world, { last: 5 })).keys).toEqual(names(3, 'z'));
    },
  );

  test('costs the same for the largest page as for one entry less', async () => {
    const world = await RangeWorld.of(3);
    await world.seed(names(1_100).map((key) => ({ key, fate: 'live', held: everywhere })));
    const scans = async (first: number) =>
      (await asked(world, { first })).calls.filter((call) => call === 'scan');
    expect(await scans(1_000)).toEqual(await scans(999));
  });

  test('returns the same keys as without retirement, whatever each replica holds', async () => {
    const walks = fc.record({ size: fc.integer({ min: 1, max: 12 }), reverse: fc.boolean() });
    for (const [newestAt, level] of [
      [2, 'QUORUM'],
      [1, 'ALL'],
    ] as const) {
      await fc.assert(
        fc.asyncProperty(seededKeys(newestAt), walks, async (keys, walk) => {
          const world = await RangeWorld.of(3);
          await world.seed(keys);
          await world.bench.run(world.bench.gateway.repair.retirer.runPass());
          const { entries } = await world.walk({}, { ...walk, level });
          const expected = livingKeys(keys);
          const found = entries.map(({ key }) => key);
          expect(found).toEqual(walk.reverse ? expected.toReversed() : expected);
        }),
        { numRuns: 40 },
      );
    }
  });

  test('costs no more while one replica still lists them as live', async () => {
    const world = await RangeWorld.of(3);
    const stale = names(600).map((key): SeededKey => {
      return { key, fate: 'deleted', held: ['last', 'last', 'last'] };
    });
    await world.seed([
      ...stale,
      ...names(2, 'z').map((key): SeededKey => ({ key, fate: 'live', held: everywhere })),
    ]);
    await retire(world);
    const [behind] = world.bench.replicas as [FaultyReplica];
    const living = write(emptyCell, seenOf(emptyCell), version(1, '"1"'));
    // Restore an older copy of its disk.
    behind.inner.wipe(behind.inner.incarnation);
    for (const { key } of stale) await world.set(behind, key, living);
    const page = await asked(world, { first: 1 });
    expect(page.keys).toEqual(['z0000']);
    expect(page.calls.length).toBeLessThan(12);
  });

  // Without `readUnlistedKeys`, an older retired deletion would count as a response.
  test('returns nothing that a later read retracts, even if one replica retired an older deletion', async () => {
    const world = await RangeWorld.of(3);
    const [a, b, c] = world.bench.holders(world.keyspace, 'k');
    const first = after(after(emptyCell, '"1"'), null);
    const put = after(first, '"2"');
    for (const replica of [a, b, c]) await world.set(replica, 'k', first);
    await retire(world);
    for (const replica of [a, c]) await world.set(replica, 'k', put);
    await world.set(a, 'k', after(put, null));
    c.all('down');
    expect((await world.page({ first: 5 })).edges).toEqual([]);
    c.all(undefined);
    a.all('down');
    await world.bench.clock.advance(5_000);
    const read = world.bench.store.get(me, { keyspace: 'r', key: 'k' }, { level: 'QUORUM' });
    expect((await world.bench.run(read)).entry.live).toEqual([]);
  });

  test('is not filled by keys that expire during the read', async () => {
    const world = await RangeWorld.of(3);
    await world.bench.gateway.repair.retirer.stop();
    const expiresAtMs = world.bench.clock.nowMs() + 100;
    const short = write(emptyCell, seenOf(emptyCell), { ...version(1, '"1"'), expiresAtMs });
    for (const replica of world.bench.replicas) await world.set(replica, 'a', short);
    await world.seed(names(5).map((key) => ({ key, fate: 'deleted', held: everywhere })));
    await world.seed(names(3, 'z').map((key) => ({ key, fate: 'live', held: everywhere })));
    // The first page arrives immediately, and the next one after the key has expired.
    for (const replica of world.bench.replicas)
      replica.fate = (call) =>
        call === 'scan' && replica.calls('scan').length > 1 ? { afterMs: 200 } : undefined;
    const { edges } = await world.page({ first: 2 });
    expect(edges.map(({ entry }) => entry.key)).toEqual(['z0000', 'z0001']);
  });

  test('ends early after many keys that cannot be retired, and resumes from there', async () => {
    const world = await RangeWorld.of(3);
    await world.bench.gateway.repair.retirer.stop();
    await world.seed(names(5_500).map((key) => ({ key, fate: 'deleted', held: everywhere })));
    await world.seed([{ key: 'z', fate: 'live', held: everywhere }]);
    const one = await world.page({ first: 1 });
    expect(one).toMatchObject({ edges: [], hasNextPage: true });
    const two = await world.page({ first: 1, after: one.endCursor });
    expect(two).toMatchObject({ edges: [{ entry: { key: 'z' } }], hasNextPage: false });
    const back = await world.page({ last: 1, to: 'z' });
    expect(back).toMatchObject({ edges: [], hasPreviousPage: true });
    const rest = await world.page({ last: 1, before: back.startCursor });
    expect(rest).toMatchObject({ edges: [], hasPreviousPage: false });
  });
});

let counter = 10;

function after(cell: Cell, value: string | null): Cell {
  counter += 1;
  return write(cell, seenOf(cell), version(counter, value));
}

function version(at: number, value: string | null) {
  return { dot: { actor: 'seed', counter: at }, writeId: `w${at}`, writtenAtUs: at, value };
}
