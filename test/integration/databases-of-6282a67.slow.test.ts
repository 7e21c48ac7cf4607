import { afterAll, beforeAll, expect, test } from '@jest/globals';
import type { TestCluster } from '../support/cluster.ts';
import {
  savedClient,
  serveRestored,
  startRestored,
  type RestoredGateway,
} from '../support/restored-databases.ts';
import { eventually } from '../support/store.ts';

/**
 * Checks compatibility with database dumps made at commit 6282a67. See `test/fixtures/databases-of-6282a67/make.ts` to
 * regenerate them.
 */
const { client, answers } = savedClient;
let cluster: TestCluster;
let gateway: RestoredGateway;

beforeAll(async () => {
  cluster = await startRestored({ inPlace: true });
  gateway = await serveRestored(cluster.replicas);
}, 60_000);
afterAll(async () => {
  await gateway?.close();
  await cluster?.stop();
});

const ask = (query: string, secret?: string): Promise<string> => gateway.ask(query, secret);

test('every replica is UP immediately and the tenants are intact', async () => {
  const query = '{ cluster { replicas { state } } tenants { name } }';
  await eventually(async () => {
    const text = await ask(query, client.operatorKey);
    expect(text.match(/"state":"UP"/g)).toHaveLength(3);
    expect(text).toContain('{"name":"acme"}');
  });
});

test('existing API keys read every entry unchanged at every level', async () => {
  expect(Object.keys(answers)).toHaveLength(3);
  for (const [query, answer] of Object.entries(answers)) {
    expect(await ask(query)).toBe(answer);
    const atAll = query.replace('first: 1000', 'first: 1000, consistency: ALL');
    // One replica missed the fixture's last write, so wait for its hint to be delivered.
    await eventually(async () => expect(await ask(atAll)).toBe(answer), 30_000);
  }
});

test('compareAndSet works on existing LINEARIZABLE values', async () => {
  const cas = (expected: string) =>
    ask(
      `mutation { compareAndSet(keyspace: "carts", key: "elected", expect: { value: "${expected}" }, value: "third") { applied } }`,
    );
  expect(await cas('first')).toContain('"applied":false');
  expect(await cas('second')).toContain('"applied":true');
  const left =
    '{ get(keyspace: "carts", key: "chosen and left", consistency: LINEARIZABLE) { entry { current { exists } } } }';
  expect(await ask(left)).toContain('"exists":false');
});

test('existing contexts, session tokens, cursors and write IDs still work', async () => {
  const { context, session, writeId, rangeCursor, rangeSession } = client;
  const key = 'keyspace: "carts", key: "held by a client"';
  expect(
    await ask(
      `{ get(${key}, consistency: SESSION, session: "${session}") { entry { current { value } } } }`,
    ),
  ).toContain('"value":"seen"');
  expect(await ask(`mutation { resolveWrite(${key}, writeId: "${writeId}") }`)).toContain(
    'APPLIED',
  );
  expect(
    await ask(
      `{ range(keyspace: "carts", first: 1, after: "${rangeCursor}", session: "${rangeSession}") { nodes { key } } }`,
    ),
  ).toContain('"key":"expires late"');
  const put = `mutation { put(${key}, value: "replaced", context: "${context}") { entry { current { inConflict value } } } }`;
  expect(await ask(put)).toContain('{"inConflict":false,"value":"replaced"}');
  const again =
    'mutation { put(keyspace: "carts", key: "once", value: 1, idempotencyKey: "only once") { entry { current { inConflict } } } }';
  expect(await ask(again)).toContain('"inConflict":false');
});

test('a subscription resumes from its cursor, with a gap only if the log was trimmed', async () => {
  const text = await gateway.told(client.feedCursor, 'missed by replica-3');
  expect(text).not.toContain('FeedGap');
  await gateway.told(client.feedCursorBeforeTrimming, 'FeedGap');
});

test.each(['carts', 'newest', 'ordered'])(
  'the existing keyspace %s can be indexed',
  async (name) => {
    const keyspace = `keyspace: "${name}"`;
    const input = '{ name: "byPrice", fields: ["/price"] }';
    await ask(`mutation { createIndex(${keyspace}, input: ${input}) { name } }`, client.admin);
    const nodes = async (query: string) =>
      JSON.parse(await ask(`{ page: ${query} }`)).data.page.nodes;
    const all = await nodes(
      `range(${keyspace}, first: 1000) { nodes { key current { siblings { value } } } }`,
    );
    const expected = all.filter(({ current }) =>
      current.siblings.some(({ value }) => value?.price === 1.1),
    );
    expect(expected.length).toBeGreaterThan(0);
    const find = `find(${keyspace}, index: "byPrice", equal: [1.1], first: 1000, consistency: ALL) { nodes { key } }`;
    await eventually(
      async () => expect(await nodes(find)).toEqual(expected.map(({ key }) => ({ key }))),
      30_000,
    );
  },
);
