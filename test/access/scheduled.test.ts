import { expect, test } from '@jest/globals';
import { admin, bob, follow, withAccess } from './support.ts';

const rules = [{ keys: 'posts/{id}', allow: ['READ'], when: 'timestamp(value.at) <= now' }];

/** `write` replaces a post that is public `inMs` from now, or never. */
const withPosts = (body) =>
  withAccess(
    async ({ world, here, there }) => {
      await here.index('byStatus', ['/status']);
      const write = async (id, inMs, more = {}) => {
        const nowMs = world.gateways[0].assembled.deps.clock.nowMs();
        const at = inMs === undefined ? null : new Date(nowMs + inMs).toISOString();
        await there.put(admin, `posts/${id}`, { at, status: 'open', ...more }, { overwrite: true });
        await world.sleep(400);
      };
      await body({ world, here, write });
    },
    { rules },
  );

test.each([
  ['a prefix', { prefix: 'posts/' }, '-'],
  ['keys', { keys: ['posts/before', 'posts/after', 'posts/later'] }, '-'],
  ['an index', { index: 'byStatus', equal: ['"open"'] }, 'left '],
])(
  'a subscriber to %s gets a gap when time reveals a key, and hears of a write that hides it again',
  (_, args, left) =>
    withPosts(async ({ world, here, write }) => {
      await write('before', 10_000);
      const take = await follow(here, bob, args);
      await write('after', 10_000);
      await write('later', 600_000);
      await world.sleep(17_000);
      expect(new Set(take())).toEqual(new Set(['gap']));
      await write('before', undefined, { status: 'done' });
      await write('after', undefined);
      await write('later', undefined);
      expect([...new Set(take())]).toEqual([`${left}posts/before`, `${left}posts/after`]);
    }),
);

test('a key that is postponed or deleted before its time causes no gap', () =>
  withPosts(async ({ world, here, write }) => {
    await write('postponed', 10_000);
    const take = await follow(here, bob, { prefix: 'posts/' });
    await write('deleted', 10_000);
    await write('postponed', 600_000);
    await here.delete(admin, 'posts/deleted');
    await world.sleep(30_000);
    expect(take()).toEqual([]);
  }));

test('a time that the view had no capacity for is found again', () =>
  withPosts(async ({ world, here, write }) => {
    for (let n = 0; n < 70; n++) await write(n, 100_000);
    await write('0-last', 120_000);
    const take = await follow(here, bob, { prefix: 'posts/' });
    for (let n = 0; n < 70; n++) await write(n, undefined);
    await world.sleep(80_000);
    expect(take()).toEqual([]);
    await world.sleep(15_000);
    expect(take()).toContain('gap');
  }));

test('a view that is too large to track gets a gap every ten seconds', () =>
  withPosts(async ({ world, here }) => {
    await here.fill(5_300, (n) => [`posts/${n}`, {}]);
    const take = await follow(here, bob, { prefix: 'posts/' });
    await world.sleep(25_000);
    expect(take()).toEqual(['gap', 'gap']);
  }));
