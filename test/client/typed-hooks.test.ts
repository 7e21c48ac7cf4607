import { ApolloClient, gql, HttpLink, InMemoryCache } from '@apollo/client';
import { ApolloProvider, useFragment, useQuery, useSuspenseQuery } from '@apollo/client/react';
import { prerenderStatic } from '@apollo/client/react/ssr';
import { afterEach, beforeEach, describe, expect, test } from '@jest/globals';
import { createElement } from 'react';
import { renderToString } from 'react-dom/server';
import { useOutbox } from '../../packages/client/src/react.ts';
import { createTypedWorld, idsOf, memoryStorage, mutations, outboxOf, sdl } from './typed-world.ts';
import { finish, pass } from './world.ts';

let world;
beforeEach(async () => void (world = await createTypedWorld()));
afterEach(() => world.close());

const column = `query ($first: Int, $after: Cursor) {
  list: tasksByProject(projectId: "p", first: $first, after: $after) { nodes { id votes } pageInfo { hasNextPage endCursor } } }`;
const details = '{ task(id: "a") { due title votes tags extra steps { name place { city } } } }';
const shown = (page) => idsOf(page.now.data?.list);
const add = (id, due, projectId = 'p') =>
  world.run('ann', mutations.create, { input: { id, projectId, due } });
const stored = async () => (await world.run('ann', details)).task;

async function openColumn(variables = {}, client = world.connect()) {
  const page = world.query(client, column, variables);
  await pass();
  return Object.assign(page, { client });
}

async function reconnect() {
  world.network.isDown = false;
  await pass(20_000);
}

test('a list that new rows have shifted continues after its last row', async () => {
  const page = await openColumn({ first: 2 });
  for (const [id, due] of Object.entries({ x: 1, y: 2, z: 3 })) await add(id, due);
  await pass();
  const variables = { first: 2, after: page.now.data.list.pageInfo.endCursor };
  expect([shown(page), shown(await openColumn(variables, page.client))]).toEqual(['xy', 'za']);
  await finish(page.now.fetchMore({ variables }));
  await pass();
  expect(shown(page)).toBe('xyza');
});

test.each([40, 60])('%i projects with nested lists open in a few requests', async (count) => {
  for (let at = 1; at < count; at++) await world.run('ann', mutations.project, { id: `q${at}` });
  const text = '{ projects(first: 60) { nodes { tasks(first: 3) { nodes { id } } } } }';
  const page = world.query(world.connect(), text);
  await pass(5_000);
  expect(world.network.requests.length).toBeLessThanOrEqual(6);
  await add('x', 1, 'q1');
  await pass();
  expect(page.now.data.projects.nodes.slice(0, 2).map(({ tasks }) => idsOf(tasks))).toEqual([
    'abc',
    'x',
  ]);
});

test.each([
  ['queued', {}],
  ['direct', { context: { outbox: false } }],
])('a %s mutation drops __typename at any depth, except in JSON', async (_, options) => {
  const { client } = await openColumn();
  const step = { __typename: 'Step', name: 'go', place: { __typename: 'Place', city: 'Oslo' } };
  const extra = { __typename: 'kept' };
  const inline = `mutation ($step: StepInput!, $place: PlaceInput) {
    updateTask(id: "a", input: { steps: [$step, { name: "on", place: $place }] }) { id } }`;
  const input = { __typename: 'Task', steps: [step], extra };
  expect(await finish(world.mutate(client, mutations.update, { id: 'a', input }, options))).toBe(
    'OK',
  );
  expect(await finish(world.mutate(client, inline, { step, place: step.place }, options))).toBe(
    'OK',
  );
  const place = { city: 'Oslo' };
  expect(await stored()).toMatchObject({
    extra,
    steps: [
      { name: 'go', place },
      { name: 'on', place },
    ],
  });
});

describe('a restored cache', () => {
  test('has the data of a server render in its first render, and is live', async () => {
    const server = world.connect({ models: { live: false } });
    const Page = () => idsOf(useQuery(gql(column), { variables: { first: 3 } }).data?.list);
    const tree = createElement(ApolloProvider, { client: server }, createElement(Page));
    const { result } = await finish(prerenderStatic({ tree, renderFunction: renderToString }));
    await world.run('ann', mutations.remove, { id: 'b' });
    const client = world.connect();
    client.restore(JSON.parse(JSON.stringify(server.extract())));
    const fragment = gql('fragment Votes on Task { votes }');
    const page = world.show(client, () => [
      idsOf(useSuspenseQuery(gql(column), { variables: { first: 3 } }).data.list),
      useFragment({ fragment, from: { __typename: 'Task', id: 'a' } }).data.votes,
    ]);
    expect([result, page.seen[0]]).toEqual(['abc', ['abc', 0]]);
    void world.mutate(client, mutations.update, { id: 'a', input: { votes: { increment: 1 } } });
    await pass();
    expect(page.now).toEqual(['acd', 1]);
  });

  test("becomes live if it is a plain Apollo client's", async () => {
    const headers = { authorization: `Bearer ${world.token}` };
    const link = new HttpLink({ uri: 'http://gateway.test/graphql', headers });
    const server = new ApolloClient({ link, cache: new InMemoryCache() });
    await finish(server.query({ query: gql(column) }));
    const client = world.connect();
    client.restore(server.extract());
    const page = await openColumn({}, client);
    await add('x', 1);
    await pass();
    expect([idsOf(page.seen[0].data?.list), shown(page)]).toEqual(['abcdef', 'xabcdef']);
  });

  test('shows a stored increment once', async () => {
    const [rows, tab] = [new Map(), { isClosed: false }];
    const credential = () => (tab.isClosed ? undefined : world.token);
    const { client } = await openColumn(
      {},
      world.connect({ credential, outbox: outboxOf(rows, tab) }),
    );
    world.network.cut();
    void world.mutate(client, mutations.update, { id: 'b', input: { due: 20 } });
    void world.mutate(client, mutations.update, { id: 'a', input: { votes: { increment: 1 } } });
    await pass();
    const snapshot = client.extract();
    tab.isClosed = true;
    const next = world.connect({ outbox: outboxOf(rows, {}) });
    next.restore(snapshot);
    expect((await openColumn({}, next)).now.data.list.nodes[0].votes).toBe(1);
  });
});

describe('a first visit without a gateway', () => {
  beforeEach(() => world.network.cut());

  test('queues its writes, and fills its lists later', async () => {
    const page = await openColumn();
    const outbox = world.show(page.client, useOutbox);
    const input = { id: 'x', projectId: 'p', due: 1 };
    const saved = world.mutate(page.client, mutations.create, { input });
    await pass(60_000);
    expect(outbox.now).toMatchObject({ waiting: 1, isOffline: true });
    await reconnect();
    expect([await saved, shown(page), page.now.error]).toEqual(['OK', 'xabcdef', undefined]);
  });

  test('sends a custom mutation that looks generated once, and unchanged', async () => {
    const text = 'mutation Custom { createOrder(input: {}) { id } }';
    const outcome = world.mutate(world.connect(), text);
    await pass(5_000);
    await reconnect();
    expect(await outcome).not.toBe('OK');
    expect(world.requestsNamed('Custom').map(({ variables }) => variables)).toEqual([{}]);
  });
});

describe('a visit with stored models', () => {
  let options;
  beforeEach(async () => {
    options = { models: { storage: memoryStorage() } };
    const page = await openColumn({}, world.connect(options));
    page.close();
    page.client.stop();
  });

  test.each([
    [
      'slow',
      () =>
        (world.network.fate = ({ query }) => ({ requestMs: /createTask/.test(query) ? 900 : 5 })),
    ],
    ['down', () => world.network.cut()],
  ])('keeps a mutation of a newer model in order if the network is %s', async (_, disturb) => {
    await finish(world.gateway.push('ann', `${sdl} type Note @model { id: ID!  text: String }`));
    disturb();
    const client = world.connect(options);
    const outcomes = [
      world.mutate(client, mutations.create, { input: { id: 'x', projectId: 'p', due: 1 } }),
      world.mutate(client, 'mutation Note { createNote(input: { text: "t" }) { id } }'),
    ];
    await pass(60_000);
    await reconnect();
    expect(await Promise.all(outcomes)).toEqual(['OK', 'OK']);
    const sent = world.network.requests.filter(({ query }) => query.startsWith('mutation'));
    expect(sent.map(({ operationName }) => operationName)).toEqual(['Create', 'Note']);
    expect(sent[1].extensions.quorate.writes.createNote).toHaveProperty('idempotencyKey');
  });

  test.each([false, true])(
    'queues a mutation that a later push may have added (after a query: %s)',
    async (isConfirmed) => {
      const client = world.connect(options);
      if (isConfirmed) await openColumn({}, client);
      world.network.cut();
      const outcome = world.mutate(client, 'mutation Custom { createOrder(input: {}) { id } }');
      await pass(60_000);
      await reconnect();
      expect(await outcome).not.toBe('OK');
      expect(world.requestsNamed('Custom').map(({ variables }) => variables)).toEqual([{}]);
    },
  );
});

test.each(['cache-first', 'network-only'])(
  'a record that is created offline can be opened (%s), changed and deleted',
  async (fetchPolicy) => {
    const { client } = await openColumn();
    world.network.cut();
    const send = (name, variables) => world.mutate(client, mutations[name], variables);
    const sent = [send('project', { id: 'n' })];
    const text = '{ project(id: "n") { list: tasks(first: 2) { nodes { id project { id } } } } }';
    const page = world.query(client, text, {}, { fetchPolicy });
    const tasks = async () => (await pass(5_000), idsOf(page.now.data?.project.list));
    for (const [due, id] of [...'xyz'].entries())
      sent.push(send('create', { input: { id, projectId: 'n', due } }));
    expect(await tasks()).toBe('xy');
    sent.push(send('update', { id: 'z', input: { due: -1 } }), send('remove', { id: 'x' }));
    expect(await tasks()).toBe('zy');
    await reconnect();
    await add('w', -2, 'n');
    expect([await tasks(), [...new Set(await Promise.all(sent))]]).toEqual(['wz', ['OK']]);
    expect(page.seen.filter(({ error }) => error)).toEqual([]);
  },
);

describe('updates that wait behind one in flight', () => {
  const vote = { votes: { increment: 2 } };
  const withArgument = (argument) =>
    mutations.update.replace('input: $input', `input: $input, ${argument}`);

  /** Each update is an input for task `a`, or `[input, id, document]`. */
  async function send(updates) {
    const { client } = await openColumn();
    world.network.fate = () => ({ responseMs: 300 });
    const outcomes = [{ title: 'first' }, ...updates].map((update) => {
      const [input, id = 'a', text = mutations.update] = [update].flat();
      return world.mutate(client, text, { id, input });
    });
    return (await finish(Promise.all(outcomes))).slice(1);
  }

  test.each([
    ['fields', [{ title: 'x' }, { due: 1 }, { title: 'y' }], 1, { title: 'y', due: 1 }],
    ['increments', [vote, vote, vote], 1, { votes: 6 }],
    ['additions', [{ tags: { add: ['x'] } }, { tags: { add: ['y'] } }], 1, { tags: ['x', 'y'] }],
    ['a toggled element', [{ tags: { add: ['x'] } }, { tags: { remove: ['x'] } }], 2, { tags: [] }],
    ['another record in between', [vote, [vote, 'b'], vote], 3, { votes: 4 }],
    [
      'keys of their own',
      ['k1', 'k2'].map((key) => [vote, 'a', withArgument(`idempotencyKey: "${key}"`)]),
      2,
      { votes: 4 },
    ],
    ['different levels', [vote, [vote, 'a', withArgument('consistency: ALL')]], 2, { votes: 4 }],
  ])('with %s', async (_, updates, requests, expected) => {
    expect(await send(updates)).toEqual(updates.map(() => 'OK'));
    expect(world.requestsNamed('Update')).toHaveLength(1 + requests);
    expect(await stored()).toMatchObject(expected);
  });

  test('fail alone', async () => {
    expect(await send([vote, { due: null }, vote])).toEqual(['OK', 'BAD_USER_INPUT', 'OK']);
    expect(await stored()).toMatchObject({ votes: 4, due: 10 });
  });

  test('never join a request that may have been applied', async () => {
    const { client } = await openColumn();
    await world.writeFirst(client);
    world.network.fate = () => ({ isLost: true });
    const outcomes = [];
    for (let count = 0; count < 3; count++) {
      outcomes.push(world.mutate(client, mutations.update, { id: 'a', input: vote }));
      await pass(5_000);
    }
    world.network.fate = () => ({});
    await finish(Promise.all(outcomes));
    const bodies = world.requestsNamed('Update').map(({ variables }) => JSON.stringify(variables));
    expect([new Set(bodies).size, (await stored()).votes]).toEqual([2, 6]);
  });
});
