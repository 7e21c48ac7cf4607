import { createHash } from 'node:crypto';
import { afterEach, beforeEach, describe, expect, test } from '@jest/globals';
import { auditedAuthenticator } from '../../src/security/audit/audited-authenticator.ts';
import type { AuditLog } from '../../src/security/audit/audit-log.ts';
import { createLog } from '../../src/base/runtime/log.ts';
import { systemClock } from '../../src/base/runtime/clock.ts';
import { createAuthenticator } from '../../src/security/tenancy/authenticate.ts';
import type { Role } from '../../src/security/tenancy/principal.ts';
import { send, startMemoryEdge, type MemoryEdge, type Reply } from '../support/edge.ts';
import { memoryAudit, MemoryLog, memoryTenants } from '../support/memory-records.ts';
import { createMemoryStore } from '../support/memory-store.ts';
import { connectSocket, openSocket } from '../support/socket.ts';

const hashOf = (text: string): string => createHash('sha256').update(text).digest('hex');
const key = (name: string, tenant: string, role: Role) => ({
  secretHash: hashOf(name),
  tenant,
  role,
});
const keys = [
  key('admin', 'shop', 'ADMIN'),
  key('reader', 'shop', 'READER'),
  key('other', 'rival', 'ADMIN'),
  key('operator', 'ops', 'OPERATOR'),
];
const bearer = (credential: string) => ({ authorization: `Bearer ${credential}` });
const configured = (name: string): string => `config:${hashOf(name).slice(0, 12)}`;

let edge: MemoryEdge;
let audit: AuditLog;
let log: MemoryLog;
const lines: unknown[] = [];
beforeEach(async () => {
  lines.length = 0;
  const printed = createLog('silent');
  printed.info = (line: unknown) => void lines.push(line);
  log = new MemoryLog();
  audit = memoryAudit(log, printed);
  const tenants = memoryTenants(createMemoryStore().store);
  for (const name of ['shop', 'rival', 'ops']) await tenants.tenants.ensure(name);
  const inner = createAuthenticator({ clock: systemClock, apiKeys: keys, directory: tenants });
  const authenticator = auditedAuthenticator(inner, audit);
  const documents = {
    trusted: 'off',
    tenants: { rival: 'required' },
    documents: new Map([['log', 'query { auditLog { nodes { action outcome count } } }']]),
  } as const;
  edge = await startMemoryEdge({ authenticator, audit, tenants, documents, mode: 'serve' });
});
afterEach(() => edge.close());

const auditQuery =
  'query($f: Int, $a: Cursor, $t: String) { auditLog(first: $f, after: $a, tenant: $t) { nodes { actor role tenant action outcome count target { name value } } pageInfo { hasNextPage endCursor } } }';

interface AuditNode {
  readonly action: string;
  readonly outcome: string;
  readonly actor: string;
  readonly count: number;
  readonly target: readonly { name: string; value: string }[];
}
interface Page {
  readonly nodes: readonly AuditNode[];
  readonly pageInfo: { readonly hasNextPage: boolean; readonly endCursor: string };
}
interface CreatedKey {
  readonly secret: string;
  readonly apiKey: { readonly prefix: string };
}
const pageOf = (reply: Reply): Page => (reply.data as never as { auditLog: Page }).auditLog;
async function readLog(credential: string, variables: object = {}): Promise<readonly AuditNode[]> {
  await audit.flush();
  const reply = await send(edge, auditQuery, { headers: bearer(credential), variables });
  expect(reply.errors).toBeUndefined();
  return pageOf(reply).nodes;
}
const summarize = (nodes: readonly AuditNode[]): readonly string[] =>
  nodes.map(({ action, outcome, actor, count }) => `${actor} ${action} ${outcome} ${count}`);
const as = (credential: string, query: string): Promise<Reply> =>
  send(edge, query, { headers: bearer(credential) });

describe('an administrative action', () => {
  test('is recorded with its actor, target and outcome, even if it fails', async () => {
    await as(
      'admin',
      'mutation { createKeyspace(input: { name: "carts", maxValueBytes: 1000 }) { name } }',
    );
    edge.memory.failWith(new Error('secret of the machine'));
    await as('admin', 'mutation { updateKeyspace(name: "carts", input: {}) { name } }');
    const nodes = await readLog('admin');
    expect(summarize(nodes)).toEqual([
      `${configured('admin')} Mutation.updateKeyspace INTERNAL_SERVER_ERROR 1`,
      `${configured('admin')} Mutation.createKeyspace OK 1`,
    ]);
    expect(nodes[1]?.target).toContainEqual({ name: 'name', value: 'carts' });
    expect(JSON.stringify(lines)).toContain('"action":"Mutation.createKeyspace"');
    expect(JSON.stringify([nodes, lines])).not.toContain('secret of the machine');
  });

  test('by an operator appears in the affected tenant’s log, without secrets', async () => {
    const created = await as(
      'operator',
      'mutation { createApiKey(tenant: "shop", role: WRITER, name: "till", expiresAt: "2100-01-01T00:00:00Z") { secret apiKey { prefix } } }',
    );
    const { secret, apiKey } = (created.data as never as { createApiKey: CreatedKey }).createApiKey;
    await as('operator', `mutation { revokeApiKey(prefix: "${apiKey.prefix}") }`);
    for (const credential of ['admin', 'operator']) {
      const nodes = await readLog(credential);
      expect(summarize(nodes)).toEqual([
        `${configured('operator')} Mutation.revokeApiKey OK 1`,
        `${configured('operator')} Mutation.createApiKey OK 1`,
      ]);
      expect(nodes[1]?.target).toContainEqual({ name: 'prefix', value: apiKey.prefix });
      expect(nodes[1]?.target).toContainEqual({ name: 'name', value: 'till' });
      expect(nodes[1]?.target).toContainEqual({
        name: 'expiresAt',
        value: expect.stringMatching(/^2100-01-01/),
      });
    }
    expect(JSON.stringify([...log.streams.values(), lines])).not.toContain(secret.slice(16));
    const others = await send(edge, '', { headers: bearer('other') });
    expect(others.status).toBe(400);
    expect(log.streams.has('rival')).toBe(false);
  });

  test('is recorded before it runs, in case the gateway dies', async () => {
    const stored = () => log.streams.get('shop')?.map(({ text }) => JSON.parse(text).outcome);
    let duringCall: unknown;
    edge.memory.calls.push = () => ((duringCall = stored()), 0);
    await as('admin', 'mutation { createKeyspace(input: { name: "carts" }) { name } }');
    expect([duringCall, stored()]).toEqual([['STARTED'], ['OK']]);
  });

  test('does not include data writes', async () => {
    await as('admin', 'mutation { put(keyspace: "demo", key: "k", value: 1) { writeId } }');
    expect(await readLog('admin')).toEqual([]);
  });
});

describe('a rejection', () => {
  const put = 'mutation { p: put(keyspace: "demo", key: "k", value: "a value") { writeId } }';

  test('is counted across transports under the field name, not its alias', async () => {
    const socket = await connectSocket(edge, bearer('reader'));
    socket.send({ id: '1', type: 'subscribe', payload: { query: put } });
    await socket.next();
    for (let i = 0; i < 4; i++) await as('reader', put);
    await socket.close();
    const nodes = await readLog('admin');
    expect(summarize(nodes)).toEqual([`${configured('reader')} Mutation.put FORBIDDEN 5`]);
    expect(JSON.stringify(nodes)).not.toContain('a value');
    // One line for the first occurrence, and one with the count.
    expect(lines).toHaveLength(2);
  });

  test('of an untrusted document is recorded once', async () => {
    await as('other', '{ keyspaces { name } }');
    await audit.flush();
    const body = JSON.stringify({ documentId: 'log' });
    const headers = { ...bearer('other'), 'content-type': 'application/json' };
    const reply = await fetch(edge.url, { method: 'POST', headers, body });
    expect(await reply.json()).toMatchObject({
      data: { auditLog: { nodes: [{ action: 'document', outcome: 'FORBIDDEN', count: 1 }] } },
    });
  });

  test('of a credential is recorded for operators without the secret, on both transports', async () => {
    const secret = `qk_0123456789ab_${'f'.repeat(64)}`;
    await as(secret, '{ keyspaces { name } }');
    const socket = await openSocket(edge);
    socket.send({ type: 'connection_init', payload: bearer('hunter2') });
    expect(await socket.closed).toBe(4403);
    const nodes = await readLog('operator', { t: '$unknown' });
    expect(summarize(nodes).toSorted()).toEqual([
      'an unknown credential authenticate UNAUTHENTICATED 1',
      'qk_0123456789ab authenticate UNAUTHENTICATED 1',
    ]);
    expect(JSON.stringify([nodes, lines])).not.toMatch(/hunter2|ffff/);
  });
});

describe('reading the log', () => {
  test('requires ADMIN, or OPERATOR for another tenant', async () => {
    await as('admin', 'mutation { createKeyspace(input: { name: "carts" }) { name } }');
    expect((await as('reader', '{ auditLog { nodes { action } } }')).code).toBe('FORBIDDEN');
    expect((await as('admin', '{ auditLog(tenant: "rival") { nodes { action } } }')).code).toBe(
      'FORBIDDEN',
    );
    expect(await readLog('operator', { t: 'shop' })).not.toEqual([]);
    expect((await readLog('operator')).map(({ action }) => action)).toEqual([]);
  });

  test('pages newest first and rejects another tenant’s cursor', async () => {
    for (const name of ['a', 'b', 'c'])
      await as('admin', `mutation { createKeyspace(input: { name: "${name}" }) { name } }`);
    const ask = (credential: string, variables: object): Promise<Reply> =>
      send(edge, auditQuery, { headers: bearer(credential), variables });
    const first = pageOf(await ask('admin', { f: 2 }));
    const rest = pageOf(await ask('admin', { f: 2, a: first.pageInfo.endCursor }));
    const names = [...first.nodes, ...rest.nodes].map(({ target }) => target[0]?.value);
    expect([names, first.pageInfo.hasNextPage, rest.pageInfo.hasNextPage]).toEqual([
      ['c', 'b', 'a'],
      true,
      false,
    ]);
    const stolen = await ask('operator', { a: first.pageInfo.endCursor });
    expect(stolen.code).toBe('BAD_USER_INPUT');
    expect((await ask('admin', { f: 501 })).code).toBe('BAD_USER_INPUT');
  });
});

test('actions succeed while the log is unavailable, and are recorded later', async () => {
  log.failure = new Error('no majority');
  const reply = await as('admin', 'mutation { createKeyspace(input: { name: "carts" }) { name } }');
  expect(reply.errors).toBeUndefined();
  expect(log.streams.size).toBe(0);
  log.failure = undefined;
  expect(summarize(await readLog('admin'))).toEqual([
    `${configured('admin')} Mutation.createKeyspace OK 1`,
  ]);
});
