import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { startGateway } from '../../src/app/assembly/gateway.ts';
import { checkConfig } from '../../src/base/config/config.ts';
import { silentLog } from '../../src/base/runtime/log.ts';
import { startTestCluster } from '../support/cluster.ts';
import { addresses, send } from '../support/edge.ts';
import { connectSocket } from '../support/socket.ts';
import { eventually, pause } from '../support/store.ts';
import { generousTimeouts } from '../support/timeouts.ts';

const name = (nth) => `k${String(nth).padStart(3, '0')}`;
/** Keys that exist throughout the test. Other keys are created and deleted between them. */
const stable = Array.from({ length: 60 }, (_, nth) => name(2 * nth));

let cluster;
const gateways = [];

/** Starts two gateways over five databases, and creates a keyspace with two ranges. */
beforeAll(async () => {
  cluster = await startTestCluster({ replicas: 5 });
  for (let nth = 0; nth < 2; nth += 1) {
    const input = {
      replicas: cluster.replicas.map(({ id, url }) => ({ id, url })),
      signingKeys: ['a signing key for tests, long enough'],
      listen: { port: 0, host: '127.0.0.1' },
      auth: { anonymousTenant: 'demo' },
      timeouts: generousTimeouts,
      topology: { share: 1 },
    };
    const config = checkConfig(input, 'test');
    const gateway = await startGateway({ config, log: silentLog, mode: 'dev' });
    gateways.push({ ...addresses(gateway.port), close: () => gateway.drain() });
  }
  const input = `{ name: "log", partitioner: RANGE, splitKeys: ["${name(60)}"] }`;
  await eventually(async () => {
    const create = `mutation { createKeyspace(input: ${input}) { name } }`;
    await ask(0, create).catch((error) => {
      if (!error.message.includes('already exists')) throw error;
    });
  }, 60_000);
}, 180_000);
afterAll(async () => {
  await Promise.all(gateways.map((gateway) => gateway.close()));
  await cluster.stop();
}, 60_000);

async function ask(at, query, variables) {
  const { data, errors } = await send(gateways[at], query, { variables });
  if (errors) throw new Error(errors.map(({ message }) => message).join());
  return data;
}

/** Calls `once` repeatedly. The returned function stops the loop and rethrows any error. */
function startLoop(once) {
  let isOver = false;
  const running = (async () => {
    for (let nth = 1; !isOver; nth += 1) {
      await once(nth);
      // Keeps a steady load without saturating a busy machine.
      await pause(20);
    }
  })();
  running.catch(() => undefined);
  return async () => {
    isOver = true;
    await running;
  };
}

const put = `mutation ($key: String!, $value: JSON!, $context: CausalContext, $level: ConsistencyLevel) {
  put(keyspace: "log", key: $key, value: $value, context: $context, consistency: $level) {
    entry { current { context } } } }`;
const get = `query ($key: String!, $level: ConsistencyLevel) {
  get(keyspace: "log", key: $key, consistency: $level) { entry { current { siblings { value } } } } }`;

/** Writes increasing values to ten keys and records the acknowledged ones. */
function startWriter(nth, level, acknowledged) {
  const contexts = new Map();
  return startLoop(async (value) => {
    const key = stable[nth * 10 + (value % 10)];
    const variables = { key, value, level, context: contexts.get(key) };
    const answer = await ask(value % 2, put, variables).catch(() => undefined);
    if (!answer) return;
    contexts.set(key, answer.put.entry.current.context);
    acknowledged.set(key, value);
  });
}

/** Pages through all keys, alternating gateways, and records each complete scan. */
function startWalker(first, level, told) {
  const page = `query ($first: Int, $after: Cursor, $level: ConsistencyLevel) {
    range(keyspace: "log", first: $first, after: $after, prefix: "k", consistency: $level) {
      edges { node { key } } pageInfo { hasNextPage endCursor } } }`;
  return startLoop(async () => {
    const keys = [];
    for (let [after, nth] = [undefined, 0]; ; nth += 1) {
      const answer = await ask(nth % 2, page, { first, after, level }).catch(() => undefined);
      if (!answer) return;
      const { edges, pageInfo } = answer.range;
      keys.push(...edges.map(({ node }) => node.key));
      if (!pageInfo.hasNextPage) break;
      after = pageInfo.endCursor;
    }
    told.push(keys);
  });
}

/** Subscribes to all keys, resuming at the other gateway after a disconnect, and records each key's latest value. */
function startFollower(followed) {
  const query = `subscription ($after: Cursor) { changes(keyspace: "log", prefix: "k", after: $after) {
    __typename ... on EntryChanged { cursor entry { key current { siblings { value } } } } } }`;
  let after;
  return startLoop(async (nth) => {
    const socket = await connectSocket(gateways[nth % 2]);
    socket.send({ id: 'all', type: 'subscribe', payload: { query, variables: { after } } });
    for (;;) {
      const { type, payload } = await socket.next();
      const { __typename: kind, cursor, entry } = payload?.data?.changes ?? {};
      if (type !== 'next' || payload.errors) break;
      if (kind === 'FeedGap') throw new Error('the feed has lost something');
      if (kind !== 'EntryChanged') continue;
      after = cursor;
      followed.set(entry.key, Math.max(...entry.current.siblings.map(({ value }) => value)));
      if (entry.key === lastKey) break;
    }
    await socket.close();
  });
}
/** Written last, to stop the subscriber. */
const lastKey = 'k999';

const fields = 'from replicas movingTo';
/** Retries a range operation. An attempt that timed out may still have been applied. */
const cutting = (at, field, args) =>
  eventually(async () => {
    const done = /A range already starts at|No range starts/;
    await ask(at, `mutation { ${field}(keyspace: "log", ${args}) { ${fields} } }`).catch(
      (error) => {
        if (!done.test(error.message)) throw error;
      },
    );
  }, 60_000);
const cut = {
  split: (at, key) => cutting(at, 'splitRange', `at: "${key}"`),
  merge: (at, key) => cutting(at, 'mergeRange', `at: "${key}"`),
  move: (at, from, to) => cutting(at, 'moveRange', `from: "${from}", to: ${JSON.stringify(to)}`),
};
const ranges = async (at) =>
  (await ask(at, `{ cluster { ranges(keyspace: "log") { ${fields} } } }`)).cluster.ranges;
const isOver = (at) =>
  eventually(
    async () =>
      expect((await ask(at, '{ topologyChange { waitsFor stage } }')).topologyChange).toBeNull(),
    120_000,
  );

test('ranges are split, moved and merged during writes, scans, deletes and subscriptions', async () => {
  for (const key of stable)
    await eventually(() => ask(0, put, { key, value: 0, level: 'ALL' }), 60_000);
  const [acknowledged, walks, followed] = [new Map(), [], new Map()];
  const stopFollowing = startFollower(followed);
  const levels = ['QUORUM', 'LINEARIZABLE', 'ALL', 'ONE', 'QUORUM', 'SESSION'];
  const stops = [
    ...levels.map((level, nth) => startWriter(nth, level, acknowledged)),
    startWalker(7, 'QUORUM', walks),
    startWalker(100, 'ALL', walks),
    // One gateway writes keys between the stable ones, and the other deletes them.
    startLoop(async (nth) => {
      const key = `k${String(nth % 120).padStart(3, '0')}x`;
      await ask(0, put, { key, value: 1 }).catch(() => undefined);
      const { from, to } = { from: `${key}`, to: `${key}y` };
      const remove = `mutation { deleteRange(keyspace: "log", from: "${from}", to: "${to}") { deleted } }`;
      await ask(1, remove).catch(() => undefined);
    }),
  ];
  await cut.split(0, name(30));
  const [first] = await eventually(() => ranges(0), 60_000);
  const others = cluster.replicas.map(({ id }) => id).filter((id) => !first.replicas.includes(id));
  await cut.move(1, name(30), others);
  await isOver(0);
  await eventually(async () =>
    expect((await ranges(1))[1].replicas).toEqual(expect.arrayContaining(others)),
  );
  await cut.split(1, name(90));
  await cut.move(0, '', ['replica-5']);
  await isOver(1);
  await cut.merge(1, name(30));
  await isOver(0);
  await cut.merge(0, name(90));
  await isOver(1);
  await eventually(async () => {
    expect(walks.length).toBeGreaterThan(10);
    expect(acknowledged.size).toBe(60);
  });
  await Promise.all(stops.map((stop) => stop()));
  await eventually(async () =>
    expect((await ranges(0)).map(({ from }) => from)).toEqual(['', name(60)]),
  );
  for (const keys of walks) {
    expect(keys).toEqual([...new Set(keys)].toSorted());
    expect(keys.filter((key) => !key.endsWith('x'))).toEqual(stable);
  }
  for (const at of [0, 1])
    for (const [key, value] of acknowledged) {
      const answer = await eventually(() => ask(at, get, { key, level: 'QUORUM' }), 60_000);
      const { siblings } = answer.get.entry.current;
      expect([key, value <= Math.max(...siblings.map((one) => one.value))]).toEqual([key, true]);
    }
  await eventually(async () => {
    for (const [key, value] of acknowledged)
      expect([key, (followed.get(key) ?? -1) >= value]).toEqual([key, true]);
  }, 60_000);
  const stopped = stopFollowing();
  await eventually(() => ask(0, put, { key: lastKey, value: 1 }), 60_000);
  await stopped;
}, 300_000);

test('the list of ranges can be limited to one tenant', async () => {
  const tenantsIn = async (args) =>
    (await ask(0, `{ cluster { ranges${args} { tenant } } }`)).cluster.ranges.map(
      ({ tenant }) => tenant,
    );
  const all = await tenantsIn('');
  expect(all).not.toEqual([]);
  expect(await tenantsIn(`(tenant: "${all[0]}")`)).toEqual(all);
  expect(await tenantsIn('(tenant: "another")')).toEqual([]);
});
