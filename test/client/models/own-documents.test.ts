import { gql } from '@apollo/client';
import { addTypenameToDocument, print } from '@apollo/client/utilities';
import { afterEach, describe, expect, test } from '@jest/globals';
import { fieldErrors } from '../../../packages/client/src/errors.ts';
import { useEntry, useFind, useRange } from '../../../packages/client/src/react.ts';
import { livenessOf } from '../../../packages/client/src/sync/live-status.ts';
import { createTypedWorld, idsOf, mutations, outboxOf, sdl } from '../typed-world.ts';
import { finish, pass } from '../world.ts';

const schemaWith = ({ id = '', model = '' } = {}) => `${sdl}
  type Note @model(minimumWriteLevel: LINEARIZABLE ${model}) {
    id: ID! ${id}  parent: ID! @immutable  text: String @check(minLength: 1)  size: Int
  }`;
const list = 'query List { tasks { nodes { id votes } } }';
const note =
  'mutation ($text: String!, $size: Int) { createNote(input: { parent: "p", text: $text, size: $size }) { id } }';
const retitle =
  'mutation Retitle($title: String!) { updateTask(id: "a", input: { title: $title }) { id } }';
const vote = 'mutation Vote { updateTask(id: "a", input: { votes: { increment: 1 } }) { id } }';
const draft = '11111111-1111-4111-8111-111111111111';

let world;
afterEach(() => world.close());

const refusal = (code, field) => ({
  errors: [{ message: code, extensions: { code, field, outcome: 'NONE' } }],
});

/** Makes the gateway admit only `texts`, if they are given. `state` can make it an older one, or add a proxy. */
async function start(texts?, schema = schemaWith()) {
  world = await createTypedWorld(['ann'], 1, schema);
  const listed = texts && [list, ...texts].map((text) => print(addTypenameToDocument(gql(text))));
  const state = {
    isOlder: false,
    dropsExtensions: false,
    customMutations: [],
    refused: [],
    listed,
  };
  const { execute } = world.gateway;
  world.gateway.execute = async (tenant, request, ...rest) => {
    const { query, operationName, extensions } = request;
    const isBuiltIn = ['QuorateModels', 'JoinSession'].includes(operationName) && !state.isOlder;
    if (listed && !listed.includes(query) && !isBuiltIn) {
      state.refused.push(query);
      return refusal('FORBIDDEN', 'query');
    }
    if (state.isOlder && Array.isArray(extensions.session))
      return refusal('BAD_USER_INPUT', 'extensions.session');
    const isPlain = state.isOlder || state.dropsExtensions;
    const result = await execute(
      tenant,
      isPlain ? { ...request, extensions: {} } : request,
      ...rest,
    );
    result.extensions?.quorate?.catalog?.customMutations.push(...state.customMutations);
    return result;
  };
  return state;
}

async function open(options?) {
  const client = world.connect(options);
  await finish(client.query({ query: gql(list) }));
  return client;
}

/** Loses the first response of a mutation that has run. */
function loseResponse() {
  const { execute } = world.gateway;
  world.gateway.execute = async (tenant, request, ...rest) => {
    const result = await execute(tenant, request, ...rest);
    if (!request.query.startsWith('mutation') || !result.data) return result;
    world.gateway.execute = execute;
    throw new TypeError('fetch failed');
  };
}

async function offline(mutate) {
  world.network.cut();
  const outcomes = mutate();
  await pass(20_000);
  world.network.isDown = false;
  return finish(Promise.all(outcomes));
}

const taskA = async () => (await world.run('ann', '{ task(id: "a") { title votes } }')).task;
const notes = async () => (await world.run('ann', '{ notes { nodes { id text } } }')).notes.nodes;

test('the first query is the only request, and fills the cache with whole records', async () => {
  await start([]);
  const client = await open();
  expect(world.network.requests).toHaveLength(1);
  expect(client.readQuery({ query: gql('{ task(id: "b") { due } }') }).task.due).toBe(20);
});

test.each([{}, { id: '@generated' }, { model: 'partitionBy: "parent"' }])(
  'each form of creation is applied once, with the predicted ID: %j',
  async (options) => {
    const input = { parent: 'p' };
    const cases = [
      [note, { text: 'x' }],
      ['mutation ($input: CreateNoteInput!) { createNote(input: $input) { id } }', { input }],
      [
        'mutation ($input: CreateNoteInput!) { a: createNote(input: $input) { id } b: createNote(input: $input) { id } }',
        { input },
      ],
      [
        'mutation ($id: ID, $key: String) { createNote(input: { id: $id, parent: "p" }, idempotencyKey: $key) { id } }',
      ],
      [
        'mutation { ...F } fragment F on Mutation { createNote(input: { parent: "p" }, idempotencyKey: "own") { id } }',
      ],
      [
        `mutation ($draft: ID!) @transaction {
          a: createNote(input: { id: $draft, parent: "p" }) { id }  b: createNote(input: { parent: $draft }) { id } }`,
        { draft },
      ],
    ];
    const { refused } = await start(
      cases.map(([text]) => text),
      schemaWith(options),
    );
    const client = await open();
    // The first creation teaches the client how the gateway names its user.
    await finish(world.mutate(client, ...cases[0]));
    const ids = (await notes()).map(({ id }) => id);
    for (const [text, variables] of cases) {
      loseResponse();
      const context = { draftIds: [draft], onRecordId: (id) => ids.push(id) };
      expect([text, await finish(world.mutate(client, text, variables, { context }))]).toEqual([
        text,
        'OK',
      ]);
    }
    expect([(await notes()).map(({ id }) => id), refused]).toEqual([ids.toSorted(), []]);
  },
);

test('updates are combined only if their variables can hold the combination', async () => {
  const { refused } = await start([retitle, vote]);
  const client = await open();
  const outcomes = await offline(() => [
    ...[...'123'].map(() => world.mutate(client, vote)),
    ...[...'xyz'].map((title) => world.mutate(client, retitle, { title })),
  ]);
  expect([new Set(outcomes), await taskA(), refused]).toEqual([
    new Set(['OK']),
    { title: 'z', votes: 3 },
    [],
  ]);
  expect(['Vote', 'Retitle'].map((name) => world.requestsNamed(name).length)).toEqual([3, 1]);
});

test('a later update amends a creation through its variables', async () => {
  const fix = 'mutation ($id: ID!) { updateNote(id: $id, input: { text: "x", size: 1 }) { id } }';
  await start([note, fix]);
  // A first visit knows no checks.
  const client = world.connect();
  const { promise, resolve: onRecordId } = Promise.withResolvers();
  const outcomes = await offline(() => [
    world.mutate(client, note, { text: '', size: 1.5 }, { context: { onRecordId } }),
    promise.then((id) => world.mutate(client, fix, { id })),
  ]);
  expect([outcomes, await notes()]).toEqual([['OK', 'OK'], [{ id: await promise, text: 'x' }]]);
});

test.each([
  [note, { text: '', size: 1.5 }],
  [note, { size: 1.5 }],
  [
    'mutation ($n: CreateNoteInput!) { createNote(input: $n) { id } }',
    { n: { parent: 'p', text: '', size: 1.5 } },
  ],
])(
  "a type error names the application's variable, and hides no other mistake (%#)",
  async (text, variables) => {
    await start([text]);
    const error = await finish(
      world
        .connect()
        .mutate({ mutation: gql(text), variables })
        .catch((thrown) => thrown),
    );
    expect(error.message).not.toContain('$quorate');
    expect(Object.keys(fieldErrors(error)).toSorted()).toEqual(['size', 'text']);
  },
);

test('a creation whose literal fails a check reports that check, although an update corrects it', async () => {
  const empty = 'mutation { createNote(input: { parent: "p", text: "" }) { id } }';
  const fix = 'mutation ($id: ID!) { updateNote(id: $id, input: { text: "x" }) { id } }';
  await start([empty, fix]);
  const client = world.connect();
  const { promise, resolve: onRecordId } = Promise.withResolvers();
  const create = () =>
    client
      .mutate({ mutation: gql(empty), context: { onRecordId } })
      .catch((error) => Object.keys(fieldErrors(error)));
  const outcomes = await offline(() => [
    create(),
    promise.then((id) => world.mutate(client, fix, { id })),
  ]);
  expect(outcomes).toEqual([['text'], 'NOT_FOUND']);
  // Once the client knows the check, it queues nothing.
  world.network.cut();
  expect(await finish(create())).toEqual(['text']);
});

test('a draft ID can be the variable of expectedId', async () => {
  const text =
    'mutation ($draft: ID!) { createNote(input: { parent: "p" }, expectedId: $draft) { id } }';
  await start([text], schemaWith({ id: '@generated' }));
  const context = { draftIds: [draft] };
  expect(await finish(world.mutate(await open(), text, { draft }, { context }))).toBe('OK');
});

describe.each([
  ['', note],
  ['partitionBy: "parent"', note],
  ['', 'mutation ($input: CreateNoteInput!) { createNote(input: $input) { id } }'],
])('a queued creation is applied once (%#)', (model, create) => {
  const variablesOf = (fields) =>
    create === note ? fields : { input: { parent: 'p', ...fields } };

  test.each([
    ['removes', 'unsent'],
    ['removes', 'applied'],
    ['removes', 'invalid'],
    ['adds', 'unsent'],
  ])('if a push %s @generated while it is %s', async (change, state) => {
    const fix = 'mutation ($id: ID!) { updateNote(id: $id, input: { text: "y", size: 1 }) { id } }';
    const schemas = ['@generated', ''].map((id) => schemaWith({ id, model }));
    const [before, after] = change === 'adds' ? schemas.reverse() : schemas;
    const { refused } = await start([create, fix], before);
    const client = await open();
    await finish(world.mutate(client, create, variablesOf({ text: 'first' })));
    world.network.fate = () =>
      state === 'applied' ? { isLost: true } : { code: 'QUORUM_UNAVAILABLE' };
    let id;
    const context = { onRecordId: (latest) => (id = latest) };
    const size = state === 'invalid' ? 1.5 : 1;
    const created = world.mutate(client, create, variablesOf({ text: 'x', size }), { context });
    await pass(20_000);
    const updated = world.mutate(client, fix, { id });
    await finish(world.gateway.push('ann', after));
    world.network.fate = () => ({});
    await finish(client.query({ query: gql(list), fetchPolicy: 'network-only' }));
    expect(await finish(Promise.all([created, updated]))).toEqual(['OK', 'OK']);
    expect([(await notes()).slice(1), refused]).toEqual([[{ id, text: 'y' }], []]);
  });
});

test.each([
  ['useEntry', () => useEntry('merge', 'k')],
  ['useRange', () => useRange('merge')],
  ['useFind', () => useFind('merge', { index: 'byName' })],
])('%s is interrupted until its documents are listed, and then live', async (_, hook) => {
  const { listed, refused } = await start([]);
  await world.create('merge');
  await world.createIndex('merge', 'byName', ['/name']);
  const { prototype } = world.network.WebSocket;
  const { send } = prototype;
  prototype.send = function (text) {
    const { type, id, payload } = JSON.parse(text);
    if (type !== 'subscribe' || listed.includes(payload.query)) return send.call(this, text);
    refused.push(payload.query);
    const data = JSON.stringify({
      id,
      type: 'error',
      payload: refusal('FORBIDDEN', 'query').errors,
    });
    setTimeout(() => this.onmessage?.({ data }));
  };
  const client = world.connect();
  const page = await world.open(client, hook);
  expect(page.now.error.message).toBe('FORBIDDEN');
  for (const kind of ['query', 'subscription']) {
    expect(livenessOf(client).current().error.message).toBe('FORBIDDEN');
    listed.push(...refused.filter((text) => text.startsWith(kind)));
    await pass(30_000);
  }
  refused.length = 0;
  world.network.cut();
  await world.put('merge', 'k', { name: 'Missed' });
  world.network.isDown = false;
  await pass(30_000);
  expect(JSON.stringify(page.now)).toContain('Missed');
  expect([livenessOf(client).current().state, refused]).toEqual(['live', []]);
});

test('an unlisted mutation fails', async () => {
  await start([]);
  expect(await finish(world.mutate(await open(), vote))).toBe('FORBIDDEN');
});

test("writes that an earlier release stored without the application's document are trusted too", async () => {
  await start([vote, mutations.create]);
  const [rows, tab] = [new Map(), {}];
  const client = await open({ outbox: outboxOf(rows, tab) });
  world.network.cut();
  void world.mutate(client, vote);
  void world.mutate(client, mutations.create, { input: { projectId: 'p', due: 1 } });
  await pass();
  tab.isClosed = true;
  client.stop();
  for (const row of rows.values()) row.text = row.text.replace('"source"', '"unknown"');
  world.network.isDown = false;
  await open({ outbox: outboxOf(rows, {}) });
  await pass(5_000);
  const { tasks } = await world.run('ann', '{ tasks { totalCount } }');
  expect([rows.size, (await taskA()).votes, tasks.totalCount]).toEqual([0, 1, 7]);
});

test('a mutation of a later push, or with another field, keeps its place, and a custom one does not wait', async () => {
  const state = await start(undefined, sdl);
  state.customMutations.push('createOrder');
  const client = await open();
  await finish(world.gateway.push('ann', schemaWith()));
  const outcomes = await offline(() =>
    [
      vote,
      'mutation Pushed { createNote(input: { parent: "p" }) { id } }',
      'mutation Custom { createOrder(input: {}) { id } }',
      'mutation Mixed { deleteTask(id: "b") { id } put(keyspace: "Project", key: "q", value: {}) { writeId } }',
    ].map((text) => world.mutate(client, text)),
  );
  expect(outcomes).toEqual(['OK', 'OK', 'fetch failed', 'OK']);
  const sent = world.network.requests.filter(({ query }) => query.startsWith('mutation'));
  expect(sent.map(({ operationName }) => operationName)).toEqual(['Vote', 'Pushed', 'Mixed']);
});

describe('without the extension', () => {
  test.each(['isOlder', 'dropsExtensions'])(
    'a page works, and says that it is not live (%s)',
    async (cause) => {
      (await start())[cause] = true;
      const client = world.connect();
      const page = world.query(client, list);
      await pass();
      expect([idsOf(page.now.data.tasks), livenessOf(client).current().state]).toEqual([
        'abcdef',
        'interrupted',
      ]);
      loseResponse();
      expect(await finish(world.mutate(client, vote))).toBe('OK');
      await pass();
      expect([page.now.data.tasks.nodes[0].votes, (await taskA()).votes]).toEqual([1, 1]);
    },
  );

  test.each([[undefined], [[vote]]])(
    'a write during an upgrade is applied once (trusted: %j)',
    async (texts) => {
      const state = await start(texts);
      const client = await open();
      state.isOlder = true;
      loseResponse();
      const outcome = world.mutate(client, vote);
      await pass(30_000);
      expect((await taskA()).votes).toBe(texts ? 0 : 1);
      state.isOlder = false;
      expect([await finish(outcome), (await taskA()).votes]).toEqual(['OK', 1]);
    },
  );
});
