import { createInMemoryCache, useResponseCache } from '@graphql-yoga/plugin-response-cache';
import { afterEach, describe, expect, test } from '@jest/globals';
import { keyspaceFor } from '../../../src/data/models/model-keyspace.ts';
import { bearer } from '../../support/edge-users.ts';
import { send, sendBody } from '../../support/edge.ts';
import { openOverMemory } from '../../support/over-memory.ts';
import { connectSocket } from '../../support/socket.ts';
import { pushedSchema, startModels } from './support.ts';

const sdl = `
  type Board @model { id: ID! name: String }
  type Note @model { id: ID! text: String }
  type Task @model { id: ID! title: String boardId: ID board: Board @belongsTo(field: "boardId") }`;

const stores = [];
afterEach(() => Promise.all(stores.splice(0).map((assembled) => assembled.close())));

async function start(plugins = [useResponseCache({ session })]) {
  stores.push(openOverMemory({ requestMs: 20_000 }));
  const { store } = stores.at(-1);
  const world = await startModels({}, { store, extensions: { plugins } });
  for (const tenant of ['a', 'b']) {
    world.schemas.push(tenant, sdl);
    for (const model of pushedSchema(sdl).compiled.models)
      await store.createKeyspace({ tenant }, model.name, keyspaceFor(model).settings);
  }
  const put = (keyspace, key, value) =>
    store.put({ tenant: 'a' }, { keyspace, key, value: JSON.stringify(value) }, {});
  await put('Board', 'b1', { name: 'old' });
  await put('Task', 't1', { title: 'old', boardId: 'b1' });
  return world;
}

function session(request) {
  return request.headers.get('authorization');
}

function countingCache() {
  const counter = { executed: 0 };
  const counting = { onExecute: () => void (counter.executed += 1) };
  return { counter, plugins: [useResponseCache({ session }), counting] };
}

const list = '{ tasks { nodes { title } } }';
const update = 'updateTask(id: "t1", input: { title: "new" }) { writeId }';
const create = 'createTask(input: { id: "t2", title: "new" }) { id }';

test.each([
  [list, update],
  [list, create],
  [list, 'deleteTask(id: "t1") { id }'],
  [list, `${update} missing: updateTask(id: "none", input: { title: "x" }) { id }`],
  [list, 'put(keyspace: "Task", key: "t3", value: { title: "new" }) { writeId }'],
  ['{ __typename tasks { __typename nodes { __typename id title } } }', `__typename ${update}`],
  ['{ task(id: "t2") { title } }', create],
  ['{ notes { pageInfo { endCursor } } }', 'createNote(input: { id: "n" }) { id }'],
  [
    '{ ...All } fragment All on Query { task(id: "t1") { board { name } } }',
    'updateBoard(id: "b1", input: { name: "new" }) { id }',
  ],
  [
    '{ tasks(where: { board: { name: { eq: "old" } } }) { totalCount } }',
    'updateBoard(id: "b1", input: { name: "new" }) { id }',
  ],
  ['{ get(keyspace: "Task", key: "t1") { entry { current { value } } } }', update],
])('the cached %s is cleared by %s', async (query, fields) => {
  const { ask } = await start();
  const uncached = async () => (await ask('a:READER', `${query} # ${responses.length}`)).data;
  const responses = [];
  responses.push(await ask('a', query), await ask('a', query));
  const before = await uncached();
  expect(responses.map(({ data }) => data)).toEqual([before, before]);
  responses.push(await ask('a', `mutation { ${fields} }`), await ask('a', query));
  expect(responses.at(-1).data).not.toEqual(before);
  expect(responses.at(-1).data).toEqual(await uncached());
  for (const { text } of responses) expect(text).not.toMatch(/quorate:|__responseCache/);
});

test('a write over WebSocket clears it too, and those of other models and tenants do not', async () => {
  const { counter, plugins } = countingCache();
  const { ask, connect } = await start(plugins);
  await ask('a', list);
  await ask('b', `mutation { ${create} }`);
  await ask('a', 'mutation { createNote(input: {}) { id } }');
  await ask('a', list);
  expect(counter.executed).toBe(3);
  const { payload } = await (await connect('a')).ask(`mutation { ${create} }`);
  expect(payload.data).toEqual({ createTask: { id: 't2' } });
  expect((await ask('a', list)).text).toContain('new');
});

describe('a cache that ignores the credential', () => {
  async function startShared() {
    const counts = { executed: 0, stored: 0 };
    const cache = createInMemoryCache();
    const set = (...args) => ((counts.stored += 1), cache.set(...args));
    const { edge } = await start([
      useResponseCache({ session: () => null, cache: { ...cache, set } }),
      { onExecute: () => void (counts.executed += 1) },
    ]);
    async function ask(as, { query = list, headers: more, extensions, isSocket } = {}) {
      const headers = { ...bearer(as), ...more };
      const payload = { query, extensions };
      if (!isSocket)
        return JSON.parse((await sendBody(edge, JSON.stringify(payload), headers)).text);
      const socket = await connectSocket(edge, headers);
      socket.send({ id: '1', type: 'subscribe', payload });
      return (await socket.next().finally(() => socket.close())).payload;
    }
    return { counts, ask };
  }

  test('serves a repeated query, and only to its own caller', async () => {
    const { counts, ask } = await startShared();
    const callers = ['a', 'b', 'a:READER', 'a:READER:another key'];
    const extensions = { session: '' };
    const { session: token } = (await ask('a', { query: `${list} #`, extensions })).extensions;
    for (const as of [...callers, ...callers])
      expect((await ask(as)).data).toEqual({
        tasks: { nodes: as === 'b' ? [] : [{ title: 'old' }] },
      });
    const hit = await ask('a', { extensions: { session: token } });
    expect(hit.extensions).toEqual({ session: token });
    expect(counts.executed).toBe(1 + callers.length);
  });

  test('is bypassed by a query over WebSocket', async () => {
    const { counts, ask } = await startShared();
    for (const isSocket of [false, true, true])
      expect((await ask('a', { isSocket })).data).toEqual({ tasks: { nodes: [{ title: 'old' }] } });
    expect(counts).toEqual({ executed: 3, stored: 1 });
  });

  const get = (args, fields = 'entry { key }') => ({
    query: `{ get(keyspace: "Task", key: "t1" ${args}) { ${fields} } }`,
  });

  test.each([
    ['a level in a header', { headers: { 'quorate-consistency': 'QUORUM' } }, 0],
    ['a level in an argument', get('consistency: QUORUM'), 0],
    ['a level in a directive', { query: `query @consistency(read: ALL) ${list}` }, 0],
    ['a number of replicas', get('replicas: 2'), 0],
    ['a staleness bound', get('maxStalenessMs: 10'), 0],
    ['a receipt', get('', 'receipt { answered }'), 0],
    ['a session token', get('', 'session'), 0],
    ['a plan', { extensions: { plan: true } }, 0],
    ['noCache', { extensions: { noCache: true } }, 0],
    ['Cache-Control', { headers: { 'cache-control': 'no-cache' } }, 0],
    ['ONE in a header', { headers: { 'quorate-consistency': 'ONE' } }, 1],
    ['ONE in an argument', get('consistency: ONE'), 1],
  ])('stores a query with %s only if that promises nothing', async (_name, request, stored) => {
    const { counts, ask } = await startShared();
    for (const one of [{}, request, request]) expect((await ask('a', one)).errors).toBeUndefined();
    expect(counts).toEqual({ executed: 3 - stored, stored: 1 + stored });
  });
});

const data = { tasks: { nodes: [] } };

test.each([
  ['a cache hit', useResponseCache({ session })],
  ['a result from onParams', { onParams: ({ setResult }) => setResult({ data }) }],
  ['a result from onExecute', { onExecute: (hook) => hook.setResultAndStopExecution({ data }) }],
])('%s has the headers of an executed operation', async (_name, plugin) => {
  const { edge } = await start([plugin]);
  const plain = await start([]);
  const executed = Object.fromEntries((await plain.ask('a', list)).headers);
  expect(executed['quorate-schema-version']).toBe('1');
  await send(edge, list, { headers: bearer('a') });
  const headers = { ...bearer('a'), 'quorate-session': executed['quorate-session'] };
  const supplied = Object.fromEntries((await send(edge, list, { headers })).headers);
  const varying = { date: '', 'content-length': '' };
  expect({ ...supplied, ...varying }).toMatchObject({ ...executed, ...varying });
});

test('each endpoint has its own responses, and a write at one invalidates those of the other', async () => {
  const { counter, plugins } = countingCache();
  const { edge, ask } = await start(plugins);
  const app = { url: `${edge.origin}/app/graphql` };
  const askApp = async (query) => (await send(app, query, { headers: bearer('a') })).data;
  const type = '{ __type(name: "Keyspace") { name } }';
  const generic = '{ get(keyspace: "Task", key: "t1") { entry { key } } }';
  for (const query of [type, generic])
    expect(await askApp(query)).not.toEqual((await ask('a', query)).data);
  expect([await askApp(type), await askApp(generic)]).toEqual([{ __type: null }, undefined]);
  await askApp(list);
  const { executed } = counter;
  await askApp(list);
  expect(counter.executed).toBe(executed);
  await ask('a', `mutation { ${update} }`);
  expect((await askApp(list)).tasks.nodes).toEqual([{ title: 'new' }]);
});

test('/app/graphql serves custom fields with and without models, also at the paths below it', async () => {
  const extensions = {
    typeDefs: 'type Query { echo(value: JSON): JSON @access(role: READER) }',
    resolvers: { Query: { echo: (_root, { value }) => value } },
    plugins: [useResponseCache({ session })],
  };
  const { edge } = await startModels({ a: sdl }, { extensions });
  const ask = (path, tenant, query, variables) =>
    send({ url: edge.origin + path }, query, { variables, headers: bearer(tenant) });
  for (const tenant of ['a', 'b']) {
    const { data } = await ask('/app/graphql', tenant, 'query ($v: JSON) { echo(value: $v) }', {
      v: [1],
    });
    expect(data).toEqual({ echo: [1] });
    const below = await ask('/app/graphql/x/graphql', tenant, '{ caller { role } }');
    expect(below.code).toBe('GRAPHQL_VALIDATION_FAILED');
  }
});
