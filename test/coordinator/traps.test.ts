import { beforeEach, describe, expect, test } from '@jest/globals';
import { levels, type LevelName } from '../../src/data/metadata/levels.ts';
import type { ConsistencyOptions, ClientReceipt } from '../../src/data/service/store.ts';
import { StoreError } from '../../src/base/errors.ts';
import { Bench, me } from '../support/bench.ts';

/** Regression tests for mistakes that other replicated stores have made. */
let bench: Bench;
const at = { keyspace: 'carts', key: 'k' };

beforeEach(async () => {
  bench = new Bench();
  await bench.keyspace('carts');
});

describe('trap 4: pruned version vectors', () => {
  test('a context from forty incarnations ago still covers exactly what its reader saw', async () => {
    // Nothing may remove an actor from a version vector.
    const keyspace = (await bench.store.keyspace(me, 'carts'))!;
    const [first] = bench.holders(keyspace, at.key);
    let context: string | undefined;
    let old: string | undefined;
    for (let life = 0; life < 40; life += 1) {
      const { identityStore } = first!.inner;
      identityStore.load({ ...identityStore.save(), incarnation: `incarnation-${life}` }, '');
      const args = { ...at, value: String(life), context };
      const { entry } = await bench.run(bench.store.put(me, args, { level: 'ALL' }));
      expect(entry.live.map(({ value }) => value)).toEqual([String(life)]);
      context = bench.store.contextOf(entry);
      old ??= context;
    }
    // This writer saw only version 0. The last version is concurrent, and the 38 in between stay replaced.
    const args = { ...at, value: '"late"', context: old };
    const { entry } = await bench.run(bench.store.put(me, args, { level: 'ALL' }));
    expect(entry.live.map(({ value }) => value).sort()).toEqual(['"late"', '39']);
    expect(bench.held(first!, keyspace, at.key)!.context.size).toBeGreaterThanOrEqual(40);
  });
});

/** Every operation, as a function that returns its receipt. */
const paths: Readonly<
  Record<string, (asked: ConsistencyOptions) => Promise<ClientReceipt | 'refused for this level'>>
> = {
  get: async (asked) => (await bench.store.get(me, at, asked)).receipt,
  getMany: async (asked) =>
    (await bench.store.getMany(me, { keyspace: 'carts', keys: ['k', 'l'] }, asked)).receipt,
  range: async (asked) =>
    (await bench.store.range(me, { keyspace: 'carts', first: 5 }, asked)).receipt,
  put: async (asked) => (await bench.store.put(me, { ...at, value: '1' }, asked)).receipt,
  delete: async (asked) => (await bench.store.delete(me, at, asked)).receipt,
  async putMany(asked) {
    const args = { keyspace: 'carts', items: [{ key: 'k', value: '1' }] };
    const [item] = (await bench.store.putMany(me, args, asked)).results;
    if (item && 'result' in item) return item.result.receipt;
    const { code, message, outcome } = item!.error;
    throw new StoreError(code as 'QUORUM_UNAVAILABLE', message, { outcome });
  },
};
const names = Object.keys(levels) as LevelName[];

/** Returns the receipt, or the error if the operation does not support the level. */
async function ask(path: string, level: LevelName): Promise<ClientReceipt | StoreError> {
  try {
    return (await bench.run(paths[path]!({ level }))) as ClientReceipt;
  } catch (error) {
    if (error instanceof StoreError) return error;
    throw error;
  }
}

describe('trap 18: a level that is silently ignored on some path', () => {
  // Every operation must derive its plan from the shared level table.
  test.each(Object.keys(paths))('%s is served at the requested level or rejected', async (path) => {
    for (const level of names) {
      const response = await ask(path, level);
      if (response instanceof StoreError) {
        expect([level, response.code]).toEqual(['LINEARIZABLE', 'LEVEL_NOT_ALLOWED']);
        expect(path).toBe('range');
      } else expect(response.level).toBe(level);
    }
  });

  test.each(Object.keys(paths))(
    '%s waits for the number of replicas that its level requires',
    async (path) => {
      await bench.run(bench.store.put(me, { ...at, value: '0' }, { level: 'ALL' }));
      const answered = async (): Promise<LevelName[]> => {
        const found: LevelName[] = [];
        for (const level of names)
          if (!((await ask(path, level)) instanceof StoreError)) found.push(level);
        return found;
      };
      const { length } = await answered();
      expect(length).toBeGreaterThanOrEqual(6);
      bench.replicas[0]!.all('down');
      const withTwo = await answered();
      expect(withTwo).not.toContain('ALL');
      expect(withTwo).toHaveLength(length - 1);
      bench.replicas[1]!.all('down');
      const alone = ['ONE'];
      // At session levels, a range is read from a majority.
      if (path !== 'range') alone.push('READ_YOUR_WRITES', 'SESSION');
      if (['put', 'delete', 'putMany'].includes(path)) alone.push('CAUSAL');
      expect((await answered()).sort()).toEqual(alone.sort());
    },
  );

  test.each(Object.keys(paths))('%s is rejected below the keyspace minimum', async (path) => {
    const minimum = { minimumReadLevel: 'QUORUM', minimumWriteLevel: 'QUORUM' } as const;
    await bench.run(bench.store.updateKeyspace(me, 'carts', minimum));
    expect(await ask(path, 'ONE')).toMatchObject({ code: 'LEVEL_NOT_ALLOWED', outcome: 'NONE' });
    expect(await ask(path, 'QUORUM')).toMatchObject({ level: 'QUORUM' });
  });
});
