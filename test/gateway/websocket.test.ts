import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { capturedLog } from '../support/captured-log.ts';
import { startMemoryEdge, send, defaultLimits, type MemoryEdge } from '../support/edge.ts';
import { createMemoryStore } from '../support/memory-store.ts';
import { connectSocket, openSocket, until, type RawSocket } from '../support/socket.ts';

const { log, lines } = capturedLog();
let edge: MemoryEdge;
beforeAll(async () => void (edge = await startMemoryEdge({ log })));
afterAll(() => edge.close());

const silent = 'subscription { changes(keyspace: "demo", key: "silent") { __typename } }';
const subscribe = (socket: RawSocket, id: string, query: string): void =>
  socket.send({ id, type: 'subscribe', payload: { query } });

describe('a bad operation does not close the socket', () => {
  test('syntax, validation, limit and operation name errors produce an error message', async () => {
    const socket = await connectSocket(edge);
    const bad: [string, string][] = [
      ['{ get(', 'GRAPHQL_PARSE_FAILED'],
      ['{ nothing }', 'GRAPHQL_VALIDATION_FAILED'],
      [`{ ${'a '.repeat(2_000)} }`, 'BAD_USER_INPUT'],
      ['fragment f on Query { __typename }', 'GRAPHQL_VALIDATION_FAILED'],
      ['query a { __typename } query b { __typename }', 'BAD_USER_INPUT'],
      ['subscription { changes(keyspace: "demo", after: 1) { __typename } }', 'BAD_USER_INPUT'],
    ];
    for (const [index, [query, code]] of bad.entries()) {
      subscribe(socket, `bad${index}`, query);
      const response = await socket.next();
      expect(response).toMatchObject({
        type: 'error',
        id: `bad${index}`,
        payload: [{ extensions: { code, outcome: 'NONE' } }],
      });
      expect(response.text).not.toMatch(/stack|node_modules|"http"/);
    }
    subscribe(socket, 'good', '{ __typename }');
    expect(await socket.next()).toMatchObject({
      type: 'next',
      id: 'good',
      payload: { data: { __typename: 'Query' } },
    });
    await socket.close();
  });

  test('an unexpected error is masked in the result', async () => {
    const socket = await connectSocket(edge);
    edge.memory.failWith(new Error('secret'));
    subscribe(socket, '1', '{ get(keyspace: "demo", key: "a") { session } }');
    const response = await socket.next();
    expect(response).toMatchObject({
      type: 'next',
      payload: { errors: [{ extensions: { code: 'INTERNAL_SERVER_ERROR' } }] },
    });
    expect(response.text).not.toContain('secret');
    await socket.close();
  });
});

describe('a subscription to an idle key is released', () => {
  test('when the socket drops without a close frame', async () => {
    const socket = await connectSocket(edge);
    subscribe(socket, '1', silent);
    expect(await socket.next()).toMatchObject({
      type: 'next',
      payload: { data: { changes: { __typename: 'FeedBookmark' } } },
    });
    expect(edge.memory.listeners()).toBe(1);
    socket.socket.terminate();
    await until(() => edge.memory.listeners() === 0);
  });

  test('when the client completes it', async () => {
    const socket = await connectSocket(edge);
    subscribe(socket, '1', silent);
    await socket.next();
    socket.send({ id: '1', type: 'complete' });
    await until(() => edge.memory.listeners() === 0);
    await socket.close();
  });

  // Without `idInUseError`, two subscriptions share an id and one outlives its socket.
  test('when its id is completed and reused before it has started', async () => {
    const memory = createMemoryStore();
    const { store, feed } = memory;
    const gate = Promise.withResolvers<undefined>();
    const slow: typeof feed = {
      ...feed,
      async subscribe(caller, request) {
        await gate.promise;
        return feed.subscribe(caller, request);
      },
    };
    const own = await startMemoryEdge({ store, changes: slow });
    const socket = await connectSocket(own);
    subscribe(socket, '1', silent);
    socket.send({ id: '1', type: 'complete' });
    subscribe(socket, '1', silent);
    socket.send({ type: 'ping' });
    const first = await socket.next(); // all four messages have arrived by now
    gate.resolve(undefined);
    const second = await socket.next();
    await until(() => own.admission.budget.operations === 0);
    await socket.close();
    await until(() => memory.listeners() === 0);
    expect([first.type, second.type].sort()).toEqual(['error', 'pong']);
    await own.close();
  });

  test('when a server-sent events request is aborted', async () => {
    const stop = new AbortController();
    const headers = { 'content-type': 'application/json', accept: 'text/event-stream' };
    await fetch(edge.url, {
      method: 'POST',
      headers,
      body: JSON.stringify({ query: silent }),
      signal: stop.signal,
    });
    await until(() => edge.memory.listeners() === 1);
    stop.abort();
    await until(() => edge.memory.listeners() === 0);
  });
});

describe('protocol violations', () => {
  test('without connection_init: 4401 for an operation, 4408 after three seconds', async () => {
    const uninitialized = await openSocket(edge);
    subscribe(uninitialized, '1', '{ __typename }');
    expect(await uninitialized.closed).toBe(4401);
    const slow = await openSocket(edge);
    expect(await slow.closed).toBe(4408);
  });

  test('connection_init twice: 4429', async () => {
    const socket = await connectSocket(edge);
    socket.send({ type: 'connection_init' });
    expect(await socket.closed).toBe(4429);
  });

  test('an id that is in use: 4409', async () => {
    const socket = await connectSocket(edge);
    subscribe(socket, '1', silent);
    await socket.next();
    subscribe(socket, '1', silent);
    expect(await socket.closed).toBe(4409);
    await until(() => edge.memory.listeners() === 0);
  });

  test('ids such as __proto__ are ordinary ids', async () => {
    const socket = await connectSocket(edge);
    for (const id of ['__proto__', 'constructor', 'toString']) {
      subscribe(socket, id, '{ __typename }');
      expect(await socket.next()).toMatchObject({ type: 'next', id });
      expect(await socket.next()).toMatchObject({ type: 'complete', id });
    }
    await socket.close();
  });

  test('an unsupported subprotocol: 4406', async () => {
    const socket = await openSocket(edge, { protocol: 'graphql-soap' }).catch(() => undefined);
    // The ws client fails the handshake if no subprotocol is chosen; a browser sees the close code.
    if (socket !== undefined) expect(await socket.closed).toBe(4406);
    expect((await send(edge, '{ __typename }')).status).toBe(200);
  });

  test('an empty, server-only or malformed message: 4400', async () => {
    for (const text of [
      '',
      '[]',
      '{"type":"next","id":"1","payload":{}}',
      '{"type":"subscribe","id":1}',
      'nonsense',
    ]) {
      const socket = await connectSocket(edge);
      socket.send(text);
      expect(await socket.closed).toBe(4400);
    }
  });

  test('a frame of more than 1 MiB: 1009', async () => {
    const socket = await connectSocket(edge);
    socket.send(`{"type":"ping","payload":{"pad":"${'x'.repeat(defaultLimits.bodyBytes)}"}}`);
    expect(await socket.closed).toBe(1009);
  });

  test('an upgrade on another path or from another origin is rejected', async () => {
    const elsewhere = { ...edge, socketUrl: `${edge.socketUrl}/other` };
    await expect(openSocket(elsewhere)).rejects.toThrow('404');
    await expect(openSocket(edge, { headers: { origin: 'https://evil.example' } })).rejects.toThrow(
      '403',
    );
    expect(lines.map(({ reason }) => reason)).toContain(
      'origin https://evil.example is not in cors.origins',
    );
    const own = await connectSocket(edge, undefined, { headers: { origin: edge.origin } });
    await own.close();
  });
});

describe('socket limits', () => {
  test('of 10,000 subscriptions on one socket, 100 are served and the rest rejected', async () => {
    const socket = await connectSocket(edge);
    for (let id = 0; id < 10_000; id++) subscribe(socket, String(id), silent);
    let served = 0;
    let rejected = 0;
    while (served + rejected < 10_000) {
      const message = await socket.next();
      if (message.type === 'next') served++;
      if (message.type === 'error') {
        rejected++;
        expect(message.payload).toMatchObject([
          { extensions: { code: 'LIMIT_EXCEEDED', limit: 100, retryable: true } },
        ]);
      }
    }
    expect([served, rejected, edge.memory.listeners()]).toEqual([100, 9_900, 100]);
    subscribe(socket, 'after', '{ __typename }');
    expect(await socket.next()).toMatchObject({ type: 'error', id: 'after' });
    socket.socket.terminate();
    await until(() => edge.memory.listeners() === 0);
  });

  test('a stalled reader does not block other sockets', async () => {
    const stalled = await connectSocket(edge);
    subscribe(
      stalled,
      '1',
      'subscription { changes(keyspace: "demo", key: "big") { ... on EntryChanged { entry { current { siblings { value } } } } } }',
    );
    await stalled.next();
    stalled.socket.pause();
    const put = 'mutation($v: JSON!) { put(keyspace: "demo", key: "big", value: $v) { writeId } }';
    for (let i = 0; i < 20; i++) await send(edge, put, { variables: { v: 'x'.repeat(200_000) } });
    const other = await connectSocket(edge);
    subscribe(other, '1', '{ __typename }');
    expect(await other.next()).toMatchObject({ type: 'next' });
    stalled.socket.terminate();
    await other.close();
    await until(() => edge.memory.listeners() === 0);
  });

  test('enforces the maximum number of sockets', async () => {
    const small = await startMemoryEdge({ limits: { ...defaultLimits, socketsMax: 2 } });
    const two = [await connectSocket(small), await connectSocket(small)];
    await expect(openSocket(small)).rejects.toThrow('503');
    await Promise.all(two.map((socket) => socket.close()));
    await small.close();
  });
});

describe('shutdown', () => {
  test('closes sockets with 1012, drops streams without completing them, and stops listening', async () => {
    const ending = await startMemoryEdge();
    const socket = await connectSocket(ending);
    subscribe(socket, '1', silent);
    await socket.next();
    const headers = { 'content-type': 'application/json', accept: 'text/event-stream' };
    const stream = await fetch(ending.url, {
      method: 'POST',
      headers,
      body: JSON.stringify({ query: silent }),
    });
    const text = textUntilCut(stream);
    await until(() => ending.memory.listeners() === 2);
    await ending.drain();
    expect(await socket.closed).toBe(1012);
    // A client would treat `complete` as the end of the feed and not resubscribe.
    await expect(socket.next()).rejects.toThrow('closed');
    expect(await text).not.toContain('event: complete');
    expect(ending.memory.listeners()).toBe(0);
    await expect(fetch(ending.url)).rejects.toThrow();
  });
});

/** Reads a stream until it is aborted. Throws if it ends normally. */
async function textUntilCut(stream: Response): Promise<string> {
  let text = '';
  const decoder = new TextDecoder();
  try {
    for await (const chunk of stream.body!) text += decoder.decode(chunk);
  } catch {
    return text;
  }
  throw new Error(`the stream ended as if it were complete: ${text}`);
}
