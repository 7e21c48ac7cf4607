import { gql } from '@apollo/client';
import {
  ApolloClient,
  InMemoryCache,
  readFromReadableStream,
  skipDataTransport,
  teeToReadableStream,
} from '@apollo/client-react-streaming';
import { afterEach, beforeEach, describe, expect, test } from '@jest/globals';
import { print } from 'graphql';
import { signIn, signOut, watchLiveStatus } from '../../../packages/client/src/connect.ts';
import { tokenOf } from '../fake-network.ts';
import { createTypedWorld, idsOf, mutations, sdl } from '../typed-world.ts';
import { finish, pass } from '../world.ts';

const classes = { ApolloClient, InMemoryCache };
const list = gql('query List { tasks(first: 3) { totalCount nodes { id project { name } } } }');
const textOf = (data) => data && idsOf(data.tasks) + data.tasks.totalCount;

let world, client;
beforeEach(async () => {
  world = await createTypedWorld(['ann', 'bob']);
  await world.run('bob', mutations.remove, { id: 'a' });
});
afterEach(() => world.close());

/** Returns the events that a server sends with Ann's page. */
async function render(query = list) {
  const events = [];
  const server = world.connect({ classes, credential: tokenOf('ann'), models: { live: false } });
  const controller = { enqueue: (event) => events.push(JSON.stringify(event)) };
  await finish(server.query({ query, context: teeToReadableStream(() => controller, {}) }));
  world.network.requests.length = 0;
  return events.map((event) => JSON.parse(event));
}

async function receive(events, query = list) {
  const context = readFromReadableStream(ReadableStream.from(events), {});
  return (await finish(client.query({ query, context, fetchPolicy: 'network-only' }))).data;
}

const learnModels = () => finish(client.query({ query: gql('{ task(id: "f") { id } }') }));

describe.each([
  ['a new client', {}, () => undefined],
  ['a client that knows the models', {}, learnModels],
  [
    'a client with an asynchronous credential',
    { credential: async () => world.token },
    learnModels,
  ],
])('a result that is streamed to %s', (_, options, prepare) => {
  let events;
  beforeEach(async () => {
    client = world.connect({ classes, ...options });
    await prepare();
    events = await render();
  });

  test('needs no request, and becomes live without a blank', async () => {
    await world.run('ann', mutations.remove, { id: 'b' });
    expect(textOf(await receive(events))).toBe('abc6');
    expect(world.network.requests).toEqual([]);
    const seen = new Set();
    client
      .watchQuery({ query: list, context: skipDataTransport({}) })
      .subscribe(({ data }) => seen.add(textOf(data)));
    await pass(3_000);
    expect([...seen]).toEqual(['abc6', 'acd5']);
    await world.run('ann', mutations.remove, { id: 'a' });
    await pass(3_000);
    expect([...seen].at(-1)).toBe('cde4');
  });

  test('is read again for another user', async () => {
    world.token = tokenOf('bob');
    await finish(signIn(client));
    expect(textOf(await receive(events))).toBe('bcd5');
  });

  test('is not shown to a user whom the client has yet to notice', async () => {
    await finish(signIn(client));
    const seen = new Set();
    const context = skipDataTransport(readFromReadableStream(ReadableStream.from(events), {}));
    client.watchQuery({ query: list, context }).subscribe(({ data }) => seen.add(textOf(data)));
    world.token = tokenOf('bob');
    await pass(3_000);
    expect([...seen].filter(Boolean)).toEqual(['bcd5']);
  });

  test('is refused after signing out', async () => {
    await finish(signOut(client));
    await expect(receive(events)).rejects.toThrow('signed out');
    expect(client.readQuery({ query: list })).toBeNull();
  });

  test('is read again if the query is loaded, because either result may be the older one', async () => {
    await finish(client.query({ query: list }));
    await world.run('ann', mutations.remove, { id: 'b' });
    expect(textOf(await receive(events))).toBe('acd5');
  });

  test('is read again if it has errors', async () => {
    events[0].value.errors = [{ message: 'Unavailable' }];
    expect(textOf(await receive(events))).toBe('abc6');
    expect(world.requestsNamed('List')).toHaveLength(1);
  });
});

test.each([
  ['ann', 0],
  ['bob', 1],
])("%s gets their own value of a key from Ann's page", async (user, requests) => {
  const query = gql('{ get(keyspace: "newest", key: "k") { entry { id current { value } } } }');
  for (const tenant of ['ann', 'bob']) {
    await world.create('newest', tenant);
    await world.put('newest', 'k', tenant, { tenant });
  }
  client = world.connect({ classes, credential: tokenOf(user) });
  expect((await receive(await render(query), query)).get.entry.current.value).toBe(user);
  expect(world.network.requests).toHaveLength(requests);
});

test('a page carries neither unselected fields, the models nor the session token', async () => {
  const [{ value }] = await render();
  expect(JSON.stringify(value.data)).not.toContain('due');
  expect(Object.keys(value.extensions)).toEqual(['quorateUser']);
});

const paged = gql(`query Paged($after: Cursor) { tasks(first: 2, after: $after) {
  nodes { id project { id tasks { totalCount } } } pageInfo { endCursor } } }`);
const write = ([{ value }], cache = client.cache) =>
  cache.writeQuery({ query: paged, data: value.data });

describe.each([
  ['streamed', (events) => receive(events, paged)],
  [
    'streamed while its query waits',
    (events) => {
      client.onQueryStarted({ id: 1, options: { query: print(paged) } });
      setTimeout(() => events.forEach((event) => client.onQueryProgress({ id: 1, ...event })));
    },
  ],
  ['streamed after the models', (events) => learnModels().then(() => receive(events, paged))],
  ['written', write],
  [
    "restored from another client's cache",
    (events) => {
      const cache = new InMemoryCache();
      write(events, cache);
      client.restore(cache.extract());
    },
  ],
])('a result that was %s', (_, supply) => {
  let query;
  const tasks = () => query.getCurrentResult().data.tasks;
  const create = (id) =>
    world.run('ann', mutations.create, { input: { id, projectId: 'p', due: 1 } });

  /** The task 0 is created after the server's read. */
  async function open(live = true) {
    const events = await render(paged);
    await create('0');
    client = world.connect({ classes });
    const supplied = supply(events);
    if (supplied instanceof Promise) await supplied;
    query = client.watchQuery({ query: paged, context: skipDataTransport({ live }) });
    query.subscribe(() => undefined);
    await pass(1);
    expect(idsOf(tasks())).toBe('ab');
  }

  test('follows the count of a record that stays unchanged', async () => {
    await open();
    await pass(5_000);
    await create('z');
    await pass(5_000);
    expect(tasks().nodes.map(({ project }) => project.tasks.totalCount)).toEqual([8, 8]);
  });

  test.each([true, false])('is extended by an immediate fetchMore (live: %s)', async (live) => {
    await open(live);
    await finish(query.fetchMore({ variables: { after: tasks().pageInfo.endCursor } }));
    await pass(5_000);
    expect(idsOf(tasks())).toBe('0abcd');
  });

  test.each(['UNAUTHENTICATED', 'FORBIDDEN', 'INTERNAL'])(
    'reports %s instead of staying stale',
    async (code) => {
      await open();
      world.network.fate = () => ({ code });
      world.network.startCode = code;
      await pass(20_000);
      let error;
      watchLiveStatus(client, (status) => ({ error } = status));
      expect((error ?? query.getCurrentResult().error)?.message).toContain(code);
    },
  );

  test('becomes live after an immediate fetchMore has failed', async () => {
    await open();
    world.network.fate = ({ operationName }) =>
      operationName === 'Paged' && { code: 'BAD_USER_INPUT', responseMs: 3_000 };
    const more = query
      .fetchMore({ variables: { after: tasks().pageInfo.endCursor } })
      .catch(({ message }) => message);
    await pass(100);
    world.network.fate = () => ({});
    await pass(20_000);
    expect([await more, idsOf(tasks())]).toEqual(['BAD_USER_INPUT', '0a']);
  });

  test.each([
    [false, '0a'],
    [true, '0abcd'],
  ])('is called live only when it is current (fetchMore: %s)', async (isExtended, ids) => {
    await open();
    world.network.fate = () => ({ responseMs: 2_000 });
    let state;
    watchLiveStatus(client, (status) => ({ state } = status));
    // Apollo holds back every change while `fetchMore` is loading.
    let isLoading = isExtended;
    if (isExtended)
      void query
        .fetchMore({ variables: { after: tasks().pageInfo.endCursor } })
        .then(() => (isLoading = false));
    const whileLive = new Set();
    for (let step = 0; step < 150; step++) {
      if (state === 'live' && !isLoading) whileLive.add(idsOf(tasks()));
      await pass(100);
    }
    expect([...whileLive]).toEqual([ids]);
  });
});

test('a result becomes live although its model is newer than the known ones', async () => {
  const query = gql('{ notes { nodes { id } } }');
  client = world.connect({ classes });
  await learnModels();
  await finish(world.gateway.push('ann', `${sdl} type Note @model { id: ID!  text: String }`));
  await receive(await render(query), query);
  const seen = new Set();
  client
    .watchQuery({ query, context: skipDataTransport({}) })
    .subscribe(({ data }) => seen.add(idsOf(data?.notes)));
  await world.run('ann', 'mutation { createNote(input: { id: "n" }) { id } }');
  await pass(5_000);
  expect([...seen]).toEqual(['', 'n']);
});
