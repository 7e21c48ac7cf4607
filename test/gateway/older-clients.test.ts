import { hash } from 'node:crypto';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import transport from 'subscriptions-transport-ws';
import { WebSocket } from 'ws';
import { systemClock } from '../../src/base/runtime/clock.ts';
import { createAuthenticator } from '../../src/security/tenancy/authenticate.ts';
import { defaultLimits, send, startMemoryEdge, type MemoryEdge } from '../support/edge.ts';
import { connectSocket, openSocket, until } from '../support/socket.ts';

/** The client used by GraphQL Playground and Apollo's legacy `WebSocketLink`. */
const { SubscriptionClient } = transport;

let edge: MemoryEdge;
const clients: InstanceType<typeof SubscriptionClient>[] = [];
beforeAll(async () => void (edge = await startMemoryEdge()));
afterAll(async () => {
  for (const client of clients) client.close();
  await edge.close();
});

function connect(options = {}): InstanceType<typeof SubscriptionClient> {
  const client = new SubscriptionClient(edge.socketUrl, options, WebSocket);
  clients.push(client);
  return client;
}

const changes = `subscription { changes(keyspace: "demo", key: "k") { __typename ... on EntryChanged { entry { key current { value } } } } }`;
const put = 'mutation($v: JSON!) { put(keyspace: "demo", key: "k", value: $v) { writeId } }';
const putOther = put.replace('"k"', '"other"');

/** Runs an operation and collects its results. */
function collect(
  client: InstanceType<typeof SubscriptionClient>,
  request: object,
  onNext: (result: { data?: unknown; errors?: unknown }) => void = () => {},
): { results: unknown[]; done: Promise<'complete'>; stop: () => void } {
  const results: unknown[] = [];
  const done = Promise.withResolvers<'complete'>();
  const { unsubscribe } = client.request(request).subscribe({
    next(result) {
      results.push(result);
      onNext(result);
    },
    error: (error) => done.reject(error),
    complete: () => done.resolve('complete'),
  });
  return { results, done: done.promise, stop: unsubscribe };
}

describe('a subscriptions-transport-ws client', () => {
  test('can query, write, subscribe and unsubscribe', async () => {
    const client = connect();
    // The socket is not open yet, so the client sends this without waiting for `connection_ack`.
    const write = collect(client, { query: putOther, variables: { v: { a: 1 } } });
    expect(await write.done).toBe('complete');
    expect(write.results).toMatchObject([{ data: { put: { writeId: expect.any(String) } } }]);

    const live = collect(client, { query: changes });
    await until(() => live.results.length === 1);
    await send(edge, put, { variables: { v: { seen: true } } });
    await until(() => live.results.length === 2);
    expect(live.results).toMatchObject([
      { data: { changes: { __typename: 'FeedBookmark' } } },
      { data: { changes: { entry: { current: { value: { seen: true } } } } } },
    ]);
    live.stop();
    await until(() => edge.memory.listeners() === 0);
    expect(await collect(client, { query: '{ __typename }' }).done).toBe('complete');
  });

  test('receives an operation’s error code and stays connected', async () => {
    const client = connect();
    const wrong = collect(client, { query: '{ nothing }' });
    expect(await wrong.done).toBe('complete');
    expect(wrong.results).toMatchObject([
      { errors: [{ extensions: { code: 'GRAPHQL_VALIDATION_FAILED' } }] },
    ]);
    const right = collect(client, { query: '{ __typename }' });
    await right.done;
    expect(right.results).toEqual([{ data: { __typename: 'Query' } }]);
  });
});

describe('the legacy graphql-ws subprotocol', () => {
  const older = { protocol: 'graphql-ws' };

  test('values round-trip verbatim', async () => {
    const socket = await connectSocket(edge, undefined, older);
    const query = put.replace('"k"', '"exact"').replace('writeId', 'entry { current { value } }');
    const value = '{"a":1.0,"b":9007199254740993}';
    socket.send(
      `{"id":"1","type":"start","payload":{"query":${JSON.stringify(query)},"variables":{"v":${value}}}}`,
    );
    const response = await socket.next();
    expect([response.type, response.id]).toEqual(['data', '1']);
    expect(response.text).toContain(`"value":${value}`);
    expect(await socket.next()).toMatchObject({ type: 'complete', id: '1' });
    await socket.close();
  });

  test('connection_terminate closes the socket and releases its subscriptions', async () => {
    const socket = await connectSocket(edge, undefined, older);
    socket.send({ id: '1', type: 'start', payload: { query: changes } });
    await socket.next();
    socket.send({ type: 'connection_terminate' });
    expect(await socket.closed).toBe(1000);
    await until(() => edge.memory.listeners() === 0);
  });

  test('protocol violations get the usual close codes', async () => {
    const uninitialized = await openSocket(edge, older);
    uninitialized.send({ id: '1', type: 'start', payload: { query: changes } });
    expect(await uninitialized.closed).toBe(4401);
    for (const message of ['nonsense', '{"type":"subscribe","id":"1","payload":{"query":"{a}"}}']) {
      const socket = await connectSocket(edge, undefined, older);
      socket.send(message);
      expect(await socket.closed).toBe(4400);
    }
  });

  test('the per-socket subscription limit applies', async () => {
    const limits = { ...defaultLimits, subscriptionsPerSocket: 1 };
    const small = await startMemoryEdge({ limits });
    const socket = await connectSocket(small, undefined, older);
    socket.send({ id: '1', type: 'start', payload: { query: changes } });
    expect(await socket.next()).toMatchObject({ type: 'data', id: '1' });
    socket.send({ id: '2', type: 'start', payload: { query: changes } });
    expect(await socket.next()).toMatchObject({
      type: 'data',
      id: '2',
      payload: { errors: [{ extensions: { code: 'LIMIT_EXCEEDED' } }] },
    });
    expect(await socket.next()).toMatchObject({ type: 'complete', id: '2' });
    await socket.close();
    await small.close();
  });

  test('sends a keep-alive every 12 s', async () => {
    const after: typeof systemClock.after = (ms, task) =>
      systemClock.after(ms === 12_000 ? 10 : ms, task);
    const quick = await startMemoryEdge({ clock: { ...systemClock, after } });
    const socket = await connectSocket(quick, undefined, older);
    expect([await socket.next(), await socket.next()]).toMatchObject([
      { type: 'ka' },
      { type: 'ka' },
    ]);
    await socket.close();
    await quick.close();
  });

  test('is not chosen if the client also offers the newer one', async () => {
    const socket = new WebSocket(edge.socketUrl, ['graphql-ws', 'graphql-transport-ws']);
    await new Promise((resolve) => socket.once('open', resolve));
    expect(socket.protocol).toBe('graphql-transport-ws');
    socket.close();
  });
});

describe('credentials and sessions', () => {
  const apiKeys = [
    { secretHash: hash('sha256', 'right'), tenant: 'demo', role: 'WRITER' as const },
  ];
  const authenticator = createAuthenticator({ clock: systemClock, apiKeys });
  const older = { protocol: 'graphql-ws' };

  test('a credential nested in `headers` is not mistaken for an anonymous caller', async () => {
    const anonymous = await startMemoryEdge();
    const socket = await openSocket(anonymous);
    socket.send({ type: 'connection_init', payload: { headers: { Authorization: 'Bearer no' } } });
    const reply = await socket.next().catch(() => socket.closed);
    await anonymous.close();
    expect(reply).toBe(4403);
  });

  test('the authorization parameter is case-insensitive', async () => {
    const strict = await startMemoryEdge({ mode: 'serve', authenticator });
    for (const name of ['authorization', 'Authorization', 'AUTHORIZATION']) {
      const socket = await connectSocket(strict, { [name]: 'Bearer right' }, older);
      await socket.close();
    }
    const rejected = await openSocket(strict, older);
    rejected.send({ type: 'connection_init', payload: { authorization: 'Bearer wrong' } });
    expect(await rejected.next()).toMatchObject({
      type: 'connection_error',
      payload: { message: expect.any(String), extensions: { code: 'UNAUTHENTICATED' } },
    });
    expect(await rejected.closed).toBe(4403);
    await strict.close();
  });

  test('operations sent during authentication wait and keep their order', async () => {
    const gate = Promise.withResolvers<undefined>();
    const slow: typeof authenticator = {
      ...authenticator,
      async authenticate(authorization) {
        await gate.promise;
        return authenticator.authenticate(authorization);
      },
    };
    const strict = await startMemoryEdge({ mode: 'serve', authenticator: slow });
    const socket = await openSocket(strict, older);
    socket.send({ type: 'connection_init', payload: { authorization: 'Bearer right' } });
    for (const id of ['1', '2'])
      socket.send({ id, type: 'start', payload: { query: '{ __typename }' } });
    setTimeout(() => gate.resolve(undefined), 100); // allows all three messages to arrive
    const messages = [];
    for (let count = 0; count < 5; count++) messages.push(await socket.next());
    expect(messages[0]?.type).toBe('connection_ack');
    expect(messages.filter(({ type }) => type === 'data').map(({ id }) => id)).toEqual(['1', '2']);
    await socket.close();
    await strict.close();
  });

  test('a result includes its session token', async () => {
    const socket = await connectSocket(edge, undefined, older);
    const query = '{ get(keyspace: "demo", key: "k") { session } }';
    socket.send({ id: '1', type: 'start', payload: { query, extensions: { session: '' } } });
    expect(await socket.next()).toMatchObject({
      payload: { extensions: { session: expect.any(String) } },
    });
    await socket.close();
  });
});
