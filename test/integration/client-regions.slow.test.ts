import { hash } from 'node:crypto';
import { gql } from '@apollo/client';
import { afterAll, afterEach, beforeAll, expect, test } from '@jest/globals';
import { connect } from '../../packages/client/src/connect.ts';
import { find } from '../../packages/client/src/quorate-link.ts';
import { useCounter, useEntry, useFind, useRange } from '../../packages/client/src/react.ts';
import { send } from '../support/edge.ts';
import { renderHook } from '../support/react.ts';
import { startRegionCluster } from '../support/region-cluster.ts';
import { eventually } from '../support/store.ts';

const adminKey = 'the-admin-key-of-the-client-region-test';
const local = { consistency: 'LOCAL_QUORUM' };
const sdl = `
  type Task @model(defaultReadLevel: LOCAL_QUORUM, defaultWriteLevel: LOCAL_QUORUM) { id: ID! text: String }
  type Note @model(defaultMaxStalenessMs: 3600000) { id: ID! text: String }`;
const originals = { fetch, WebSocket };
const gateways = {};
const browsers = new Map();
const cleanups = [];
let cluster;

const until = (check) => eventually(async () => check(), 15_000);
const keysOf = ({ entries }) => entries.map(({ key }) => key);

async function ask(region, query, variables = {}) {
  const headers = { authorization: `Bearer ${adminKey}` };
  const reply = await send(gateways[region], query, { variables, headers });
  if (reply.errors) throw new Error(`${query}: ${reply.text}`);
  return reply.data;
}

const put = (region, keyspace, key, level) =>
  ask(
    region,
    `mutation { put(keyspace: "${keyspace}", key: "${key}", value: { tag: "t" }, consistency: ${level}) { writeId } }`,
  );

/** Creates a client whose one address leads to the gateway of the region that it is in. */
function openBrowser(region) {
  const host = `browser-${browsers.size}.test`;
  const client = connect(`http://${host}/graphql`, {
    credential: adminKey,
    retry: { maxAttempts: 1 },
  });
  cleanups.push(() => client.stop());
  const browser = {
    client,
    region,
    sockets: [],
    requests: [],
    moveTo(next) {
      browser.region = next;
      for (const socket of browser.sockets.splice(0)) socket.close();
    },
    show(hook) {
      const page = renderHook(client, hook);
      cleanups.push(page.close);
      return page;
    },
    observe(observable) {
      const results = [];
      const subscription = observable.subscribe((result) => results.push(result));
      cleanups.push(() => subscription.unsubscribe());
      return results;
    },
    watch(field, args = '') {
      const query = gql(`{ list: ${field}${args} { nodes { id } } }`);
      const results = browser.observe(client.watchQuery({ query }));
      return () => results.at(-1)?.data?.list.nodes.map(({ id }) => id);
    },
  };
  browsers.set(host, browser);
  return browser;
}

function routeBrowsers() {
  globalThis.fetch = (url, init) => {
    const browser = browsers.get(new URL(url).host);
    browser?.requests.push(JSON.parse(init.body));
    return originals.fetch(browser ? gateways[browser.region].url : url, init);
  };
  globalThis.WebSocket = class extends originals.WebSocket {
    constructor(url, protocol) {
      const browser = browsers.get(new URL(url).host);
      super(gateways[browser.region].socketUrl, protocol);
      browser.sockets.push(this);
    }
  };
}

beforeAll(async () => {
  const apiKeys = [{ secretHash: hash('sha256', adminKey), tenant: 'shop', role: 'ADMIN' }];
  cluster = await startRegionCluster({ roundTripMs: 10, config: { auth: { apiKeys } } });
  for (const region of ['eu', 'us']) gateways[region] = await cluster.serve(region);
  const inputs = [
    'name: "plain"',
    'name: "merged", conflicts: MERGE',
    'name: "cached", defaultMaxStalenessMs: 3600000',
  ];
  await Promise.all([
    ...inputs.map((input) =>
      ask('eu', `mutation { createKeyspace(input: { ${input} }) { name } }`),
    ),
    ask('eu', 'mutation ($sdl: String!) { pushSchema(sdl: $sdl) { version } }', { sdl }),
  ]);
  const index = 'input: { name: "byTag", fields: ["/tag"] }';
  await ask('eu', `mutation { createIndex(keyspace: "cached", ${index}) { state } }`);
  const everything = `{ tasks { __typename } notes(maxStalenessMs: 0) { __typename }
    plain: range(keyspace: "plain") { __typename } merged: range(keyspace: "merged") { __typename }
    find(keyspace: "cached", index: "byTag", consistency: ALL) { __typename } }`;
  for (const region of ['eu', 'us']) await until(() => ask(region, everything));
  routeBrowsers();
}, 120_000);

afterEach(() => {
  for (const cleanup of cleanups.splice(0).reverse()) cleanup();
  cluster.heal();
});

afterAll(async () => {
  Object.assign(globalThis, originals);
  await cluster?.stop();
});

test('live lists catch up after a first read from memory', async () => {
  const { client, show, watch } = openBrowser('eu');
  const bounded = { maxStalenessMs: 3_600_000 };
  const createNote = (id) =>
    ask('us', `mutation { createNote(input: { id: "${id}" }, consistency: ALL) { id } }`);
  await Promise.all([put('us', 'cached', 'a', 'ALL'), createNote('a')]);
  const findAll = () => find(client, 'cached', { index: 'byTag', ...bounded });
  const notes = () => ask('eu', '{ notes { nodes { id } } }');
  await Promise.all([findAll(), notes()]);
  await Promise.all([put('us', 'cached', 'b', 'ALL'), createNote('b')]);
  const stale = await findAll();
  expect(keysOf(stale)).toEqual(['a']);
  expect(stale.receipt).toMatchObject({ region: 'eu', answered: 0 });
  expect(stale.receipt.stalenessMs).toBeGreaterThan(0);
  expect((await notes()).notes.nodes).toEqual([{ id: 'a' }]);

  const page = show(() => useFind('cached', { index: 'byTag', ...bounded }));
  await until(() => expect(keysOf(page.now)).toEqual(['a', 'b']));
  expect(page.now.receipt.answered).toBeGreaterThan(0);
  const first = watch('notes', '(first: 50)');
  await until(() => expect(first()).toEqual(['a', 'b']));
  // This list joins a subscription that is already live, and its page comes from memory.
  const second = watch('notes');
  await until(() => expect(second()).toEqual(['a', 'b']));
}, 40_000);

test('hooks and typed lists work at LOCAL_QUORUM while their region is cut off', async () => {
  const [writer, reader] = [openBrowser('eu'), openBrowser('eu')];
  cluster.cut();
  const page = writer.show(() => ({
    entry: useEntry('plain', 'cut/a', local),
    counter: useCounter('merged', 'count', local),
  }));
  const list = reader.show(() => useRange('plain', { prefix: 'cut/', ...local }));
  const tasks = reader.watch('tasks');
  const { entry, counter } = page.now;
  const writes = [entry.set((old = 0) => old + 1, local), counter.increment(2, local)];
  expect(await Promise.all(writes)).toEqual([true, true]);
  // Without @generated, the client chooses a new record's ID, which needs every region. Here the gateway chooses it.
  await ask('eu', 'mutation { createTask(input: {}) { id } }');
  await until(() => expect(list.now.entries).toMatchObject([{ key: 'cut/a', value: 1 }]));
  await until(() => expect(tasks()).toHaveLength(1));

  // Keyspace "plain" defaults to QUORUM, which no request may have waited for.
  const levels = [...writer.requests, ...reader.requests]
    .filter(({ operationName }) => /^Quorate(Entr|Level|Range|Put)/.test(operationName))
    .map(({ operationName, variables }) => `${operationName} ${variables.consistency}`);
  for (const { extensions } of reader.requests)
    for (const { level } of extensions?.quorate?.read ?? []) levels.push(level);
  expect(levels.filter((line) => !line.endsWith('LOCAL_QUORUM'))).toEqual([]);
  await expect(
    ask('eu', '{ range(keyspace: "plain", timeoutMs: 200) { __typename } }'),
  ).rejects.toThrow(/READ_TIMEOUT|QUORUM_UNAVAILABLE/);
}, 40_000);

test('a client that moves keeps its session and its subscriptions, or gets a retryable error', async () => {
  const levels = ['SESSION', 'CAUSAL'];
  const { client, moveTo, observe, show } = openBrowser('eu');
  const feedAt = (level) => {
    const query =
      gql(`subscription { changes(keyspace: "plain", prefix: "move/", consistency: ${level}) {
      ... on EntryChanged { entry { key } } } }`);
    const results = observe(client.subscribe({ query, fetchPolicy: 'no-cache' }));
    return () =>
      results.map(({ data, error }) => error ?? data.changes.entry?.key ?? data.changes.__typename);
  };
  const feeds = ['ONE', 'LOCAL_QUORUM'].map(feedAt);
  const page = show(() => useEntry('plain', 'move/SESSION', { consistency: 'SESSION' }));
  const read = async (level) => {
    const query =
      gql(`{ get(keyspace: "plain", key: "move/${level}", consistency: ${level}, timeoutMs: 500) {
      entry { current { value } } } }`);
    return (await client.query({ query, fetchPolicy: 'no-cache' })).data.get.entry.current.value;
  };
  await until(() =>
    expect(feeds.map((feed) => feed()[0])).toEqual(['FeedBookmark', 'FeedBookmark']),
  );
  cluster.cut();
  expect(await page.now.set('mine', { consistency: 'SESSION' })).toBe(true);
  await client.mutate({
    mutation: gql`
      mutation {
        put(keyspace: "plain", key: "move/CAUSAL", value: "mine", consistency: CAUSAL) {
          writeId
        }
      }
    `,
  });
  await until(() => expect(page.now).toMatchObject({ value: 'mine', isPending: false }));
  const rendersBefore = page.seen.length;
  await put('us', 'plain', 'move/missed', 'LOCAL_QUORUM');

  moveTo('us');
  const weak =
    '{ get(keyspace: "plain", key: "move/SESSION", consistency: ONE) { entry { current { exists } } } }';
  expect((await ask('us', weak)).get.entry.current.exists).toBe(false);
  for (const level of levels) {
    const { errors } = await read(level).catch((error) => error);
    expect(errors[0].extensions).toMatchObject({
      code: expect.stringMatching(/SESSION_UNSATISFIED|READ_TIMEOUT|QUORUM_UNAVAILABLE/),
      retryable: true,
    });
  }
  for (const feed of feeds)
    await until(() => expect(feed().join()).toMatch(/move\/missed|FeedGap/));

  cluster.heal();
  for (const level of levels) expect(await until(() => read(level))).toBe('mine');
  for (const feed of feeds) await until(() => expect(feed()).toContain('move/CAUSAL'));
  expect(feeds.flatMap((feed) => feed()).filter((line) => typeof line !== 'string')).toEqual([]);
  expect(await page.now.refetch()).toBe(true);
  expect(new Set(page.seen.slice(rendersBefore - 1).map(({ value }) => value))).toEqual(
    new Set(['mine']),
  );
}, 40_000);
