import { expect, test } from '@jest/globals';
import type { Store } from '../../src/data/service/store.ts';
import { ReadLoader } from '../../src/api/graphql/read-loader.ts';
import { throughShorthands } from '../support/through-shorthands.ts';

/** Creates a loader over a fake store that records its calls. */
function createLoader() {
  const calls: string[] = [];
  const resultFor = (key: string) => (key === 'bad' ? new Error(key) : { entry: { key } });
  const store = {
    get: async (_: unknown, { key }: { key: string }) => {
      calls.push(`get ${key}`);
      return resultFor(key);
    },
    getEach: async (_: unknown, { keys }: { keys: string[] }, { level }: { level: string }) => {
      calls.push(`${level} ${keys.join()}`);
      if (level === 'refused') throw new Error('level');
      return keys.map(resultFor);
    },
  } as unknown as Store;
  const reads = new ReadLoader(throughShorthands(store));
  const load = (key: string, level = 'ONE') =>
    reads.load({ keyspace: 'carts', key, call: { options: { level } } as never });
  return { calls, load };
}

test('reads the first key immediately and batches the rest by level', async () => {
  const { calls, load } = createLoader();
  const first = load('a');
  expect(calls).toEqual(['get a']);
  const others = [load('b'), load('c', 'ALL'), load('d'), load('a'), load('b')];
  const found = await Promise.all([first, ...others]);
  expect(found.map(({ entry }) => entry.key)).toEqual(['a', 'b', 'c', 'd', 'a', 'b']);
  expect(calls).toEqual(['get a', 'ONE b,d', 'ALL c']);
});

test('an error fails only the affected key or level group', async () => {
  const { load } = createLoader();
  const reading = [load('a'), load('bad'), load('b'), load('c', 'refused')];
  const found = await Promise.allSettled(reading);
  expect(found.map(({ status }) => status)).toEqual([
    ...['fulfilled', 'rejected', 'fulfilled', 'rejected'],
  ]);
});
