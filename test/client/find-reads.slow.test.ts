import { ApolloProvider } from '@apollo/client/react';
import { prerenderStatic } from '@apollo/client/react/ssr';
import { afterEach, beforeEach, expect, jest, test } from '@jest/globals';
import { createElement } from 'react';
import { renderToString } from 'react-dom/server';
import { find, signIn, signOut } from '../../packages/client/src/quorate-link.ts';
import { isDenied, useEntry, useFind } from '../../packages/client/src/react.ts';
import { storeOf } from '../../packages/client/src/keys/client-store.ts';
import { tokenOf } from './fake-network.ts';
import { createTaskWorld, keysOf, listsSince, openTasks, task } from './find-support.ts';
import { finish, pass } from './world.ts';

let world;
beforeEach(async () => void (world = await createTaskWorld()));
afterEach(() => world.close());

/** Makes the gateway scan `first` rows for each page and leave out the `hidden` keys, as access rules do. */
function useShortPages(hidden, first = 1) {
  const { execute } = world.gateway;
  world.gateway.execute = async (tenant, request, level) => {
    if (request.operationName !== 'QuorateFind') return execute(tenant, request, level);
    const variables = { ...request.variables, first };
    const result = await execute(tenant, { ...request, variables }, level);
    result.data.find.nodes = result.data.find.nodes.filter(({ key }) => !hidden.includes(key));
    return result;
  };
}

test.each([
  [{ first: 4 }, ['abcd', 'abcdef']],
  [{ first: 2, reverse: true }, ['fe', 'fedc', 'fedcba']],
  [{ first: 2, from: 20, to: 50 }, ['bc', 'bcd']],
  [{ first: 800, from: null, to: null, prefix: null }, ['abcdef']],
  [{ equal: [], prefix: 'op' }, ['abcdef']],
])('%j loads page by page', async (options, expected) => {
  const page = await world.openList(options);
  const lists = [keysOf(page.now.list)];
  while (page.now.list.hasMore) {
    await finish(Promise.all([page.now.list.loadMore(), page.now.list.loadMore()]));
    lists.push(keysOf(page.now.list));
  }
  expect([lists, page.now.list.error]).toEqual([expected, undefined]);
});

test('keyPrefix limits reads, events and own writes, and is sent only if it is used', async () => {
  const send = jest.spyOn(world.network.WebSocket.prototype, 'send');
  const sent = () => [
    ...world.requestsNamed('QuorateFind'),
    ...send.mock.calls.map(([text]) => JSON.parse(text).payload).filter((one) => one?.query),
  ];
  const namesOf = (requests) => [...new Set(requests.map(({ operationName }) => operationName))];
  const all = await world.openList({ keyPrefix: null });
  expect(namesOf(sent())).toEqual(['QuorateFind', 'QuorateFindFeed']);
  expect(JSON.stringify(sent())).not.toContain('keyPrefix');
  const page = await world.openList({ keyPrefix: 'b', withReceipt: true }, 'y');
  for (const key of ['b2', 'x']) await world.put('merge', key, task(70));
  await finish(page.now.y.set(task(80)));
  await pass();
  expect([keysOf(all.now.list), listsSince(page, 0).at(-1)]).toEqual(['abcdefb2xy', 'bb2']);
  expect(listsSince(page, 0).join('')).toMatch(/^[b2]*$/);
  const prefixed = sent().filter(({ query }) => query.includes('keyPrefix: $keyPrefix'));
  expect(namesOf(prefixed)).toEqual(['QuorateFind', 'QuorateFindFeed']);
  for (const { variables } of prefixed) expect(variables.keyPrefix).toBe('b');
  const found = await finish(find(world.client, 'merge', { ...openTasks, keyPrefix: 'b' }));
  expect(keysOf(found)).toBe('bb2');
});

test('a row beyond the loaded ones waits for its page, and the list refills when rows leave', async () => {
  const page = await world.openList({ first: 3 }, 'y');
  const renders = page.seen.length;
  await world.put('merge', 'x', task(45));
  await pass();
  expect(page.seen).toHaveLength(renders);
  await finish(page.now.y.set(task(35)));
  expect(listsSince(page, renders)).toEqual(['abc']);
  await world.delete('merge', 'a');
  await world.delete('merge', 'b');
  await pass();
  expect(keysOf(page.now.list)).toBe('cyd');
  await finish(page.now.list.loadMore());
  expect([keysOf(page.now.list), page.now.list.hasMore]).toEqual(['cydxef', false]);
});

test('a failed refill is reported and retried with backoff', async () => {
  const page = await world.openList({ first: 3 });
  const heal = world.reject(/QuorateFind/, 'INTERNAL');
  await world.delete('merge', 'a');
  await pass(10_000);
  expect([keysOf(page.now.list), page.now.list.error?.message]).toEqual(['bc', 'INTERNAL']);
  expect(world.requestsNamed('QuorateFind').length).toBeLessThan(10);
  heal();
  await pass(15_000);
  expect([keysOf(page.now.list), page.now.list.error]).toEqual(['bcd', undefined]);
});

test('short and empty pages are followed until the list is full', async () => {
  useShortPages('acd');
  const page = await world.openList({ first: 2 });
  expect([keysOf(page.now.list), page.now.list.hasMore]).toEqual(['be', true]);
  expect(page.seen.filter(({ list }) => !list.loading && keysOf(list) === '')).toEqual([]);
});

test('a row that enters between the last row and its cursor survives an eviction', async () => {
  useShortPages('c', 3);
  const page = await world.openList({ first: 2 });
  const { keys } = storeOf(world.client).current();
  for (let at = 0; at < 1_000; at++) keys.get({ keyspace: 'merge', key: `unused${at}` });
  await world.put('merge', 'x', task(25));
  await pass();
  expect([keysOf(page.now.list), keys.size]).toEqual(['ab', 3]);
  await finish(page.now.list.loadMore());
  expect(keysOf(page.now.list)).toBe('abxdef');
});

test('a key in conflict appears once, at its first matching version', async () => {
  await world.create('siblings');
  await world.createIndex('siblings', 'byDue', ['/status', '/due']);
  const put =
    'mutation ($keyspace: String!, $key: String!, $value: JSON!) { put(keyspace: $keyspace, key: $key, value: $value) { writeId } }';
  await world.put('siblings', 'a', task(2));
  for (const value of [task(3), task(1), task(0, 'done')])
    await world.run('ann', put, { keyspace: 'siblings', key: 'b', value });
  const page = await world.open(world.client, () => useFind('siblings', openTasks));
  expect(page.now.entries).toMatchObject([{ key: 'b', inConflict: true }, { key: 'a' }]);
});

test('a losing version of a merged document does not match', async () => {
  const query =
    'mutation ($keyspace: String!, $key: String!, $value: JSON!, $context: CausalContext) { put(keyspace: $keyspace, key: $key, value: $value, context: $context) { writeId } }';
  await world.put('merge', 'x', task(1, 'new'));
  const { context } = await world.stored('merge', 'x');
  for (const status of ['open', 'done']) {
    await world.run('ann', query, { keyspace: 'merge', key: 'x', value: task(1, status), context });
    await pass(10);
  }
  const page = await world.openList({}, 'x');
  expect(page.now.x.siblings.map(({ value }) => value.status)).toEqual(['done', 'open']);
  expect(keysOf(page.now.list)).toBe('abcdef');
});

test('inline options share one subscription across renders and hooks', async () => {
  const pages = [await world.openList(), await world.openList()];
  const { entries } = pages[0].now.list;
  for (let render = 0; render < 5; render++) pages[0].rerender();
  await pass(60_000);
  expect(pages[0].now.list.entries).toBe(entries);
  expect([world.gateway.followers.size, world.network.requests.length]).toEqual([1, 2]);
  for (const page of pages) page.close();
  await pass();
  expect(world.gateway.followers.size).toBe(0);
});

test('new options never show the previous list', async () => {
  await world.put('merge', 'x', task(1, 'done'));
  const options = { equal: ['open'] };
  const page = await world.openList(options);
  const from = page.seen.length;
  options.equal = ['done'];
  page.rerender();
  expect(page.now.list.loading).toBe(true);
  await pass();
  expect(listsSince(page, from)).toEqual(['', 'x']);
  expect(world.gateway.followers.size).toBe(1);
});

test('the list is loading while its index is being built', async () => {
  const heal = world.reject(/QuorateFind/, 'INDEX_BUILDING', { retryable: true });
  const page = await world.openList();
  await pass(60_000);
  expect(page.seen.filter(({ list }) => !list.loading || list.error)).toEqual([]);
  heal();
  await pass(20_000);
  expect(keysOf(page.now.list)).toBe('abcdef');
});

test('an unknown index is an error until it is created, and a recreated one sorts anew', async () => {
  const page = await world.openList({ index: 'other', equal: [] });
  expect(page.now.list).toMatchObject({ loading: false, entries: [] });
  expect(page.now.list.error.message).toContain('has no index "other"');
  await world.put('merge', 'a', task(99));
  await world.createIndex('merge', 'other', ['/due']);
  await pass(20_000);
  expect([keysOf(page.now.list), page.now.list.error]).toEqual(['bcdefa', undefined]);
  await world.run('ann', 'mutation { dropIndex(keyspace: "merge", name: "other") }');
  await world.createIndex('merge', 'other', ['/status']);
  await finish(page.now.list.refetch());
  expect(keysOf(page.now.list)).toBe('abcdef');
});

test.each([
  [{ equal: [undefined] }, /"equal\[0\]" must be .* got undefined/],
  [{ equal: 'open' }, /"equal" must be an array .* got a string/],
  [{ equal: { status: 'open' } }, /"equal" must be an array .* got an object/],
  [{ to: NaN }, /"to" must be .* got NaN/],
  [{ from: 1n }, /"from" must be .* got a bigint/],
  [{ first: 0 }, /"first" must be a positive integer; got 0/],
])('invalid options %# are refused without a request', async (options, message) => {
  const page = await world.openList(options);
  expect(page.now.list).toMatchObject({ loading: false, entries: [] });
  expect(page.now.list.error.message).toMatch(message);
  await expect(find(world.client, 'merge', { ...openTasks, ...options })).rejects.toThrow(message);
  expect([world.network.requests, world.network.sockets.size]).toEqual([[], 0]);
});

test('a denied list empties, leaves other keys alone, and fills when access returns', async () => {
  await world.put('merge', 'x', task(1, 'done'));
  const page = await world.openList({ first: 3 }, 'x');
  const from = page.seen.length;
  const heal = world.reject(/QuorateFind/, 'FORBIDDEN', { operation: 'READ' });
  await finish(page.now.list.refetch());
  await pass(30_000);
  expect(page.now.list).toMatchObject({ entries: [], hasMore: false, loading: false });
  expect(isDenied(page.now.list.error)).toBe(true);
  expect(JSON.stringify(world.client.extract())).not.toContain('open');
  expect(page.seen.slice(from).filter(({ x }) => !x.exists)).toEqual([]);
  heal();
  await pass(20_000);
  expect([keysOf(page.now.list), page.now.list.error]).toEqual(['abc', undefined]);
});

test('the list follows the signed-in user', async () => {
  await world.createIndex('merge', 'byDue', ['/status', '/due'], 'bob');
  await world.put('merge', 'z', task(1), { tenant: 'bob' });
  const page = await world.openList();
  const from = page.seen.length;
  await finish(Promise.resolve(signOut(world.client)));
  await pass();
  expect(keysOf(page.now.list)).toBe('');
  await finish(Promise.resolve(signIn(world.client)));
  await pass();
  world.token = tokenOf('bob');
  await pass();
  expect(listsSince(page, from)).toEqual(['', 'abcdef', '', 'z']);
});

test('server-side rendering waits for the first page', async () => {
  const Page = () => keysOf(useFind('merge', { ...openTasks, first: 2, reverse: true }));
  const tree = createElement(ApolloProvider, { client: world.client }, createElement(Page));
  const { result } = await finish(prerenderStatic({ tree, renderFunction: renderToString }));
  expect(result).toBe('fe');
});

async function pagesOf(options) {
  const pages = [];
  let cursor;
  do {
    const page = await finish(find(world.client, 'merge', { ...openTasks, ...options, cursor }));
    pages.push(keysOf(page));
    cursor = page.cursor;
  } while (cursor);
  return pages;
}

test('find reads pages in both directions, and skips empty ones', async () => {
  expect(await pagesOf({ first: 4 })).toEqual(['abcd', 'ef']);
  expect(await pagesOf({ first: 4, reverse: true })).toEqual(['fedc', 'ba']);
  const { entries } = await finish(find(world.client, 'merge', { ...openTasks, to: 20 }));
  expect(entries).toMatchObject([{ key: 'a', value: task(10), inConflict: false }]);
  useShortPages('acd');
  expect(await pagesOf({})).toEqual(['b', 'e', 'f']);
});

test.each([
  ['case', '', 'Mark'],
  ['accents', '(ignoreAccents: true)', 'Márk'],
])("a list follows a model's index that ignores %s", async (_what, args, added) => {
  const sdl = `type Person @model @index(name: "byName", fields: ["name"]) {
    id: ID!  name: String! @caseInsensitive${args}
  }`;
  await finish(world.gateway.push('ann', sdl));
  for (const [key, name] of Object.entries({ a: 'MARY', b: 'marc', c: 'Max' }))
    await world.put('Person', key, { name });
  const page = await world.open(world.client, () => ({
    list: useFind('Person', { index: 'byName', prefix: 'mAr' }),
    d: useEntry('Person', 'd'),
  }));
  expect(keysOf(page.now.list)).toBe('ba');
  world.network.cut();
  void page.now.d.set({ name: added });
  await pass(100);
  expect(keysOf(page.now.list)).toBe('bda');
});
