import { gql } from '@apollo/client';
import { ApolloProvider, useQuery } from '@apollo/client/react';
import { prerenderStatic } from '@apollo/client/react/ssr';
import { afterEach, beforeEach, expect, test } from '@jest/globals';
import { createElement } from 'react';
import { renderToString } from 'react-dom/server';
import { useEntry, usePresence, useRange } from '../../packages/client/src/react.ts';
import { createWorld, finish, pass } from './world.ts';

const ks = 'siblings';
let world;
let client;
beforeEach(async () => {
  world = await createWorld([ks]);
  client = world.connect();
});
afterEach(() => world.close());

const both = () => ({ entry: useEntry(ks, 'k'), range: useRange(ks) });
const keysOf = ({ entries }) => entries.map(({ key }) => key);
const shown = ({ now }) => [now.entry.value, now.range.entries.map(({ value }) => value)];
const drop = () => world.run('ann', `mutation { dropKeyspace(name: "${ks}") }`);

test.each([
  ['a default bound', {}, ['new']],
  ['a bound of 0', { maxStalenessMs: 0 }, ['new']],
  ['their own bound', { maxStalenessMs: 60_000 }, ['old', 'new']],
])('with %s, hooks end up current', async (_, options, expected) => {
  const input = '{ defaultMaxStalenessMs: 60000 }';
  await world.run('ann', `mutation { updateKeyspace(name: "${ks}", input: ${input}) { name } }`);
  await world.put(ks, 'k', 'old');
  const old = await finish(world.gateway.entry('ann', ks, 'k'));
  await world.put(ks, 'k', 'new');
  const { execute } = world.gateway;
  world.gateway.execute = async (tenant, request) => {
    const result = await execute(tenant, request);
    if (request.extensions?.noCache) return result;
    if (result.data.get) result.data.get.entry = old;
    if (result.data.range) result.data.range.nodes = [old];
    return result;
  };
  world.network.socketDelayMs = 500;
  const page = await world.open(client, () => [useEntry(ks, 'k', options), useRange(ks, options)]);
  await pass(5_000);
  const values = page.seen.flatMap(([entry, range]) => [entry.value, range.entries[0]?.value]);
  expect([...new Set(values.filter(Boolean))]).toEqual(expected);
  expect(page.now.map(({ receipt }) => receipt !== undefined)).toEqual(
    Array(2).fill('maxStalenessMs' in options),
  );
});

test('changes between a slow first read and the start of the feed are shown', async () => {
  await world.put(ks, 'k', 'old');
  await world.put(ks, 'deleted', 'old');
  world.network.fate = () => ({ responseMs: 3_000 });
  world.network.socketDelayMs = 500;
  const page = await world.open(client, both);
  world.network.fate = () => ({});
  await world.put(ks, 'k', 'new');
  await world.delete(ks, 'deleted');
  await pass(5_000);
  expect(shown(page)).toEqual(['new', ['new']]);
});

test('a first read that fails is retried with backoff', async () => {
  await world.put(ks, 'k', 'there');
  let attempts = 0;
  world.network.fate = () => (attempts++, { status: 502 });
  const page = world.show(client, both);
  await pass(60_000);
  expect(page.now.entry).toMatchObject({ loading: false, error: { statusCode: 502 } });
  expect(attempts).toBeLessThan(150);
  world.network.fate = () => ({});
  await pass(20_000);
  expect(shown(page)).toEqual(['there', ['there']]);
  expect([page.now.entry.error, page.now.range.error]).toEqual([undefined, undefined]);
});

test.each([
  ['refetch', ({ now }) => Promise.all([now.entry.refetch(), now.range.refetch()])],
  ['refetchQueries', () => client.refetchQueries({ include: 'active' })],
  ['resetStore', () => client.resetStore()],
])('%s reads again', async (_name, refetch) => {
  const page = await world.open(client, both);
  world.gateway.followers.clear();
  await world.put(ks, 'k', 'new');
  await finish(refetch(page));
  await pass();
  expect(shown(page)).toEqual(['new', ['new']]);
});

test("after a keyspace is replaced, hooks and the application's queries show the new one", async () => {
  await world.put(ks, 'k', 'old');
  const query = gql`
    {
      get(keyspace: "siblings", key: "own") {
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
  await world.put(ks, 'own', 'old');
  const own = await world.open(client, () => useQuery(query).data?.get.entry.current.value);
  const page = await world.open(client, () => ({
    entry: useEntry(ks, 'k'),
    range: useRange(ks, { prefix: 'k' }),
  }));
  await drop();
  await world.create(ks);
  world.gateway.publish({ tenant: 'ann', keyspace: ks, isGap: true });
  await pass();
  expect([shown(page), own.now]).toEqual([[undefined, []], null]);
  expect(await finish(page.now.entry.set('new'))).toBe(true);
  expect(shown(page)).toEqual(['new', ['new']]);
});

test('a dropped keyspace is an error, and the hooks recover when it is created again', async () => {
  await world.put(ks, 'k', 'old');
  const page = await world.open(client, both);
  await drop();
  world.gateway.publish({ tenant: 'ann', keyspace: ks, isGone: true });
  await pass(5_000);
  expect(shown(page)).toEqual([undefined, []]);
  expect(page.now.entry.error.errors[0].extensions.code).toBe('KEYSPACE_NOT_FOUND');
  await world.create(ks);
  await world.put(ks, 'k', 'new');
  await pass(60_000);
  expect([shown(page), page.now.range.error]).toEqual([['new', ['new']], undefined]);
});

test('a remounted list drops the keys that were deleted meanwhile', async () => {
  for (const key of ['a', 'b']) await world.put(ks, key, 1);
  (await world.open(client, both)).close();
  await pass();
  await world.delete(ks, 'a');
  expect(keysOf((await world.open(client, both)).now.range)).toEqual(['b']);
});

test.each([
  [{ from: 'a/2', to: 'b/1' }, ['a/2', 'a/3'], ['a/2', 'a/25', 'a/3', 'a/4']],
  [{ reverse: true, to: 'b' }, ['a/4', 'a/3'], ['a/4', 'a/3', 'a/25', 'a/2', 'a/1']],
  [{ prefix: 'a/', from: 'a/2' }, ['a/2', 'a/3'], ['a/2', 'a/25', 'a/3', 'a/4']],
  [{ prefix: 'a/', from: 'b' }, [], []],
])('useRange with %j pages and stays live', async (options, firstPage, everything) => {
  for (const key of ['a/1', 'a/2', 'a/3', 'a/4', 'b/1']) await world.put(ks, key, 1);
  const page = await world.open(client, () => useRange(ks, { ...options, first: 2 }));
  expect([keysOf(page.now), page.now.error]).toEqual([firstPage, undefined]);
  for (const key of ['a/25', 'c']) await world.put(ks, key, 1);
  await pass();
  while (page.now.hasMore) expect(await finish(page.now.loadMore())).toBe(true);
  expect(keysOf(page.now)).toEqual(everything);
});

test('a list keeps its entries among thousands of keys that come and go', async () => {
  await world.put(ks, 'k', 'kept');
  const page = await world.open(client, both);
  const { current } = await finish(world.gateway.entry('ann', ks, 'missing'));
  for (let index = 0; index < 1_200; index++)
    world.gateway.publish({
      tenant: 'ann',
      keyspace: ks,
      entry: { __typename: 'Entry', id: `${index}`, key: `${index}`, current },
    });
  await pass();
  expect(shown(page)).toEqual(['kept', ['kept']]);
});

test('a presence room does not show the members of the rooms below it', async () => {
  const pages = ['r1', 'r1/sub'].map((room) =>
    world.show(client, () => usePresence(ks, room, room)),
  );
  await pass(25_000);
  expect(pages.map(({ now }) => now.present.map(({ who }) => who))).toEqual([['r1'], ['r1/sub']]);
});

test('server-side rendering waits for the data of hooks', async () => {
  await world.put(ks, 'k', 'there');
  const Page = () => shown({ now: both() }).join(' ');
  const tree = createElement(ApolloProvider, { client }, createElement(Page));
  const { result } = await finish(prerenderStatic({ tree, renderFunction: renderToString }));
  expect(result).toBe('there there');
});

test('hooks on one key share a subscription, and read once before and once after it starts', async () => {
  await world.open(client, () => [useEntry(ks, 'k'), useEntry(ks, 'k')]);
  await pass(60_000);
  expect([world.gateway.followers.size, world.network.requests.length]).toEqual([1, 2]);
});
