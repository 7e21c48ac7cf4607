import { gql } from '@apollo/client';
import { afterEach, beforeEach, describe, expect, jest, test } from '@jest/globals';
import { FeedStart } from '../../../packages/client/src/models/live/feed-start.ts';
import { createTypedWorld, idsOf, mutations, sdl } from '../typed-world.ts';
import { finish, pass } from '../world.ts';

let world, client;
beforeEach(async () => {
  world = await createTypedWorld();
  client = world.connect();
});
afterEach(() => {
  jest.restoreAllMocks();
  return world.close();
});

const run = (text, variables?) => world.run('ann', text, variables);
const traffic = () => [world.network.requests.length, world.network.follows.length];
const openSubscriptions = () => [...world.network.sockets][0]?.feeds.size ?? 0;
const nested = `{ projects { totalCount nodes { id
  tasks(first: 2) { totalCount nodes { id project { name } } pageInfo { hasNextPage endCursor } }
} } }`;
const one = 'query ($id: ID!) { task(id: $id) { due } }';

async function open(text, variables?) {
  const page = world.query(client, text, variables);
  await pass(5_000);
  return page;
}

test('a query takes one request and one subscription, and no request to reconnect', async () => {
  const accept = jest.spyOn(FeedStart.prototype, 'accept');
  const page = await open(nested);
  expect(traffic()).toEqual([1, 1]);
  // Only the row beyond the window was new to the client.
  const sent = JSON.stringify(accept.mock.calls.flat(2).map(({ result }) => result));
  expect(sent.match(/"id":"\w+"/g)).toEqual(['"id":"c"']);
  world.network.cut();
  await run(mutations.update, { id: 'f', input: { due: 1 } });
  await run(mutations.rename, { id: 'p', name: 'New' });
  world.network.isDown = false;
  await pass(20_000);
  const { tasks } = page.now.data.projects.nodes[0];
  expect([idsOf(tasks), tasks.nodes[0].project.name, traffic()]).toEqual(['fa', 'New', [1, 2]]);
});

test('control: the client reads the parts that the start of a feed lacks', async () => {
  world.network.startCode = 'OVERLOADED';
  await open(nested);
  expect(world.requestsNamed('reread')).not.toEqual([]);
});

test('a new row follows only its own parts, and many take few subscriptions', async () => {
  const page = await open(nested);
  for (let at = 0; at < 16; at++) {
    await run(mutations.project, { id: `q${at}` });
    await pass(300);
  }
  const { parts } = world.network.follows[1].extensions.quorate.follow;
  expect(parts.map(({ id }) => id)).toEqual(['q0', 'q0']);
  expect(openSubscriptions()).toBeLessThanOrEqual(5);
  await run(mutations.update, { id: 'a', input: { projectId: 'q0' } });
  await pass(3_000);
  expect(page.now.data.projects.nodes.slice(0, 3).map(({ tasks }) => idsOf(tasks))).toEqual([
    'bc',
    'a',
    '',
  ]);
});

test('the uses of one document share a subscription and a feed', async () => {
  world.network.fate = () => ({ responseMs: 100 * Math.random() });
  const pages = [...'abcdef'].map((id) => world.query(client, one, { id }));
  await pass(5_000);
  await run(mutations.remove, { id: 'b' });
  await pass(100);
  expect(pages.map(({ now }) => now.data.task?.due).join()).toBe('10,,30,40,50,60');
  expect([...traffic(), world.gateway.followers.size]).toEqual([6, 1, 1]);
});

test('a page that the user returns to soon is still live', async () => {
  const text = '{ tasks { nodes { id } } }';
  const other = await open(one, { id: 'a' });
  (await open(text)).close();
  await pass(1_000);
  await run(mutations.create, { input: { id: 'g', projectId: 'p', due: 1 } });
  const page = await open(text);
  expect([idsOf(page.now.data.tasks), traffic()]).toEqual(['abcdefg', [2, 2]]);
  page.close();
  await pass(31_000);
  expect(openSubscriptions()).toBe(1);
  other.close();
  await pass(100);
  expect(openSubscriptions()).toBe(0);
});

test('a paged list widens its window, and notices that no more rows follow', async () => {
  const page = await open(
    'query ($after: Cursor) { tasks(first: 2, after: $after) { nodes { id } pageInfo { hasNextPage endCursor } } }',
  );
  await finish(
    page.now.fetchMore({ variables: { after: page.now.data.tasks.pageInfo.endCursor } }),
  );
  for (const [id, hasNextPage] of [
    ['e', true],
    ['f', false],
  ]) {
    await pass(1_000);
    await run(mutations.remove, { id });
    await pass(3_000);
    expect([idsOf(page.now.data.tasks), page.now.data.tasks.pageInfo.hasNextPage]).toEqual([
      'abcd',
      hasNextPage,
    ]);
  }
  expect(
    world.network.follows.map(({ extensions }) => extensions.quorate.follow.parts[0].window),
  ).toEqual([3, 16]);
});

test.each([
  ['totalCount(upTo: 3)', { size: 3 }],
  ['totalCount(upTo: 3) nodes { id }', { size: 3, isBackward: true }],
  ['totalCount(upTo: 1) nodes { id }', { size: 2, isBackward: true }],
  ['totalCount nodes { id }', undefined],
  ['totalCount(upTo: 3) aggregate { sum { due } }', undefined],
])('the feed of %s has the window %j', async (fields, window) => {
  const { follow } = world.gateway;
  let subscribe;
  world.gateway.follow = (tenant, request, deps) =>
    follow(tenant, request, { subscribe: (subscribe = jest.fn(deps.subscribe)) });
  await open(`{ tasks(last: 1) { ${fields} } }`);
  expect(subscribe.mock.calls.map(([{ liveWindow }]) => liveWindow)).toEqual([window]);
});

describe.each([
  ['a write', (_, input) => world.mutate(client, mutations.create, { input })],
  ['a read', (page) => page.now.refetch()],
])('a new row from %s', (source, learn) => {
  async function openWithNewRow(hasEvents) {
    const page = await open('{ tasks { totalCount nodes { id } } }');
    const input = { id: 'g', projectId: 'p', due: 1 };
    if (!hasEvents) world.gateway.followers.clear();
    if (source === 'a read') await run(mutations.create, { input });
    await finish(learn(page, input));
    await pass(4_000);
    expect(idsOf(page.now.data.tasks)).toBe('abcdefg');
    return page;
  }

  test('leaves if the user lost access before the feed saw it', async () => {
    const page = await openWithNewRow(false);
    await run(mutations.remove, { id: 'g' });
    await pass(8_000);
    expect([idsOf(page.now.data.tasks), page.now.data.tasks.totalCount]).toEqual(['abcdef', 6]);
  });

  test.each([
    [0, true],
    [1, false],
  ])('is read %i more times if its event arrives: %s', async (reads, hasEvents) => {
    await openWithNewRow(hasEvents);
    const [before] = traffic();
    await pass(60_000);
    expect(traffic()[0] - before).toBe(reads);
  });
});

test("only the text that Apollo sends is sent, at the query's level", async () => {
  const query = gql(
    '{ tasks(consistency: LOCAL_QUORUM) { totalCount nodes { id due @nonreactive } } }',
  );
  client.watchQuery({ query }).subscribe(() => undefined);
  await pass(1_000);
  await run(mutations.remove, { id: 'a' });
  await pass(3_000);
  const sent = [...world.network.requests, ...world.network.follows];
  expect(new Set(sent.map(({ query: text }) => text)).size).toBe(1);
  const parts = sent.flatMap(
    ({ extensions: { quorate } }) => quorate.read ?? quorate.follow?.parts ?? [],
  );
  expect([...new Set(parts.map(({ level }) => level))]).toEqual(['LOCAL_QUORUM']);
});

test.each(['tasks', 'tasks(first: 9)'])(
  'a query that a push has made invalid does not stop another of the same records: %s',
  async (field) => {
    await open('{ tasks { nodes { id title } } }');
    const page = await open(`{ ${field} { nodes { due } } }`);
    await finish(world.gateway.push('ann', sdl.replace('title: String', '')));
    world.network.cut();
    world.network.isDown = false;
    await pass(60_000);
    await run(mutations.update, { id: 'a', input: { due: 1 } });
    await pass(100);
    expect(page.now.data.tasks.nodes[0].due).toBe(1);
  },
);
