import { expect, jest, test } from '@jest/globals';
import { Tracker } from '../../src/security/access/feed/tracker.ts';
import { isolate } from '../feed/live/support.ts';
import { ada, admin, bob, follow, withAccess } from './support.ts';

const ofBoard = { index: 'byBoard', equal: ['"b"'] };
const memberOf = (board) => `auth.sub in get('members', ${board}).users`;
const rulesOf = (board) => [
  { keys: 'boards/{board}/**', allow: ['READ'], when: memberOf('board') },
  { keys: '**', allow: ['READ'], when: memberOf(board) },
];
const distinct = (ids) => [...new Set(ids)].toSorted();

/** Runs the body on twelve replicas. The tasks are on three of them, and the boards' members are hashed. */
function withTwelve(body, rules = rulesOf('value.board').slice(1)) {
  const settings = { rules, partitioner: 'RANGE', conflicts: 'MERGE' };
  return withAccess(
    async ({ world, here, there }) => {
      const set = (key, users) =>
        there.put(admin, key, { users }, { keyspace: 'members', overwrite: true, level: 'QUORUM' });
      const [app, members] = ['app', 'members'].map((wanted) =>
        world.keyspaces.find(({ name }) => name === wanted),
      );
      const needed = (board) =>
        distinct([...world.owners(app, 't'), ...world.owners(members, board)]);
      const tailed = () => world.gateways[0].feed.hub.replicas.toSorted();
      await here.index('byBoard', ['/board']);
      await set('b', ['ada']);
      await there.put(admin, 't', { board: 'b' });
      await world.sleep(3_000);
      await body({ world, here, there, set, needed, tailed });
    },
    settings,
    {},
    { replicas: 12, initialMembers: 12, antiEntropyEveryMs: 0 },
  );
}

test.each([
  ['a query', ofBoard, undefined],
  ['a prefix', { prefix: 'boards/b/' }, rulesOf('value.board').slice(0, 1)],
])('%s of one board needs only the replicas of its tasks and its members', (_, args, rules) =>
  withTwelve(async ({ world, here, there, set, needed, tailed }) => {
    const others = world.servers.map(({ id }) => id).filter((id) => !needed('b').includes(id));
    isolate(world, world.gateways[0], ...others.slice(0, 2));
    const take = await follow(here, ada, args);
    await there.put(admin, 'boards/b/t', { board: 'b' });
    await world.sleep(2_000);
    expect(take()).toEqual(['+boards/b/t']);
    expect(tailed()).toEqual(needed('b'));
    await set('b', []);
    await world.sleep(2_000);
    expect(take()).toContain('gap');
    await take.events.return();
    await world.sleep(6_000);
    expect(tailed()).toEqual([]);
  }, rules),
);

test('a query of several boards follows all members', () =>
  withTwelve(async ({ here, needed, tailed }) => {
    await follow(here, ada, { index: 'byBoard' });
    const boards = Array.from({ length: 200 }, (_, nth) => `b${nth}`);
    expect(tailed()).toEqual(distinct(boards.flatMap(needed)));
  }));

test.each([
  ['a member gets a gap for her own brief removal', [], ['gap']],
  ["a member hears nothing of another user's brief membership", ['ada', 'bob'], []],
])('%s', (_, users, heard) =>
  withTwelve(async ({ world, here, set }) => {
    const take = await follow(here, ada, ofBoard);
    await set('b', users);
    await set('b', ['ada']);
    await world.sleep(2_000);
    expect(distinct(take())).toEqual(heard);
  }),
);

test('a stranger does not hear that a board is created, and her feed ends with her subscription', () =>
  withTwelve(async ({ world, here, set, needed, tailed }) => {
    await follow(here, ada, ofBoard);
    const take = await follow(here, ada, { ...ofBoard, equal: ['"new"'] });
    await set('new', ['bob']);
    await world.sleep(2_000);
    expect(take()).toEqual([]);
    await take.events.return();
    await world.sleep(6_000);
    expect(tailed()).toEqual(needed('b'));
  }));

test.each([
  ['one key', ['ada'], []],
  ['a whole keyspace', [], ['ada']],
])('a change of access just before the feed of %s starts causes a gap', (_, usual, brief) =>
  withTwelve(async ({ world, here, set }) => {
    await set('b', usual);
    await world.sleep(2_000);
    const { feed } = world.gateways[0];
    const subscribe = feed.subscribe.bind(feed);
    feed.subscribe = async (caller, selection) => {
      if (selection.keyspace !== 'members') return subscribe(caller, selection);
      feed.subscribe = subscribe;
      await set('b', brief);
      await world.sleep(100);
      return subscribe(caller, selection);
    };
    const take = await follow(here, ada, ofBoard);
    await set('b', usual);
    await world.sleep(2_000);
    expect(take()).toContain('gap');
  }),
);

test('a subscription follows the key that new rules look up, and leaves the old one', () =>
  withTwelve(async ({ world, here, there, set, needed, tailed }) => {
    await set('staff', ['ada']);
    const take = await follow(here, ada, ofBoard);
    await there.store.updateKeyspace(admin, 'app', { rules: rulesOf("'staff'").slice(1) });
    await world.sleep(10_000);
    expect(tailed()).toEqual(needed('staff'));
    take();
    await set('staff', []);
    await set('staff', ['ada']);
    await world.sleep(2_000);
    expect(take()).toContain('gap');
  }));

test("a gap follows if a user loses a board before its first task's event arrives", () =>
  withAccess(
    async ({ world, here, there }) => {
      const set = (key, users) =>
        there.put(admin, key, { users }, { keyspace: 'members', overwrite: true, level: 'QUORUM' });
      await here.index('byBoard', ['/board']);
      for (const board of ['b', 'new']) await set(board, ['ada']);
      const [ofAll, ofOne] = [
        await follow(here, ada, { index: 'byBoard' }),
        await follow(here, ada, ofBoard),
      ];
      isolate(world, world.gateways[0], 'r0', 'r1', 'r2');
      // Ada can read the task at the other gateway between these two writes.
      await there.put(admin, 't', { board: 'new' });
      await set('new', []);
      world.network.heal();
      await world.sleep(10_000);
      expect(ofAll()).toEqual([]);
      await world.sleep(300_000);
      expect([ofAll(), ofOne()]).toEqual([['gap'], []]);
    },
    { rules: rulesOf('value.board').slice(1), conflicts: 'MERGE' },
  ));

test('a subscription is stalled while it cannot follow the members, and then has a gap', () =>
  withTwelve(async ({ world, here }) => {
    const app = world.keyspaces.find(({ name }) => name === 'app');
    const others = world.servers.filter(({ id }) => !world.owners(app, 't').includes(id));
    const events = await here.feed.subscribe(ada, { keyspace: 'app', index: 'byBoard' });
    isolate(world, world.gateways[0], ...others.map(({ id }) => id));
    let isStalled, last;
    void (async () => {
      for await (const event of events)
        if (event.__typename === 'FeedBookmark') ({ isStalled } = event);
        else last = event;
    })();
    await world.sleep(15_000);
    expect(isStalled).toBe(true);
    world.network.heal();
    await world.sleep(15_000);
    expect(isStalled).toBeUndefined();
    expect(last?.reason).toMatch(/too briefly/);
  }));

test.each([
  [['bob'], ['gap']],
  [['ada', 'bob', 'eve'], []],
])('members %j during the seed of a second subscription cause %j', (brief, heard) =>
  withTwelve(async ({ world, here, set }) => {
    await set('b', ['ada', 'bob']);
    await world.sleep(2_000);
    await follow(here, bob, ofBoard);
    const seed = jest.spyOn(Tracker.prototype, 'seed').mockImplementationOnce(async () => {
      seed.mockRestore();
      await set('b', brief);
      await world.sleep(1_000);
      return false;
    });
    const take = await follow(here, ada, ofBoard);
    await set('b', ['ada', 'bob']);
    await world.sleep(2_000);
    expect(distinct(take())).toEqual(heard);
  }),
);
