import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { rmSync } from 'node:fs';
import { afterAll, afterEach, beforeAll, describe, expect, test } from '@jest/globals';
import express from 'express';
import { loadLocalReplicas } from '../../src/app/local-cluster/data-directory.ts';
import { GraphQLError, StoreError, createQuorate } from '../../src/app/server/server.ts';
import { makeDataDirectory } from '../support/data-directory.ts';
import { addresses } from '../support/edge.ts';
import { processesIn } from '../support/process.ts';
import { connectSocket } from '../support/socket.ts';
import { mount } from './mounts.ts';
import * as shop from './shop.ts';
import { generousTimeouts as timeouts } from '../support/timeouts.ts';

const directory = makeDataDirectory('quorate-library-');
let quorate;
beforeAll(async () => {
  quorate = await createQuorate({ embedded: { replicas: 1, directory }, timeouts, ...shop });
}, 180_000);
afterAll(async () => {
  await quorate?.close();
  rmSync(directory, { recursive: true, force: true });
});

const others = [];
afterEach(() => Promise.all(others.splice(0).map((other) => other.close())));

/** Starts another instance with production defaults, over the first one's database. */
async function connect(settings = {}) {
  const other = await createQuorate({
    replicas: loadLocalReplicas(directory),
    signingKeys: ['k'.repeat(32)],
    auth: { anonymousTenant: 'demo' },
    logLevel: 'silent',
    timeouts,
    ...settings,
  });
  others.push(other);
  return other;
}

const json = (body, headers = {}) => ({
  method: 'POST',
  headers: { 'content-type': 'application/json', ...headers },
  body: typeof body === 'string' ? body : JSON.stringify(body),
});
const send = ({ yoga }, query, headers) =>
  yoga.fetch('http://localhost/graphql', json({ query }, headers));
const ask = async (...args) => JSON.parse(await (await send(...args)).text());
const watch = (key) =>
  `subscription { changes(keyspace: "demo", key: "${key}") { __typename ... on EntryChanged { entry { current { value } } } } }`;
const exact = '[9007199254740993,0.1234567890123456789012]';

describe.each(['node:http', 'Express', 'Fastify', 'Fetch'])('mounted in %s', (name) => {
  let edge;
  let post;
  beforeAll(async () => {
    edge = name === 'Fetch' ? undefined : await mount(name, quorate);
    post = (init) =>
      edge ? fetch(edge.url, init) : quorate.yoga.fetch(new Request('http://app/graphql', init));
  });
  afterAll(() => edge?.close());

  test('a query reads what the store wrote, and plugins run', async () => {
    await quorate.store.put({ keyspace: 'demo', key: name, value: { name } });
    const query = `{ get(keyspace: "demo", key: "${name}") { entry { current { value } } } }`;
    const response = await post(json({ query }));
    expect((await response.json()).data.get.entry.current.value).toEqual({ name });
    expect(response.headers.get('x-plugin')).toBe('present');
  });

  test('numbers stay exact', async () => {
    const query = `mutation ($v: JSON!) { put(keyspace: "demo", key: "n/${name}", value: $v) { entry { current { value } } } }`;
    const response = await post(
      json(`{"query":${JSON.stringify(query)},"variables":{"v":${exact}}}`),
    );
    expect(await response.text()).toContain(`"value":${exact}`);
  });

  test('a custom mutation writes', async () => {
    const response = await post(json({ query: `mutation { checkout(cart: "${name}") }` }));
    expect((await response.json()).data).toEqual({ checkout: `order/${name}` });
    const { entry } = await quorate.store.get({ keyspace: 'demo', key: `order/${name}` });
    expect(entry.value).toEqual({ cart: name });
  });

  test('server-sent events are streamed', async () => {
    const key = `sse/${name}`;
    const response = await post(json({ query: watch(key) }, { accept: 'text/event-stream' }));
    const reader = response.body.getReader();
    let text = '';
    const readUntil = async (expected) => {
      while (!text.includes(expected)) text += Buffer.from((await reader.read()).value).toString();
    };
    await readUntil('FeedBookmark');
    await quorate.store.put({ keyspace: 'demo', key, value: 'streamed' });
    await readUntil('streamed');
    expect(text).toContain('event: next\ndata: {"data":{"changes":{"__typename":"EntryChanged"');
    await reader.cancel();
  });

  if (name === 'Fetch') return;

  test('WebSocket serves subscriptions and custom fields', async () => {
    const socket = await connectSocket(edge);
    socket.send({ type: 'subscribe', id: '1', payload: { query: watch(`order/ws/${name}`) } });
    expect((await socket.next()).text).toContain('FeedBookmark');
    const query = `mutation { checkout(cart: "ws/${name}") }`;
    socket.send({ type: 'subscribe', id: '2', payload: { query } });
    const messages = [await socket.next(), await socket.next(), await socket.next()];
    const { changes } = messages.find(({ id }) => id === '1').payload.data;
    expect(changes.entry.current.value).toEqual({ cart: `ws/${name}` });
    await socket.close();
  });

  test('a browser gets GraphiQL and its assets', async () => {
    const response = await fetch(edge.url, { headers: { accept: 'text/html' } });
    const assets = [
      ...(await response.text()).matchAll(/<(?:script|link) [^>]*(?:src|href)="(?!data:)([^"]+)"/g),
    ];
    expect(assets).not.toEqual([]);
    for (const [, path] of assets) {
      const url = new URL(path, edge.url);
      expect(url.origin).toBe(edge.origin);
      const asset = await fetch(url);
      await asset.arrayBuffer();
      expect([path, asset.status]).toEqual([path, 200]);
    }
  });
});

test('a body that express.json() has read is refused, and nothing is written', async () => {
  const { yoga } = await connect(shop);
  const server = express().use(express.json(), yoga).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const query = 'mutation { checkout(cart: "parsed") }';
  const response = await fetch(addresses(server.address().port).url, json({ query }));
  server.close();
  server.closeAllConnections();
  expect(response.status).toBe(500);
  const { entry } = await quorate.store.get({ keyspace: 'demo', key: 'order/parsed' });
  expect(entry.exists).toBe(false);
});

test('Express serves /app/graphql beside /graphql', async () => {
  const { yoga } = await connect(shop);
  const server = express().use(['/graphql', '/app/graphql'], yoga).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const dataAt = async (path) => {
    const url = `http://127.0.0.1:${server.address().port}${path}?query={_models{version}}`;
    return (await (await fetch(url)).json()).data;
  };
  const results = [await dataAt('/graphql'), await dataAt('/app/graphql')];
  server.close();
  server.closeAllConnections();
  expect(results).toEqual([undefined, { _models: { version: 0 } }]);
});

describe('a second instance', () => {
  const secretHash = createHash('sha256').update('secret').digest('hex');
  const apiKeys = [{ tenant: 'demo', role: 'READER', secretHash }];

  test('has production defaults, and its own schema, metrics and lifetime', async () => {
    const other = await connect({ auth: { apiKeys } });
    expect(other.isReady()).toBe(true);
    expect((await send(other, '{ __typename }')).status).toBe(401);
    const authorization = 'Bearer secret';
    const { errors } = await ask(other, 'mutation { checkout(cart: "c") }', { authorization });
    expect(errors[0].message).toContain('Cannot query field "checkout"');
    await quorate.store.get({ keyspace: 'demo', key: 'k' });
    const cost = /^quorate_tenant_cost\w*\{tenant="demo"\}/m;
    expect(await quorate.metrics()).toMatch(cost);
    expect(await other.metrics()).not.toMatch(cost);
    await other.close();
    expect((await ask(quorate, '{ __typename }')).data).toEqual({ __typename: 'Query' });
  });

  test('needs storeFor or the tenant option, unless exactly one tenant is configured', async () => {
    const keyspaces = ['a', 'b'].map((tenant) => ({ tenant, name: 'own' }));
    const key = { keyspace: 'own', key: 'k' };
    const both = await connect({ auth: {}, keyspaces });
    expect(() => both.store).toThrow('found 2 (a, b). Call storeFor(tenant), or set the "tenant"');
    await both.storeFor('b').put({ ...key, value: 'of b' });
    expect((await both.storeFor('a').get(key)).entry.exists).toBe(false);
    await expect(both.storeFor('c').get(key)).rejects.toThrow(StoreError);
    const chosen = await connect({ auth: {}, keyspaces, tenant: 'b' });
    expect((await chosen.store.get(key)).entry.value).toBe('of b');
    const none = await connect({ auth: {} });
    expect(() => none.store).toThrow('found none');
  });

  test('publishes the exported GraphQLError, and masks other errors', async () => {
    const other = await connect({
      typeDefs: 'extend type Query { fail(isPublic: Boolean!): Int @access(role: READER) }',
      resolvers: {
        Query: {
          fail(_source, { isPublic }) {
            throw new (isPublic ? GraphQLError : Error)('Out of stock.');
          },
        },
      },
    });
    expect((await ask(other, '{ fail(isPublic: true) }')).errors[0].message).toBe('Out of stock.');
    const masked = await ask(other, '{ fail(isPublic: false) }');
    expect(masked.errors[0].extensions.errorId).toEqual(expect.any(String));
    expect(JSON.stringify(masked)).not.toContain('stock');
  });

  test('cannot use the same directory, and leaves its databases running', async () => {
    await expect(createQuorate({ embedded: { directory } })).rejects.toThrow(
      /is in use by a running Quorate.*another directory with embedded.directory/,
    );
    await quorate.store.put({ keyspace: 'demo', key: 'alive', value: 1 });
  });
});

describe('close', () => {
  /** Connects an instance with a mutation that waits for `finish`, and then writes with the instance's own store. */
  async function connectSlow(settings) {
    const [started, finish] = [Promise.withResolvers(), Promise.withResolvers()];
    const other = await connect({
      typeDefs: 'extend type Mutation { slow: Boolean @access(role: WRITER) }',
      resolvers: {
        Mutation: {
          async slow() {
            started.resolve();
            await finish.promise;
            return (await other.store.put({ keyspace: 'demo', key: 'slow', value: 1 })).entry
              .exists;
          },
        },
      },
      ...settings,
    });
    const edge = await mount('node:http', other);
    others.push(edge);
    const response = fetch(edge.url, json({ query: 'mutation { slow }' }));
    await started.promise;
    return { other, edge, response, finish: finish.resolve };
  }

  test('ends streams, rejects new requests, and finishes the one in flight', async () => {
    const { other, edge, response, finish } = await connectSlow({ shutdown: { withinMs: 90_000 } });
    const socket = await connectSocket(edge);
    const feed = other.store.changes({ keyspace: 'demo', key: 'quiet' });
    expect((await feed.next()).value.__typename).toBe('FeedBookmark');
    const next = feed.next();
    let isClosed = false;
    const closing = other.close();
    void closing.then(() => (isClosed = true));
    expect(other.isReady()).toBe(false);
    expect(other.close()).toBe(closing);
    expect(await socket.closed).toBe(1012);
    expect((await next).done).toBe(true);
    expect((await send(other, '{ __typename }')).status).toBe(503);
    expect(isClosed).toBe(false);
    finish();
    expect((await (await response).json()).data).toEqual({ slow: true });
    await closing;
  });

  test('abandons a request that outlasts shutdown.withinMs', async () => {
    const { other, response } = await connectSlow({ shutdown: { withinMs: 30 } });
    const outcome = response.then(
      ({ status }) => status,
      () => 'disconnected',
    );
    await other.close();
    expect(await outcome).toBe('disconnected');
  });

  test('finishes store calls in flight, and rejects later ones', async () => {
    const other = await connect();
    const items = Array.from({ length: 200 }, (_, index) => ({ key: `many/${index}`, value: 1 }));
    const writing = other.store.putMany({ keyspace: 'demo', items, timeoutMs: 30_000 });
    await other.close();
    expect((await writing).results.filter(({ error }) => error)).toEqual([]);
    await expect(other.store.get({ keyspace: 'demo', key: 'k' })).rejects.toMatchObject({
      message: expect.stringContaining('is closed'),
      retryable: false,
    });
  });

  test('stops the databases, and keeps a given directory for the next start', async () => {
    await quorate.store.put({ keyspace: 'demo', key: 'kept', value: 1 });
    expect(processesIn(directory)).not.toEqual([]);
    await quorate.close();
    expect(processesIn(directory)).toEqual([]);
    quorate = await createQuorate({ embedded: { directory }, timeouts });
    expect((await quorate.store.get({ keyspace: 'demo', key: 'kept' })).entry.value).toBe(1);
  });
});
