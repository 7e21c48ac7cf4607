import { createRequire } from 'node:module';
import { describe, expect, test } from '@jest/globals';
import { GraphQLScalarType } from 'graphql';
import { useExtendedEdge } from './extended-edge.ts';

/** Loads a second copy of graphql, as an extension with its own node_modules would. */
function loadOtherGraphql() {
  const require = createRequire(import.meta.url);
  const loaded = { ...require.cache };
  for (const path of Object.keys(loaded))
    if (path.includes('/node_modules/graphql/')) Reflect.deleteProperty(require.cache, path);
  try {
    return require('graphql');
  } finally {
    Object.assign(require.cache, loaded);
  }
}

const otherGraphql = loadOtherGraphql();
const Upper = new otherGraphql.GraphQLScalarType({
  name: 'Upper',
  serialize: (value) => value.toUpperCase(),
  parseValue: (value) => value.toLowerCase(),
});

const reader = '@access(role: READER)';
const typeDefs = otherGraphql.parse(`
  scalar Upper
  enum Size { SMALL, LARGE }
  input Outer { inner: Inner, json: JSON }
  input Inner { outer: Outer }
  type Box { json: JSON, list: [[JSON]], at: DateTime, echo(json: JSON): JSON, role: Role }
  type Login { session: String }
  type Saved { receipt: Receipt! }
  union Result = Box | Login
  type Query {
    echo(json: JSON, list: [JSON], outer: Outer, text: Upper, size: Size = LARGE): JSON ${reader}
    box: Box ${reader}
    shout: Upper ${reader}
    result: Result ${reader}
  }
  type Mutation {
    login(session: Int, replicas: String, consistency: Boolean, timeoutMs: [Int]): Login ${reader}
    save: Saved ${reader}
  }`);
let seen;
const resolvers = {
  Upper,
  Size: { SMALL: 1, LARGE: 2 },
  Result: { __resolveType: (_value, { caller }) => (caller.role === 'READER' ? 'Login' : 'Box') },
  Query: {
    echo(root, args) {
      seen = { root, args };
      return args.json;
    },
    box: () => ({
      json: { big: 2n ** 64n, text: 'a' },
      list: [new Set([false, Promise.resolve({ a: 1 }), null])],
      at: new Date(0),
      echo: ({ json }, { caller }) => [json.a, caller.role],
      role: 'ADMIN',
    }),
    shout: () => 'hi',
    result: () => ({}),
  },
  Mutation: {
    async login(_, args, { store }) {
      if (args.replicas) await store.get({ keyspace: 'demo', key: 'k' });
      return { session: 'my-cookie' };
    },
    save: (_, __, { store }) => store.put({ keyspace: 'demo', key: 'k', value: 1 }),
  },
};
const { call, edge } = useExtendedEdge({ typeDefs, resolvers });

describe('custom resolvers work with plain values', () => {
  test('JSON arguments arrive parsed at any depth, and the root value is undefined', async () => {
    const query = `query ($outer: Outer) { echo(json: { a: [1] }, list: ["x", null], outer: $outer) }`;
    const outer = { inner: { outer: { json: { b: true } } } };
    expect((await call('READER', query, { outer })).data).toEqual({ echo: { a: [1] } });
    expect(seen).toEqual({
      root: undefined,
      args: { json: { a: [1] }, list: ['x', null], outer, size: 2 },
    });
  });

  test('a number that a double would round stays exact', async () => {
    const json = '[12345678901234567890,0.5]';
    const reply = await call('READER', 'query ($j: JSON) { echo(json: $j) }', `{"j":${json}}`);
    expect(reply.text).toBe(`{"data":{"echo":${json}}}`);
    expect(seen.args.json[1]).toBe(0.5);
  });

  test('default resolvers convert properties, and call methods with the context', async () => {
    const reply = await call('READER', '{ box { json list at echo(json: { a: 7 }) role } }');
    expect(reply.text).toContain('"json":{"big":18446744073709551616,"text":"a"}');
    expect(reply.data.box).toMatchObject({
      list: [[false, { a: 1 }, null]],
      at: '1970-01-01T00:00:00.000Z',
      echo: [7, 'READER'],
      role: 'ADMIN',
    });
  });

  test('a document and a scalar can come from another copy of graphql', async () => {
    expect(Upper).not.toBeInstanceOf(GraphQLScalarType);
    const reply = await call('READER', '{ shout echo(text: "LOUD", size: SMALL) }');
    expect(reply.data.shout).toBe('HI');
    expect(seen.args).toEqual({ text: 'loud', size: 1 });
  });

  test('__resolveType gets the context', async () => {
    const typeFor = async (role) =>
      (await call(role, '{ result { __typename } }')).data.result.__typename;
    expect([await typeFor('READER'), await typeFor('WRITER')]).toEqual(['Login', 'Box']);
  });
});

describe('custom names are not consistency options', () => {
  test("a result's session is not a session token, but a write's is", async () => {
    const login = await call('WRITER', 'mutation { login { session } }');
    expect(login.data).toEqual({ login: { session: 'my-cookie' } });
    expect(login.headers.get('quorate-session')).toBeNull();
    const save = await call('WRITER', 'mutation { save { receipt { required } } }');
    expect(save.data.save.receipt.required).toBeGreaterThan(0);
    expect(save.headers.get('quorate-session')).toBe('session-token');
  });

  test('arguments do not reach the store, but @consistency does', async () => {
    const field = 'login(session: 1, replicas: "x", consistency: true, timeoutMs: [1]) { session }';
    const reply = await call('WRITER', `mutation @consistency(read: ALL) { ${field} }`);
    expect(reply.errors).toBeUndefined();
    const { level, session, replicas, timeoutMs } = edge().memory.calls.at(-1).asked;
    expect({ level, session, replicas, timeoutMs }).toEqual({ level: 'ALL' });
  });
});
