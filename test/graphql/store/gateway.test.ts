import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { assembleAccess } from '../../../src/app/assembly/access.ts';
import { withSignedWriteIds } from '../../../src/data/service/signing/signed-write-ids.ts';
import { verifySession } from '../../../src/data/service/sessions/session-token.ts';
import { rules } from '../../access/support.ts';
import { authenticatorByName, bearer } from '../../support/edge-users.ts';
import { send, sendBody, startMemoryEdge } from '../../support/edge.ts';
import { memoryAudit } from '../../support/memory-records.ts';
import { openOverMemory } from '../../support/over-memory.ts';

const typeDefs = `
  extend type Query {
    peek(key: String!): JSON @access(role: READER, users: true)
  }
  extend type Mutation {
    copy(from: String!, to: String!): Receipt! @access(role: WRITER, users: true)
    fill(count: Int!): Int! @access(role: WRITER, users: true)
  }
`;

const app = (key, more = {}) => ({ keyspace: 'app', key, ...more });

const resolvers = {
  Query: { peek: async (_, { key }, { store }) => (await store.get(app(key))).entry.value },
  Mutation: {
    async copy(_, { from, to }, { store, asTenant }) {
      const { value } = (await store.get(app(from))).entry;
      return (await asTenant().put(app(to, { value }))).receipt;
    },
    async fill(_, { count }, { store, caller }) {
      const keys = Array.from({ length: count }, (_, n) => `users/${caller.userId}/fill/${n}`);
      return (await Promise.all(keys.map((key) => store.put(app(key, { value: 1 }))))).length;
    },
  },
};

const pluginReads = [];
const plugin = {
  async onExecute({ args: { contextValue, operationName } }) {
    if (operationName !== 'Observed') return;
    pluginReads.push((await contextValue.store.get(app('users/ada/cart'))).entry.exists);
  },
};

let assembled, edge;
const rejections = [];

beforeAll(async () => {
  assembled = openOverMemory({ requestMs: 30_000 });
  const signed = withSignedWriteIds(assembled.store, assembled.signer);
  const { store } = assembleAccess({ assembled, store: signed });
  await store.createKeyspace({ tenant: 'demo' }, 'app', { rules });
  const audit = memoryAudit();
  audit.recordRejection = (_caller, event) => rejections.push(event);
  const extensions = { typeDefs, resolvers, plugins: [plugin] };
  edge = await startMemoryEdge({ store, audit, authenticator: authenticatorByName, extensions });
  const value = '{ id: 9007199254740993 }';
  await as(
    'ada',
    `mutation { put(keyspace: "app", key: "users/ada/cart", value: ${value}) { session } }`,
  );
});

afterAll(async () => {
  await edge.close();
  await assembled.close();
});

const as = (name, query, headers = {}) =>
  send(edge, query, { headers: { ...bearer(name), ...headers } });
const sessionOf = ({ headers }) => headers.get('quorate-session');

test('a resolver acts as its caller, and a denial is audited once', async () => {
  const query = '{ peek(key: "users/ada/cart") }';
  expect((await as('ada', query)).text).toBe('{"data":{"peek":{"id":9007199254740993}}}');
  expect((await as('bob', query)).code).toBe('FORBIDDEN');
  expect(rejections).toMatchObject([{ action: 'Query.peek', outcome: 'FORBIDDEN' }]);
});

test('a receipt can be returned, with the level of the directive', async () => {
  const { data, errors } = await as(
    'ada',
    `mutation @consistency(write: ALL) {
      copy(from: "users/ada/cart", to: "orders/1") {
        level replicationFactor required answered stale repaired hinted overlapping epoch leader term
        stalenessMs elapsedMs replicas { replica }
      }
    }`,
  );
  expect(errors).toBeUndefined();
  expect(data.copy).toMatchObject({ level: 'ALL', required: 3, leader: null, replicas: [] });
  expect((await as('READER', '{ peek(key: "orders/1") }')).text).toContain('9007199254740993');
});

test('built-in fields and later requests continue the session of concurrent writes', async () => {
  const reply = await as(
    'ada',
    `mutation @consistency(read: SESSION, write: SESSION) {
      fill(count: 40)
      get(keyspace: "app", key: "users/ada/fill/39") { entry { current { exists } } }
    }`,
  );
  expect(reply.data).toEqual({ fill: 40, get: { entry: { current: { exists: true } } } });
  const token = sessionOf(reply);
  expect(verifySession(assembled.signer, 'demo', token).floors.size).toBe(40);
  const next = await as('ada', 'mutation { fill(count: 41) }', {
    'quorate-session': `${token},${token}`,
  });
  expect(next.data).toEqual({ fill: 41 });
  expect(sessionOf(next)).toMatch(/^e\.[^,]+$/);
});

test('a plugin can read before any field runs, and the response returns its token', async () => {
  const query = 'query Observed { __typename }';
  const reply = await sendNamed(query, 'Observed');
  expect(pluginReads).toEqual([true]);
  expect(sessionOf(reply)).toMatch(/^e\./);
  expect(sessionOf(await as('ada', '{ __typename }'))).toBeNull();
});

const sendNamed = (query, operationName) =>
  sendBody(edge, JSON.stringify({ query, operationName }), bearer('ada'));
