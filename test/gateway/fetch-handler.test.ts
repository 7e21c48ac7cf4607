import { afterEach, describe, expect, test } from '@jest/globals';
import express from 'express';
import { createEndpoint, type Endpoint } from '../../src/api/gateway/endpoint.ts';
import { Admission } from '../../src/security/quotas/admission.ts';
import { systemClock } from '../../src/base/runtime/clock.ts';
import { silentLog } from '../../src/base/runtime/log.ts';
import { createMetrics } from '../../src/base/runtime/metrics.ts';
import { systemRandom } from '../../src/base/runtime/random.ts';
import { noTracing } from '../../src/base/runtime/tracing.ts';
import { authenticatorByName, bearer } from '../support/edge-users.ts';
import { defaultLimits, replyOf } from '../support/edge.ts';
import { memoryAudit, memoryTenants } from '../support/memory-records.ts';
import { createMemoryStore } from '../support/memory-store.ts';
import { until } from '../support/socket.ts';

let endpoint: Endpoint;
afterEach(async () => {
  endpoint.forceClose();
  await endpoint.drain();
});

/** Creates an endpoint without a server. Returns a function that reports the resources that its requests hold. */
function start(plugins?) {
  const { store, feed } = createMemoryStore();
  const tenants = memoryTenants(store);
  const quotaOf = (tenant) => tenants.tenants.quotaOf(tenant);
  const admission = new Admission({ clock: systemClock, quotaOf });
  const timers = new Set();
  const after = (delayMs, task) => {
    const cancel = systemClock.after(delayMs, task);
    if (delayMs === 12_000) timers.add(cancel);
    return () => (timers.delete(cancel), cancel());
  };
  endpoint = createEndpoint({
    store,
    changes: feed,
    tenants,
    admission,
    authenticator: authenticatorByName,
    audit: memoryAudit(),
    log: silentLog,
    metrics: createMetrics(),
    tracing: noTracing,
    clock: { ...systemClock, after },
    random: systemRandom,
    limits: { ...defaultLimits, bodyBytes: 1_000 },
    mode: 'serve',
    extensions: plugins && { plugins },
  });
  timers.clear(); // the WebSocket keep-alive has the same interval as a stream's pings
  return () => ({ bytes: admission.budget.bytes, pingTimers: timers.size });
}

async function post(body, { role = 'WRITER', accept = 'application/json', signal } = {}) {
  const headers = { 'content-type': 'application/json', accept, ...bearer(role) };
  const init = { method: 'POST', headers, body, signal, duplex: 'half' };
  return endpoint.yoga.fetch(new Request('http://localhost/graphql', init));
}

const bodyOf = (query: string) => JSON.stringify({ query });
const subscription = bodyOf('subscription { changes(keyspace: "demo") { __typename } }');
const subscribe = (signal?) => post(subscription, { accept: 'text/event-stream', signal });
const nothing = { bytes: 0, pingTimers: 0 };

/** Reads a stream in the background. */
function follow(response: Response) {
  const stream = { text: '', isEnded: false };
  const read = async () => {
    for await (const chunk of response.body!) stream.text += Buffer.from(chunk).toString();
  };
  void read()
    .catch(() => undefined)
    .then(() => (stream.isEnded = true));
  return stream;
}

/** A plugin that holds operations before they run. */
function pause() {
  const [reached, resumed] = [
    Promise.withResolvers<undefined>(),
    Promise.withResolvers<undefined>(),
  ];
  const plugin = { onContextBuilding: () => (reached.resolve(), resumed.promise) };
  return { plugin, reached: reached.promise, resume: resumed.resolve };
}

describe('a Fetch request', () => {
  test('is authorized, and keeps numbers exact', async () => {
    const held = start();
    const exact = '{"big":12345678901234567890,"price":1.10}';
    const put = 'mutation ($v: JSON!) { put(keyspace: "demo", key: "k", value: $v) { writeId } }';
    const body = `{"query":${JSON.stringify(put)},"variables":{"v":${exact}}}`;
    expect((await replyOf(await post(body, { role: 'READER' }))).code).toBe('FORBIDDEN');
    expect((await replyOf(await post(body))).errors).toBeUndefined();
    const get = '{ get(keyspace: "demo", key: "k") { entry { current { value } } } }';
    expect(await (await post(bodyOf(get))).text()).toContain(`"value":${exact}`);
    expect(held()).toEqual(nothing);
  });

  test('can be a URL', async () => {
    const held = start();
    const url = 'http://localhost/graphql?query={__typename}';
    const response = await endpoint.yoga.fetch(url, { headers: bearer('READER') });
    expect((await replyOf(response)).data).toEqual({ __typename: 'Query' });
    expect(held()).toEqual(nothing);
  });

  test('is rejected if its body exceeds the limit', async () => {
    const held = start();
    expect((await post(bodyOf('{ __typename }').padEnd(1_000))).status).toBe(200);
    expect((await post(bodyOf('{ __typename }').padEnd(1_001))).status).toBe(413);
    expect(held()).toEqual(nothing);
  });

  test('that is aborted during its upload holds nothing', async () => {
    const held = start();
    const controller = new AbortController();
    const { readable, writable } = new TransformStream();
    const writer = writable.getWriter();
    const response = post(readable, { signal: controller.signal }).catch(() => undefined);
    await writer.write(Buffer.from('{"query":'));
    await until(() => held().bytes > 0);
    controller.abort();
    await response;
    expect(held()).toEqual(nothing);
    await writer.write(Buffer.from('"{ __typename }"}'));
    await writer.closed.catch(() => undefined); // the handler cancels the rest of the body
    await endpoint.drain();
    expect(held()).toEqual(nothing);
  });

  test('is finished by a drain, which rejects new ones', async () => {
    const { plugin, reached, resume } = pause();
    const held = start([plugin]);
    const inFlight = post(bodyOf('{ __typename }'));
    await reached;
    let isDrained = false;
    const drained = endpoint.drain().then(() => (isDrained = true));
    expect((await post(bodyOf('{ __typename }'))).status).toBe(503);
    expect(isDrained).toBe(false);
    resume();
    expect((await replyOf(await inFlight)).data).toEqual({ __typename: 'Query' });
    await drained;
    expect(held()).toEqual(nothing);
  });
});

describe('an event stream from the Fetch handler', () => {
  test.each([
    ['its body is canceled', ({ response }) => response.body.cancel().catch(() => undefined)],
    ['its request is aborted', ({ controller }) => controller.abort()],
    ['the endpoint drains', () => endpoint.drain()],
  ])('releases everything when %s', async (_event, end) => {
    const held = start();
    const controller = new AbortController();
    const response = await subscribe(controller.signal);
    const stream = follow(response);
    await until(() => stream.text.includes('event: next'));
    expect(held().bytes).toBeGreaterThan(0);
    expect(held().pingTimers).toBe(1);
    await end({ response, controller });
    await until(() => stream.isEnded);
    expect(held()).toEqual(nothing);
    expect(stream.text).not.toContain('event: complete');
  });

  test('releases everything if its request was aborted before the response', async () => {
    const { plugin, reached, resume } = pause();
    const responded = Promise.withResolvers<undefined>();
    const held = start([plugin, { onResponse: () => responded.resolve() }]);
    const controller = new AbortController();
    const response = subscribe(controller.signal).catch(() => undefined);
    await reached;
    controller.abort();
    resume();
    await Promise.all([response, responded.promise]);
    expect(held()).toEqual(nothing);
  });
});

test('attach rejects an application in place of its server', () => {
  start();
  expect(() => endpoint.attach(express())).toThrow('needs a Node.js HTTP server');
});
