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

const during = (start) =>
  `now >= timestamp(${start}) && now < timestamp(${start}) + duration('5ms')`;
const ofStatus = { index: 'byStatus', equal: ['"open"'] };
const slots = "[0, 1, 2, 3, 4].exists(n, now == timestamp(value.at) + duration(string(n) + 'ms')";

/** Returns what Bob hears before the time `at` of a post and its status, soon after it, and in the next five minutes. */
async function heardAround(when, args) {
  const heard = [];
  const body = async ({ world, here }) => {
    await here.index('byStatus', ['/status']);
    const at = new Date(world.gateways[0].assembled.deps.clock.nowMs() + 8_000).toISOString();
    await here.put(admin, 'open', { at }, { keyspace: 'members' });
    await here.put(admin, 'post', { at, status: 'open' });
    const take = await follow(here, bob, args);
    for (const ms of [7_000, 13_000, 310_000]) {
      await world.sleep(ms);
      heard.push([...new Set(take())].join());
    }
  };
  await withAccess(body, { rules: [{ keys: '**', allow: ['READ'], when }], conflicts: 'MERGE' });
  return heard;
}

test.each([
  ['hides a key', `!(${during("get('members', 'open').at")})`, { key: 'post' }],
  ['hides a range', `!(${during("get('members', 'open').at")})`, {}],
  ['hides a query', `!(${during("get('members', value.status).at")})`, ofStatus],
  ['reveals a row', during('value.at'), ofStatus],
  ['reveals a row after many near misses', `${slots} && n == 4)`, {}],
])('time that %s for an instant causes gaps only then', async (_, when, args) => {
  expect(await heardAround(when, args)).toEqual(['', 'gap', '']);
});

test.each([
  ['string(now).startsWith(value.at)', 'gap'],
  ['now.getSeconds() == value.second', 'gap'],
  ['(now - timestamp(value.at)).getSeconds() % 2 == 0', 'gap'],
  ['(now - timestamp(value.at)).getSeconds() < 60', ''],
  ['now.getHours() in value.hours', ''],
])('under %s, an empty query hears "%s"', async (when, heard) => {
  expect(await heardAround(when, { ...ofStatus, equal: ['"none"'] })).toEqual(['', heard, heard]);
});
