import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { createClient } from 'graphql-ws';
import WebSocket from 'ws';
import { send } from '../support/edge.ts';
import { startRealEdge } from '../support/real-edge.ts';

let edge;
let other;
const clients = [];
beforeAll(async () => {
  edge = await startRealEdge({}, { shared: true });
  other = await edge.another();
});
afterAll(async () => {
  for (const client of clients) client.terminate();
  await edge.close();
});

/** Runs a mutation through the gateway that the subscribers are not connected to. */
async function mutate(field, headers = {}) {
  const { data, errors } = await send(other, `mutation { result: ${field} }`, { headers });
  expect(errors).toBeUndefined();
  return data.result;
}

/** Subscribes, and returns a function that waits for the next event other than a bookmark, or for the error. */
async function subscribe(field, connectionParams = {}) {
  const url = edge.socketUrl;
  const client = createClient({
    url,
    webSocketImpl: WebSocket,
    connectionParams,
    retryAttempts: 0,
  });
  clients.push(client);
  const query = `subscription { event: ${field} { __typename ... on EntryChanged { entry { key } } } }`;
  const results = client.iterate({ query });
  await results.next();
  return async function next() {
    const { data, errors } = await results.next().then(
      ({ value }) => value,
      (error) => ({ errors: error }),
    );
    if (errors) return errors[0]?.extensions.code ?? errors.code;
    const { __typename, entry } = data.event;
    return __typename === 'FeedBookmark' ? next() : (entry?.key ?? __typename);
  };
}

test('changes and conflicts follow a keyspace that another gateway drops and creates', async () => {
  const create = () => mutate('createKeyspace(input: { name: "again" }) { id }');
  const drop = () => mutate('dropKeyspace(name: "again")');
  await create();
  const changes = await subscribe('changes(keyspace: "again", consistency: QUORUM)');
  const conflicts = await subscribe('conflicts(keyspace: "again")');
  await drop();
  await create();
  for (const value of [1, 2])
    await mutate(`put(keyspace: "again", key: "new", value: ${value}) { writeId }`);
  for (const next of [changes, conflicts])
    expect([await next(), await next()]).toEqual(['FeedGap', 'new']);
  await drop();
  expect([await changes(), await conflicts()]).toEqual(Array(2).fill('KEYSPACE_NOT_FOUND'));
});

test('dropping a tenant ends its subscriptions', async () => {
  await mutate('createTenant(input: { name: "gone" }) { name }');
  const { secret } = await mutate('createApiKey(tenant: "gone", role: ADMIN) { secret }');
  const headers = { authorization: `Bearer ${secret}` };
  await mutate('createKeyspace(input: { name: "own" }) { id }', headers);
  const next = await subscribe('changes(keyspace: "own")', headers);
  await mutate('dropTenant(name: "gone")');
  // The socket's credential check and the feed race to report it.
  expect([4401, 4403, 'UNAUTHENTICATED', 'KEYSPACE_NOT_FOUND']).toContain(await next());
});
