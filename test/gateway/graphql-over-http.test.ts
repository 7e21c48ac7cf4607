import { request } from 'node:http';
import { afterAll, beforeAll, beforeEach, describe, expect, test } from '@jest/globals';
import {
  defaultLimits,
  replyOf,
  send,
  sendBody,
  startMemoryEdge,
  type MemoryEdge,
} from '../support/edge.ts';
import { until } from '../support/socket.ts';
import { StoreError } from '../../src/base/errors.ts';

let edge: MemoryEdge;
beforeAll(async () => void (edge = await startMemoryEdge()));
afterAll(() => edge.close());
beforeEach(() => void (edge.memory.calls.length = 0));

const graphql = 'application/graphql-response+json';
const put = 'mutation { put(keyspace: "demo", key: "k", value: 1) { writeId } }';
const live = 'subscription { changes(keyspace: "demo", key: "k") { __typename } }';
const get = (parameters: Record<string, string>, headers = {}): Promise<Response> =>
  fetch(`${edge.url}?${new URLSearchParams(parameters)}`, { headers });

describe('content negotiation precedes execution', () => {
  test('a write with an unacceptable response type gets 406 and is not executed', async () => {
    const reply = await send(edge, put, { headers: { accept: 'application/graphql+json' } });
    expect([reply.status, reply.code]).toEqual([406, 'BAD_USER_INPUT']);
    expect(reply.errors?.[0]?.message).toContain(graphql);
    expect(edge.memory.calls).toEqual([]);
  });

  test.each(['application/json', graphql, 'multipart/mixed;subscriptionSpec=1.0,application/json'])(
    'a subscription that accepts only %s gets 406 and holds no resources',
    async (accept) => {
      const reply = await send(edge, live, { headers: { accept } });
      expect([reply.status, reply.code]).toEqual([406, 'BAD_USER_INPUT']);
      expect(reply.errors?.[0]?.message).toContain('text/event-stream');
      expect([edge.memory.listeners(), edge.admission.budget.operations]).toEqual([0, 0]);
    },
  );
});

describe('response status', () => {
  const partial = '{ a: keyspace(name: "demo") { name } b: node(id: "nonsense") { id } }';

  test.each(['application/json', graphql])('partial data is 200 for %s', async (accept) => {
    const reply = await send(edge, partial, { headers: { accept } });
    expect([reply.status, reply.code]).toEqual([200, 'BAD_USER_INPUT']);
    expect(reply.data).toMatchObject({ a: { name: 'demo' }, b: null });
  });

  test.each([
    ['a syntax error', { query: '{ get(' }, 400],
    ['an unknown field', { query: '{ nothing }' }, 422],
    ['an unknown operation name', { query: 'query A { __typename }', operationName: 'B' }, 422],
    ['a missing variable', { query: 'query ($k: ID!) { node(id: $k) { id } }' }, 422],
    ['no query', { variables: {} }, 400],
    ['variables that are a list', { query: '{ __typename }', variables: [] }, 400],
  ])('for %s', async (_, body, status) => {
    expect((await sendBody(edge, JSON.stringify(body))).status).toBe(status);
  });
});

describe('request parameters', () => {
  test('unknown body fields are ignored', async () => {
    const body = JSON.stringify({ query: '{ __typename }', id: 7, context: {} });
    const reply = await sendBody(edge, body);
    expect([reply.status, reply.data]).toEqual([200, { __typename: 'Query' }]);
  });

  test.each([
    ['{"k":', 'is not valid JSON'],
    ['[]', 'must be an object'],
    ['text', 'is not valid JSON'],
  ])('a GET with variables %s is rejected with the reason', async (variables, reason) => {
    const reply = await replyOf(await get({ query: '{ __typename }', variables }));
    expect([reply.status, reply.code]).toEqual([400, 'BAD_USER_INPUT']);
    expect(reply.errors?.[0]?.message).toContain(`"variables" ${reason}`);
  });

  test('a GET with variables and an empty operationName succeeds and is not cacheable', async () => {
    const query = 'query ($k: String!) { get(keyspace: "demo", key: $k) { entry { key } } }';
    const response = await get({ query, variables: '{"k":"a"}', operationName: '' });
    expect(response.headers.get('cache-control')).toBe('no-store');
    expect((await replyOf(response)).data).toEqual({ get: { entry: { key: 'a' } } });
  });

  test('a GET may contain an unescaped question mark', async () => {
    const response = await fetch(`${edge.url}?query={get(keyspace:"demo",key:"why?"){entry{key}}}`);
    expect((await replyOf(response)).data).toEqual({ get: { entry: { key: 'why?' } } });
  });

  test('a 405 response lists the allowed methods', async () => {
    const response = await fetch(edge.url, { method: 'PUT', body: '{}' });
    expect([response.status, response.headers.get('allow')]).toEqual([405, 'GET, POST, OPTIONS']);
    const mutation = await get({ query: put });
    expect([mutation.status, mutation.headers.get('allow')]).toEqual([405, 'POST']);
  });
});

describe('server-sent events', () => {
  /** Parses an event stream as the HTML standard specifies. */
  function eventsIn(text: string): { name: string; data: string }[] {
    const events: { name: string; data: string }[] = [];
    let [name, data]: [string, string[]] = ['', []];
    for (const line of text.split(/\r\n|\r|\n/)) {
      if (line.startsWith('event:')) name = line.slice(6).trim();
      if (line.startsWith('data:')) data.push(line.slice(5).replace(/^ /, ''));
      if (line !== '') continue;
      if (data.length > 0) events.push({ name, data: data.join('\n') });
      [name, data] = ['', []];
    }
    return events;
  }
  const listen = (query: string, stop: AbortController): Promise<Response> =>
    fetch(edge.url, {
      method: 'POST',
      headers: { 'content-type': 'application/json', accept: 'text/event-stream' },
      body: JSON.stringify({ query }),
      signal: stop.signal,
    });

  test('a value with line breaks arrives as one event', async () => {
    const stop = new AbortController();
    const changes =
      'subscription { changes(keyspace: "demo", key: "spaced") { ... on EntryChanged { entry { current { value } } } } }';
    const { body } = await listen(changes, stop);
    let text = '';
    const reading = (async () => {
      for await (const piece of body!) text += Buffer.from(piece as Uint8Array).toString();
    })().catch(() => undefined);
    await until(() => eventsIn(text).length === 1);
    const write =
      'mutation($v: JSON!) { put(keyspace: "demo", key: "spaced", value: $v) { writeId } }';
    const value = '{\n  "a": 1.0,\r\n\r\n\t"b": "x\\ny",\r  "c": [1,\n\n2]\n}';
    await send(edge, write, { variables: `{"v":${value}}` });
    await until(() => eventsIn(text).length === 2);
    const { name, data } = eventsIn(text)[1]!;
    expect(name).toBe('next');
    expect(data).toContain(`"value":${value.replaceAll(/\r\n|\r/g, '\n')}`);
    stop.abort();
    await reading;
  });

  test('headers disable proxy buffering and caching', async () => {
    const stop = new AbortController();
    const { headers } = await listen(live, stop);
    expect(Object.fromEntries(headers)).toMatchObject({
      'content-type': 'text/event-stream',
      'x-accel-buffering': 'no',
      'cache-control': 'no-store, no-transform',
    });
    stop.abort();
    await until(() => edge.memory.listeners() === 0);
  });

  test('a query is one event', async () => {
    const text = await (await listen('{ __typename }', new AbortController())).text();
    expect(eventsIn(text)).toEqual([
      { name: 'next', data: '{"data":{"__typename":"Query"}}' },
      { name: 'complete', data: '' },
    ]);
  });
});

describe('cross-origin pages', () => {
  const from = { origin: 'https://app.example' };

  test('can read every error response', async () => {
    const limits = { ...defaultLimits, bodyBytes: 1_000 };
    const open = await startMemoryEdge({ corsOrigins: [from.origin], limits });
    const bearer = { authorization: 'Bearer wrong' };
    const replies = [
      await send(open, '{ __typename }', { headers: { ...from, ...bearer } }),
      await send(open, `{ ${'a '.repeat(1_000)} }`, { headers: from }),
      await send(open, '{ __typename }', { headers: { ...from, accept: 'image/png' } }),
    ];
    for (const code of ['LIMIT_EXCEEDED', 'OVERLOADED'] as const) {
      open.memory.failWith(new StoreError(code, 'not now'));
      replies.push(
        await send(open, '{ get(keyspace: "demo", key: "k") { session } }', { headers: from }),
      );
    }
    expect(replies.map(({ status }) => status)).toEqual([401, 413, 406, 429, 503]);
    for (const { headers } of replies) {
      expect(headers.get('access-control-allow-origin')).toBe(from.origin);
      expect(headers.get('access-control-expose-headers')).toContain('retry-after');
    }
    const other = await send(open, '{ __typename }', {
      headers: { origin: 'https://evil.example' },
    });
    expect(other.headers.get('access-control-allow-origin')).toBeNull();
    await open.close();
  });

  test('can send tracing and Apollo Client headers', async () => {
    const open = await startMemoryEdge({ corsOrigins: [from.origin] });
    const { headers, status } = await fetch(open.url, { method: 'OPTIONS', headers: from });
    expect(status).toBe(204);
    const allowed = headers.get('access-control-allow-headers')?.split(', ');
    expect(allowed).toEqual(
      expect.arrayContaining([
        'traceparent',
        'tracestate',
        'baggage',
        'cache-control',
        'apollographql-client-name',
        'apollographql-client-version',
        'quorate-session',
      ]),
    );
    await open.close();
  });

  test('on localhost are allowed on any port, but only in development', async () => {
    const served = await startMemoryEdge({ mode: 'serve' });
    const allows = async ({ url }: MemoryEdge, origin: string): Promise<boolean> => {
      const { headers } = await fetch(url, { method: 'OPTIONS', headers: { origin } });
      return headers.get('access-control-allow-origin') === origin;
    };
    for (const origin of ['http://localhost:5173', 'http://127.0.0.1:3000', 'http://[::1]:8080'])
      expect([origin, await allows(edge, origin), await allows(served, origin)]).toEqual([
        origin,
        true,
        false,
      ]);
    for (const origin of ['https://localhost.evil.example', 'null', 'http://evil.example:4000'])
      expect([origin, await allows(edge, origin)]).toEqual([origin, false]);
    await served.close();
  });
});

test('the keep-alive timeout exceeds that of load balancers', async () => {
  const headers = await new Promise<NodeJS.Dict<string | string[]>>((resolve, reject) => {
    const outgoing = request(edge.url, { headers: { connection: 'keep-alive' } }, (response) => {
      response.resume();
      resolve(response.headers);
    });
    outgoing.on('error', reject).end();
  });
  expect(Number(/timeout=(\d+)/.exec(String(headers['keep-alive']))?.[1])).toBeGreaterThan(600);
});
