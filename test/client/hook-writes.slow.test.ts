import { gql } from '@apollo/client';
import { useQuery } from '@apollo/client/react';
import { afterEach, expect, test } from '@jest/globals';
import {
  useCompareAndSet,
  useCounter,
  useDraft,
  useEntry,
  useOutbox,
  useRange,
} from '../../packages/client/src/react.ts';
import { createWorld, finish, pass } from './world.ts';

const { flushSync } = await import('react-dom');
let world;
let client;
afterEach(() => world.close());

async function start(keyspace, value?, hook = useEntry) {
  world = await createWorld([keyspace]);
  client = world.connect();
  if (value !== undefined) await world.put(keyspace, 'k', value);
  return world.open(client, () => hook(keyspace, 'k'));
}

const isWrite = ({ query }) => query.startsWith('mutation');
const slowWrites = () =>
  (world.network.fate = (request) => isWrite(request) && { responseMs: 500 });
/** Stops delivering other clients' writes to the page. */
const muteFeed = () => world.gateway.followers.clear();
const all = ['siblings', 'merge', 'newest', 'leader', 'strict', 'leaderMerge', 'strictMerge'];

test.each(all)('%s: the last of several saves wins, from any component', async (keyspace) => {
  const item = (done) => ({ text: 'milk', done });
  const first = await start(keyspace, item(false));
  const second = await world.open(client, () => useEntry(keyspace, 'k'));
  slowWrites();
  const saves = [first.now.set({ ...item(true), extra: 1 })];
  await pass(100);
  saves.push(second.now.set(item(true)));
  first.close();
  await pass(500);
  saves.push(world.show(client, () => useEntry(keyspace, 'k')).now.set(item(false)));
  expect(await finish(Promise.all(saves))).toEqual([true, true, true]);
  expect(await world.versions(keyspace, 'k')).toEqual([item(false)]);
});

test.each(all)('%s: a save that undoes one of the same event wins', async (keyspace) => {
  const { now } = await start(keyspace, { done: false });
  await finish(Promise.all([now.set(() => ({ done: true })), now.set({ done: false })]));
  expect(await world.versions(keyspace, 'k')).toEqual([{ done: false }]);
});

test('a value is visible in the render that follows the event, and fast typing needs few requests', async () => {
  const page = await start('siblings', '');
  slowWrites();
  for (const letter of 'the quick brown fox') {
    const next = page.now.value + letter;
    flushSync(() => void page.now.set(next));
    expect(page.now).toMatchObject({ value: next, isPending: true });
    await pass(50);
  }
  await pass(2_000);
  expect(await world.versions('siblings', 'k')).toEqual(['the quick brown fox']);
  expect(world.network.requests.filter(isWrite).length).toBeLessThan(5);
});

test('a version that was not shown survives a series of saves', async () => {
  const page = await start('siblings', 'old');
  slowWrites();
  const saves = [page.now.set('one')];
  await world.put('siblings', 'k', 'theirs');
  await pass(100);
  saves.push(page.now.set('two'));
  await finish(Promise.all(saves));
  expect(await world.versions('siblings', 'k')).toEqual(expect.arrayContaining(['theirs', 'two']));
});

test.each(['merge', 'leaderMerge', 'strictMerge'])(
  '%s: saves keep what others changed unseen',
  async (keyspace) => {
    const page = await start(keyspace, { title: 'a', likes: 0, tags: ['x'] });
    muteFeed();
    slowWrites();
    await world.update(keyspace, 'k', [
      { increment: { path: '/likes', by: 5 } },
      { add: { path: '/tags', value: 'y' } },
    ]);
    const saves = [page.now.set({ ...page.now.value, title: 'b' })];
    await pass(100);
    saves.push(page.now.set({ ...page.now.value, title: 'c', tags: ['x', 'z'] }));
    expect(await finish(Promise.all(saves))).toEqual([true, true]);
    const { value } = await world.stored(keyspace, 'k');
    expect({ ...value, tags: value.tags.toSorted() }).toEqual({
      title: 'c',
      likes: 5,
      tags: ['x', 'y', 'z'],
    });
  },
);

const linearizable = {
  'a LEADER keyspace': ['leader'],
  'a strict keyspace': ['strict'],
  'the option': ['siblings', { consistency: 'LINEARIZABLE' }],
  'a header': ['siblings', undefined, 'LINEARIZABLE'],
};

test.each(Object.keys(linearizable))(
  'LINEARIZABLE by %s: a stale save is refused, an updater runs again',
  async (name) => {
    const [keyspace, options, level] = linearizable[name];
    const page = await start(keyspace, ['old']);
    world.network.level = level;
    muteFeed();
    await world.put(keyspace, 'k', ['theirs']);
    expect(await finish(page.now.set(['mine'], options))).toBe(false);
    await pass();
    expect(page.now).toMatchObject({
      value: ['theirs'],
      error: { code: 'CONFLICT', unsaved: ['mine'] },
    });
    await world.put(keyspace, 'k', ['theirs', 'again']);
    expect(await finish(page.now.set((list) => [...list, 'mine'], options))).toBe(true);
    expect(await world.versions(keyspace, 'k')).toEqual([['theirs', 'again', 'mine']]);
  },
);

test.each(['siblings', 'leader', 'strict'])(
  '%s: remove keeps a version that was not shown',
  async (keyspace) => {
    const page = await start(keyspace, 'old');
    muteFeed();
    await world.put(keyspace, 'k', 'theirs');
    await finish(page.now.remove());
    await world.put(keyspace, 'unread', 'theirs');
    expect(await finish(world.show(client, () => useEntry(keyspace, 'unread')).now.remove())).toBe(
      false,
    );
    for (const key of ['k', 'unread'])
      expect(await world.versions(keyspace, key)).toEqual(['theirs']);
  },
);

test('a keyspace that starts to require LINEARIZABLE does not turn saves into overwrites', async () => {
  const page = await start('siblings', 'old');
  await finish(page.now.set('one'));
  muteFeed();
  await world.run(
    'ann',
    'mutation { updateKeyspace(name: "siblings", input: { minimumWriteLevel: LINEARIZABLE, defaultWriteLevel: LINEARIZABLE }) { name } }',
  );
  await world.put('siblings', 'k', 'theirs');
  expect(await finish(page.now.set('two'))).toBe(false);
  expect(await world.versions('siblings', 'k')).toEqual(['theirs']);
});

test('an updater does not resolve a conflict that was not shown', async () => {
  await start('siblings');
  const put =
    'mutation ($value: JSON!) { put(keyspace: "siblings", key: "list", value: $value) { writeId } }';
  for (const value of [['a'], ['b']]) await world.run('ann', put, { value });
  await finish(
    world.show(client, () => useEntry('siblings', 'list')).now.set((list = []) => [...list, 'c']),
  );
  expect(await world.versions('siblings', 'list')).toEqual([['a'], ['b'], ['c']]);
});

test('a save on top of a refused one carries both changes', async () => {
  const page = await start('merge', { a: 0, b: 0 });
  slowWrites();
  const saves = [page.now.set({ a: 1, b: 0, large: 'x'.repeat(300_000) })];
  await pass(100);
  saves.push(page.now.set({ a: 1, b: 1 }));
  expect(await finish(Promise.all(saves))).toEqual([false, true]);
  expect((await world.stored('merge', 'k')).value).toEqual({ a: 1, b: 1 });
});

test('writes to an unread key show immediately, and an updater waits for the read', async () => {
  await start('merge');
  await world.put('merge', 'list', ['old']);
  world.network.cut();
  const page = world.show(client, () => ({
    title: useEntry('merge', 'title'),
    likes: useCounter('merge', 'likes'),
    list: useEntry('merge', 'list'),
    range: useRange('merge'),
  }));
  const given = [];
  const { title, likes, list } = page.now;
  const saves = [
    title.set('new'),
    likes.increment(2),
    list.set((old) => (given.push(old), [...old, 'new'])),
  ];
  await pass(5_000);
  expect([page.now.title.value, page.now.likes.value, given]).toEqual(['new', 2, []]);
  expect(page.now.range.entries.map(({ key }) => key)).toEqual(['likes', 'title']);
  world.network.isDown = false;
  expect(await finish(Promise.all(saves))).toEqual([true, true, true]);
  expect((await world.stored('merge', 'list')).value).toEqual(['old', 'new']);
});

test('an increment is never shown twice, although its event arrives before its lost response', async () => {
  const page = await start('merge', 1, useCounter);
  let writes = 0;
  world.network.fate = (request) => isWrite(request) && { responseMs: 500, isLost: ++writes === 1 };
  await finish(page.now.increment());
  await pass();
  expect(Math.max(...page.seen.map(({ value }) => value))).toBe(2);
  expect((await world.stored('merge', 'k')).value).toBe(2);
});

test('an increment of unknown outcome is given up after nine minutes; one that was never sent is not', async () => {
  const page = await start('merge', 0, useCounter);
  world.network.fate = (request) => isWrite(request) && { isLost: true };
  const saves = [page.now.increment(), page.now.increment(10)];
  await pass(100);
  world.network.cut();
  await pass(20 * 60_000);
  world.network.fate = () => ({});
  world.network.isDown = false;
  expect(await finish(Promise.all(saves))).toEqual([false, true]);
  expect((await world.stored('merge', 'k')).value).toBe(11);
});

test('update shows what the gateway will store', async () => {
  const page = await start('merge', { old: 1, tags: ['a'], n: 1 });
  const changes = [
    { set: { path: ['a/b', 'c'], value: true } },
    { unset: { path: '/old' } },
    { add: { path: '/tags', value: 'b' } },
    { remove: { path: '/tags', value: 'a' } },
    { increment: { path: '/n', by: 2 } },
  ];
  const expected = { 'a/b': { c: true }, tags: ['b'], n: 3 };
  const done = flushSync(() => page.now.update(changes));
  expect(page.now.value).toEqual(expected);
  expect(await finish(done)).toBe(true);
  expect((await world.stored('merge', 'k')).value).toEqual(expected);
});

test.each(all)('%s: edits keep the expiry unless they name one', async (keyspace) => {
  const page = await start(keyspace);
  const claim = await world.open(client, () => useCompareAndSet(keyspace, 'k'));
  await world.put(keyspace, 'k', { n: 1 }, { ttl: 600 });
  const { expiresAt } = await world.stored(keyspace, 'k');
  const edits = [() => page.now.set({ n: 2 }), () => page.now.set(({ n }) => ({ n: n + 1 }))];
  if (/merge/i.test(keyspace)) edits.push(() => page.now.update({ increment: { path: '/n' } }));
  if (keyspace !== 'newest') edits.push(() => claim.now.compareAndSet({ n: 9 }));
  for (const edit of edits) {
    await pass();
    expect(await finish(edit())).toBe(true);
    expect((await world.stored(keyspace, 'k')).expiresAt).toBe(expiresAt);
  }
  await pass();
  await finish(page.now.set({ n: 0 }, { ttlSeconds: 9_000 }));
  expect((await world.stored(keyspace, 'k')).expiresAt > expiresAt).toBe(true);
});

test('compareAndSet ignores a double click, but takes a call on a value that the feed showed before the response', async () => {
  const page = await start('strict', undefined, useCompareAndSet);
  slowWrites();
  const calls = [page.now.compareAndSet('mine'), page.now.compareAndSet('mine')];
  await pass(200);
  expect(page.now).toMatchObject({ value: 'mine', isPending: true });
  calls.push(page.now.compareAndSet(null), page.now.compareAndSet(null));
  await pass(400);
  expect(page.now).toMatchObject({ value: undefined, isPending: true });
  expect(await finish(Promise.all(calls))).toEqual([true, false, true, false]);
  await pass();
  expect(page.now).toMatchObject({ value: undefined, isPending: false, wasRefused: false });
  expect(world.network.requests.filter(isWrite)).toHaveLength(2);
});

test('a draft survives the write of another client, and so does that write', async () => {
  const page = await start('siblings', 'first', useDraft);
  flushSync(() => page.now.edit('a long draft'));
  await world.put('siblings', 'k', 'theirs');
  await pass();
  expect(page.now).toMatchObject({ value: 'a long draft', stored: 'theirs', isDirty: true });
  expect(await finish(page.now.save())).toBe(true);
  expect(await world.versions('siblings', 'k')).toEqual(['a long draft', 'theirs']);
});

test('a refused draft comes back, and can be saved over the value that is shown then', async () => {
  const page = await start('leader', 'first', useDraft);
  page.now.edit('draft');
  await world.put('leader', 'k', 'theirs');
  await pass();
  expect(await finish(page.now.save())).toBe(false);
  await pass();
  expect(page.now).toMatchObject({ value: 'draft', stored: 'theirs', error: { code: 'CONFLICT' } });
  expect(await finish(page.now.save())).toBe(true);
  expect(await world.versions('leader', 'k')).toEqual(['draft']);
});

test("the application's own queries show pending and confirmed writes of hooks", async () => {
  const page = await start('siblings', 'old');
  const query = gql`
    {
      get(keyspace: "siblings", key: "k") {
        entry {
          id
          current {
            revision
            value
          }
        }
      }
    }
  `;
  const own = await world.open(client, () => ({
    ...useOutbox(),
    value: useQuery(query).data?.get.entry.current.value,
  }));
  world.network.cut();
  const done = page.now.set('new');
  await pass(5_000);
  expect(own.now).toMatchObject({ value: 'new', waiting: 1, isOffline: true });
  world.network.isDown = false;
  await finish(done);
  await pass();
  expect(own.now).toMatchObject({ value: 'new', waiting: 0, isOffline: false });
});

test("of several saves during an outage, only the last conflicts with another client's write", async () => {
  const page = await start('siblings', 'old');
  await finish(page.now.set('online'));
  world.network.cut();
  const saves = [page.now.set('first')];
  await pass();
  saves.push(page.now.set('last'));
  await world.put('siblings', 'k', 'theirs');
  await pass(5_000);
  world.network.isDown = false;
  expect(await finish(Promise.all(saves))).toEqual([true, true]);
  expect(await world.versions('siblings', 'k')).toEqual(['last', 'theirs']);
});
