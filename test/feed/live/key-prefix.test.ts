import { expect, test } from '@jest/globals';
import { put, remove, watch, withIndex } from './support.ts';

const ada = { owner: 'ada' };

test('a key prefix bounds the snapshot, the changes and the catch-up of a live query', () =>
  withIndex(async ({ world, here, there }) => {
    const settle = () => world.sleep(2_500);
    for (const key of ['a/1', 'b/1']) await put(there, key, ada);
    await world.sleep(10_000);
    const all = await watch(here, {});
    const some = await watch(here, { keyPrefix: 'a/', snapshot: true });
    for (const key of ['a/2', 'b/2']) await put(there, key, ada);
    await settle();
    // Changes to different keys have no order.
    expect([some.take(), all.take().toSorted()]).toEqual([
      ['+a/1', '+a/2'],
      ['+a/2', '+b/2'],
    ]);
    await some.close();
    for (const key of ['a/1', 'b/1']) await remove(there, key);
    const resumed = await watch(there, { keyPrefix: 'a/', after: some.cursor });
    await settle();
    expect(new Set(resumed.take())).toEqual(new Set(['-a/1']));
    await expect(watch(here, { keyPrefix: 'b/', after: some.cursor })).rejects.toMatchObject({
      code: 'BAD_USER_INPUT',
    });
  }));
