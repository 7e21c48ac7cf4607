import { createHash } from 'node:crypto';
import { afterAll, beforeAll, beforeEach, describe, expect, test } from '@jest/globals';
import { buildSchema } from 'graphql';
import { readFileSync } from 'node:fs';
import type { Role } from '../../src/base/config/config.ts';
import { fieldRules } from '../../src/api/graphql/field-rules.ts';
import { systemClock } from '../../src/base/runtime/clock.ts';
import { createAuthenticator } from '../../src/security/tenancy/authenticate.ts';
import { send, startMemoryEdge, type MemoryEdge } from '../support/edge.ts';
import { connectSocket, openSocket } from '../support/socket.ts';

const roles: readonly Role[] = ['READER', 'WRITER', 'ADMIN', 'OPERATOR'];
const keyOf = (role: Role): string => `key-of-a-${role.toLowerCase()}`;
const apiKeys = roles.map((role) => {
  return {
    tenant: 'demo',
    role,
    secretHash: createHash('sha256').update(keyOf(role)).digest('hex'),
  };
});
const bearer = (role: Role) => ({ authorization: `Bearer ${keyOf(role)}` });
const get = '{ get(keyspace: "demo", key: "k") { session } }';
const put = 'mutation { put(keyspace: "demo", key: "k", value: 1) { writeId } }';
const create = 'mutation { createKeyspace(input: { name: "new" }) { name } }';
const cluster = '{ cluster { epoch } }';

let edge: MemoryEdge;
beforeAll(async () => {
  const authenticator = createAuthenticator({ clock: systemClock, apiKeys });
  edge = await startMemoryEdge({ authenticator, mode: 'serve' });
});
afterAll(() => edge.close());
beforeEach(() => void (edge.memory.calls.length = 0));

describe('authentication', () => {
  test('a missing, invalid or non-bearer credential gets 401 and reads nothing', async () => {
    const wrong = [
      {},
      { authorization: 'Bearer nothing' },
      { authorization: 'Basic eDp5' },
      { authorization: 'Bearer' },
    ];
    for (const headers of wrong) {
      const reply = await send(edge, get, { headers });
      expect([reply.status, reply.code, reply.data]).toEqual([401, 'UNAUTHENTICATED', undefined]);
      expect(reply.headers.get('www-authenticate')).toBe('Bearer');
    }
    expect(edge.memory.calls).toEqual([]);
  });

  test('the tenant comes from the credential, not from headers', async () => {
    await send(edge, get, {
      headers: { ...bearer('READER'), 'x-tenant': 'other', host: 'other.example' },
    });
    expect(edge.memory.calls[0]?.caller.tenant).toBe('demo');
  });

  test('WebSocket accepts the credential in connection_init or a header', async () => {
    const first = await connectSocket(edge, bearer('READER'));
    const second = await connectSocket(edge, undefined, { headers: bearer('READER') });
    for (const socket of [first, second]) {
      socket.send({ id: '1', type: 'subscribe', payload: { query: get } });
      expect(await socket.next()).toMatchObject({ type: 'next', payload: { data: { get: {} } } });
      await socket.close();
    }
    for (const payload of [undefined, { authorization: 'Bearer nothing' }, { authorization: 7 }]) {
      const rejected = await openSocket(edge);
      rejected.send({ type: 'connection_init', ...(payload && { payload }) });
      expect(await rejected.closed).toBe(4403);
    }
  });

  test('an invalid credential is rejected even if anonymous access is enabled', async () => {
    const open = await startMemoryEdge();
    expect((await send(open, get)).status).toBe(200);
    expect((await send(open, get, { headers: { authorization: 'Bearer nothing' } })).status).toBe(
      401,
    );
    await open.close();
  });
});

describe('authorization', () => {
  const matrix: [string, Role][] = [
    [get, 'READER'],
    [put, 'WRITER'],
    [create, 'ADMIN'],
    [cluster, 'OPERATOR'],
    ['{ cluster { activity { samples { requests } } } }', 'OPERATOR'],
  ];
  test.each(matrix)('%s requires %s on both transports', async (query, needed) => {
    for (const role of roles) {
      const expected = roles.indexOf(role) < roles.indexOf(needed) ? 'FORBIDDEN' : undefined;
      expect([role, (await send(edge, query, { headers: bearer(role) })).code]).toEqual([
        role,
        expected,
      ]);
      const socket = await connectSocket(edge, bearer(role));
      socket.send({ id: '1', type: 'subscribe', payload: { query } });
      const { text } = await socket.next();
      expect([role, text.includes('"FORBIDDEN"')]).toEqual([role, expected === 'FORBIDDEN']);
      await socket.close();
    }
  });

  test('the field rules list exactly the root fields of the schema', () => {
    const schema = buildSchema(readFileSync('schema.graphql', 'utf8'));
    const types = [schema.getQueryType(), schema.getMutationType(), schema.getSubscriptionType()];
    const fields = types.map((type) => [
      type?.name,
      Object.keys(type?.getFields() ?? {}).toSorted(),
    ]);
    const rows = Object.entries(fieldRules).map(([type, rules]) => [
      type,
      Object.keys(rules).toSorted(),
    ]);
    expect(Object.fromEntries(rows)).toMatchObject(Object.fromEntries(fields) as object);
  });
});

describe('consistency option precedence', () => {
  const optionsOf = async (
    query: string,
    headers: Record<string, string> = {},
  ): Promise<unknown> => {
    edge.memory.calls.length = 0;
    const reply = await send(edge, query, { headers: { ...bearer('OPERATOR'), ...headers } });
    const call = edge.memory.calls.at(-1);
    const { level, replicas, session, timeoutMs } = call?.asked ?? {};
    return call ? { level, replicas, session, timeoutMs } : reply.code;
  };
  const read = (argument = '', directive = ''): string =>
    `query ${directive} { get(keyspace: "demo", key: "k" ${argument}) { session } }`;
  const header = { 'quorate-consistency': 'ALL', 'quorate-session': 'from-header' };

  test('argument, then directive, then header, then keyspace', async () => {
    const directive = '@consistency(read: QUORUM, session: "from-directive", timeoutMs: 700)';
    expect(
      await optionsOf(read('consistency: ONE, session: "mine", timeoutMs: 5', directive), header),
    ).toEqual({ level: 'ONE', session: 'mine', timeoutMs: 5 });
    expect(await optionsOf(read('', directive), header)).toEqual({
      level: 'QUORUM',
      session: 'from-directive',
      timeoutMs: 700,
    });
    expect(await optionsOf(read(), header)).toEqual({ level: 'ALL', session: 'from-header' });
    expect(await optionsOf(read())).toEqual({});
  });

  test('the replicas argument overrides a level from the directive or header', async () => {
    expect(await optionsOf(read('replicas: 2', '@consistency(read: ALL)'), header)).toMatchObject({
      level: undefined,
      replicas: 2,
    });
  });

  test('reads and writes can have different levels', async () => {
    const both = { 'quorate-consistency': 'read=ONE, write=ALL' };
    expect(await optionsOf(read(), both)).toMatchObject({ level: 'ONE' });
    expect(await optionsOf(put, both)).toMatchObject({ level: 'ALL' });
    expect(
      await optionsOf(
        put.replace('mutation', 'mutation @consistency(read: ONE, write: QUORUM)'),
        both,
      ),
    ).toMatchObject({ level: 'QUORUM' });
  });

  test('the directive accepts variables', async () => {
    const query =
      'query($l: ConsistencyLevel = ONE) @consistency(read: $l) { get(keyspace: "demo", key: "k") { session } }';
    expect(await optionsOf(query, header)).toMatchObject({ level: 'ONE' });
  });

  test('a header with an invalid level is BAD_USER_INPUT', async () => {
    for (const text of ['quorum', 'read=', 'delete=ONE', '__proto__', 'read=ONE;write=ALL']) {
      expect(await optionsOf(read(), { 'quorate-consistency': text })).toBe('BAD_USER_INPUT');
    }
  });

  test('the session is returned in a header and passed between mutation fields', async () => {
    const reply = await send(edge, get, { headers: bearer('READER') });
    expect(reply.headers.get('quorate-session')).toBe('session-token');
    const query =
      'mutation { put(keyspace: "demo", key: "k", value: 1) { writeId } get(keyspace: "demo", key: "k") { session } }';
    expect(await optionsOf(query, header)).toMatchObject({ session: 'session-token' });
  });

  test('WebSocket reads the options from connection_init', async () => {
    const socket = await connectSocket(edge, { ...bearer('READER'), ...header });
    socket.send({ id: '1', type: 'subscribe', payload: { query: get } });
    await socket.next();
    expect(edge.memory.calls.at(-1)?.asked).toMatchObject({ level: 'ALL', session: 'from-header' });
    await socket.close();
  });
});

describe('multiple reads in one document', () => {
  const reads = async (query: string): Promise<number> => {
    edge.memory.calls.length = 0;
    await send(edge, query, { headers: bearer('OPERATOR') });
    return edge.memory.calls.filter(({ method }) => method === 'get').length;
  };
  const field = (alias: string, key: string, more = ''): string =>
    `${alias}: get(keyspace: "demo", key: "${key}" ${more}) { session }`;

  test('identical reads are deduplicated, but not reads at another level', async () => {
    expect(
      await reads(
        `{ ${field('a', 'k')} ${field('b', 'k')} ${field('c', 'k', 'consistency: ONE')} ${field('d', 'l')} }`,
      ),
    ).toBe(3);
  });

  test('a read after a write is not served from an earlier read', async () => {
    const write = 'put(keyspace: "demo", key: "k", value: 1) { writeId }';
    expect(await reads(`mutation { ${field('a', 'k')} ${write} ${field('b', 'k')} }`)).toBe(2);
  });

  test('node resolves the caller’s ids, but not another tenant’s', async () => {
    const headers = bearer('OPERATOR');
    const query =
      '{ get(keyspace: "demo", key: "ä/ö") { entry { id } } keyspaces { id name } tenant { id } }';
    const { data } = await send(edge, query, { headers });
    const {
      get: one,
      keyspaces,
      tenant,
    } = data as never as {
      get: { entry: { id: string } };
      keyspaces: { id: string }[];
      tenant: { id: string };
    };
    const nodes =
      'query($e: ID!, $k: ID!, $t: ID!, $o: ID!) { e: node(id: $e) { id ... on Entry { key } } k: node(id: $k) { id __typename } t: node(id: $t) { id __typename } o: node(id: $o) { id } }';
    const other = Buffer.from('tenant/other').toString('base64url');
    const variables = { e: one.entry.id, k: keyspaces[0]?.id, t: tenant.id, o: other };
    expect((await send(edge, nodes, { variables, headers })).data).toEqual({
      e: { id: variables.e, key: 'ä/ö' },
      k: { id: variables.k, __typename: 'Keyspace' },
      t: { id: variables.t, __typename: 'Tenant' },
      o: null,
    });
  });
});

test('authorization results are not cached with the document', async () => {
  expect((await send(edge, put, { headers: bearer('READER') })).code).toBe('FORBIDDEN');
  expect((await send(edge, put, { headers: bearer('WRITER') })).code).toBeUndefined();
  expect((await send(edge, put, { headers: bearer('READER') })).code).toBe('FORBIDDEN');
});
