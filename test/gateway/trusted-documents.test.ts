import { createHash } from 'node:crypto';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import type {
  DocumentPolicy,
  TrustMode,
} from '../../src/api/graphql/documents/document-admission.ts';
import { systemClock } from '../../src/base/runtime/clock.ts';
import { createAuthenticator } from '../../src/security/tenancy/authenticate.ts';
import {
  replyOf,
  sendBody,
  startMemoryEdge,
  type MemoryEdge,
  type Reply,
} from '../support/edge.ts';
import { connectSocket } from '../support/socket.ts';

const hashOf = (text: string): string => createHash('sha256').update(text).digest('hex');
const readKey = 'query Read($k: String!) { get(keyspace: "demo", key: $k) { entry { key } } }';
const live = 'subscription Live { changes(keyspace: "demo", key: "silent") { __typename } }';
const free = '{ keyspaces { name } }';
const policy: Omit<DocumentPolicy, 'trusted'> = {
  documents: new Map([
    ['read-1', readKey],
    ['live-1', live],
  ]),
  tenants: { strict: 'required', lax: 'off' },
  automatic: { documentsPerTenant: 3, bytesPerTenant: 4_000, bytes: 8_000 },
};
const key = (name: string, tenant: string, role: 'WRITER' | 'OPERATOR' = 'WRITER') => ({
  secretHash: hashOf(name),
  tenant,
  role,
});
const keys = [
  key('demo', 'demo'),
  key('strict', 'strict'),
  key('lax', 'lax'),
  key('operator', 'strict', 'OPERATOR'),
];
const edges = new Map<TrustMode, MemoryEdge>();
beforeAll(async () => {
  const authenticator = createAuthenticator({ clock: systemClock, apiKeys: keys });
  for (const trusted of ['off', 'allowed', 'required'] as const)
    edges.set(trusted, await startMemoryEdge({ authenticator, documents: { ...policy, trusted } }));
});
afterAll(() => Promise.all([...edges.values()].map((edge) => edge.close())));

type Request = Readonly<Record<string, unknown>>;
const bearer = (credential: string) => ({ authorization: `Bearer ${credential}` });
const apq = (text: string, version = 1) => ({
  persistedQuery: { version, sha256Hash: hashOf(text) },
});
const edgeOf = (mode: TrustMode): MemoryEdge => edges.get(mode)!;

/** Each transport sends a request and returns its error code, or `OK`. */
const transports = {
  async http(edge: MemoryEdge, request: Request, credential: string): Promise<string> {
    return codeIn((await sendBody(edge, JSON.stringify(request), bearer(credential))).text);
  },
  async get(edge: MemoryEdge, request: Request, credential: string): Promise<string> {
    const url = new URL(edge.url);
    for (const [name, value] of Object.entries(request))
      url.searchParams.set(name, typeof value === 'string' ? value : JSON.stringify(value));
    return codeIn((await replyOf(await fetch(url, { headers: bearer(credential) }))).text);
  },
  async events(edge: MemoryEdge, request: Request, credential: string): Promise<string> {
    const stop = new AbortController();
    const response = await fetch(edge.url, {
      method: 'POST',
      headers: {
        ...bearer(credential),
        'content-type': 'application/json',
        accept: 'text/event-stream',
      },
      body: JSON.stringify(request),
      signal: stop.signal,
    });
    let text = '';
    for await (const chunk of response.body!) {
      text += Buffer.from(chunk as Uint8Array).toString();
      if (text.includes('data:')) break;
    }
    stop.abort();
    return codeIn(text);
  },
  async socket(edge: MemoryEdge, request: Request, credential: string): Promise<string> {
    const socket = await connectSocket(edge, bearer(credential));
    socket.send({ id: '1', type: 'subscribe', payload: request });
    const { text } = await socket.next();
    await socket.close();
    return codeIn(text);
  },
} as const;
type Transport = keyof typeof transports;

function codeIn(text: string): string {
  return /"code":"(\w+)"/.exec(text)?.[1] ?? (text.includes('"data"') ? 'OK' : text);
}

const variables = { k: 'a' };
const each = (['http', 'get', 'events', 'socket'] as const).map((name) => [name] as const);

// Guards the call to `engine.admit` in both transports.
describe.each(each)('over %s', (transport: Transport) => {
  const ask = (mode: TrustMode, request: Request, credential = 'demo'): Promise<string> =>
    transports[transport](edgeOf(mode), request, credential);

  test('required: only trusted documents run, by id, hash or text', async () => {
    expect([
      await ask('required', { documentId: 'read-1', variables }),
      await ask('required', { documentId: `sha256:${hashOf(readKey)}`, variables }),
      await ask('required', { extensions: apq(readKey), variables }),
      await ask('required', { query: readKey, variables }),
      await ask('required', { query: free }),
      await ask('required', { query: `${readKey} `, variables }),
      await ask('required', { query: free, extensions: apq(free) }),
      await ask('required', { extensions: apq(free) }),
      await ask('required', { documentId: 'nothing' }),
      await ask('required', { documentId: '__proto__' }),
    ]).toEqual([
      ...['OK', 'OK', 'OK', 'OK', 'FORBIDDEN', 'FORBIDDEN', 'FORBIDDEN'],
      ...['PERSISTED_QUERY_NOT_FOUND', 'BAD_USER_INPUT', 'BAD_USER_INPUT'],
    ]);
  });

  test('required: operators and exempt tenants can run any document', async () => {
    expect(await ask('required', { query: free }, 'operator')).toBe('OK');
    expect(await ask('required', { query: free }, 'lax')).toBe('OK');
    expect(await ask('off', { query: free }, 'strict')).toBe('FORBIDDEN');
  });

  test('allowed accepts ids and queries; off accepts only queries', async () => {
    expect(await ask('allowed', { documentId: 'read-1', variables })).toBe('OK');
    expect(await ask('allowed', { query: free })).toBe('OK');
    expect(await ask('off', { documentId: 'read-1', variables })).toBe('BAD_USER_INPUT');
    expect(await ask('off', { query: free })).toBe('OK');
  });

  test('a persisted query is found after it is registered, and only by its tenant', async () => {
    const own = `query By${transport} { keyspaces { name } }`;
    const by = { extensions: apq(own) };
    expect(await ask('off', by)).toBe('PERSISTED_QUERY_NOT_FOUND');
    expect(await ask('off', { query: own, ...by })).toBe('OK');
    expect(await ask('off', by)).toBe('OK');
    expect(await ask('off', by, 'lax')).toBe('PERSISTED_QUERY_NOT_FOUND');
  });

  test('a mismatched or malformed hash or an unknown version is rejected and not cached', async () => {
    const other = 'query Other { keyspaces { name } }';
    const wrong = { query: free, extensions: apq(other) };
    const short = { persistedQuery: { version: 1, sha256Hash: 'abc' } };
    expect([
      await ask('off', wrong),
      await ask('off', { query: free, extensions: apq(free, 2) }),
      await ask('off', { query: free, extensions: short }),
      await ask('off', { extensions: apq(other) }),
      await ask('allowed', { documentId: 'read-1', query: free }),
    ]).toEqual([
      ...['BAD_USER_INPUT', 'BAD_USER_INPUT', 'BAD_USER_INPUT'],
      ...['PERSISTED_QUERY_NOT_FOUND', 'BAD_USER_INPUT'],
    ]);
  });
});

test.each([['events'], ['socket']] as const)(
  'a trusted subscription over %s starts by id',
  async (transport) => {
    const outcome = await transports[transport](
      edgeOf('required'),
      { documentId: 'live-1' },
      'demo',
    );
    expect(outcome).toBe('OK');
    const other = 'subscription { changes(keyspace: "demo") { __typename } }';
    expect(await transports[transport](edgeOf('required'), { query: other }, 'demo')).toBe(
      'FORBIDDEN',
    );
  },
);

describe('client-visible behavior', () => {
  const post = (mode: TrustMode, request: Request): Promise<Reply> =>
    sendBody(edgeOf(mode), JSON.stringify(request), bearer('demo'));

  test('the error says what to do, and the store is not called', async () => {
    edgeOf('required').memory.calls.length = 0;
    const { status, errors } = await post('required', { query: free });
    expect([status, errors?.[0]?.message]).toEqual([
      403,
      expect.stringContaining('Pass a "documentId"'),
    ]);
    expect(edgeOf('required').memory.calls).toEqual([]);
  });

  test('with persisted queries disabled, a hash gets PersistedQueryNotSupported', async () => {
    const none = await startMemoryEdge({ documents: { trusted: 'off' } });
    const reply = await sendBody(none, JSON.stringify({ extensions: apq(free) }));
    expect(reply.errors).toMatchObject([
      { message: 'PersistedQueryNotSupported', extensions: { outcome: 'NONE' } },
    ]);
    expect(
      (await sendBody(none, JSON.stringify({ query: free, extensions: apq(free) }))).code,
    ).toBe(undefined);
    await none.close();
  });

  test('a trusted mutation cannot run over GET', async () => {
    const put = 'mutation { put(keyspace: "demo", key: "k", value: 1) { writeId } }';
    const documents = { trusted: 'allowed', documents: new Map([['put', put]]) } as const;
    const edge = await startMemoryEdge({ documents });
    const reply = await replyOf(await fetch(`${edge.url}?documentId=put`));
    expect([reply.status, edge.memory.calls]).toEqual([405, []]);
    await edge.close();
  });

  test('an invalid trusted document prevents startup', async () => {
    const documents = { trusted: 'allowed', documents: new Map([['bad', '{ nothing }']]) } as const;
    await expect(startMemoryEdge({ documents })).rejects.toThrow(
      'Trusted document "bad" is invalid: Cannot query field "nothing"',
    );
  });
});
