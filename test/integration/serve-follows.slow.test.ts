import { createHash } from 'node:crypto';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { startTestCluster } from '../support/cluster.ts';
import { addresses, send } from '../support/edge.ts';
import { Quorate } from '../support/quorate.ts';
import { eventually, pause } from '../support/store.ts';

/**
 * Control: with `pollIntervalMs` in app/assembly/follow-replicas.ts set to an hour, no gateway learns about replica-4 and
 * the first plan is rejected.
 */
const apiKey = 'a5'.repeat(32);
const secretHash = createHash('sha256').update(apiKey).digest('hex');
const ids = (...numbers) => numbers.map((index) => `replica-${index}`);

let cluster;
let quorate;
const gateways = [];

/** Writes a gateway's configuration file. Each gateway has its own. */
function configure(name, replicas) {
  return quorate.configure(name, {
    replicas: replicas.map((id) => ({ id, url: cluster.url(id) })),
    signingKeys: ['the key that both gateways of this test share'],
    listen: { port: 0, host: '127.0.0.1' },
    auth: {
      anonymousTenant: 'shop',
      apiKeys: [{ tenant: 'ops', secretHash, role: 'OPERATOR' }],
    },
    keyspaces: [{ tenant: 'shop', name: 'carts', conflicts: 'LAST_WRITE_WINS' }],
    topology: { share: 1 },
    logLevel: 'info',
  });
}

async function serve(file, ...more) {
  const program = quorate.run(['serve', '--config', file, ...more]);
  // Workers start sequentially.
  const [, port] = await program.waitForOutput(/ready at http:\/\/[^:]+:(\d+)/, 100_000);
  return addresses(Number(port));
}

beforeAll(async () => {
  cluster = await startTestCluster({ replicas: 5 });
  quorate = new Quorate();
  const [first, second] = ['one.json', 'two.json'].map((name) => configure(name, ids(1, 2, 3)));
  gateways.push(...(await Promise.all([serve(first), serve(second, '--workers', '2')])));
}, 120_000);
afterAll(async () => {
  await quorate.close();
  await cluster.stop();
}, 60_000);

const request = (at, query) =>
  send(gateways[at], query, { headers: { authorization: `Bearer ${apiKey}` } });
const planned = (at, args) => request(at, `{ topologyPlan(${args}) { id } }`);

/** Retries the plan until it is accepted, commits it at the other gateway and waits for it to finish. */
async function change(at, args) {
  const plan = await eventually(async () => {
    const { data, errors } = await planned(at, args);
    expect(errors).toBeUndefined();
    return data.topologyPlan.id;
  }, 60_000);
  const commit = `mutation { commitTopology(plan: "${plan}") { notes } }`;
  const hasStarted = async () =>
    expect((await request(1 - at, commit)).text).toBe('{"data":{"commitTopology":{"notes":[]}}}');
  await eventually(hasStarted, 60_000);
  const isDone = async () =>
    expect((await request(at, '{ topologyChange { stage waitsFor } }')).text).toBe(
      '{"data":{"topologyChange":null}}',
    );
  await eventually(isDone, 120_000);
}

/** Writes and reads continuously, alternating between the gateways. */
function startClient(index) {
  const key = `cart-${index}`;
  const failures = [];
  let value = 0;
  let isDone = false;
  const put = `mutation ($key: String!, $value: JSON!) { put(keyspace: "carts", key: $key, value: $value) { writeId } }`;
  const get = `query ($key: String!) { get(keyspace: "carts", key: $key, consistency: QUORUM) { entry { current { value } } } }`;
  const running = (async () => {
    while (!isDone) {
      const variables = { key, value: value + 1 };
      const written = await send(gateways[value % 2], put, { variables });
      value += 1;
      const read = await send(gateways[value % 2], get, { variables: { key } });
      for (const { message } of [...(written.errors ?? []), ...(read.errors ?? [])])
        failures.push(message);
      const shown = read.data?.get.entry.current.value;
      if (!written.errors && !read.errors && shown !== value)
        failures.push(`${key} is ${shown}, and ${value} was acknowledged`);
      await pause(5);
    }
  })();
  return async () => {
    // Some writes must follow the last change.
    const last = value + 20;
    await eventually(async () => expect(value).toBeGreaterThan(last));
    isDone = true;
    await running;
    return { value, failures };
  };
}

async function replicaIds(at) {
  const { data, errors } = await request(at, '{ cluster { replicas { id } } }');
  expect(errors).toBeUndefined();
  return data.cluster.replicas.map(({ id }) => id).toSorted();
}

test('replicas are added, replaced and removed under load without restarting a gateway', async () => {
  const clients = [1, 2, 3, 4].map(startClient);
  configure('one.json', ids(1, 2, 3, 4));
  await eventually(async () => expect(await replicaIds(0)).toEqual(ids(1, 2, 3, 4)), 20_000);
  const isRejected = async () =>
    expect((await planned(0, 'add: ["replica-4"]')).errors?.[0].message).toMatch(
      /The configuration of gateway ".*" is missing replica "replica-4"/,
    );
  await eventually(isRejected, 20_000);
  configure('two.json', ids(1, 2, 3, 4));
  await change(0, 'add: ["replica-4"]');

  for (const name of ['one.json', 'two.json']) configure(name, ids(1, 2, 3, 4, 5));
  await change(1, 'replace: [{ old: "replica-2", new: "replica-5" }]');
  await change(0, 'remove: ["replica-3"]');

  for (const name of ['one.json', 'two.json']) configure(name, ids(1, 4, 5));
  for (const at of [0, 1])
    await eventually(async () => expect(await replicaIds(at)).toEqual(ids(1, 4, 5)), 20_000);
  await Promise.all(ids(2, 3).map((id) => cluster.kill(id)));
  for (const stop of clients) {
    const { value, failures } = await stop();
    expect(failures).toEqual([]);
    expect(value).toBeGreaterThan(20);
  }
}, 400_000);
