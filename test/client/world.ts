import { jest } from '@jest/globals';
import { connect } from '../../packages/client/src/connect.ts';
import { renderHook } from '../support/react.ts';
import { createFakeGateway } from './fake-gateway.ts';
import { createFakeNetwork, tokenOf } from './fake-network.ts';

/** The keyspaces available to tests. */
export const keyspaces = {
  siblings: {},
  merge: { conflicts: 'MERGE' },
  newest: { conflicts: 'LAST_WRITE_WINS' },
  leader: { replication: 'LEADER' },
  strict: { replication: 'LEADER', strictContext: true },
  leaderMerge: { replication: 'LEADER', conflicts: 'MERGE' },
  strictMerge: { replication: 'LEADER', conflicts: 'MERGE', strictContext: true },
};

/** Advances virtual time. */
export const pass = (ms = 1_000) => jest.advanceTimersByTimeAsync(ms);

/** Advances virtual time until a promise settles. */
export async function finish<T>(promise: Promise<T>): Promise<T> {
  let isSettled = false;
  const settle = () => (isSettled = true);
  promise.then(settle, settle);
  for (let stepMs = 0; !isSettled; stepMs = stepMs * 2 + 1) {
    if (stepMs > 1_000_000) throw new Error('The promise did not settle in virtual time.');
    await pass(stepMs);
  }
  return promise;
}

/** A gateway, a network and clients under virtual time, with the users Ann and Bob. Ann is signed in. */
export async function createWorld(names: readonly string[], seed = 1, serverCode?) {
  jest.useFakeTimers({
    doNotFake: ['queueMicrotask', 'nextTick', 'setImmediate'],
    now: 1_800_000_000_000,
  });
  let state = seed;
  const random = jest
    .spyOn(Math, 'random')
    .mockImplementation(() => (state = (state * 48_271) % 2_147_483_647) / 2_147_483_647);
  const gateway = createFakeGateway(serverCode);
  const network = createFakeNetwork(gateway);
  const originals = { fetch, WebSocket };
  Object.assign(globalThis, { fetch: network.fetch, WebSocket: network.WebSocket });
  const cleanups = [];
  const run = (tenant, query, variables?) => finish(gateway.run(tenant, query, variables));
  const world = {
    gateway,
    network,
    run,
    token: tokenOf('ann'),
    create: (name, tenant = 'ann') =>
      run(
        tenant,
        'mutation ($input: CreateKeyspaceInput!) { createKeyspace(input: $input) { name } }',
        {
          input: { name, ...keyspaces[name] },
        },
      ),
    createIndex: (keyspace, name, fields, tenant = 'ann') =>
      run(
        tenant,
        'mutation ($keyspace: String!, $input: IndexInput!) { createIndex(keyspace: $keyspace, input: $input) { state } }',
        { keyspace, input: { name, fields } },
      ),
    connect(options = {}) {
      const client = connect('http://gateway.test/graphql', {
        credential: () => world.token,
        ...options,
      });
      cleanups.push(() => client.stop());
      return client;
    },
    show(client, hook) {
      const page = renderHook(client, hook);
      cleanups.push(page.close);
      return page;
    },
    /** Mounts a hook, and waits until it has read and its feed is live. */
    async open(client, hook) {
      const page = world.show(client, hook);
      await pass(200);
      return page;
    },
    stored: async (keyspace, key, tenant = 'ann') =>
      (await finish(gateway.entry(tenant, keyspace, key))).current,
    versions: async (keyspace, key, tenant = 'ann') =>
      (await world.stored(keyspace, key, tenant)).siblings.map(({ value }) => value).toSorted(),
    /** Overwrites the key as another client. */
    put: (keyspace, key, value, { tenant = 'ann', ttl = undefined } = {}) =>
      run(
        tenant,
        `mutation ($keyspace: String!, $key: String!, $value: JSON!, $ttl: Int) {
          put(keyspace: $keyspace, key: $key, value: $value, ttlSeconds: $ttl, overwrite: true) { writeId } }`,
        { keyspace, key, value, ttl },
      ),
    update: (keyspace, key, changes, tenant = 'ann') =>
      run(
        tenant,
        `mutation ($keyspace: String!, $key: String!, $changes: [DocumentChange!]!) {
          update(keyspace: $keyspace, key: $key, changes: $changes) { writeId } }`,
        { keyspace, key, changes },
      ),
    delete: (keyspace, key, tenant = 'ann') =>
      run(
        tenant,
        'mutation ($keyspace: String!, $key: String!) { delete(keyspace: $keyspace, key: $key) { writeId } }',
        { keyspace, key },
      ),
    async close() {
      for (const cleanup of cleanups.reverse()) cleanup();
      await pass(0);
      jest.clearAllTimers();
      jest.useRealTimers();
      random.mockRestore();
      Object.assign(globalThis, originals);
    },
  };
  for (const tenant of ['ann', 'bob']) for (const name of names) await world.create(name, tenant);
  return world;
}
