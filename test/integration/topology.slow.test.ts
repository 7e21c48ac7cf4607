import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { startGateway } from '../../src/app/assembly/gateway.ts';
import { checkConfig } from '../../src/base/config/config.ts';
import { silentLog } from '../../src/base/runtime/log.ts';
import { startTestCluster } from '../support/cluster.ts';
import { addresses, send } from '../support/edge.ts';
import { eventually, pause } from '../support/store.ts';
import { generousTimeouts } from '../support/timeouts.ts';

const ids = (count) => Array.from({ length: count }, (_, nth) => `replica-${nth + 1}`);

let cluster;
const gateways = [];

/** Starts two gateways over five databases, three of which are members. */
beforeAll(async () => {
  cluster = await startTestCluster({ replicas: 5 });
  for (let nth = 0; nth < 2; nth += 1) {
    const input = {
      replicas: cluster.replicas.map(({ id, url }) => ({ id, url })),
      signingKeys: ['a signing key for tests, long enough'],
      listen: { port: 0, host: '127.0.0.1' },
      timeouts: generousTimeouts,
      auth: { anonymousTenant: 'demo' },
      keyspaces: [{ tenant: 'demo', name: 'demo' }],
      topology: { share: 1 },
    };
    const config = checkConfig(input, 'test');
    const options = { config, log: silentLog, mode: 'dev', initialMembers: ids(3) };
    const gateway = await startGateway(options);
    gateways.push({ ...addresses(gateway.port), close: () => gateway.drain() });
  }
}, 120_000);
afterAll(async () => {
  await Promise.all(gateways.map((gateway) => gateway.close()));
  await cluster.stop();
}, 60_000);

async function ask(at, query, variables) {
  const { data, errors } = await send(gateways[at], query, { variables });
  if (errors) throw new Error(errors.map(({ message }) => message).join());
  return data;
}

const members = async (at) =>
  (await ask(at, '{ cluster { replicas { id isMember } } }')).cluster.replicas
    .filter(({ isMember }) => isMember)
    .map(({ id }) => id);

/** Writes increasing values to its own keys until stopped, and records the acknowledged ones. */
function startWriter(nth, acknowledged) {
  let isOver = false;
  const put = `mutation ($key: String!, $value: JSON!, $context: CausalContext) {
    put(keyspace: "demo", key: $key, value: $value, context: $context) { entry { current { context } } } }`;
  const contexts = new Map();
  const run = async () => {
    for (let value = 1; !isOver; value += 1) {
      const key = `key-${nth}-${value % 40}`;
      try {
        const variables = { key, value, context: contexts.get(key) };
        const { put: answer } = await ask(value % 2, put, variables);
        contexts.set(key, answer.entry.current.context);
        acknowledged.set(key, value);
      } catch {
        // The outcome is unknown, so only later writes to the key are checked.
      }
      await pause(5);
    }
  };
  const running = run();
  return async () => {
    isOver = true;
    await running;
  };
}

async function change(at, args) {
  const plan = await eventually(
    async () => (await ask(at, `{ topologyPlan(${args}) { id keysMoving } }`)).topologyPlan,
    30_000,
  );
  const commit = 'mutation ($plan: ID!) { commitTopology(plan: $plan) { plan stage } }';
  // The other gateway may not have noticed yet that a replica has recovered.
  const { commitTopology } = await eventually(() => ask(1 - at, commit, { plan: plan.id }), 30_000);
  expect(commitTopology).toEqual({ plan: plan.id, stage: 'COPYING' });
  const isOver = async () =>
    expect((await ask(at, '{ topologyChange { waitsFor stage } }')).topologyChange).toBeNull();
  await eventually(isOver, 120_000);
}

test('scaling from three replicas to five and back loses no acknowledged write', async () => {
  const acknowledged = new Map();
  const writers = [0, 1, 2].map((nth) => startWriter(nth, acknowledged));
  const get =
    'query ($key: String!) { get(keyspace: "demo", key: $key, consistency: QUORUM) { entry { current { siblings { value } } } } }';
  const check = async (at) => {
    const before = [...acknowledged];
    for (const [key, value] of before) {
      const { siblings } = (await ask(at, get, { key })).get.entry.current;
      expect([key, value <= Math.max(...siblings.map((one) => one.value))]).toEqual([key, true]);
    }
  };
  await change(0, 'add: ["replica-4", "replica-5"]');
  await eventually(async () => expect(await members(1)).toEqual(ids(5)));
  await check(0);
  const [{ count }] = await cluster.query(
    'replica-4',
    "select count(*)::int from cells where tenant = 'demo' and siblings <> '[]'",
  );
  expect(count).toBeGreaterThan(0);
  await change(1, 'remove: ["replica-5", "replica-4"]');
  await eventually(async () => expect(await members(0)).toEqual(ids(3)));
  await eventually(async () => expect(acknowledged.size).toBe(120));
  await Promise.all(writers.map((stop) => stop()));
  await Promise.all(['replica-4', 'replica-5'].map((id) => cluster.kill(id)));
  await check(0);
  await check(1);
}, 300_000);

test('a permanently lost replica is replaced by a former member', async () => {
  await ask(0, 'mutation { put(keyspace: "demo", key: "kept", value: 7) { writeId } }');
  await cluster.restart('replica-4');
  await cluster.kill('replica-2');
  const replace = 'replace: [{ old: "replica-2", new: "replica-4" }]';
  const refused = async () => {
    const { errors } = await send(gateways[0], `{ topologyPlan(${replace}) { id } }`);
    expect(errors?.[0]?.message).toMatch(/^Replica "replica-2" is DOWN .*--accept-loss/);
  };
  await eventually(refused, 30_000);
  await change(0, `${replace}, acceptLoss: true`);
  await eventually(async () =>
    expect(await members(1)).toEqual(['replica-1', 'replica-3', 'replica-4']),
  );
  const get =
    '{ get(keyspace: "demo", key: "kept", consistency: ALL) { entry { current { value } } } }';
  expect(await ask(1, get)).toEqual({ get: { entry: { current: { value: 7 } } } });
}, 200_000);
