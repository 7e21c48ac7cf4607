import { afterEach, expect, jest, test } from '@jest/globals';
import { RecordState } from '../../packages/client/src/sync/record-state.ts';
import { createTaskWorld, keysOf, listsSince, task } from './find-support.ts';
import { finish, pass } from './world.ts';

let world;
afterEach(async () => {
  jest.restoreAllMocks();
  await world.close();
});

const setStatus = (value) => ({ set: { path: '/status', value } });
const setDue = (value) => ({ set: { path: '/due', value } });

/** Returns the actions of an unmounted `useEntry`, so that the key has no feed besides that of the list. */
async function unwatchedEntry(page, key) {
  const editor = await world.openList({}, key);
  const entry = editor.now[key];
  editor.close();
  await pass(100);
  return { entry, from: page.seen.length };
}

test.each(['merge', 'siblings', 'newest', 'leader'])(
  "%s: another client's writes enter, move and leave",
  async (keyspace) => {
    world = await createTaskWorld(keyspace);
    const page = await world.openList();
    const from = page.seen.length - 1;
    for (const write of [
      () => world.put(keyspace, 'x', task(25)),
      () => world.put(keyspace, 'a', task(45)),
      () => world.put(keyspace, 'b', task(20, 'done')),
      () => world.delete(keyspace, 'c'),
      () => world.put(keyspace, 'b', task(null)),
    ]) {
      await write();
      await pass(100);
    }
    expect(listsSince(page, from).join(' ')).toBe('abcdef abxcdef bxcdaef xcdaef xdaef bxdaef');
  },
);

test.each([
  ['enters', 'x', (entry) => entry.set(task(15)), 'axbc'],
  ['moves', 'a', (entry) => entry.update(setDue(25)), 'bac'],
  ['moves past the loaded rows', 'a', (entry) => entry.update(setDue(55)), 'bc'],
  ['leaves', 'b', (entry) => entry.update(setStatus('done')), 'ac'],
  ['is deleted', 'b', (entry) => entry.remove(), 'ac'],
])('a row %s before the response, and rolls back on failure', async (_, key, write, expected) => {
  world = await createTaskWorld();
  const page = await world.openList({ first: 3 }, key);
  const from = page.seen.length - 1;
  world.reject(/^mutation/, 'BAD_USER_INPUT');
  const saving = write(page.now[key]);
  await pass(0);
  expect(keysOf(page.now.list)).toBe(expected);
  expect(await finish(saving)).toBe(false);
  await pass();
  expect(listsSince(page, from)).toEqual(['abc', expected, 'abc']);
});

async function closeAndReopen({ socketDelayMs, responseMs }) {
  world = await createTaskWorld();
  const page = await world.openList();
  const { entry, from } = await unwatchedEntry(page, 'b');
  Object.assign(world.network, { socketDelayMs, fate: () => ({ responseMs }) });
  for (const status of ['done', 'open']) {
    await finish(entry.update(setStatus(status)));
    await pass(300);
  }
  await pass(30_000);
  return listsSince(page, from);
}

test.each([
  { socketDelayMs: 5, responseMs: 800 },
  { socketDelayMs: 200, responseMs: 5 },
  { socketDelayMs: 900, responseMs: 5 },
  { socketDelayMs: 5_000, responseMs: 5 },
])('closing and reopening a task does not flicker: %j', async (delays) => {
  expect(await closeAndReopen(delays)).toEqual(['acdef', 'abcdef']);
});

test('control: it flickers if a late EntryLeft is applied blindly', async () => {
  jest.spyOn(RecordState.prototype, 'isAheadOf').mockReturnValue(false);
  const lists = await closeAndReopen({ socketDelayMs: 900, responseMs: 5 });
  expect(lists).toEqual(['acdef', 'abcdef', 'acdef', 'abcdef']);
});

test('a row leaves without waiting for a read once the feed has caught up', async () => {
  world = await createTaskWorld();
  const page = await world.openList();
  await world.put('merge', 'x', task(1));
  await pass(100);
  world.network.fate = () => ({ responseMs: 60_000 });
  await world.delete('merge', 'x');
  await pass(10_000);
  await world.delete('merge', 'a');
  await pass(20);
  expect(keysOf(page.now.list)).toBe('bcdef');
});

test('a row leaves although it cannot be reread, and the value leaves the cache later', async () => {
  world = await createTaskWorld();
  await world.put('merge', 'a', task('secret'));
  const page = await world.openList();
  const heal = world.reject(/QuorateEntries/, 'QUORUM_UNAVAILABLE');
  await world.delete('merge', 'a');
  await pass(100);
  expect(keysOf(page.now.list)).toBe('bcdef');
  const cached = () => JSON.stringify(world.client.extract());
  expect(cached()).toContain('secret');
  heal();
  await pass(20_000);
  expect(cached()).not.toContain('secret');
});

test('a row stays out if the first reread is behind the feed', async () => {
  world = await createTaskWorld();
  const page = await world.openList();
  await pass(10_000);
  const from = page.seen.length;
  const stale = await finish(world.gateway.entry('ann', 'merge', 'a'));
  jest
    .spyOn(world.gateway, 'execute')
    .mockResolvedValueOnce({ data: { keyspace: { defaultReadLevel: 'QUORUM' } } })
    .mockResolvedValueOnce({ data: { getMany: { entries: [stale] } } });
  await world.delete('merge', 'a');
  await pass(30_000);
  expect(world.requestsNamed('QuorateEntries')).toHaveLength(2);
  expect(listsSince(page, from)).toEqual(['bcdef']);
});

test('a stale page does not bring back a row that left, or misplace one that moved', async () => {
  world = await createTaskWorld();
  const page = await world.openList({ first: 3 });
  const from = page.seen.length;
  const fates = [{ responseMs: 1_000 }];
  world.network.fate = () => fates.shift();
  const loading = page.now.list.loadMore();
  await pass(100);
  await world.put('merge', 'd', task(40, 'done'));
  await world.put('merge', 'f', task(5));
  await finish(loading);
  await pass(30_000);
  expect(listsSince(page, from)).toEqual(['fabc', 'fabce']);
});

test('rows that leave together are reread together', async () => {
  world = await createTaskWorld();
  const page = await world.openList();
  world.network.fate = () => ({ responseMs: 500 });
  for (const key of 'abcde') await world.delete('merge', key);
  await pass(5_000);
  expect(keysOf(page.now.list)).toBe('f');
  expect(world.requestsNamed('QuorateEntries').length).toBeLessThanOrEqual(2);
});

test('the list catches up after a reconnect, and after a gap', async () => {
  world = await createTaskWorld();
  const page = await world.openList({ first: 3 });
  world.network.cut();
  await world.delete('merge', 'a');
  await world.put('merge', 'f', task(1));
  await pass(3_000);
  expect(keysOf(page.now.list)).toBe('abc');
  world.network.isDown = false;
  await pass(15_000);
  expect(keysOf(page.now.list)).toMatch(/^fbc/);

  const followers = [...world.gateway.followers];
  world.gateway.followers.clear();
  await world.put('merge', 'b', task(20, 'done'));
  await world.put('merge', 'x', task(2));
  world.gateway.log.splice(-2);
  for (const follower of followers) world.gateway.followers.add(follower);
  world.gateway.publish({ tenant: 'ann', keyspace: 'merge' });
  await pass();
  expect(keysOf(page.now.list)).toMatch(/^fxc/);
});
