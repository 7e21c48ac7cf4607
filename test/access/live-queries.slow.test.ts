import { describe, expect, test } from '@jest/globals';
import { gapReasons } from '../../src/security/access/feed/gap-schedule.ts';
import { ada, admin, bob, codeOf, follow, keysOf, rules, withAccess } from './support.ts';

const open = { index: 'byStatus', equal: ['"open"'] };
const post = (owner, status, more = {}) => ({ owner, status, ...more });

/** `write` replaces a value at the other gateway, and waits for its event. */
const withLiveQueries = (body, settings = {}) =>
  withAccess(async ({ world, here, there }) => {
    await here.index('byStatus', ['/status']);
    const write = async (key, value) => {
      await there.put(admin, key, value, { overwrite: true });
      await world.sleep(400);
    };
    await body({ world, here, there, write });
  }, settings);

describe('an index subscription', () => {
  test('a key that stops matching, is hidden or is deleted leaves, and hidden keys are never named', () =>
    withLiveQueries(async ({ world, here, there, write }) => {
      await write('posts/a', post('bob', 'open'));
      await write('posts/b', post('ada', 'open', { public: true }));
      await write('posts/c', post('bob', 'open'));
      await write('posts/hidden', post('ada', 'open'));
      const [take, control] = [await follow(here, bob, open), await follow(here, admin, open)];
      await write('posts/a', post('bob', 'done'));
      await write('posts/b', post('ada', 'open'));
      await write('posts/b', post('ada', 'done'));
      await write('posts/hidden', post('ada', 'done'));
      await write('users/ada/a', post('ada', 'open'));
      await write('users/ada/a', post('ada', 'done'));
      await there.delete(admin, 'posts/c');
      await world.sleep(400);
      await write('posts/hidden', post('bob', 'open'));
      expect([...new Set(take())]).toEqual([
        ...['left posts/a', 'left posts/b', 'left posts/c'],
        '+posts/hidden',
      ]);
      expect(control()).toEqual(expect.arrayContaining(['left posts/hidden', 'left users/ada/a']));
      expect(take.cursor).toMatch(/^e\./);
    }));

  test('a snapshot has only visible matches, and a hidden sibling makes a key leave', () =>
    withLiveQueries(async ({ world, here, there, write }) => {
      await write('posts/a', post('bob', 'open'));
      await write('posts/hidden', post('ada', 'open'));
      const take = await follow(here, bob, { ...open, snapshot: true });
      await world.sleep(400);
      await there.put(admin, 'posts/a', post('ada', 'open'));
      await world.sleep(400);
      expect([...new Set(take())]).toEqual(['+posts/a', 'left posts/a']);
    }));

  test('resuming gives a gap, and no EntryLeft for a hidden key that changed meanwhile', () =>
    withLiveQueries(async ({ world, here, there, write }) => {
      await write('posts/hidden', post('ada', 'open'));
      const [first, control] = [await follow(here, bob, open), await follow(here, admin, open)];
      for (const { events } of [first, control]) await events.return();
      for (const status of ['open', 'done']) await write('posts/hidden', post('ada', status));
      const take = await follow(there, bob, { ...open, after: first.cursor });
      const resumed = await follow(there, admin, { ...open, after: control.cursor });
      await world.sleep(1_000);
      expect(take()).toEqual(['gap']);
      expect(resumed()).toContain('left posts/hidden');
    }));

  test('neither a cursor nor resuming from it reveals that a hidden match expires', () =>
    withLiveQueries(async ({ world, here, there }) => {
      await there.put(admin, 'posts/hidden', post('ada', 'open'), { ttlSeconds: 2 });
      const first = await follow(here, bob, open);
      const unrelated = await follow(here, bob, { ...open, equal: ['"done"'] });
      expect(first.cursor).toHaveLength(unrelated.cursor.length);
      await first.events.return();
      await world.sleep(3_000);
      const take = await follow(there, bob, { ...open, after: first.cursor });
      await world.sleep(2_000);
      expect(take.reasons).toEqual([gapReasons.resumed]);
    }));

  test.each([
    ['stops matching', post('bob', 'done')],
    ['is hidden', post('ada', 'open')],
  ])('a key that a find returns and that then %s leaves, even if the feed skips it', (_, last) =>
    withLiveQueries(async ({ world, here, there }) => {
      const take = await follow(here, bob, open);
      // The feed reads the keys that enter in its first second, so it sends only their latest state.
      const get = world.gateways[0].assembled.store.get;
      world.gateways[0].assembled.store.get = async (...args) => {
        await world.sleep(1_000);
        return get(...args);
      };
      await there.put(admin, 'posts/a', post('bob', 'open'));
      await there.put(admin, 'posts/hidden', post('ada', 'open'));
      expect(keysOf(await there.call('find')(bob, open))).toEqual(['posts/a']);
      await there.put(admin, 'posts/a', last, { overwrite: true });
      await there.put(admin, 'posts/hidden', post('ada', 'done'), { overwrite: true });
      await world.sleep(4_000);
      expect([...new Set(take())]).toEqual(['left posts/a']);
    }),
  );

  test('a changed lookup or rule gives a gap, and ends the events', () =>
    withLiveQueries(async ({ world, here, there, write }) => {
      await there.join('1/bob');
      await write('tasks/a', { board: '1', status: 'open' });
      await write('posts/a', post('bob', 'open'));
      const take = await follow(here, bob, open);
      await there.leave('1/bob');
      await world.sleep(5_000);
      await write('tasks/a', { board: '1', status: 'done' });
      expect(new Set(take())).toEqual(new Set(['gap']));
      await there.store.updateKeyspace(admin, 'app', { rules: rules.slice(0, 1) });
      await world.sleep(5_000);
      await write('posts/a', post('bob', 'done'));
      expect(new Set(take())).toEqual(new Set(['gap']));
    }));

  test('if there is too much to track, a key that may have been visible gives a gap', () =>
    withLiveQueries(
      async ({ world, here, write }) => {
        await here.fill(120, (n) => [`k${n}`, { b: `b${n}-`, status: 'open' }]);
        const take = await follow(here, bob, open);
        await world.sleep(5_000);
        take();
        await write('k1', { b: 'b1-', status: 'done' });
        await world.sleep(2_000);
        expect(take()).toEqual(['gap']);
      },
      {
        rules: Array.from({ length: 10 }, (_, i) => ({
          keys: '**',
          allow: ['READ'],
          when: `exists('members', value.b + '${i}')`,
        })),
      },
    ));

  test('a user who may read everything resumes without a gap, and others are FORBIDDEN', () =>
    withLiveQueries(
      async ({ world, here, there, write }) => {
        await write('k', post('ada', 'open'));
        const { cursor: after, events } = await follow(here, ada, open);
        await events.return();
        await write('k', post('ada', 'done'));
        const take = await follow(there, ada, { ...open, after });
        await world.sleep(1_000);
        expect([...new Set(take())]).toEqual(['left k']);
        await expect(follow(here, bob, open)).rejects.toThrow(/any key in keyspace "app"/);
        await expect(follow(here, ada, { index: 'other' })).rejects.toThrow(/no index "other"/);
      },
      { rules: [{ keys: '**', allow: ['READ'], when: "auth.sub == 'ada'" }] },
    ));
});

describe('a list of keys', () => {
  test('hidden keys look absent in the snapshot, and stay silent until they become visible', () =>
    withLiveQueries(async ({ world, here, write }) => {
      await write('posts/hidden', post('ada', 'open'));
      await write('posts/mine', post('bob', 'open'));
      const keys = ['users/bob/a', 'posts/never', 'posts/mine', 'posts/hidden'];
      const take = await follow(here, bob, { keys, snapshot: true });
      await world.sleep(400);
      expect(take()).toEqual(['-posts/hidden', '+posts/mine', '-posts/never', '-users/bob/a']);
      await write('posts/hidden', post('ada', 'done'));
      await write('posts/other', post('bob', 'open'));
      await write('posts/hidden', post('bob', 'done'));
      expect([...new Set(take())]).toEqual(['+posts/hidden']);
    }));

  test('without a snapshot, a key that was visible and becomes hidden arrives as absent', () =>
    withLiveQueries(async ({ here, write }) => {
      await write('posts/a', post('bob', 'open'));
      const take = await follow(here, bob, { keys: ['posts/a', 'posts/b'] });
      for (const key of ['posts/a', 'posts/b']) await write(key, post('ada', 'open'));
      expect(take()).toEqual(['-posts/a']);
    }));

  test('one denied key is FORBIDDEN, and losing access to one later gives a gap', () =>
    withLiveQueries(async ({ world, here, there, write }) => {
      const keys = ['users/bob/a', 'boards/1/a'];
      await expect(follow(here, bob, { keys })).rejects.toThrow(/read key "boards\/1\/a"/);
      await there.join('1/bob');
      const take = await follow(here, bob, { keys });
      await there.leave('1/bob');
      await world.sleep(5_000);
      for (const key of keys) await write(key, 1);
      expect([...new Set(take())]).toEqual(['gap', '+users/bob/a']);
    }));

  test('a list that needs too many lookups is refused', () =>
    withAccess(
      async ({ here }) => {
        const keys = Array.from({ length: 334 }, (_, n) => `k${n}`);
        await expect(follow(here, bob, { keys })).rejects.toThrow(/1002 lookups .*limit 1000/);
        expect(await codeOf(follow(here, bob, { keys: keys.slice(0, 5) }))).toBe('FORBIDDEN');
      },
      {
        rules: ['a', 'b', 'c'].map((group) => ({
          keys: '{id}',
          allow: ['READ'],
          when: `exists('members', id + '/${group}')`,
        })),
      },
    ));
});
