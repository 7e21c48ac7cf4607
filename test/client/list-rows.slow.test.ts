import { afterEach, beforeEach, expect, test } from '@jest/globals';
import {
  useCounter,
  useDraft,
  useEntry,
  useFind,
  useRange,
} from '../../packages/client/src/react.ts';
import { createTaskWorld, keysOf, openTasks, task } from './find-support.ts';
import { finish, pass } from './world.ts';

let world;
beforeEach(async () => void (world = await createTaskWorld()));
afterEach(() => world.close());

const asRow = { subscribe: false };
const useRows = () => ({
  a: useEntry('merge', 'a', asRow),
  b: useDraft('merge', 'b', asRow),
  c: useCounter('merge', 'c', { ...asRow, path: '/due' }),
});
const keyReads = () => world.requestsNamed('QuorateEntry').length;

test.each([
  ['useFind', () => useFind('merge', openTasks)],
  ['useRange', () => useRange('merge')],
])('the rows of %s are live and editable without a subscription or a read', async (_, useList) => {
  const list = await world.open(world.client, useList);
  const rows = await world.open(world.client, useRows);
  expect(rows.seen[0].a).toMatchObject({ loading: false, value: task(10) });
  await finish(world.client.refetchQueries({ include: 'active' }));
  expect([world.gateway.followers.size, keyReads()]).toEqual([1, 0]);

  await world.put('merge', 'b', task(21));
  await pass();
  expect(rows.now.b.value).toEqual(task(21));
  expect(await finish(rows.now.a.set(task(11)))).toBe(true);
  expect(await finish(rows.now.c.increment(2))).toBe(true);
  expect(list.now.entries.slice(0, 3).map(({ value }) => value.due)).toEqual([11, 21, 32]);
});

test('a row reads when it is asked to', async () => {
  await world.openList();
  const rows = await world.open(world.client, useRows);
  expect([await finish(rows.now.a.refetch()), keyReads()]).toEqual([true, 1]);
});

test('a key that no list shows is read once, and again with the active queries', async () => {
  const list = await world.openList({ first: 2 });
  const page = await world.open(world.client, () => useEntry('merge', 'f', asRow));
  expect([keysOf(list.now.list), page.now.value, keyReads()]).toEqual(['ab', task(60), 1]);
  await world.put('merge', 'f', task(61, 'done'));
  await finish(world.client.refetchQueries({ include: 'active' }));
  expect(page.now.value).toEqual(task(61, 'done'));
});

test('a row recovers from a failed read although a list has loaded its key since', async () => {
  const heal = world.reject(/QuorateEntry/, 'INTERNAL');
  const page = await world.open(world.client, () => useEntry('merge', 'a', asRow));
  await world.openList();
  expect(page.now.error?.message).toBe('INTERNAL');
  heal();
  await pass(20_000);
  expect(page.now).toMatchObject({ error: undefined, value: task(10) });
});

test.each([
  ['useFind', () => useFind('merge', { ...openTasks, first: 4 })],
  ['useRange', () => useRange('merge', { first: 4 })],
])('%s drops the error of a failed loadMore once it reads again', async (_, useList) => {
  const page = await world.open(world.client, useList);
  const heal = world.reject(/Quorate(Find|Range)/, 'INTERNAL');
  expect(await finish(page.now.loadMore())).toBe(false);
  expect(page.now.error?.message).toBe('INTERNAL');
  heal();
  expect(await finish(page.now.refetch())).toBe(true);
  expect([keysOf(page.now), page.now.error]).toEqual(['abcd', undefined]);
});
