import { request } from 'node:http';
import { afterEach, describe, expect, test } from '@jest/globals';
import { Admission } from '../../src/security/quotas/admission.ts';
import { GatewayBudget } from '../../src/security/quotas/gateway-budget.ts';
import { WorkQueue } from '../../src/security/quotas/work-queue.ts';
import { ManualClock } from '../support/manual-clock.ts';
import { send, startMemoryEdge, type MemoryEdge } from '../support/edge.ts';
import { createMemoryStore } from '../support/memory-store.ts';
import { connectSocket, until } from '../support/socket.ts';
import { throughShorthands } from '../support/through-shorthands.ts';

/** Tests what happens while a request waits. Time is manual, and store calls block until they are released. */
const get = (key: string, more = '') =>
  `{ get(keyspace: "demo", key: "${key}"${more}) { session } }`;
const put = (key: string) => `put(keyspace: "demo", key: "${key}", value: 1) { writeId }`;
const as = (tenant: string) => ({ headers: { authorization: `Bearer ${tenant}` } });
const overloaded = { code: 'OVERLOADED', outcome: 'NONE', retryable: true, retryAfterMs: 1_000 };

let cleanUp = async (): Promise<void> => {};
afterEach(() => cleanUp());

async function start(extensions?: object) {
  const clock = new ManualClock();
  // The replicas stay congested, so the window never grows.
  const queue = new WorkQueue({ clock, replicaDelayMs: () => 1_000 });
  const budget = new GatewayBudget(undefined, queue);
  const [released, authenticated] = [Promise.withResolvers(), Promise.withResolvers()];
  const { store } = createMemoryStore();
  const calls = new Map();
  const blocked = (method: string) => async (caller, args, options, scope) => {
    calls.set(args.key, { options, ...scope });
    await released.promise;
    scope.responseSize.add(1);
    return store[method]({ ...caller, tenant: 'demo' }, args, options);
  };
  let authenticating = 0;
  const edge = await startMemoryEdge({
    clock: Object.assign(clock, { sleep: async () => {} }),
    store: throughShorthands({ ...store, get: blocked('get'), put: blocked('put') }),
    admission: new Admission({ clock, budget, quotaOf: () => undefined }),
    authenticator: {
      async authenticate(authorization = '') {
        const tenant = authorization.replace('Bearer ', '');
        authenticating += 1;
        if (tenant === 'cold') await authenticated.promise;
        return { tenant, role: tenant === 'house' ? 'OPERATOR' : 'WRITER' };
      },
      recheck: async () => {},
      authenticateCached: () => undefined,
      lastTenantOf: () => undefined,
      isValidCached: () => true,
    },
    ...(extensions && { extensions }),
  });
  cleanUp = async () => {
    released.resolve();
    authenticated.resolve();
    await edge.close();
  };
  /** Fills the window of tenant "busy" with blocked reads. */
  async function congest(): Promise<void> {
    const socket = await connectSocket(edge, as('busy').headers);
    for (let nth = 0; nth < 40; nth += 1)
      socket.send({ id: `${nth}`, type: 'subscribe', payload: { query: get(`fill${nth}`) } });
    await until(() => calls.size === 40);
    clock.pass(400);
  }
  const untilAuthenticating = () => until(() => authenticating === 1);
  return {
    admission: edge.admission,
    ...{ edge, clock, queue, budget, calls, congest, untilAuthenticating },
    ...{ release: released.resolve, authenticate: authenticated.resolve },
  };
}

/** Each sends one operation, and returns the first error's extensions and a way to leave. */
const transports = {
  async http(edge: MemoryEdge, query: string) {
    const headers = { ...as('busy').headers, 'content-type': 'application/json' };
    const sent = request(edge.url, { method: 'POST', headers, agent: false });
    const error = new Promise((resolve) => {
      sent.on('error', resolve).on('response', async (response) => {
        resolve(JSON.parse((await response.toArray()).join('')).errors?.[0].extensions);
      });
    });
    sent.end(JSON.stringify({ query }));
    return { error, leave: () => sent.destroy() };
  },
  async websocket(edge: MemoryEdge, query: string) {
    const socket = await connectSocket(edge, as('busy').headers);
    socket.send({ id: '1', type: 'subscribe', payload: { query } });
    const error = socket.next().then(({ payload }) => payload.errors?.[0].extensions, String);
    return { error, leave: () => socket.send({ id: '1', type: 'complete' }) };
  },
};

describe.each([
  ['http', 'the shortcut', undefined],
  ['http', 'Yoga', { plugins: [{}] }],
  ['websocket', 'the engine', undefined],
  ['websocket', 'Yoga', { plugins: [{}] }],
])('%s through %s', (name, _path, extensions) => {
  const submit = transports[name];

  test('an operation waits by its own timeout, and is refused without running', async () => {
    const { edge, clock, queue, budget, calls, congest, release } = await start(extensions);
    await congest();
    const write = await submit(edge, `mutation { ${put('expires')} }`);
    const patient = await submit(edge, get('patient', ', timeoutMs: 20000'));
    await until(() => queue.waiting === 2);
    clock.pass(1_600);
    expect(await write.error).toEqual(overloaded);
    const late = await submit(edge, get('late'));
    expect(await late.error).toEqual(overloaded);

    const other = send(edge, get('other'), as('quiet'));
    await until(() => calls.has('other'));
    expect((await send(edge, '{ tenants { name } }', as('house'))).status).toBe(200);
    expect((await fetch(`${edge.origin}/readyz`)).status).toBe(200);
    release();
    expect([await patient.error, (await other).errors]).toEqual([undefined, undefined]);
    expect(calls.get('patient').waitedMs).toBe(1_600);
    expect([calls.has('expires'), calls.has('late')]).toEqual([false, false]);
    await until(() => budget.operations === 0 && budget.bytes === 0);
  });

  test('after many refusals, the next ones are delayed until their timeout', async () => {
    const { edge, clock, queue, budget, admission, congest, release } = await start(extensions);
    await congest();
    await submit(edge, get('patient', ', timeoutMs: 20000'));
    await until(() => queue.waiting === 1);
    clock.pass(1_600);
    admission.of('busy').queue.promptRefusals.take(Infinity);
    const errors = [];
    // Over HTTP, all but the first are refused before their bodies are read, so their size does not matter.
    const queries = [get('late'), get('late')];
    if (name === 'http') queries.push(`${get('late')} # ${'x'.repeat(200_000)}`);
    for (const [nth, query] of queries.entries()) {
      void (await submit(edge, query)).error.then((error) => errors.push(error));
      await until(() => queue.refused === nth + 1);
    }
    await fetch(`${edge.origin}/healthz`); // a round trip, in which a refusal would arrive
    expect(errors).toEqual([]);
    clock.pass(2_000);
    await until(() => errors.length === queries.length);
    expect(errors).toEqual(queries.map(() => overloaded));
    release();
    await until(() => budget.operations === 0 && budget.bytes === 0);
  });

  test('a large request makes the operations of its tenant take more of the window', async () => {
    const { edge, calls, admission } = await start(extensions);
    await submit(edge, `${get('k')} # ${'x'.repeat(60_000)}`);
    await until(() => calls.has('k'));
    expect(admission.of('busy').queue.places).toBeGreaterThan(1);
  });

  test('when its client has gone, a query stops and a mutation runs to its end', async () => {
    const { edge, queue, budget, calls, congest, release } = await start(extensions);
    const running = await submit(edge, get('running'));
    const started = await submit(edge, `mutation { a: ${put('a')} b: ${put('b')} }`);
    await until(() => calls.size === 2);
    const { isAbandoned } = calls.get('running');
    expect([isAbandoned(), calls.get('a').isAbandoned]).toEqual([false, undefined]);
    calls.clear();
    await congest();
    const read = await submit(edge, get('queued'));
    const write = await submit(edge, `mutation { ${put('c')} }`);
    await until(() => queue.waiting === 2);
    for (const { leave } of [read, write, started, running]) leave();
    await until(isAbandoned);
    await fetch(`${edge.origin}/healthz`); // a round trip, in which the gateway notices the others
    release();
    await until(() => budget.operations === 0 && budget.bytes === 0);
    expect(['queued', 'b', 'c'].map((key) => calls.has(key))).toEqual([false, true, true]);
  });
});

describe.each([
  ['the shortcut', undefined],
  ['Yoga', { plugins: [{}] }],
])('slow authentication, through %s', (_path, extensions) => {
  const timed = `query ($t: Int) @consistency(timeoutMs: $t) ${get('k')}`;

  test.each([
    ['the default timeout', undefined, 2_000],
    ['a short timeout', 600, 600],
  ])('ends at %s', async (_name, t, timeoutMs) => {
    const { edge, clock, untilAuthenticating } = await start(extensions);
    const reply = send(edge, timed, { ...as('cold'), variables: { t } });
    await untilAuthenticating();
    await clock.advance(timeoutMs);
    expect((await reply).errors[0].extensions).toMatchObject({
      code: 'QUORUM_UNAVAILABLE',
      outcome: 'NONE',
    });
  });

  test('uses up part of a long timeout', async () => {
    const { edge, clock, calls, untilAuthenticating, ...gates } = await start(extensions);
    const reply = send(edge, timed, { ...as('cold'), variables: { t: 9_000 } });
    await untilAuthenticating();
    await clock.advance(5_000);
    gates.authenticate();
    gates.release();
    expect((await reply).errors).toBeUndefined();
    expect(calls.get('k')).toMatchObject({ options: { timeoutMs: 9_000 }, waitedMs: 5_000 });
  });
});

test('a slow upload does not use up the timeout', async () => {
  const { edge, clock, budget, calls } = await start();
  const headers = { ...as('busy').headers, 'content-type': 'application/json' };
  const sent = request(edge.url, { method: 'POST', headers, agent: false });
  sent.on('response', (response) => response.resume()).write(' ');
  await until(() => budget.bytes > 0);
  clock.pass(5_000);
  sent.end(JSON.stringify({ query: get('k') }));
  await until(() => calls.has('k'));
  expect(calls.get('k').waitedMs).toBe(0);
});
