import { createHash } from 'node:crypto';
import { describe, expect, test } from '@jest/globals';
import { bearer } from '../../support/edge-users.ts';
import { defaultLimits, replyOf, sendBody, startMemoryEdge } from '../../support/edge.ts';
import { until } from '../../support/socket.ts';
import { startModels } from './support.ts';

const sdl = 'type Task @model { id: ID! title: String! status: Status } enum Status { OPEN }';
const get = '{ task(id: "1") { title } }';
const data = { task: { title: 'one' } };
const follow = `subscription { taskChanged(id: "1") {
  __typename ... on TaskChanged { task { title status } }
} }`;
const custom = {
  typeDefs: ['extend type Query { who: String @access(role: READER) }'],
  resolvers: [{ Query: { who: (_root, _args, { caller }) => caller.tenant } }],
};

async function start(changes = {}) {
  const limits = { ...defaultLimits, operationsPerRequest: 5 };
  const world = await startModels({ a: sdl }, { limits, ...changes });
  await world.put('a', 'Task', '1', { title: 'one' });
  return world;
}

describe.each([
  ['without extensions', {}],
  ['with a plugin', { extensions: { plugins: [{}] } }],
])('a typed schema %s', (_name, changes) => {
  test('is served over POST, GET, batches, WebSocket and event streams', async () => {
    const { edge, ask, connect, put, schemas } = await start(changes);
    const url = (query) => `${edge.url}?query=${encodeURIComponent(query)}`;
    const socket = await connect('a');
    const batch = JSON.stringify([{ query: get }, { query: '{ __typename }' }]);
    for (const isCold of [true, false]) {
      const cool = () => isCold && schemas.expire('a');
      cool();
      expect((await ask('a', get)).data).toEqual(data);
      cool();
      expect((await replyOf(await fetch(url(get)))).data).toEqual(data);
      cool();
      expect(JSON.parse((await sendBody(edge, batch)).text)).toMatchObject([
        { data },
        { data: { __typename: 'Query' } },
      ]);
      cool();
      expect((await socket.ask(get)).payload.data).toEqual(data);
    }
    expect((await ask('b', get)).code).toBe('GRAPHQL_VALIDATION_FAILED');

    const stream = await fetch(url(follow), { headers: { accept: 'text/event-stream' } });
    await until(() => edge.memory.listeners() === 1);
    await put('a', 'Task', '1', { title: 'streamed' });
    let text = '';
    for await (const chunk of stream.body) {
      text += Buffer.from(chunk).toString();
      if (text.includes('"task"')) break;
    }
    expect(text).toContain('"title":"streamed"');
  });

  test('keeps every digit of a number in a variable, on each transport', async () => {
    const { edge, connect, put, schemas } = await start(changes);
    schemas.push('a', sdl.replace('title', 'n: BigInt title'));
    await put('a', 'Task', '1', { title: 'one', n: '9007199254740993' });
    await put('a', 'Task', '2', { title: 'rounded', n: '9007199254740992' });
    const query = 'query ($where: TaskFilter) { tasks(where: $where) { nodes { title } } }';
    const variables = { where: { n: { in: [JSON.rawJSON('9007199254740993')] } } };
    const search = new URLSearchParams({ query, variables: JSON.stringify(variables) });
    const socket = await connect('a');
    socket.send({ type: 'subscribe', id: 'exact', payload: { query, variables } });
    const replies = [
      JSON.parse((await sendBody(edge, JSON.stringify({ query, variables }))).text),
      JSON.parse((await sendBody(edge, JSON.stringify([{ query, variables }]))).text)[0],
      await replyOf(await fetch(`${edge.url}?${search}`)),
      (await socket.next()).payload,
    ];
    for (const reply of replies) expect(reply.data).toEqual({ tasks: { nodes: [data.task] } });
  });

  test('a socket follows pushes, and a subscription ends only if a push breaks it', async () => {
    const { edge, connect, put, schemas } = await start(changes);
    const socket = await connect('a');
    const nextChange = async (value) => {
      await put('a', 'Task', '1', value);
      for (;;) {
        const { payload } = await socket.next();
        if (payload.data?.taskChanged.__typename !== 'FeedBookmark') return payload;
      }
    };
    const getNote = '{ task(id: "1") { note } }';
    expect((await socket.ask(getNote)).type).toBe('error');
    socket.send({ type: 'subscribe', id: 'feed', payload: { query: follow } });
    await until(() => edge.memory.listeners() === 1);
    expect((await nextChange({ title: 'two' })).data.taskChanged.task.title).toBe('two');

    schemas.push('a', sdl.replace('OPEN', 'OPEN DONE').replace('title', 'note: String title'));
    const done = await nextChange({ title: 'three', status: 'DONE', note: 'new' });
    expect(done.data.taskChanged.task).toEqual({ title: 'three', status: 'DONE' });
    expect((await socket.ask(getNote)).payload.data).toEqual({ task: { note: 'new' } });

    schemas.push('a', sdl.replace('title', 'name'));
    expect((await nextChange({ name: 'four' })).errors).toMatchObject([
      {
        message: expect.stringContaining('no longer valid after a schema push'),
        extensions: { code: 'GRAPHQL_VALIDATION_FAILED' },
      },
    ]);
    await until(() => edge.memory.listeners() === 0);
  });
});

test('typed and custom fields run in one operation', async () => {
  const { ask, connect } = await start({ extensions: custom });
  const query = '{ who task(id: "1") { title } }';
  expect((await ask('a', query)).data).toEqual({ who: 'a', ...data });
  expect((await (await connect('a')).ask(query)).payload.data).toEqual({ who: 'a', ...data });
});

test("plugins validate and execute against the tenant's schema, but are never told that it is current", async () => {
  const seen = [];
  const note = (hook, schema) => seen.push([hook, schema.getType('Task') !== undefined]);
  const plugin = {
    onSchemaChange: ({ schema }) => note('change', schema),
    onValidate: ({ params }) => void note('validate', params.schema),
    onExecute: ({ args }) => void note('execute', args.schema),
  };
  const { ask } = await start({ extensions: { plugins: [plugin] } });
  await ask('a', get);
  expect(seen).toEqual([
    ['change', false],
    ['validate', true],
    ['execute', true],
  ]);
});

test("a plugin's wrapper of a built-in field also runs in a typed operation", async () => {
  const wrapper = {
    onSchemaChange({ schema }) {
      schema.getQueryType().getFields().caller.resolve = (_root, _args, { caller }) => ({
        tenant: `wrapped ${caller.tenant}`,
      });
    },
  };
  const { ask } = await start({ extensions: { plugins: [wrapper] } });
  const reply = await ask('a', '{ caller { tenant } task(id: "1") { title } }');
  expect(reply.data).toEqual({ caller: { tenant: 'wrapped a' }, ...data });
});

test('both executors return the same text', async () => {
  const query = `{
    tasks { nodes { __typename id title status extra tags due } }
    missing: task(id: "2") { id }
  }`;
  const wide = sdl.replace('title', 'extra: JSON tags: [String] due: DateTime title');
  const more = { extra: { a: [1.5] }, tags: ['"', null], due: '2030-01-02T03:04:05.000Z' };
  const texts = [];
  for (const fastLane of [true, false]) {
    const { ask, put } = await startModels({ a: wide }, { fastLane });
    await put('a', 'Task', '1', { title: 'one', status: 'OPEN', ...more });
    await put('a', 'Task', '3', { title: 7 });
    texts.push((await ask('a', query)).text);
  }
  expect(texts[0]).toContain(JSON.stringify(more).slice(1));
  expect(texts[0]).toContain('INVALID_RECORD');
  expect(texts[0]).toBe(texts[1]);
});

test('introspection shows the typed fields that the role can use', async () => {
  const { ask } = await start({ mode: 'serve' });
  const query = '{ __schema { queryType { fields { name } } mutationType { fields { name } } } }';
  const { text: asReader } = await ask('a:READER', query);
  expect(asReader).toContain('"tasks"');
  expect(asReader).not.toContain('"createTask"');
  expect((await ask('a:WRITER', query)).text).toContain('"createTask"');
  const typo = 'mutation { createTas { id } }';
  expect((await ask('a:WRITER', typo)).text).toContain('createTask');
  expect((await ask('a:READER', typo)).text).not.toContain('createTask');
});

describe('typed documents that are sent by reference', () => {
  test('a trusted one is validated for each tenant when it runs', async () => {
    const documents = { trusted: 'required', documents: new Map([['one', get]]) };
    const { edge, ask } = await start({ documents });
    const run = (as) => sendBody(edge, '{"documentId":"one"}', bearer(as));
    expect((await run('a')).data).toEqual(data);
    expect((await run('b')).code).toBe('GRAPHQL_VALIDATION_FAILED');
    expect((await ask('a', '{ task(id: "1") { id } }')).code).toBe('FORBIDDEN');
  });

  test('a trusted one that no schema can accept prevents startup', async () => {
    const documents = new Map([['bad', '{ task(id: $id) { title } }']]);
    await expect(startMemoryEdge({ documents: { trusted: 'allowed', documents } })).rejects.toThrow(
      'Trusted document "bad" is invalid: Variable "$id" is not defined.',
    );
  });

  test('a persisted one runs by its hash', async () => {
    const automatic = { documentsPerTenant: 10, bytesPerTenant: 10_000, bytes: 10_000 };
    const { edge } = await start({ documents: { trusted: 'off', automatic } });
    const sha256Hash = createHash('sha256').update(get).digest('hex');
    const extensions = { persistedQuery: { version: 1, sha256Hash } };
    const run = (more) => sendBody(edge, JSON.stringify({ extensions, ...more }));
    expect((await run({})).code).toBe('PERSISTED_QUERY_NOT_FOUND');
    await run({ query: get });
    expect((await run({})).data).toEqual(data);
  });
});
