import { expect, test } from '@jest/globals';
import { ada, admin, bob, codeOf, keysOf, valuesOf, withAccess } from './support.ts';

const bounded = { maxStalenessMs: 60_000 };

test('rules apply to a key that is in memory', () =>
  withAccess(async ({ here }) => {
    await here.put(ada, 'users/ada/note', 1);
    await here.get(ada, 'users/ada/note', bounded);
    expect((await here.get(ada, 'users/ada/note', bounded)).receipt.answered).toBe(0);
    expect(await codeOf(here.get(bob, 'users/ada/note', bounded))).toBe('FORBIDDEN');
  }));

test('a receipt does not show that someone has read a hidden key', () =>
  withAccess(async ({ here }) => {
    await here.put(ada, 'posts/hidden', { owner: 'ada' });
    await here.get(admin, 'posts/hidden', bounded);
    const hidden = await here.get(bob, 'posts/hidden', bounded);
    expect(valuesOf(hidden)).toEqual([]);
    expect(hidden.receipt).toMatchObject({ required: 2, stalenessMs: 0 });
    await here.range(bob, { prefix: 'posts/' }, bounded);
    expect((await here.range(bob, { prefix: 'posts/' }, bounded)).receipt.required).toBe(2);
  }));

test("a user's own range stays in memory when a hidden key is written", () =>
  withAccess(async ({ here }) => {
    await here.put(ada, 'users/ada/note', 1);
    await here.range(ada, { prefix: 'users/ada/' }, bounded);
    await here.put(bob, 'users/bob/note', 1);
    const page = await here.range(ada, { prefix: 'users/ada/' }, bounded);
    expect([keysOf(page), page.receipt.answered]).toEqual([['users/ada/note'], 0]);
    const fresh = await here.range(ada, { prefix: 'users/ada/' }, bounded, { refusesStale: true });
    expect(fresh.receipt.answered).toBe(2);
  }));

test('a range that comes partly from memory does not claim to overlap with writes', () => {
  const rules = ['a', 'b'].map((name) => ({ keys: `${name}/**`, allow: ['READ'] }));
  return withAccess(
    async ({ here }) => {
      const read = async () => (await here.range(ada, {}, { ...bounded, level: 'QUORUM' })).receipt;
      expect(await read()).toMatchObject({ required: 2, overlapping: true });
      await here.put(admin, 'a/note', 1);
      expect(await read()).toMatchObject({ answered: 0, overlapping: false });
    },
    { rules },
  );
});

const reads = {
  get: (key) => ({ key }),
  getMany: (key) => ({ keys: [key] }),
  snapshot: (key) => ({ keys: [{ keyspace: 'app', key }] }),
  range: (key) => ({ prefix: key }),
  find: () => ({ index: 'byBoard', equal: ['"1"'] }),
};

const cases = Object.keys(reads).flatMap((read) => [
  [read, 'boards/1/a'],
  [read, 'tasks/a'],
]);

// A subscription that starts after the removal has no change to report, so the client's reread must see it.
test.each(cases)('a %s of %s sees a removed membership', (read, key) =>
  withAccess(
    async ({ here, there }) => {
      await here.index('byBoard', ['/board']);
      await there.join('1/bob');
      await there.put(admin, key, { board: '1' }, { level: 'LINEARIZABLE' });
      const isVisible = async (scope) => {
        const reading = here.call(read)(bob, reads[read](key), {}, scope);
        if ((await codeOf(reading)) === 'FORBIDDEN') return false;
        const { entry, entries = [entry], edges } = await reading;
        return edges ? edges.length > 0 : entries[0].live.length > 0;
      };
      expect(await isVisible({})).toBe(true);
      await there.leave('1/bob');
      expect(await isVisible({})).toBe(false);
      expect(await isVisible({ refusesStale: true })).toBe(false);
    },
    { minimumWriteLevel: 'LINEARIZABLE' },
  ),
);
