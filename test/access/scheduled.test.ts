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
  'a subscriber to %s hears of a write that hides a key only if time had revealed it',
  (_, args, left) =>
    withPosts(async ({ world, here, write }) => {
      await write('before', 10_000);
      const take = await follow(here, bob, args);
      await write('after', 10_000);
      await write('later', 600_000);
      await world.sleep(15_000);
      expect(take()).toEqual([]);
      await write('before', undefined, { status: 'done' });
      await write('after', undefined);
      await write('later', undefined);
      expect([...new Set(take())]).toEqual([`${left}posts/before`, `${left}posts/after`]);
    }),
);

test('past the limit on remembered values, the subscriber gets a gap instead', () =>
  withPosts(async ({ world, here, write }) => {
    for (const id of ['a', 'b', 'c']) await write(id, 10_000, { text: 'x'.repeat(200_000) });
    const take = await follow(here, bob, { prefix: 'posts/' });
    await world.sleep(15_000);
    await write('c', undefined);
    await world.sleep(2_000);
    expect(take()).toContain('gap');
  }));
