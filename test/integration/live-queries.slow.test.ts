import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { createClient } from 'graphql-ws';
import WebSocket from 'ws';
import { featureLevels } from '../../src/replication/replica/gateway-level.ts';
import { send } from '../support/edge.ts';
import { startRealEdge } from '../support/real-edge.ts';

let edge;
let other;
let client;
beforeAll(async () => {
  edge = await startRealEdge({}, { shared: true });
  other = await edge.another();
  client = createClient({ url: edge.socketUrl, webSocketImpl: WebSocket, retryAttempts: 0 });
  await mutate('createKeyspace(input: { name: "tasks" }) { id }');
});
afterAll(async () => {
  client.terminate();
  await edge.close();
});

/** Runs a mutation through the gateway that the subscribers are not connected to. */
async function mutate(field) {
  const { data, errors } = await send(other, `mutation { result: ${field} }`);
  expect(errors).toBeUndefined();
  return data.result;
}

const put = (key, value, more = '') =>
  mutate(
    `put(keyspace: "tasks", key: "${key}", value: ${value}, overwrite: true, consistency: ALL ${more}) { writeId }`,
  );

/** `next` returns `+key`, `-key`, a gap's reason, another event's type, or an error's message. */
function subscribe(args) {
  const query = `subscription { event: changes(keyspace: "tasks", consistency: ALL, ${args}) { __typename
    ... on EntryChanged { cursor entry { key } } ... on EntryLeft { cursor key } ... on FeedBookmark { cursor }
    ... on FeedGap { reason } } }`;
  const results = client.iterate({ query });
  const stream = {
    cursor: undefined,
    close: () => results.return(),
    take: async (count) => (count === 0 ? [] : [await next(), ...(await stream.take(count - 1))]),
  };
  async function next() {
    const { data, errors } = await results.next().then(
      ({ value }) => value,
      (error) => ({ errors: error }),
    );
    if (errors) return errors[0].message;
    const { __typename, cursor, entry, key, reason } = data.event;
    stream.cursor = cursor;
    return entry ? `+${entry.key}` : key ? `-${key}` : (reason ?? __typename);
  }
  return stream;
}

test('a live query sends a snapshot, follows changes, resumes, and ends with its index', async () => {
  await put('a', '{ owner: "ada", due: 2 }');
  await put('b', '{ owner: "ada", due: 1 }');
  await put('late', '{ owner: "ada", due: 10 }');
  const input = '{ name: "byOwner", fields: ["/owner", "/due"] }';
  const index = await mutate(`createIndex(keyspace: "tasks", input: ${input}) { state }`);
  expect(index.state).toBe('READY');
  const selection = 'index: "byOwner", equal: ["ada"], toValue: 10';
  const first = subscribe(`${selection}, snapshot: true`);
  expect(await first.take(4)).toEqual(['FeedBookmark', '+b', '+a', 'FeedBookmark']);
  await put('a', '{ owner: "bob", due: 2 }');
  expect(await first.take(1)).toEqual(['-a']);
  await put('brief', '{ owner: "ada", due: 3 }', 'ttlSeconds: 3');
  expect(await first.take(2)).toEqual(['+brief', '-brief']);
  // Unlike the cursor of the expiry itself, a later one does not resume with a gap.
  await put('c', '{ owner: "ada", due: 4 }');
  expect(await first.take(1)).toEqual(['+c']);
  await first.close();

  await mutate('delete(keyspace: "tasks", key: "b", consistency: ALL) { writeId }');
  const resumed = subscribe(`${selection}, after: "${first.cursor}"`);
  expect(await resumed.take(1)).toEqual(['FeedBookmark']);
  const nextOfNote = async () => {
    const [event] = await resumed.take(1);
    // The cursor may precede the replicas' reports of the expiry.
    return event === '-brief' ? nextOfNote() : event;
  };
  expect(await nextOfNote()).toBe('-b');
  await mutate('dropIndex(keyspace: "tasks", name: "byOwner")');
  expect(await nextOfNote()).toBe('Index "byOwner" of keyspace "tasks" was dropped.');
});

test('a list of keys sends a snapshot and resumes', async () => {
  await put('k1', 1);
  const first = subscribe('keys: ["k3", "k1"], snapshot: true');
  expect(await first.take(4)).toEqual(['FeedBookmark', '+k1', '+k3', 'FeedBookmark']);
  await first.close();
  for (const key of ['k2', 'k3']) await put(key, 2);
  const resumed = subscribe(`keys: ["k1", "k3"], after: "${first.cursor}"`);
  expect(await resumed.take(2)).toEqual(['FeedBookmark', '+k3']);
  for (const key of ['k2', 'k1']) await put(key, 3);
  expect(await resumed.take(1)).toEqual(['+k1']);
});

test('a live query finds an expiring sibling in the index, once older gateways are locked out', async () => {
  const { cluster } = edge;
  for (const { id } of cluster.replicas)
    await cluster.query(id, 'update replica set min_gateway_level = $1', [featureLevels.decodings]);
  other = await edge.another();
  await mutate(
    'createIndex(keyspace: "tasks", input: { name: "byTeam", fields: ["/team"] }) { state }',
  );
  await put('shared', '{ team: "red" }');
  await mutate(
    'put(keyspace: "tasks", key: "shared", value: { team: "blue" }, ttlSeconds: 6, consistency: ALL) { writeId }',
  );
  const copies = await cluster.query(
    'replica-1',
    `select from index_entries where position like '%!~%'`,
  );
  expect(copies).toHaveLength(2);
  const blue = subscribe('index: "byTeam", equal: ["blue"]');
  expect(await blue.take(2)).toEqual(['FeedBookmark', '-shared']);
});
