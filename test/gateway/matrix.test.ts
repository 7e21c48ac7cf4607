import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import {
  buildSchema,
  getNamedType,
  isCompositeType,
  isRequiredArgument,
  type GraphQLField,
} from 'graphql';
import { fieldRules } from '../../src/api/graphql/field-rules.ts';
import { entryId } from '../../src/api/graphql/resolvers/global-id.ts';
import { systemClock } from '../../src/base/runtime/clock.ts';
import { createAuthenticator } from '../../src/security/tenancy/authenticate.ts';
import { hasRole, roles, type Role } from '../../src/security/tenancy/principal.ts';
import { send, startMemoryEdge, type MemoryEdge } from '../support/edge.ts';
import { connectSocket, type RawSocket } from '../support/socket.ts';

const schema = buildSchema(readFileSync('schema.graphql', 'utf8'));
const bearer = (role: string) => ({ authorization: `Bearer key-${role}` });
const limited = bearer('LIMITED');

/** The minimum role of each field, and whether a USER can select it, according to the security page. */
const documented = new Map(
  [
    ...readFileSync('docs/operate/security.md', 'utf8').matchAll(
      /^\| ([A-Z]+) +\| (yes|no) +\| `(\w+)` +\|(.*)\|$/gm,
    ),
  ].flatMap(([, minimum, users, type, fields = '']) =>
    [...fields.matchAll(/`(\w+)`/g)].map(
      ([, field]) => [`${type}.${field}`, { minimum, allowsUsers: users === 'yes' }] as const,
    ),
  ),
);
const allRoles = ['USER', ...roles] as const;

function isAllowed(role: Role, field: string): boolean {
  const { minimum, allowsUsers } = documented.get(field)!;
  return role === 'USER' ? allowsUsers : roles.indexOf(role) >= roles.indexOf(minimum);
}

const nestedDocuments: Readonly<Record<string, string>> = {
  'Tenant.apiKeys': '{ tenant { apiKeys { prefix } } }',
  'Tenant.identityProviders': '{ tenant { identityProviders { issuer } } }',
  'Tenant.jobs': '{ tenant { jobs { id } } }',
  'Keyspace.rules': '{ keyspace(name: "demo") { rules { keys } } }',
  'Keyspace.writesSince':
    '{ keyspace(name: "demo") { writesSince(time: "2026-01-01T00:00:00Z") { endCursor } } }',
  'Keyspace.pastEntries': '{ keyspace(name: "demo") { pastEntries(keys: []) { key } } }',
  'Keyspace.levelStatistics': '{ keyspace(name: "demo") { levelStatistics { requests } } }',
  'Index.progress': '{ keyspace(name: "demo") { indexes { progress } } }',
  'Index.skipped': '{ keyspace(name: "demo") { indexes { skipped { keys } } } }',
  'Index.failure': '{ keyspace(name: "demo") { indexes { failure { hasMore } } } }',
};

/** A value for each required argument. */
const sampleArguments: Readonly<Record<string, string>> = {
  keyspace: '"demo"',
  index: '"byA"',
  key: '"k"',
  keys: '["k"]',
  value: '1',
  expect: '{ absent: true }',
  changes: '[{ unset: { path: "/a" } }]',
  items: '[{ key: "k", value: 1 }]',
  id: JSON.stringify(entryId('demo', 'k')),
  operation: 'READ',
  claims: '{ sub: "ada" }',
  writeId: '"w"',
  consistency: 'ONE',
  tenant: '"other"',
  role: 'READER',
  prefix: '"qk_000000000000"',
  sdl: '"type"',
  plan: '"7c1e5a20"',
  at: '"m"',
  from: '"m"',
  to: '"replica-1"',
};

function documentOf(path: string, keyspace = 'demo'): string {
  const [type = '', name = ''] = path.split('.');
  if (path in nestedDocuments) return nestedDocuments[path];
  const root = [schema.getQueryType(), schema.getMutationType(), schema.getSubscriptionType()];
  const field = root.find((one) => one?.name === type)!.getFields()[name]!;
  const call = `${name}${argumentsOf(field, keyspace)}`;
  const selected = isCompositeType(getNamedType(field.type)) ? `${call} { __typename }` : call;
  return `${type.toLowerCase()} { ${selected} }`;
}

function argumentsOf(field: GraphQLField<unknown, unknown>, keyspace: string): string {
  const own = field.name.endsWith('Tenant') ? 'other' : keyspace;
  const special: Readonly<Record<string, string>> = {
    name: `"${own}"`,
    keyspace: `"${keyspace}"`,
    id: JSON.stringify(entryId(keyspace, 'k')),
    input: field.name.startsWith('create') ? `{ name: "${own}" }` : '{}',
    ...(field.name === 'createIndex' && { input: '{ name: "byA", fields: ["/a"] }' }),
    ...(field.name === 'snapshot' && { keys: `[{ keyspace: "${keyspace}", key: "k" }]` }),
    writes: `[{ delete: { keyspace: "${keyspace}", key: "k" } }]`,
  };
  const list = field.args
    .filter((argument) => isRequiredArgument(argument) || argument.name === 'writes')
    .map(({ name }) => `${name}: ${special[name] ?? sampleArguments[name] ?? 'null'}`);
  return list.length === 0 ? '' : `(${list.join(', ')})`;
}

let edge: MemoryEdge;
beforeAll(async () => {
  const keys = [...allRoles, 'LIMITED'].map((name) => {
    const secretHash = createHash('sha256').update(`key-${name}`).digest('hex');
    const isLimited = name === 'LIMITED';
    const role: Role = isLimited ? 'OPERATOR' : (name as Role);
    return { tenant: 'demo', role, secretHash, ...(isLimited && { keyspaces: ['pro*'] }) };
  });
  const authenticator = createAuthenticator({ clock: systemClock, apiKeys: keys });
  edge = await startMemoryEdge({ authenticator, mode: 'serve' });
  const indexes = [{ id: 'a', name: 'byA', fields: ['/a'], isReady: true }];
  await edge.memory.store.updateKeyspace({ tenant: 'demo' }, 'demo', { indexes });
});
afterAll(() => edge.close());

/** Returns the response body, or the first event of a subscription. */
async function overHttp(query: string, headers: Record<string, string>): Promise<string> {
  if (!query.startsWith('subscription')) return (await send(edge, query, { headers })).text;
  const stop = new AbortController();
  const response = await fetch(edge.url, {
    method: 'POST',
    headers: { 'content-type': 'application/json', accept: 'text/event-stream', ...headers },
    body: JSON.stringify({ query }),
    signal: stop.signal,
  });
  let text = '';
  for await (const chunk of response.body!) {
    text += Buffer.from(chunk as Uint8Array).toString();
    if (text.includes('data:')) break;
  }
  stop.abort();
  return text;
}

async function overSocket(query: string, socket: RawSocket): Promise<string> {
  const id = String(Math.random());
  socket.send({ id, type: 'subscribe', payload: { query } });
  for (;;) {
    const message = await socket.next();
    if (message.id !== id || message.type === 'complete') continue;
    if (query.startsWith('subscription')) socket.send({ id, type: 'complete' });
    return message.text;
  }
}

const isRoleError = (text: string): boolean =>
  /"FORBIDDEN"/.test(text) && /requires the \w+ role/.test(text);

test('the security page lists exactly the root fields and other fields with rules', () => {
  const root = [schema.getQueryType(), schema.getMutationType(), schema.getSubscriptionType()];
  const fields = root.flatMap((type) =>
    Object.keys(type!.getFields()).map((name) => `${type!.name}.${name}`),
  );
  const rules = Object.entries(fieldRules).flatMap(([type, rows]) =>
    Object.keys(rows).map((name) => `${type}.${name}`),
  );
  expect([...documented.keys()].toSorted()).toEqual([...new Set([...fields, ...rules])].toSorted());
});

// Guards the role check in `authorize`.
describe.each(allRoles)('role %s', (role) => {
  let socket: RawSocket;
  beforeAll(async () => {
    socket = await connectSocket(edge, bearer(role));
  });
  afterAll(() => socket.close());

  test.each([...documented.keys()])(
    '%s matches the documented rule on both transports',
    async (field) => {
      const allowed = isAllowed(role, field);
      edge.memory.calls.length = 0;
      for (const text of [
        await overHttp(documentOf(field), bearer(role)),
        await overSocket(documentOf(field), socket),
      ]) {
        expect([text.slice(0, 300), isRoleError(text)]).toEqual([text.slice(0, 300), !allowed]);
        expect(text).not.toMatch(/UNAUTHENTICATED|GRAPHQL_VALIDATION|INTERNAL_SERVER/);
      }
      if (!allowed && !field.startsWith('Keyspace.')) expect(edge.memory.calls).toEqual([]);
    },
  );

  test('introspection hides forbidden fields and the types that only they use', async () => {
    const query =
      '{ __schema { types { name fields { name } } queryType { name } } caller { tenant } }';
    const reply = await send(edge, query, { headers: bearer(role) });
    const shown = reply.data as never as {
      __schema: { types: { name: string; fields: { name: string }[] | null }[] };
      caller: { tenant: string };
    };
    expect(shown.caller.tenant).toBe('demo');
    const types = new Map(shown.__schema.types.map(({ name, fields }) => [name, fields ?? []]));
    for (const path of documented.keys()) {
      const [type = '', field = ''] = path.split('.');
      const isVisible = types.get(type)?.some(({ name }) => name === field) ?? false;
      expect([path, isVisible]).toEqual([path, isAllowed(role, path)]);
    }
    expect(types.has('Cluster')).toBe(hasRole(role, 'OPERATOR'));
    expect(types.has('Usage')).toBe(hasRole(role, 'READER'));
    expect(types.has('AccessRule')).toBe(hasRole(role, 'ADMIN'));
    expect(types.has('ApiKey')).toBe(hasRole(role, 'ADMIN'));
    expect(types.has('CreateKeyspaceInput')).toBe(hasRole(role, 'ADMIN'));
  });

  // Guards `errorsFor`. The full schema would suggest OPERATOR fields to a READER.
  test('a misspelled field suggests only visible fields', async () => {
    const socket = await connectSocket(edge, bearer(role));
    const sendBoth = async (query: string): Promise<string> =>
      `${await overHttp(query, bearer(role))} ${await overSocket(query, socket)}`;
    expect((await sendBoth('{ keyspacs { name } }')).match(/Did you mean/g)).toHaveLength(2);
    const hidden = await sendBoth('{ clustr { epoch } }');
    expect(hidden.match(/Cannot query field/g)).toHaveLength(2);
    expect(hidden.includes('Did you mean')).toBe(role === 'OPERATOR');
    await socket.close();
  });

  test('introspection does not bypass authorization', async () => {
    const query = '{ __type(name: "Cluster") { name } cluster { epoch } }';
    const { code } = await send(edge, query, { headers: bearer(role) });
    expect(code).toBe(role === 'OPERATOR' ? undefined : 'FORBIDDEN');
  });
});

describe('a credential that is limited to some keyspaces', () => {
  const named = [...documented.keys()].filter((field) => {
    const document = documentOf(field, 'elsewhere');
    return document.includes('"elsewhere"') || field === 'Query.node';
  });

  test('covers all fields that take a keyspace', () => {
    expect(named.length).toBe(38);
  });

  // Guards the `keyspace` property of each field rule.
  test.each(named)(
    '%s rejects other keyspaces on both transports without calling the store',
    async (field) => {
      const socket = await connectSocket(edge, limited);
      edge.memory.calls.length = 0;
      const query = documentOf(field, 'elsewhere');
      for (const text of [await overHttp(query, limited), await overSocket(query, socket)])
        expect(text).toMatch(/does not have access to keyspace .*"FORBIDDEN"/);
      expect(edge.memory.calls).toEqual([]);
      await socket.close();
    },
  );

  test('can use and list only its own keyspaces', async () => {
    const query = '{ get(keyspace: "profiles", key: "k") { session } keyspaces { name } }';
    expect((await send(edge, query, { headers: limited })).data).toEqual({
      get: { session: 'session-token' },
      keyspaces: [{ name: 'profiles' }],
    });
  });
});
