import { createConnection } from 'node:net';
import { afterAll, afterEach, beforeAll, describe, expect, test } from '@jest/globals';
import type { AssembledStore } from '../../src/app/assembly/store.ts';
import type { Store } from '../../src/data/service/store.ts';
import { StoreError } from '../../src/base/errors.ts';
import type { GatewayDeps } from '../../src/api/gateway/http.ts';
import { Admission } from '../../src/security/quotas/admission.ts';
import {
  GatewayBudget,
  defaultBudgetLimits,
  type BudgetLimits,
} from '../../src/security/quotas/gateway-budget.ts';
import { systemClock } from '../../src/base/runtime/clock.ts';
import { send, startMemoryEdge, type MemoryEdge } from '../support/edge.ts';
import { openOverMemory } from '../support/over-memory.ts';
import { connectSocket, until } from '../support/socket.ts';

/** Tests the limits on response size, which matter because a cheap document can read large values. */
const valueBytes = 10_000;
const tenants = ['noisy', 'quiet'];
let assembled: AssembledStore;
let edge: MemoryEdge;
let budget: GatewayBudget;

beforeAll(async () => {
  assembled = openOverMemory({ requestMs: 5_000 });
  const { store } = assembled;
  for (const tenant of tenants) {
    await store.createKeyspace({ tenant }, 'demo', { maxValueBytes: 1_000_000 });
    const value = JSON.stringify('x'.repeat(valueBytes - 2));
    const items = Array.from({ length: 40 }, (_, nth) => ({ key: `k${nth}`, value }));
    await store.putMany({ tenant }, { keyspace: 'demo', items }, {});
    const huge = { keyspace: 'demo', key: 'huge', value: JSON.stringify('y'.repeat(900_000)) };
    await store.put({ tenant }, huge, {});
  }
});
afterAll(() => assembled.close());
afterEach(() => edge.close());

const authenticator: GatewayDeps['authenticator'] = {
  authenticate(authorization = '') {
    const tenant = authorization.replace('Bearer ', '');
    if (!tenants.includes(tenant)) throw new StoreError('UNAUTHENTICATED', 'who?');
    return Promise.resolve({ tenant, role: 'READER', credential: tenant });
  },
  recheck: () => Promise.resolve(),
  authenticateCached: () => undefined,
  lastTenantOf: () => undefined,
  isValidCached: () => false,
};

async function start(limits: Partial<BudgetLimits>, changes: Partial<GatewayDeps> = {}) {
  budget = new GatewayBudget({ ...defaultBudgetLimits, ...limits });
  edge = await startMemoryEdge({
    store: assembled.store,
    admission: new Admission({ clock: systemClock, budget, quotaOf: () => undefined }),
    authenticator,
    ...changes,
  });
}

const as = (tenant: string) => ({ authorization: `Bearer ${tenant}` });
const keys = Array.from({ length: 12 }, (_, nth) => `k${nth}`);
const singly = `{ ${keys.map((key) => `${key}: get(keyspace: "demo", key: "${key}") { entry { current { value } } }`).join(' ')} }`;
const together = `{ getMany(keyspace: "demo", keys: ${JSON.stringify(keys)}) { entries { current { value } } } }`;
const paged = `{ range(keyspace: "demo", first: 12, prefix: "k") { nodes { current { value } } } }`;

const forms: readonly [string, string][] = [
  ['single reads', singly],
  ['getMany', together],
  ['a range page', paged],
];

test.each(forms)(
  '%s over the response limit: rejected by both executors and transports',
  async (_, query) => {
    const limitError = {
      code: 'LIMIT_EXCEEDED',
      outcome: 'NONE',
      retryable: false,
      limit: 100_000,
    };
    for (const fastLane of [true, false]) {
      await start({ answerBytes: 100_000 }, { fastLane });
      const { errors } = await send(edge, query, { headers: as('noisy') });
      expect(errors?.[0]?.extensions).toMatchObject(limitError);
      const socket = await connectSocket(edge, as('noisy'));
      socket.send({ id: '1', type: 'subscribe', payload: { query } });
      const { payload } = await socket.next();
      expect(payload).toMatchObject({ errors: [{ extensions: limitError }] });
      await socket.close();
      await until(() => budget.bytes === 0);
      await edge.close();
    }
    await start({ answerBytes: 200_000 });
    expect((await send(edge, query, { headers: as('noisy') })).errors).toBeUndefined();
    await until(() => budget.bytes === 0);
  },
);

test.each([true, false])(
  'unselected values do not count toward the response size (fastLane: %s)',
  async (fastLane) => {
    await start({ answerBytes: 100_000 }, { fastLane });
    const ask = (query: string) => send(edge, query, { headers: as('noisy') });
    for (const [, query] of forms) {
      const { errors, text } = await ask(query.replaceAll('current { value }', 'key'));
      expect(errors).toBeUndefined();
      expect(text.split('"key":')).toHaveLength(1 + keys.length);
    }
    const value = (skip: boolean) =>
      `${together.replace('{ value }', '{ ...V }')} fragment V on Revision { exists value @skip(if: ${skip}) }`;
    expect((await ask(value(true))).text).toContain('"exists":true');
    expect((await ask(value(false))).code).toBe('LIMIT_EXCEEDED');
    // A read without values must not be reused for a field that selects them.
    const twice =
      '{ a: get(keyspace: "demo", key: "k1") { entry { key } } b: get(keyspace: "demo", key: "k1") { entry { current { value } } } }';
    expect((await ask(twice)).text.length).toBeGreaterThan(valueBytes);
    await until(() => budget.bytes === 0);
  },
);

test('a range page without values can hold more entries', async () => {
  // 40 values of 10 KB. A page holds 100 KB, or five times that if values are not selected.
  const small = openOverMemory({ requestMs: 5_000, pageBytes: 100_000 });
  const tenant = 'noisy';
  await small.store.createKeyspace({ tenant }, 'demo', {});
  const value = JSON.stringify('x'.repeat(valueBytes - 2));
  const items = Array.from({ length: 40 }, (_, nth) => ({ key: `k${nth}`, value }));
  await small.store.putMany({ tenant }, { keyspace: 'demo', items }, {});
  await start({}, { store: small.store });
  const count = async (selection: string): Promise<number> => {
    const query = `{ range(keyspace: "demo", first: 40) { nodes { key ${selection} } } }`;
    const { text } = await send(edge, query, { headers: as(tenant) });
    return text.split('"key"').length - 1;
  };
  expect(await count('current { value }')).toBe(10);
  expect(await count('current { exists context }')).toBe(40);
  await small.close();
});

test('a single entry is returned regardless of its size', async () => {
  await start({ answerBytes: 100_000 });
  const query = '{ get(keyspace: "demo", key: "huge") { entry { current { value } } } }';
  const reply = await send(edge, query, { headers: as('noisy') });
  expect(reply.errors).toBeUndefined();
  expect(reply.text.length).toBeGreaterThan(900_000);
});

test('an unread response uses its tenant’s share of the budget and leaves capacity for others', async () => {
  // HTTP must hold the reservation until the response closes, or the second request is admitted.
  await start({ bytes: 20_000_000, answerBytes: Infinity });
  const fields = Array.from({ length: 20 }, (_, nth) => {
    const own = `timeoutMs: ${5_000 + nth}`; // prevents deduplication
    return `a${nth}: get(keyspace: "demo", key: "huge", ${own}) { entry { current { value } } }`;
  });
  const body = JSON.stringify({ query: `{ ${fields.join(' ')} }` });
  const { port, hostname } = new URL(edge.origin);
  const silent = createConnection(Number(port), hostname).on('error', () => undefined);
  silent.pause();
  silent.write(
    `POST /graphql HTTP/1.1\r\nhost: x\r\nauthorization: Bearer noisy\r\ncontent-type: application/json\r\ncontent-length: ${body.length}\r\n\r\n${body}`,
  );
  await until(() => budget.bytes > 18_000_000 && budget.operations === 0);
  const small = '{ get(keyspace: "demo", key: "k1") { session } }';
  expect((await send(edge, small, { headers: as('noisy') })).code).toBe('OVERLOADED');
  expect((await send(edge, small, { headers: as('quiet') })).errors).toBeUndefined();
  silent.destroy();
  await until(() => budget.bytes === 0);
});

describe('data that arrives after the response or a disconnect', () => {
  // A released reservation must ignore late data, or each request leaks 900 KB of budget.
  test.each([true, false])('is not charged to the budget (fastLane: %s)', async (fastLane) => {
    const { store } = assembled;
    let release = (): void => undefined;
    const gate = new Promise<void>((resolve) => (release = resolve));
    let [waiting, read] = [0, 0];
    const slowly: Store['read'] = async (call, request) => {
      if (request.keyspace !== 'demo') return store.read(call, request);
      waiting += 1;
      await gate;
      return store.read(call, request).finally(() => (read += 1));
    };
    const slow: Store = { ...store, read: slowly };
    await start({}, { fastLane, store: slow });
    const huge = 'get(keyspace: "demo", key: "huge") { entry { current { value } } }';
    const early = `{ none: get(keyspace: "none", key: "k") { session } late: ${huge} }`;
    expect((await send(edge, early, { headers: as('noisy') })).code).toBe('KEYSPACE_NOT_FOUND');
    const aborted = new AbortController();
    const headers = { ...as('noisy'), 'content-type': 'application/json' };
    const body = JSON.stringify({ query: `{ ${huge} }` });
    const { signal } = aborted;
    const gone = fetch(`${edge.origin}/graphql`, { method: 'POST', headers, body, signal });
    await until(() => waiting === 2);
    aborted.abort();
    await expect(gone).rejects.toThrow();
    await until(() => budget.bytes === 0);
    release();
    await until(() => read === 2 && budget.operations === 0);
    expect(budget.bytes).toBe(0);
  });
});
