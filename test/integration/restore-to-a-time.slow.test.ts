import { hash } from 'node:crypto';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { startTestCluster } from '../support/cluster.ts';
import { send } from '../support/edge.ts';
import { Quorate } from '../support/quorate.ts';
import { eventually } from '../support/store.ts';

const quorate = new Quorate();
const keys = {
  ADMIN: 'the-key-of-an-administrator',
  USER: 'the-key-of-a-visitor-of-the-shop',
  OPERATOR: 'the-key-of-an-operator-of-it-all',
};
let cluster, config, gateway;

beforeAll(async () => {
  cluster = await startTestCluster();
  const rules = [{ keys: 'user/**', allow: ['READ', 'DELETE'] }];
  config = quorate.configure('quorate.json', {
    replicas: cluster.replicas.map(({ id, url }) => ({ id, url })),
    signingKeys: ['the key of the cluster in this test'],
    listen: { port: 0, host: '127.0.0.1' },
    auth: {
      apiKeys: Object.entries(keys).map(([role, key]) => ({
        tenant: 'shop',
        role,
        secretHash: hash('sha256', key),
      })),
    },
    keyspaces: [{ tenant: 'shop', name: 'orders', rules }],
    markEverySeconds: 3_600,
  });
  gateway = await quorate.serve(config);
}, 120_000);
afterAll(async () => {
  await quorate.close();
  await cluster.stop();
}, 60_000);

async function request(query, role = 'ADMIN') {
  const { data, errors } = await send(gateway, query, {
    headers: { authorization: `Bearer ${keys[role]}` },
  });
  expect(errors).toBeUndefined();
  return data.it;
}
async function run(expectedCode, ...words) {
  const program = quorate.run([...words, '--config', config]);
  expect([await program.ended, program.output()]).toEqual([expectedCode, expect.any(String)]);
  return program.output();
}
function putAll(names, value) {
  const items = names.map((key) => `{ key: "${key}", value: ${value}, overwrite: true }`);
  return request(`mutation { it: putMany(keyspace: "orders", items: [${items}]) { __typename } }`);
}
const deleteAll = (prefix, role) =>
  request(
    `mutation { it: deleteRange(keyspace: "orders", prefix: "${prefix}") { deleted } }`,
    role,
  );
const list = async () =>
  (await request('{ it: range(keyspace: "orders") { nodes { key current { value } } } }')).nodes;

test('a mistaken deleteRange is undone from a base and the logs, with a replica down', async () => {
  const [base, past] = ['base', 'past'].map((name) => join(quorate.directory, name));
  await putAll(['kept', 'changed', 'user/1'], 1);
  await run(0, 'backup', base);
  // More rows than a page of the log.
  const names = Array.from({ length: 50 }, (_, index) => `ü/${index}`);
  for (let value = 0; value < 21; value += 1) await putAll(['changed', ...names], value);
  expect(await deleteAll('user/', 'USER')).toEqual({ deleted: 1 });
  const expected = await list();
  expect(await deleteAll('', 'ADMIN')).toEqual({ deleted: 52 });
  await putAll(['later'], 1);

  // The USER's request took no mark, and did not use up the rate limit.
  const { at, ...mark } = JSON.parse(await run(0, 'marks', '--base', base, '--json'));
  expect(mark).toMatchObject({ reason: 'before deleteRange', obstacle: null });
  expect(await run(1, 'backup', past, '--base', base, '--at', '1h')).toContain(
    `one mark, at ${at}`,
  );
  expect(await run(2, 'backup', base, '--base', base, '--at', '0s')).toContain('replace the base');
  const future = ['--base', base, '--at', '2999-01-01T00:00:00Z'];
  expect(await run(2, 'backup', past, ...future)).toContain('in the future');
  await cluster.kill('replica-2');
  const options = ['--base', base, '--at', '0s', '--timeout-ms', '1000'];
  expect(await run(0, 'backup', past, ...options)).toContain(`Using the mark of ${at}`);
  await cluster.restart('replica-2');
  await run(0, 'restore', past, '--replace');
  expect(await list()).toEqual(expected);
  await run(0, 'marks', 'take');
  expect(await run(0, 'marks')).toMatch(/before restore --replace.*\n.*manual/);
}, 120_000);

test('status and the metrics show the age of the last mark', async () => {
  await run(0, 'marks', 'take');
  const line = /^The last mark was taken \d+ (ms|s|min) ago\.$/m;
  await eventually(async () => expect(await run(0, 'status')).toMatch(line), 60_000);
  const viaGateway = ['status', '--url', gateway.url, '--api-key', keys.OPERATOR];
  await eventually(async () => expect(await run(0, ...viaGateway)).toMatch(line), 60_000);
  const metrics = await (await fetch(new URL('/metrics', gateway.url))).text();
  expect(metrics).toMatch(/^quorate_last_mark_age_seconds \d/m);
  expect(metrics).toMatch(/^quorate_marks_overdue 0$/m);
}, 180_000);
