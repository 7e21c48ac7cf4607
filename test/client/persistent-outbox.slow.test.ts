import { afterEach, beforeEach, expect, test } from '@jest/globals';
import { signOut } from '../../packages/client/src/connect.ts';
import { useCounter, useEntry, useOutbox } from '../../packages/client/src/react.ts';
import { createWorld, finish, pass } from './world.ts';

let world;
let rows;
beforeEach(async () => {
  world = await createWorld(['merge', 'leader']);
  rows = new Map();
});
afterEach(() => world.close());

/** Opens a tab whose storage claims every write once, as IndexedDB does without Web Locks. */
async function openTab(overrides = {}) {
  const tab = { isClosed: false, hasClaimed: false };
  const storage = {
    add: async (write) => void rows.set(write.id, { ...write, tab }),
    replace: async (write) =>
      rows.get(write.id)?.tab === tab && !!rows.set(write.id, { ...write, tab }),
    remove: async (id) => void rows.delete(id),
    clear: async () => rows.clear(),
    async claim(user) {
      const claimed = tab.hasClaimed ? [] : [...rows.values()].filter((row) => row.user === user);
      tab.hasClaimed = true;
      return claimed.map((row) => Object.assign(row, { tab }));
    },
    ...overrides,
  };
  const credential = () => (tab.isClosed ? undefined : world.token);
  const client = world.connect({ outbox: storage, credential });
  const page = await world.open(client, () => ({
    doc: useEntry('merge', 'doc'),
    seat: useEntry('leader', 'seat'),
    likes: useCounter('merge', 'likes'),
    outbox: useOutbox(),
  }));
  return { page, client, close: () => (page.close(), (tab.isClosed = true)) };
}

async function reconnect() {
  world.network.isDown = false;
  await pass(30_000);
}

test('restored writes keep what others wrote meanwhile, and a refusal is reported', async () => {
  await world.put('merge', 'doc', { a: 0, b: 0 });
  const first = await openTab();
  world.network.cut();
  void first.page.now.doc.set((doc) => ({ ...doc, a: 1 }));
  void first.page.now.seat.set('mine');
  await pass();
  first.close();
  await world.update('merge', 'doc', [{ increment: { path: '/b' } }]);
  await world.put('leader', 'seat', 'theirs');
  const { page } = await openTab();
  expect([page.now.doc.value, page.now.outbox.waiting]).toEqual([{ a: 1, b: 0 }, 2]);
  await reconnect();
  expect([page.now.doc.value, page.now.seat.value, rows.size]).toEqual([
    { a: 1, b: 1 },
    'theirs',
    0,
  ]);
  expect(page.now.outbox.error).toMatchObject({ code: 'CONFLICT', unsaved: 'mine' });
});

test('a write that a second open tab claims is sent by that tab only', async () => {
  const first = await openTab();
  world.network.cut();
  void first.page.now.likes.increment();
  await pass();
  await openTab();
  await reconnect();
  expect((await world.stored('merge', 'likes')).value).toBe(1);
});

test('only a write with a bound has a format that older releases leave alone', async () => {
  const first = await openTab();
  world.network.cut();
  for (const bound of [{}, { max: 1 }])
    void first.page.now.doc.update([{ increment: { path: '/n', ...bound } }]);
  await pass();
  first.close();
  expect([...rows.values()].map(({ text }) => JSON.parse(text).formatVersion)).toEqual([1, 4]);
  const { page } = await openTab();
  await reconnect();
  expect([page.now.doc.value, page.now.outbox.error.message]).toEqual([
    { n: 1 },
    expect.stringMatching(/at most 1/),
  ]);
});

test('a storage that fails is reported, and the write is still sent', async () => {
  const { page } = await openTab({ add: () => Promise.reject(new Error('quota exceeded')) });
  expect(await finish(page.now.likes.increment())).toBe(true);
  expect(page.now.outbox.error.message).toContain('quota exceeded');
});

test('signOut can remove stored writes', async () => {
  const { page, client } = await openTab();
  world.network.cut();
  void page.now.likes.increment();
  await pass();
  expect(rows.size).toBe(1);
  await finish(signOut(client, { discardWrites: true }));
  await reconnect();
  expect([rows.size, (await world.stored('merge', 'likes')).exists]).toEqual([0, false]);
});
