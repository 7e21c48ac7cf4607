import { createHash } from 'node:crypto';
import { afterEach, describe, expect, test } from '@jest/globals';
import { z } from 'zod';
import { StoreError } from '../../src/base/errors.ts';
import { Admission } from '../../src/security/quotas/admission.ts';
import { roles } from '../../src/security/tenancy/principal.ts';
import type { Quota } from '../../src/security/tenancy/tenant-record.ts';
import { authenticatorByName, bearer } from '../support/edge-users.ts';
import { send, sendBody, startMemoryEdge, type MemoryEdge } from '../support/edge.ts';
import { ManualClock } from '../support/manual-clock.ts';
import { memoryAudit, MemoryLog } from '../support/memory-records.ts';
import { connectSocket, openSocket, until } from '../support/socket.ts';
import { throughShorthands } from '../support/through-shorthands.ts';

const read = '{ get(keyspace: "demo", key: "a") { session } }';
const silent = 'subscription { changes(keyspace: "demo", key: "silent") { __typename } }';

let edge: MemoryEdge;
afterEach(() => edge.close());

/** The clock of the quotas stands still, so that no bucket refills during a test. */
async function start(quota: Quota = {}, changes = {}): Promise<void> {
  const admission = new Admission({ clock: new ManualClock(), quotaOf: () => quota });
  const authenticator = authenticatorByName;
  edge = await startMemoryEdge({ admission, authenticator, mode: 'serve', ...changes });
}

const as = (name: string, query: string, variables?: object) =>
  send(edge, query, { headers: bearer(name), variables });

describe('limits per user', () => {
  test('the request rate covers all transports, and documents that do not parse', async () => {
    await start({ userRequestsPerSecond: 3 });
    const socket = await connectSocket(edge, bearer('ada'));
    expect((await as('ada', read)).code).toBeUndefined();
    expect((await as('ada', '{')).code).toBe('GRAPHQL_PARSE_FAILED');
    socket.send({ id: '1', type: 'subscribe', payload: { query: silent } });
    await socket.next();
    socket.send({ id: '2', type: 'subscribe', payload: { query: read } });
    expect((await socket.next()).text).toContain('"quota":"userRequestsPerSecond"');
    const { status, headers, errors } = await as('ada', read);
    expect([status, headers.get('retry-after')]).toEqual([429, '1']);
    expect(errors).toMatchObject([
      {
        message: 'Too many requests per second for this user (limit 3). Try again later.',
        extensions: { code: 'LIMIT_EXCEEDED', limit: 3, retryable: true, retryAfterMs: 334 },
      },
    ]);
    expect(edge.admission.of('demo').totals).toMatchObject({ requests: 2, refused: 2 });
    expect(await edge.metrics.registry.metrics()).toMatch(/tenant_requests.*LIMIT_EXCEEDED"} 2/);
    expect((await as('bob', read)).code).toBeUndefined();
    await socket.close();
  });

  test('subscriptions are counted across connections, and an extra one is not charged', async () => {
    await start({ userSubscriptions: 1 });
    const subscribe = async (name: string) => {
      const socket = await connectSocket(edge, bearer(name));
      socket.send({ id: '1', type: 'subscribe', payload: { query: silent } });
      return { socket, text: (await socket.next()).text };
    };
    const first = await subscribe('ada');
    expect((await subscribe('ada')).text).toContain('"quota":"userSubscriptions"');
    const headers = { ...bearer('ada'), accept: 'text/event-stream' };
    expect((await send(edge, silent, { headers })).text).toContain('"quota":"userSubscriptions"');
    expect(edge.admission.of('demo').totals.requests).toBe(1);
    expect((await subscribe('bob')).text).toContain('FeedBookmark');
    await first.socket.close();
    await until(() => edge.admission.of('demo').counts.subscriptions.open === 1);
    expect((await subscribe('ada')).text).toContain('FeedBookmark');
  });

  test('an extra socket gets 1013, and other users can still connect', async () => {
    await start({ sockets: 4 });
    await connectSocket(edge, bearer('ada'));
    const second = await openSocket(edge);
    second.send({ type: 'connection_init', payload: bearer('ada') });
    expect(await second.closed).toBe(1013);
    await connectSocket(edge, bearer('bob'));
  });
});

test('checkAccess accepts claims as long as a token', async () => {
  await start();
  const query = `query ($claims: JSON) {
    checkAccess(keyspace: "demo", key: "a", operation: READ, claims: $claims) { allowed }
  }`;
  const check = (length) => as('ADMIN', query, { claims: { sub: 'ada', bio: 'x'.repeat(length) } });
  expect((await check(10_000)).code).toBeUndefined();
  expect((await check(14_336)).errors).toMatchObject([{ extensions: { limit: 14_336 } }]);
});

describe("the tenant's quotas", () => {
  test('allow a USER a page of 100 entries, but no document that would block others', async () => {
    await start({ costPerSecond: 1_000 });
    const page = (first) =>
      `{ range(keyspace: "demo", first: ${first}) { edges { cursor node { id key current { revision value } } } pageInfo { hasNextPage endCursor } } }`;
    const { headers, errors } = await as('ada', page(1_000));
    expect(headers.get('retry-after')).toBeNull();
    expect(errors).toMatchObject([
      {
        message: expect.stringContaining('(limit 500). Request fewer entries'),
        extensions: { code: 'LIMIT_EXCEEDED', quota: 'userDocumentCost', retryable: false },
      },
    ]);
    expect((await as('ada', page(100))).code).toBeUndefined();
  });

  const rates = ['requestsPerSecond', 'costPerSecond'];

  test.each(rates)('%s applies to a USER, without showing the usage', async (quota) => {
    await start({ [quota]: 4 });
    for (let count = 0; count < 4; count++) await as('WRITER', read);
    const [shown] = (await as('WRITER', read)).errors;
    expect(shown.extensions).toMatchObject({ quota, used: expect.any(Number) });
    const [hidden] = (await as('ada', read)).errors;
    expect(hidden.message).toBe(
      `The application has reached its "${quota}" quota. Try again later.`,
    );
    const { retryAfterMs, ...rest } = hidden.extensions;
    expect(rest).toEqual({ code: 'LIMIT_EXCEEDED', outcome: 'NONE', retryable: true, quota });
    expect(Number(retryAfterMs) % 1_000).toBe(0);
  });

  test("a limit on the USER's own document names its size", async () => {
    await start({ documentDepth: 1 });
    const [{ extensions }] = (await as('ada', read)).errors;
    expect(extensions).toMatchObject({ quota: 'documentDepth', limit: 1, used: 2 });
  });
});

describe.each(['ada', 'visitor'])('documents of %s', (name) => {
  const sha256Hash = createHash('sha256').update(read).digest('hex');
  const extensions = { persistedQuery: { version: 1, sha256Hash } };
  const automatic = { documentsPerTenant: 3, bytesPerTenant: 4_000, bytes: 8_000 };
  const codeOf = async (request: object) =>
    (await sendBody(edge, JSON.stringify(request), bearer(name))).code;

  test('must be trusted if the tenant requires it', async () => {
    await start({}, { documents: { trusted: 'required', documents: new Map([['read', read]]) } });
    expect(await codeOf({ documentId: 'read' })).toBeUndefined();
    expect(await codeOf({ extensions })).toBeUndefined();
    expect(await codeOf({ query: '{ caller { role } }' })).toBe('FORBIDDEN');
    const socket = await connectSocket(edge, bearer(name));
    socket.send({ id: '1', type: 'subscribe', payload: { query: silent } });
    expect((await socket.next()).text).toContain('only trusted documents');
  });

  test("can be persisted, and run with the caller's role whoever stored them", async () => {
    await start({}, { documents: { trusted: 'off', automatic } });
    expect(await codeOf({ extensions })).toBe('PERSISTED_QUERY_NOT_FOUND');
    await sendBody(edge, JSON.stringify({ query: read, extensions }), bearer('ADMIN'));
    expect(await codeOf({ extensions })).toBeUndefined();
    expect(edge.memory.calls.map(({ caller }) => caller.role)).toEqual(['ADMIN', 'USER']);
  });
});

describe('the audit log', () => {
  async function startAudited(changes = {}) {
    const entries = new MemoryLog();
    const audit = memoryAudit(entries);
    await start({}, { audit, ...changes });
    const query = '{ auditLog { nodes { role actor action count target { name value } } } }';
    const records = async () => {
      await audit.flush();
      return (await as('ADMIN', query)).data.auditLog.nodes.toReversed().map((node) => ({
        ...node,
        target: Object.fromEntries(node.target.map(({ name, value }) => [name, value])),
      }));
    };
    const stored = () => entries.streams.get('demo').map(({ text }) => text);
    return { records, stored };
  }

  test('names the sub of a refused user, in a record that older gateways can read', async () => {
    const { records, stored } = await startAudited();
    const longSub = 'a'.repeat(255);
    for (const name of [longSub, 'visitor']) await as(name, '{ keyspaces { name } }');
    const [user, visitor] = await records();
    expect(user).toMatchObject({ role: 'USER', action: 'Query.keyspaces' });
    expect(user.target).toMatchObject({ sub: longSub, issuer: 'https://id.example' });
    expect(visitor).toMatchObject({ role: 'USER', actor: 'publishable' });
    expect(visitor.target).not.toHaveProperty('sub');
    const olderSchema = z.object({ role: z.enum(roles).optional() });
    for (const text of stored()) expect(olderSchema.safeParse(JSON.parse(text)).success).toBe(true);
  });

  test('names the first refused item of a bulk write, whatever the client selects', async () => {
    const refused = (key) => ({
      key,
      error: { code: 'FORBIDDEN', message: 'No.', outcome: 'NONE' },
    });
    const invalid = { key: '', error: { code: 'BAD_USER_INPUT', message: '', outcome: 'NONE' } };
    const store = {
      putMany: async () => ({ results: [invalid, refused('a'), refused('b')], session: 's' }),
      deleteMany: async () => ({ failed: [refused('c')], session: 's' }),
      deleteRange: async () => ({ failed: [invalid], session: 's' }),
    };
    const { records } = await startAudited({ store: throughShorthands(store) });
    for (const call of ['putMany(items: [],', 'deleteMany(keys: [],', 'deleteRange('])
      await as('ada', `mutation { ${call} keyspace: "demo") { session } }`);
    expect(await records()).toMatchObject([
      { action: 'Mutation.putMany', target: { sub: 'ada', key: 'a', refusedItems: '2' } },
      { action: 'Mutation.deleteMany', target: { sub: 'ada', key: 'c', keyspace: 'demo' } },
    ]);
  });

  test("condenses one user's flood, and keeps the next user's refusal in full", async () => {
    const { records } = await startAudited();
    for (let nth = 0; nth < 30; nth++) {
      edge.memory.failWith(new StoreError('FORBIDDEN', 'Refused.', { key: `key-${nth}` }));
      await as('ada', read);
    }
    await as('bob', '{ keyspaces { name } }');
    const summary = (await records()).map(({ target, action, count }) => [
      target.sub,
      action === 'various',
      count,
    ]);
    expect(summary.slice(5)).toEqual([
      ['ada', true, 25],
      ['bob', false, 1],
    ]);
  });

  test('keeps an administrative action during a flood of sign-ins', async () => {
    const { records } = await startAudited();
    for (let batch = 0; batch < 8; batch++) {
      const fields = Array.from(
        { length: 20 },
        (_, index) => `t${index}: createUserToken(claims: { sub: "u${batch}-${index}" }) { token }`,
      );
      expect((await as('ADMIN', `mutation { ${fields.join(' ')} }`)).code).toBeUndefined();
    }
    await as('ADMIN', 'mutation { dropKeyspace(name: "orders") }');
    const others = (await records()).filter(({ action }) => action !== 'Mutation.createUserToken');
    expect(others).toMatchObject([{ action: 'Mutation.dropKeyspace', target: { name: 'orders' } }]);
  });

  test('describes rules, providers and new tokens without secrets', async () => {
    const { records, stored } = await startAudited();
    await as(
      'ADMIN',
      `mutation { updateKeyspace(name: "demo", input: { rules: [
        { keys: "users/{user}/**", allow: [READ, CREATE], when: "auth.sub ==\\n user" }
        { keys: "posts/{id}", allow: [READ] }
      ] }) { name } }`,
    );
    await as('ADMIN', 'mutation { updateKeyspace(name: "demo", input: { rules: [] }) { name } }');
    await as(
      'OPERATOR',
      `mutation { updateTenant(name: "demo", input: { identityProviders: [
        { issuer: "https://a.example", audience: "app", jwksUrl: "https://u:SECRET@a.example/jwks?key=SECRET" }
        { issuer: "https://b.example", keys: [{ kty: "oct", k: "SECRET" }], refusedClaims: { sts: "pending" } }
      ] }) { name } }`,
    );
    await as(
      'ADMIN',
      'mutation { createUserToken(claims: { sub: "ada", email: "SECRET" }, ttlSeconds: 60) { token } }',
    );
    expect((await records()).map(({ target }) => target)).toEqual([
      {
        name: 'demo',
        ruleCount: '2',
        rules:
          'allow READ, CREATE on users/{user}/** when auth.sub == user\nallow READ on posts/{id}',
      },
      { name: 'demo', ruleCount: '0', rules: 'none' },
      {
        name: 'demo',
        identityProviders:
          'https://a.example, audience app, jwksUrl https://a.example/jwks\nhttps://b.example, keyCount 1, refusedClaims {"sts":"pending"}',
      },
      { sub: 'ada', claims: 'sub,email', ttlSeconds: '60' },
    ]);
    expect(stored().join()).not.toContain('SECRET');
  });
});
