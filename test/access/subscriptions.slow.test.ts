import { describe, expect, test } from '@jest/globals';
import { revisionOf } from '../../src/data/service/entry.ts';
import { ada, admin, bob, codeOf, follow, rules, user, withAccess } from './support.ts';

describe('under key rules', () => {
  test('a user gets only their own changes and deletions, in snapshots too', () =>
    withAccess(async ({ world, here, there }) => {
      for (const key of ['users/ada/a', 'users/bob/a']) await there.put(admin, key, 1);
      const take = await follow(here, bob, { prefix: 'users/', snapshot: true });
      await world.sleep(500);
      for (const key of ['users/ada/a', 'users/bob/a']) await there.delete(admin, key);
      await world.sleep(500);
      expect(take()).toEqual(['+users/bob/a', '-users/bob/a']);
      expect(await codeOf(follow(here, bob, { prefix: 'users/ada/' }))).toBe('FORBIDDEN');
    }));

  test('resuming replays without a gap, unless the view has changed', () =>
    withAccess(async ({ world, here, there }) => {
      const { cursor: after, events } = await follow(here, bob, { prefix: 'users/' });
      await events.return();
      await there.put(bob, 'users/bob/a', 1);
      const refreshed = await follow(there, user('bob', { iat: 2 }), { prefix: 'users/', after });
      const other = await follow(there, ada, { prefix: 'users/', after });
      await world.sleep(1_000);
      expect([refreshed(), other()]).toEqual([['+users/bob/a'], ['gap']]);
    }));

  test('a change of rules gives a gap only to those whose view changes, and is followed', () =>
    withAccess(async ({ world, here, there }) => {
      const [own, wide] = [
        await follow(here, bob, { prefix: 'users/bob/' }),
        await follow(here, bob, { prefix: 'users/' }),
      ];
      const profiles = { keys: 'users/{user}/profile', allow: ['READ'] };
      const [first, ...rest] = rules;
      await there.store.updateKeyspace(admin, 'app', {
        rules: [first, { ...profiles, keys: 'users/ada/profile' }, ...rest],
      });
      await world.sleep(2_000);
      await there.put(ada, 'users/ada/profile', 1);
      await world.sleep(400);
      expect([own(), wide().slice(0, 2)]).toEqual([[], ['gap', '+users/ada/profile']]);
      await there.store.updateKeyspace(admin, 'app', { rules: [] });
      await world.sleep(2_000);
      expect(own()).toEqual(['gap']);
    }));
});

test('after the opening bookmark, no gateway reads under earlier rules', () =>
  withAccess(async ({ world, here, there }) => {
    const read = (gateway) => codeOf(gateway.get(ada, 'boards/1/a', {}, { refusesStale: true }));
    await here.join('1/ada');
    await world.sleep(2_000);
    expect(await read(there)).toBe('OK');
    await here.store.updateKeyspace(admin, 'app', { rules: rules.slice(0, 1) });
    expect([await read(here), await read(there)]).toEqual(['FORBIDDEN', 'OK']);
    await follow(here, ada, {});
    expect(await read(there)).toBe('FORBIDDEN');
  }));

describe('under a lookup', () => {
  test.each([
    ['leave', 'join'],
    ['join', 'leave'],
  ])('a %s that is undone between two polls gives a gap', (change, undo) =>
    withAccess(async ({ world, here, there }) => {
      await there.put(admin, 'tasks/a', { board: '1' });
      await there[undo]('1/ada');
      const take = await follow(here, ada, { prefix: 'tasks/' });
      // Each round starts at another point between two polls.
      for (let round = 0; round < 4; round++) {
        await world.sleep(5_000);
        take();
        await there[change]('1/ada');
        await world.sleep(100);
        await there[undo]('1/ada');
        await world.sleep(2_000);
        expect(take()).toContain('gap');
      }
    }),
  );

  test.each([
    ['a key', 'boards/1/', {}],
    ['a value', 'tasks/', {}],
    ['a key, without a feed of the members', 'boards/1/', { minimumReadLevel: 'LINEARIZABLE' }],
  ])(
    'of %s, revocation and return each give a gap within 2 s, and a second one later',
    (_name, prefix, members) =>
      withAccess(async ({ world, here, there }) => {
        const key = `${prefix}a`;
        await there.store.updateKeyspace(admin, 'members', members);
        await there.join('1/ada');
        await there.put(admin, key, { board: '1' });
        const take = await follow(here, ada, { prefix });
        const edit = () => there.put(admin, key, { board: '1' }, { overwrite: true });
        await world.sleep(10_000);
        await there.leave('1/ada');
        await world.sleep(2_000);
        expect(take()).toEqual(['gap']);
        await edit();
        await world.sleep(10_000);
        expect(take()).toEqual(['gap']);
        await there.join('1/ada');
        await world.sleep(2_000);
        expect(take()).toEqual(['gap']);
        await world.sleep(3_000);
        await edit();
        await world.sleep(500);
        expect(take()).toEqual(['gap', `+${key}`]);
      }),
  );

  test('a membership that expires ends access', () =>
    withAccess(async ({ world, here }) => {
      await here.join('1/ada', { ttlSeconds: 8 });
      const take = await follow(here, ada, { prefix: 'boards/1/' });
      await world.sleep(7_000);
      expect(take()).toEqual([]);
      await world.sleep(2_500);
      expect(take()).toEqual(['gap']);
    }));

  test('other memberships give no gap', () =>
    withAccess(async ({ world, here }) => {
      await here.join('1/ada');
      const take = await follow(here, ada, { prefix: 'boards/1/' });
      await here.join('1/bob');
      await here.join('1/ada', { overwrite: true });
      await world.sleep(70_000);
      expect(take()).toEqual([]);
    }));

  test('a lookup that changes gives a gap only if it changes which keys are visible', () =>
    withAccess(async ({ world, here }) => {
      await here.put(admin, 'boards/2/a', {});
      await here.join('1/ada');
      await here.join('2/ada');
      const take = await follow(here, ada, { prefix: 'boards/' });
      await here.put(admin, 'boards/1/new', {});
      await world.sleep(500);
      await here.put(admin, '2/ada', 'renamed', { keyspace: 'members', overwrite: true });
      await world.sleep(5_000);
      await here.put(admin, 'boards/3/hidden', {});
      await here.delete(admin, 'boards/2/a');
      await world.sleep(500);
      expect(take()).toEqual(['+boards/1/new', '-boards/2/a']);
      await here.leave('1/ada');
      await world.sleep(2_000);
      expect(take()).toEqual(['gap']);
    }));

  test('with too many lookups to track, any change of their keyspace gives a gap', () =>
    withAccess(async ({ world, here }) => {
      await here.fill(1_300, (index) => [`tasks/${index}`, { board: `b${index}` }]);
      await here.join('b999/ada');
      const take = await follow(here, ada, { prefix: 'tasks/' });
      await world.sleep(8_000);
      take();
      await world.sleep(5_000);
      expect(take()).toEqual([]);
      await here.leave('b999/ada');
      await world.sleep(2_000);
      expect(take()).toEqual(['gap']);
    }));
});

describe('under a value rule', () => {
  test('a key enters and leaves the view, and one that was never in it is not mentioned', () =>
    withAccess(async ({ world, here, there }) => {
      const write = async (key, isPublic) => {
        await there.put(ada, key, { owner: 'ada', public: isPublic }, { overwrite: true });
        await world.sleep(500);
      };
      await write('posts/old', true);
      await write('posts/private', false);
      const take = await follow(here, bob, { prefix: 'posts/' });
      await write('posts/private', false);
      await there.delete(ada, 'posts/private');
      await write('posts/new', true);
      const visibleRevision = revisionOf(take.entry.cell);
      await write('posts/new', false);
      expect(take.entry.cell.siblings).toEqual([]);
      expect(revisionOf(take.entry.cell) > visibleRevision).toBe(true);
      await write('posts/new', false);
      await there.delete(ada, 'posts/old');
      await world.sleep(500);
      expect(take()).toEqual(['+posts/new', '-posts/new', '-posts/old']);
    }));

  test('the snapshot of a hidden key is that of an absent one', () =>
    withAccess(async ({ world, here }) => {
      await here.put(ada, 'posts/hidden', { owner: 'ada' });
      const hidden = await follow(here, bob, { key: 'posts/hidden', snapshot: true });
      const absent = await follow(here, bob, { key: 'posts/absent', snapshot: true });
      await world.sleep(500);
      expect([hidden(), absent()]).toEqual([['-posts/hidden'], ['-posts/absent']]);
      expect(hidden.entry.cell).toEqual(absent.entry.cell);
    }));

  test('resuming starts with a gap, because a key may have left meanwhile', () =>
    withAccess(async ({ world, here }) => {
      const { cursor: after } = await follow(here, bob, { prefix: 'posts/' });
      const take = await follow(here, bob, { prefix: 'posts/', after });
      await world.sleep(500);
      expect(take()).toEqual(['gap']);
    }));
});

test('hidden tasks that slowly move through many boards cause only the periodic gap', () =>
  withAccess(async ({ world, here }) => {
    const take = await follow(here, ada, { prefix: 'tasks/' });
    for (let round = 0; round < 22; round++) {
      const move = (_, at) =>
        here.put(admin, `tasks/${at}`, { board: `${round}-${at}` }, { overwrite: true });
      await Promise.all(Array.from({ length: 100 }, move));
      await world.sleep(20_000);
    }
    expect(take.reasons).toEqual([expect.stringContaining('too briefly')]);
  }));
