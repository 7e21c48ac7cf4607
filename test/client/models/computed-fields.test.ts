import { gql } from '@apollo/client';
import { afterEach, beforeEach, expect, test } from '@jest/globals';
import { GraphQLError } from 'graphql';
import { watchLiveStatus } from '../../../packages/client/src/sync/live-status.ts';
import { createTypedWorld, memoryStorage, mutations, outboxOf, sdl } from '../typed-world.ts';
import { finish, pass } from '../world.ts';

let failure;
function label({ id, title }, { prefix = '' }) {
  if (title === 'bad') throw failure;
  return `${prefix}${id}:${title ?? ''}`;
}
const serverCode = {
  typeDefs: `
    type Word { text: String!  size: Int! }
    type Blank { reason: String! }
    union Heading = Word | Blank
    extend type Task {
      label(prefix: String! = "", echo: JSON): String!
      note(prefix: String): String
      heading: Heading!
      owner: Project
    }`,
  resolvers: {
    Heading: { __resolveType: ({ text }) => (text ? 'Word' : 'Blank') },
    Task: {
      label,
      note: label,
      heading: ({ title }) => (title ? { text: title, size: title.length } : { reason: 'none' }),
      owner: ({ projectId }) => ({ id: projectId }),
    },
  },
};

const listOf = (fields) => `{ tasks(where: { due: { lt: 25 } }) { nodes { ${fields} } } }`;
let world, client, tab, rows, storage;

beforeEach(async () => {
  failure = new GraphQLError('No label.', { extensions: { code: 'FORBIDDEN' } });
  world = await createTypedWorld(['ann'], 1, sdl, serverCode);
  [rows, storage] = [new Map(), memoryStorage()];
  openTab();
});
afterEach(() => world.close());

function openTab() {
  const own = (tab = {});
  const credential = () => (own.isClosed ? undefined : world.token);
  client = world.connect({ credential, outbox: outboxOf(rows, own), models: { storage } });
}

const plain = (data) =>
  JSON.stringify(data, (name, value) => (name === '__typename' ? undefined : value));
const textOf = ({ tasks }) =>
  tasks.nodes.map(({ __typename, ...fields }) => Object.values(fields).map(String)).join(' ');

/** Resolves to the distinct results and errors that a query shows. */
async function watch(text, variables = {}, show = textOf) {
  const seen = [];
  client.watchQuery({ query: gql(text), variables }).subscribe(({ data, error }) => {
    const shown = error?.message ?? (data && show(data));
    if (shown !== undefined && shown !== seen.at(-1)) seen.push(shown);
  });
  await pass(3_000);
  return seen;
}

const rename = (id, title) => world.run('ann', mutations.update, { id, input: { title } });
const create = { input: { id: 'aa', projectId: 'p', due: 15, title: 'new' } };
const refetches = () =>
  world.network.requests.filter(({ extensions }) => !extensions?.quorate?.read);

test.each([
  [listOf('label')],
  [listOf('title: label(prefix: "#") other: label note')],
  [
    `query ($p: String, $q: String = "?", $j: JSON) ${listOf('note(prefix: $p) label(prefix: $q, echo: $j)')}`,
    { j: [1] },
  ],
  [
    `query ($on: Boolean!) ${listOf('id label @include(if: $on) note @skip(if: $on)')}`,
    { on: true },
  ],
  [
    `${listOf('heading { ...Word ... on Blank { is: reason } }')} fragment Word on Word { is: text size }`,
  ],
  [listOf('owner { id tasks(first: 1) { nodes { id } } }')],
  ['{ task(id: "a") { label } }'],
  ['{ project(id: "p") { tasks { edges { node { ...Row } } } } } fragment Row on Task { label }'],
])('%s follows the changes of others without a refetch', async (text, variables = {}) => {
  const seen = await watch(text, variables, plain);
  const before = refetches().length;
  for (const write of [
    () => rename('a', 'one'),
    () => world.run('ann', mutations.create, create),
    () => Promise.all([rename('a', 'two'), rename('aa', 'three')]),
  ]) {
    await write();
    await pass(2_500);
    expect(seen.at(-1)).toBe(plain(await world.run('ann', text, variables)));
  }
  expect(refetches()).toHaveLength(before);
});

test('a new row appears with its required field, and a quiet page reads nothing', async () => {
  const [required, nullable] = [await watch(listOf('id label')), await watch(listOf('id note'))];
  expect(world.requestsNamed('reread')).toEqual([]);
  await world.run('ann', mutations.create, create);
  await pass(3_000);
  expect(required).toEqual(['a,a: b,b:', 'a,a: aa,aa:new b,b:']);
  expect([nullable[0], nullable.at(-1)]).toEqual(required);
  const { length } = world.network.requests;
  await pass(60_000);
  expect(world.network.requests).toHaveLength(length);
});

test('two queries may select different parts of one field', async () => {
  await Promise.all([rename('a', 'x'), rename('b', 'y')]);
  const show = ({ tasks }) => tasks.nodes.map(({ heading: { text, size } }) => text ?? size).join();
  const texts = await watch(listOf('heading { ... on Word { text } }'), {}, show);
  const sizes = await watch(listOf('heading { ... on Word { size } }'), {}, show);
  await rename('a', 'long');
  await pass(3_000);
  expect([texts.at(-1), sizes.at(-1)]).toEqual(['long,y', '4,1']);
});

test('a busy record is read about once a second', async () => {
  const seen = await watch(listOf('label'));
  for (let turn = 0; turn < 50; turn += 1) {
    await rename('a', `t${turn}`);
    await pass(100);
  }
  await pass(2_000);
  expect(seen.at(-1)).toBe('a:t49 b:');
  expect(world.requestsNamed('reread').length).toBeLessThanOrEqual(8);
});

test('a draft has empty values, also after a reload, and never leaves its list', async () => {
  const text = listOf('id label note');
  const first = await watch(text);
  world.network.cut();
  void world.mutate(client, mutations.create, create);
  await pass(10);
  const pending = 'a,a:,a: aa,,null b,b:,b:';
  expect(first.at(-1)).toBe(pending);
  const cache = JSON.stringify(client.extract());
  tab.isClosed = true;
  client.stop();
  openTab();
  client.restore(JSON.parse(cache));
  const seen = await watch(text);
  const draft = await watch(
    '{ task(id: "aa") { label(prefix: "#") } }',
    {},
    ({ task }) => task.label,
  );
  seen.splice(0, seen.length - 1);
  world.network.isDown = false;
  await pass(60_000);
  expect(seen).toEqual([pending, 'a,a:,a: aa,aa:new,aa:new b,b:,b:']);
  expect(draft).toEqual(['', '#aa:new']);
});

test('an edited copy can be saved, and its fields follow even if the query is not live', async () => {
  const query = gql('{ task(id: "a") { id title label } }');
  const watched = client.watchQuery({ query, context: { live: false } });
  watched.subscribe(() => undefined);
  await pass(1_000);
  const input = { ...watched.getCurrentResult().data.task, title: 'mine' };
  expect(await finish(world.mutate(client, mutations.update, { id: 'a', input }))).toBe('OK');
  await pass(1_000);
  expect(watched.getCurrentResult().data.task.label).toBe('a:mine');
});

test('a field that fails affects only the queries that need it, until its record changes', async () => {
  const [titles, notes] = [await watch(listOf('title')), await watch(listOf('note'))];
  const labels = await watch(listOf('label'));
  await rename('a', 'bad');
  await pass(3_000);
  const { length } = world.network.requests;
  await pass(30_000);
  expect(world.network.requests).toHaveLength(length);
  expect([titles, notes.at(-1), labels.at(-1)]).toEqual([
    ['null null', 'bad null'],
    'null b:',
    'No label.',
  ]);
  await rename('a', 'good');
  await pass(3_000);
  expect([notes.at(-1), labels.at(-1)]).toEqual(['a:good b:', 'a:good b:']);
});

test('a query recovers when the record whose field fails is deleted', async () => {
  const seen = await watch(listOf('label'));
  await world.run('ann', mutations.create, { input: { ...create.input, title: 'bad' } });
  await pass(3_000);
  await world.run('ann', mutations.remove, { id: 'aa' });
  await pass(3_000);
  expect(seen).toEqual(['a: b:', 'No label.', 'a: b:']);
});

test('a refetch reaches the fields of later pages', async () => {
  const query = gql(`query ($after: Cursor) {
    tasks(first: 2, after: $after) { nodes { owner { name } } pageInfo { endCursor } } }`);
  const watched = client.watchQuery({ query });
  watched.subscribe(() => undefined);
  const tasks = () => watched.getCurrentResult().data.tasks;
  await pass(1_000);
  await finish(watched.fetchMore({ variables: { after: tasks().pageInfo.endCursor } }));
  await world.run('ann', mutations.rename, { id: 'p', name: 'new' });
  await finish(watched.refetch());
  await pass(1_000);
  expect(tasks().nodes.map(({ owner }) => owner.name)).toEqual(['new', 'new', 'new', 'new']);
  expect(
    world
      .requestsNamed('reread')
      .flatMap(({ extensions }) =>
        extensions.quorate.read.flatMap(({ computed, id }) => (computed ? id : [])),
      ),
  ).toEqual(['c', 'd']);
});

test('the status is interrupted while a field cannot be read', async () => {
  const seen = await watch(listOf('label'));
  const states = [];
  watchLiveStatus(client, ({ state }) => states.push(state));
  const gatewayFetch = fetch;
  globalThis.fetch = () => Promise.reject(new TypeError('fetch failed'));
  await rename('a', 'late');
  await pass(20_000);
  globalThis.fetch = gatewayFetch;
  await pass(30_000);
  expect([states, seen]).toEqual([
    ['live', 'interrupted', 'live'],
    ['a: b:', 'a:late b:'],
  ]);
});

test.each(['label', 'note'])('a new argument of %s reaches later pages', async (field) => {
  const query = gql(`query ($after: Cursor, $p: String!) {
    tasks(first: 2, after: $after) { nodes { ${field}(prefix: $p) } pageInfo { endCursor } } }`);
  const watched = client.watchQuery({ query, variables: { p: '#' } });
  const seen = [];
  watched.subscribe(({ data, loading }) => loading || seen.push(data && textOf(data)));
  await pass(1_000);
  const after = watched.getCurrentResult().data.tasks.pageInfo.endCursor;
  await finish(watched.fetchMore({ variables: { after } }));
  await pass(1_000);
  seen.length = 0;
  await finish(watched.setVariables({ p: '?' }));
  await pass(3_000);
  expect([seen[0], seen.at(-1)]).toEqual(['?a: ?b:', '?a: ?b: ?c: ?d:']);
});
