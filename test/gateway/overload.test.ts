import { request, type ClientRequest, type IncomingMessage } from 'node:http';
import { afterEach, describe, expect, test } from '@jest/globals';
import type { Store } from '../../src/data/service/store.ts';
import { StoreError } from '../../src/base/errors.ts';
import type { GatewayDeps } from '../../src/api/gateway/http.ts';
import { Admission } from '../../src/security/quotas/admission.ts';
import { GatewayBudget, type BudgetLimits } from '../../src/security/quotas/gateway-budget.ts';
import { systemClock } from '../../src/base/runtime/clock.ts';
import { createLog } from '../../src/base/runtime/log.ts';
import { createAuthenticator } from '../../src/security/tenancy/authenticate.ts';
import type { Role } from '../../src/security/tenancy/principal.ts';
import { defaultLimits, send, startMemoryEdge, type MemoryEdge } from '../support/edge.ts';
import { createMemoryStore } from '../support/memory-store.ts';
import { connectSocket, openSocket, until } from '../support/socket.ts';
import { throughShorthands } from '../support/through-shorthands.ts';

/**
 * Tests the gateway budget with a store that blocks reads until released. The control tests repeat each flood without
 * limits.
 */
const limited: BudgetLimits = { operations: 16, bytes: 400_000, answerBytes: 100_000 };
const unlimited: BudgetLimits = { operations: Infinity, bytes: Infinity, answerBytes: Infinity };
const bodyBytes = 100_000;
const read = '{ get(keyspace: "demo", key: "a") { session } }';

let held: Held | undefined;
afterEach(async () => {
  held?.release();
  await held?.edge.close();
});

interface Held {
  readonly edge: MemoryEdge;
  readonly budget: GatewayBudget;
  /** Unblocks all reads. */
  readonly release: () => void;
}

async function hold(limits: BudgetLimits, changes: Partial<GatewayDeps> = {}): Promise<Held> {
  const budget = new GatewayBudget(limits);
  let release = (): void => {};
  const gate = new Promise<void>((resolve) => (release = resolve));
  const { store } = createMemoryStore();
  const get: Store['get'] = async (caller, ref, attempts) => {
    await gate;
    return store.get({ ...caller, tenant: 'demo' }, ref, attempts);
  };
  const edge = await startMemoryEdge({
    store: throughShorthands({ ...store, get }),
    admission: new Admission({ clock: systemClock, budget, quotaOf: () => undefined }),
    authenticator: byName,
    limits: { ...defaultLimits, bodyBytes },
    ...changes,
  });
  return (held = { edge, budget, release });
}

/** Treats "Bearer x" as a WRITER of tenant x, or as an OPERATOR if x is "house". */
const byName: GatewayDeps['authenticator'] = {
  authenticate(authorization = '') {
    const tenant = authorization.replace('Bearer ', '');
    if (tenant === '') throw new StoreError('UNAUTHENTICATED', 'who?');
    const role: Role = tenant === 'house' ? 'OPERATOR' : 'WRITER';
    return Promise.resolve({ tenant, role, credential: tenant });
  },
  recheck: () => Promise.resolve(),
  authenticateCached: () => undefined,
  lastTenantOf: () => undefined,
  isValidCached: () => false,
};

const as = (tenant: string) => ({ headers: { authorization: `Bearer ${tenant}` } });
const overloaded = {
  code: 'OVERLOADED',
  outcome: 'NONE',
  retryable: true,
  retryAfterMs: expect.any(Number),
};

describe('concurrent operations', () => {
  test('a flood beyond the budget is rejected immediately and leaves capacity for others', async () => {
    const { edge, budget, release } = await hold(limited);
    const flood = Array.from({ length: 40 }, () => send(edge, read, as('noisy')));
    await until(() => budget.shed.operations === 26);
    // The store is still blocked, so the first response is a rejection.
    const rejected = await Promise.race(flood);
    expect(rejected.status).toBe(503);
    expect(rejected.headers.get('retry-after')).toBe('1');
    expect(rejected.errors?.[0]?.extensions).toEqual(overloaded);
    expect(budget.operations).toBe(14);
    const other = send(edge, read, as('quiet'));
    await until(() => budget.operations === 15);
    release();
    expect((await other).status).toBe(200);
    const statuses = (await Promise.all(flood)).map(({ status }) => status);
    expect(statuses.filter((status) => status === 200)).toHaveLength(14);
    await until(() => budget.operations === 0 && budget.bytes === 0);
  });

  test('control: without limits, the whole flood is in flight', async () => {
    const { edge, budget, release } = await hold(unlimited);
    const flood = Array.from({ length: 40 }, () => send(edge, read, as('noisy')));
    await until(() => budget.operations === 40);
    release();
    for (const { status } of await Promise.all(flood)) expect(status).toBe(200);
  });

  test('WebSocket and server-sent events share the budget', async () => {
    const { edge, budget } = await hold(limited);
    const socket = await connectSocket(edge, { authorization: 'Bearer noisy' });
    for (let nth = 0; nth < 20; nth++)
      socket.send({ id: `${nth}`, type: 'subscribe', payload: { query: read } });
    expect((await socket.next()).payload).toMatchObject({ errors: [{ extensions: overloaded }] });
    expect(budget.operations).toBe(14);
    const accept = { ...as('noisy').headers, accept: 'text/event-stream' };
    expect((await send(edge, read, { headers: accept })).code).toBe('OVERLOADED');
    expect((await send(edge, read, as('noisy'))).code).toBe('OVERLOADED');
    await socket.close();
  });

  test('operator requests and health checks are admitted when the gateway is full', async () => {
    const { edge, budget } = await hold({ ...limited, operations: 1, bytes: 3_000 });
    const only = send(edge, read, as('noisy'));
    await until(() => budget.operations === 1);
    expect((await send(edge, read, as('quiet'))).code).toBe('OVERLOADED');
    expect((await send(edge, '{ tenants { name } }', as('house'))).status).toBe(200);
    // An operator's data reads are not exempt.
    expect((await send(edge, read, as('house'))).code).toBe('OVERLOADED');
    for (const path of ['/healthz', '/readyz', '/metrics'])
      expect((await fetch(edge.origin + path)).status).toBe(200);
    held?.release();
    expect((await only).status).toBe(200);
  });
});

describe('buffered bytes', () => {
  test('unfinished bodies cannot exceed the budget', async () => {
    const lines: unknown[] = [];
    const log = Object.assign(createLog('silent'), { error: (line: never) => lines.push(line) });
    const { edge, budget } = await hold(limited, { log });
    const trickled = trickle(edge, 12, 'noisy');
    const statuses = await Promise.race(trickled.map(({ status }) => status));
    expect(statuses).toBe(503);
    await until(() => budget.shed.bytes > 0);
    expect(budget.bytes).toBeLessThan(limited.bytes);
    const other = await send(edge, '{ __typename }', as('quiet'));
    expect(other.status).toBe(200);
    for (const { sent } of trickled) sent.destroy();
    await until(() => budget.bytes === 0);
    // A disconnect mid-body must not be logged as an error.
    expect(lines).toEqual([]);
  });

  test('the limit also applies to the anonymous OPERATOR in dev mode', async () => {
    const authenticator = createAuthenticator({
      clock: systemClock,
      apiKeys: [],
      anonymousTenant: 'demo',
    });
    const { edge, budget } = await hold(limited, { authenticator, mode: 'dev' });
    const trickled = trickle(edge, 12);
    expect(await Promise.race(trickled.map(({ status }) => status))).toBe(503);
    await until(() => budget.bytes > limited.bytes);
    // Operators get a small extra allowance, but not for data requests.
    expect(budget.bytes).toBeLessThan(limited.bytes + 2 * 65_536);
    expect((await send(edge, read)).code).toBe('OVERLOADED');
    for (const { sent } of trickled) sent.destroy();
    await until(() => budget.bytes === 0);
  });

  test('control: without limits, all bodies are buffered', async () => {
    const { edge, budget } = await hold(unlimited);
    const trickled = trickle(edge, 12, 'noisy');
    await until(() => budget.bytes > 1.5 * limited.bytes);
    for (const { sent } of trickled) sent.destroy();
    await until(() => budget.bytes === 0);
  });

  test('unfinished messages get close code 1013, even before authentication', async () => {
    const { edge, budget } = await hold(limited);
    const sockets = await Promise.all(Array.from({ length: 12 }, () => openSocket(edge)));
    for (const { socket } of sockets) socket.send('x'.repeat(60_000), { fin: false });
    expect(await Promise.race(sockets.map(({ closed }) => closed))).toBe(1013);
    expect(budget.bytes).toBeLessThan(limited.bytes);
    expect((await send(edge, '{ __typename }', as('quiet'))).status).toBe(200);
    for (const { socket } of sockets) socket.terminate();
    await until(() => budget.bytes === 0);
  });

  test('a socket message is counted until its result is sent, and pings are not', async () => {
    const { edge, budget, release } = await hold(limited);
    const socket = await connectSocket(edge, { authorization: 'Bearer noisy' });
    for (let nth = 0; nth < 20; nth++) socket.socket.ping('x'.repeat(100));
    const subscribe = { id: '1', type: 'subscribe', payload: { query: read } };
    socket.send(subscribe);
    await until(() => budget.operations === 1);
    expect(budget.bytes).toBe(JSON.stringify(subscribe).length);
    release();
    await socket.next();
    await until(() => budget.bytes === 0);
    await socket.close();
  });
});

test('a client that disconnects during authentication leaks nothing', async () => {
  let authenticated = (): void => {};
  const known = new Promise<void>((resolve) => (authenticated = resolve));
  let attempts = 0;
  const { edge, budget } = await hold(limited, {
    authenticator: {
      ...byName,
      async authenticate(authorization) {
        attempts += 1;
        await known;
        return byName.authenticate(authorization);
      },
    },
  });
  const [{ sent }] = trickle(edge, 1, 'noisy') as [Trickled];
  await until(() => attempts === 1);
  sent.destroy();
  const open = (): Promise<string> =>
    fetch(`${edge.origin}/metrics`).then((response) => response.text());
  await open(); // a round trip gives the gateway time to notice the disconnect
  await open();
  authenticated();
  await open();
  expect([budget.bytes, budget.operations]).toEqual([0, 0]);
});

interface Trickled {
  readonly sent: ClientRequest;
  /** Stays pending while the gateway is buffering the body. */
  readonly status: Promise<number | undefined>;
}

/** Starts requests that send 60 KB and then stall. Without `tenant`, they have no credential. */
function trickle(edge: MemoryEdge, count: number, tenant?: string): readonly Trickled[] {
  return Array.from({ length: count }, () => {
    const sent = request(edge.url, {
      method: 'POST',
      headers: { ...(tenant && as(tenant).headers), 'content-type': 'application/json' },
    });
    sent.on('error', () => {});
    sent.write('x'.repeat(60_000));
    const status = new Promise<number | undefined>((resolve) =>
      sent.once('response', ({ statusCode }: IncomingMessage) => resolve(statusCode)),
    );
    return { sent, status };
  });
}
