import { createHash } from 'node:crypto';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { startTestCluster } from '../support/cluster.ts';
import { send } from '../support/edge.ts';
import { Quorate } from '../support/quorate.ts';
import { eventually } from '../support/store.ts';

const apiKey = 'b6'.repeat(32);
const secretHash = createHash('sha256').update(apiKey).digest('hex');

let cluster;
let quorate;
let gateways;

beforeAll(async () => {
  cluster = await startTestCluster();
  quorate = new Quorate();
  const file = quorate.configure('gateway.json', {
    replicas: cluster.replicas.map(({ id, url }) => ({ id, url })),
    signingKeys: ['the key that both gateways of this test share'],
    listen: { port: 0, host: '127.0.0.1' },
    auth: { apiKeys: [{ tenant: 'bank', secretHash, role: 'OPERATOR' }] },
    keyspaces: [{ tenant: 'bank', name: 'accounts', replication: 'LEADER' }],
  });
  gateways = [await quorate.serve(file), await quorate.serve(file)];
}, 120_000);
afterAll(async () => {
  await quorate.close();
  await cluster.stop();
}, 60_000);

const ask = (query, nth = 0) =>
  send(gateways[nth % 2], query, { headers: { authorization: `Bearer ${apiKey}` } });
const shown = 'entry { current { value } } receipt { leader term required stalenessMs }';
const put = async (key) =>
  (await ask(`mutation { put(keyspace: "accounts", key: "${key}", value: 0) { ${shown} } }`)).data
    .put;
const get = async (key, how) =>
  (await ask(`{ get(keyspace: "accounts", key: "${key}", ${how}) { ${shown} } }`)).data.get;
const standingOf = async (id) =>
  (
    await ask('{ cluster { leaders { replicas { id partitions away } } } }')
  ).data.cluster.leaders.replicas.find((one) => one.id === id);

/** Increments a key from eight clients on both gateways, retrying writes with an unknown outcome. */
function countUp(key, times) {
  const client = async (_, nth) => {
    for (let [value, done, attempt] = [0, 0, 0]; done < times;) {
      const { data, errors } = await ask(
        `mutation { it: compareAndSet(keyspace: "accounts", key: "${key}", expect: { value: ${value} }, value: ${value + 1}, idempotencyKey: "${nth}/${attempt}") { applied ${shown} } }`,
        nth,
      );
      expect([undefined, 'WRITE_UNCERTAIN', 'CONTENDED']).toContain(errors?.[0].extensions.code);
      if (errors) continue;
      attempt += 1;
      if (data.it.applied) done += 1;
      ({ value } = data.it.entry.current);
    }
  };
  return Promise.all(Array.from({ length: 8 }, client));
}

test('maxStalenessMs reads no replica after a quorum read, and reports the staleness bound', async () => {
  await put('read');
  expect((await get('read', 'maxStalenessMs: 600000')).receipt).toMatchObject({
    required: 2,
    stalenessMs: 0,
  });
  await get('read', 'consistency: ALL');
  const { receipt } = await get('read', 'maxStalenessMs: 600000');
  expect(receipt.required).toBe(0);
  expect(receipt.stalenessMs).toBeGreaterThan(0);
});

test('quorate leader moves leadership off a replica and back', async () => {
  const env = { QUORATE_URL: new URL(gateways[0].url).origin, QUORATE_API_KEY: apiKey };
  const leader = (...words) => quorate.run(['leader', ...words], env);
  await leader('move', 'replica-2').waitForOutput(/replica-2 +0 +.*moved by an operator/);
  expect((await standingOf('replica-2')).partitions).toBe(0);
  await leader('return', 'replica-2').waitForOutput(/PARTITIONS LED/);
  await eventually(
    async () => expect((await standingOf('replica-2')).partitions).toBeGreaterThan(80),
    30_000,
  );
});

test('a counter stays exact when its leader is killed, and the leader is later restored', async () => {
  const { leader, term } = (await put('counter')).receipt;
  const counting = countUp('counter', 10);
  await eventually(
    async () =>
      expect((await get('counter', 'consistency: ONE')).entry.current.value).toBeGreaterThan(4),
    30_000,
  );
  await cluster.kill(leader);
  await counting;
  await eventually(
    async () => expect(await standingOf(leader)).toMatchObject({ away: true, partitions: 0 }),
    30_000,
  );
  const { entry, receipt } = await get('counter', 'consistency: LINEARIZABLE');
  expect(entry.current.value).toBe(80);
  expect(receipt.term).toBeGreaterThan(term);
  await cluster.restart(leader);
  await eventually(async () => expect((await standingOf(leader)).away).toBe(false), 60_000);
}, 180_000);
