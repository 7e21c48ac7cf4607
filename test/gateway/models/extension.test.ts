import { hash } from 'node:crypto';
import { useResponseCache } from '@graphql-yoga/plugin-response-cache';
import { afterEach, describe, expect, test } from '@jest/globals';
import { GraphQLError } from 'graphql';
import { keyspaceFor } from '../../../src/data/models/model-keyspace.ts';
import { bearer } from '../../support/edge-users.ts';
import { defaultLimits, sendBody } from '../../support/edge.ts';
import { openOverMemory } from '../../support/over-memory.ts';
import { pushedSchema, startModels } from './support.ts';

const sdl = `type Task @model { id: ID!  title: String  votes: Int! @counter  place: Place }  type Place { city: String }`;
const trusted = {
  list: '{ tasks { nodes { title: id } } }',
  count: '{ tasks { totalCount } }',
  create: 'mutation { createTask(input: { title: "fixed" }) { id } }',
  fixed: 'mutation { createTask(input: { id: "fixed" }, idempotencyKey: "fixed") { id } }',
  vote: 'mutation { updateTask(id: "t", input: { votes: { increment: 1 } }) { task { votes } } }',
};
const models = 'query QuorateModels { models { version models } }';
const records = true;

const stores = [];
afterEach(() => Promise.all(stores.splice(0).map((assembled) => assembled.close())));

async function start(extensions?, isSocket = false, mode = 'required') {
  stores.push(openOverMemory({ requestMs: 20_000 }));
  const { store } = stores.at(-1);
  const documents = { trusted: mode, documents: new Map(Object.entries(trusted)) };
  // Whole records are deeper than this.
  const limits = { ...defaultLimits, depth: 3 };
  const { edge, schemas, connect } = await startModels(
    {},
    { store, documents, extensions, limits },
  );
  schemas.push('a', sdl);
  await store.createKeyspace(
    { tenant: 'a' },
    'Task',
    keyspaceFor(pushedSchema(sdl).compiled.models[0]).settings,
  );
  const value = '{"title":"Sow","votes":0,"place":{"city":"Oslo"}}';
  await store.put({ tenant: 'a' }, { keyspace: 'Task', key: 't', value }, {});
  const socket = isSocket && (await connect('a'));
  async function ask(query, quorate?, others = {}) {
    const request = { query, extensions: { quorate, ...others } };
    if (!socket)
      return JSON.parse((await sendBody(edge, JSON.stringify(request), bearer('a'))).text);
    const { payload } = await socket.ask(query, request);
    return Array.isArray(payload) ? { errors: payload } : payload;
  }
  return { ask, schemas };
}

const refusalOf = ({ errors }) =>
  errors && `${errors[0].extensions.code} ${errors[0].extensions.field}`;

describe.each([
  ['HTTP', () => start()],
  ['a socket', () => start(undefined, true)],
  ['a response cache', () => start({ plugins: [useResponseCache({ session: () => 'a' })] })],
  ['a socket with plugins', () => start({ plugins: [{}] }, true)],
])('through %s', (_, open) => {
  test('a trusted document returns whole records and the models only on request', async () => {
    const { ask, schemas } = await open();
    const plain = { tasks: { nodes: [{ title: 't' }] } };
    expect((await ask(trusted.list)).data).toEqual(plain);
    const persistedQuery = { version: 1, sha256Hash: hash('sha256', trusted.list) };
    const whole = await ask(
      undefined,
      { records, meta: { Task: ['context'] }, catalog: { version: 0 } },
      { persistedQuery },
    );
    const _meta = { revision: expect.any(String), context: expect.any(String) };
    expect(whole.data.tasks).toMatchObject({
      nodes: [{ id: 't', title: 't', quorate_title: 'Sow', place: { city: 'Oslo' }, _meta }],
      pageInfo: { hasNextPage: false },
    });
    expect((await ask(trusted.list)).data).toEqual(plain);

    const { version, digest, models: described } = whole.extensions.quorate.catalog;
    expect(described).toEqual((await ask(models, {})).data.models.models);
    const count = await ask(trusted.count, { records, catalog: { version, digest } });
    expect([count.data, count.extensions.quorate]).toEqual([{ tasks: { totalCount: 1 } }, {}]);

    schemas.pushElsewhere('a', sdl.replace('title:', 'added: Int title:'));
    const ahead = await ask(trusted.list, { records, catalog: { version: 2 } });
    expect(ahead.data.tasks.nodes[0]).toHaveProperty('added');
  });

  test('the extension admits no other document, and must be well formed', async () => {
    const { ask } = await open();
    for (const request of [
      ['{ tasks { nodes { id } } }', { records }],
      [models],
      [`${models} { a }`, {}],
    ])
      expect(refusalOf(await ask(...request))).toBe('FORBIDDEN query');
    const hook = 'query QuorateLevel { caller { role } }';
    expect((await ask(hook)).errors).toMatchObject([
      { message: expect.stringContaining('"QuorateLevel"'), extensions: { document: hook } },
    ]);
    expect(refusalOf(await ask('query JoinSession {\n  __typename\n}'))).toBeUndefined();
    for (const name of ['records', 'meta', 'catalog', 'resume', 'writes'])
      expect(refusalOf(await ask(trusted.list, { [name]: 1 }))).toBe(
        `BAD_USER_INPUT extensions.quorate.${name}`,
      );
    expect(refusalOf(await ask(trusted.list, undefined, { session: [''] }))).toBe(
      'BAD_USER_INPUT extensions.session',
    );
  });
});

test('"writes" adds a key and an ID, but neither replaces a value nor picks the ID', async () => {
  const { ask } = await start();
  const digest = hash('sha256', 'seed');
  const id = `019b76da-a800-7abc-8${digest.slice(0, 3)}-${digest.slice(3, 15)}`;
  const create = (query, createTask) => ask(query, { writes: { createTask } }, { session: [''] });
  for (const [query, added] of [
    [trusted.create, { id: 'admin', idSeed: 'seed' }],
    [trusted.create, { id, idSeed: 'other' }],
    [trusted.create, { id: `01234567-${id}`, idSeed: 'seed' }],
    [trusted.create, { input: { title: 'mine' } }],
    [trusted.create, { expectedId: 'admin', idempotencyKey: 'k' }],
    [trusted.fixed, { id, idSeed: 'seed' }],
    [trusted.fixed, { expectedId: 'fixed' }],
    [trusted.fixed, { idempotencyKey: 'other' }],
  ])
    expect(refusalOf(await create(query, added))).toMatch(/^BAD_USER_INPUT/);
  expect((await create(trusted.create, { id, idSeed: 'seed' })).data).toEqual({
    createTask: { id },
  });
  const vote = async (idempotencyKey) =>
    (await ask(trusted.vote, { writes: { updateTask: { idempotencyKey } } })).data.updateTask.task
      .votes;
  expect([await vote('a'), await vote('a'), await vote('b')]).toEqual([1, 1, 2]);
});

test.each([false, true])("a plugin's rule sees the added fields (socket: %s)", async (isSocket) => {
  const rule = (context) => ({
    Field({ name }) {
      if (name.value === 'place') context.reportError(new GraphQLError('No places.'));
    },
  });
  const { ask } = await start(
    { plugins: [{ onValidate: ({ addValidationRule }) => addValidationRule(rule) }] },
    isSocket,
  );
  expect((await ask(trusted.list)).errors).toBeUndefined();
  expect((await ask(trusted.list, { records })).errors[0].message).toBe('No places.');
});

test("the catalog names the caller's custom mutations that look generated", async () => {
  const { ask } = await start({
    typeDefs:
      'type Mutation { createOrder: ID @access(role: WRITER)  deleteAll: ID @access(role: OPERATOR) }',
    resolvers: { Mutation: { createOrder: () => 1, deleteAll: () => 1 } },
  });
  const { extensions } = await ask(trusted.count, { catalog: { version: 0 } });
  expect(extensions.quorate.catalog.customMutations).toEqual(['createOrder']);
});

test.each([false, true])(
  'an exact list returns only what it selects (socket: %s)',
  async (isSocket) => {
    const { ask } = await start(undefined, isSocket, 'exact');
    for (const member of ['records', 'read', 'follow', 'pending', 'catalog', 'writes'])
      expect(refusalOf(await ask(trusted.vote, { [member]: true }))).toBe(
        'FORBIDDEN extensions.quorate',
      );
    for (const query of [models, '{ unlisted: __typename }'])
      expect(refusalOf(await ask(query, {}))).toBe('FORBIDDEN query');
    expect((await ask(trusted.vote)).data).toEqual({ updateTask: { task: { votes: 1 } } });
  },
);
