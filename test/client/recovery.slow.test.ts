import { afterEach, beforeEach, expect, test } from '@jest/globals';
import { signIn, signOut } from '../../packages/client/src/connect.ts';
import { useEntry, usePresence, useRange } from '../../packages/client/src/react.ts';
import { tokenOf } from './fake-network.ts';
import { createWorld, finish, pass } from './world.ts';

let world;
let client;
beforeEach(async () => {
  world = await createWorld(['siblings', 'leader']);
  client = world.connect();
});
afterEach(() => world.close());

async function drop(keyspace) {
  await world.run('ann', `mutation { dropKeyspace(name: "${keyspace}") }`);
  world.gateway.publish({ tenant: 'ann', keyspace, isGone: true });
}

test('hooks stay live if their user leaves and returns before React renders', async () => {
  const page = await world.open(client, () => [useEntry('siblings', 'k'), useRange('siblings')]);
  await finish(Promise.all([signOut(client), signIn(client)]));
  await world.put('siblings', 'k', 'new');
  await pass();
  expect(page.now).toMatchObject([{ value: 'new' }, { entries: [{ value: 'new' }] }]);
});

test("the next user of a page takes the previous user's place in a room", async () => {
  let name = 'ann';
  const page = await world.open(client, () => usePresence('siblings', 'room', name));
  name = 'carol';
  world.token = tokenOf('carol', { tenant: 'ann' });
  page.rerender();
  await pass(2_000);
  expect(page.now.present).toMatchObject([{ who: 'carol', isMe: true }]);
});

test('a page joins its room soon after an outage, however long its heartbeat is', async () => {
  world.network.fate = () => ({ status: 502 });
  const page = world.show(client, () =>
    usePresence('siblings', 'room', 'ann', { ttlSeconds: 600 }),
  );
  await pass(4_000);
  world.network.fate = () => ({});
  await pass(20_000);
  expect(page.now).toMatchObject({ present: [{ who: 'ann' }], error: undefined });
});

test('a range of a dropped keyspace has no more pages', async () => {
  for (const key of ['a', 'b']) await world.put('siblings', key, 1);
  const page = await world.open(client, () => useRange('siblings', { first: 1 }));
  expect(page.now.hasMore).toBe(true);
  await drop('siblings');
  await pass();
  expect(page.now).toMatchObject({ entries: [], hasMore: false });
});

test.each(['siblings', 'leader'])(
  '%s: a save from before the keyspace was replaced returns its value in a ConflictError',
  async (keyspace) => {
    await world.put(keyspace, 'k', 'old');
    const page = await world.open(client, () => useEntry(keyspace, 'k'));
    world.network.cut();
    const saved = page.now.set('mine');
    await drop(keyspace);
    await pass(60_000);
    await world.create(keyspace);
    await world.put(keyspace, 'k', 'restored');
    world.network.isDown = false;
    expect(await finish(saved)).toBe(false);
    await pass(60_000);
    expect(page.now).toMatchObject({ value: 'restored', error: { unsaved: 'mine' } });
  },
);
