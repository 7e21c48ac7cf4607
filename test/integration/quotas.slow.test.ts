import { createHash } from 'node:crypto';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { startGateway } from '../../src/app/assembly/gateway.ts';
import { checkConfig } from '../../src/base/config/config.ts';
import { systemClock } from '../../src/base/runtime/clock.ts';
import { silentLog } from '../../src/base/runtime/log.ts';
import { startTestCluster, type TestCluster } from '../support/cluster.ts';
import { addresses, send, type Edge, type Reply } from '../support/edge.ts';
import { connectSocket, openSocket, type RawSocket } from '../support/socket.ts';
import { eventually } from '../support/store.ts';
import { generousTimeouts } from '../support/timeouts.ts';

const secret = 'the-key-of-the-operator';
const operator = { authorization: `Bearer ${secret}` };
let cluster: TestCluster;
let [one, two]: Edge[] = [];

beforeAll(async () => {
  cluster = await startTestCluster({ shared: true });
  const secretHash = createHash('sha256').update(secret).digest('hex');
  const start = async (): Promise<Edge> => {
    const config = checkConfig(
      {
        replicas: cluster.replicas.map(({ id, url }) => ({ id, url })),
        signingKeys: ['a signing key for tests, long enough'],
        listen: { port: 0, host: '127.0.0.1' },
        timeouts: generousTimeouts,
        auth: { apiKeys: [{ tenant: 'house', role: 'OPERATOR', secretHash }] },
      },
      'test',
    );
    const gateway = await startGateway({ config, log: silentLog, mode: 'serve' });
    return { ...addresses(gateway.port), close: () => gateway.drain() };
  };
  [one, two] = [await start(), await start()];
});
afterAll(async () => {
  for (const gateway of [one, two]) await gateway?.close();
  await cluster.stop();
});

type Headers = Record<string, string>;

async function ask(edge: Edge | undefined, query: string, headers: Headers): Promise<Reply> {
  if (!edge) throw new Error('the gateway has not been started');
  return send(edge, query, { headers });
}
async function told<T>(reply: Promise<Reply>): Promise<T> {
  const { data, errors } = await reply;
  if (errors) throw new Error(JSON.stringify(errors));
  return data as never;
}

/** Creates a tenant with this quota and a `carts` keyspace, and returns ADMIN credentials. */
async function tenant(name: string, quota = ''): Promise<Headers> {
  const create = `mutation { createTenant(input: { name: "${name}", quota: { ${quota} } }) { id } }`;
  await told(ask(one, create, operator));
  const key = `mutation { createApiKey(tenant: "${name}", role: ADMIN) { secret } }`;
  const { createApiKey } = await told<{ createApiKey: { secret: string } }>(
    ask(one, key, operator),
  );
  const headers = { authorization: `Bearer ${createApiKey.secret}` };
  await eventually(() =>
    told(ask(one, 'mutation { createKeyspace(input: { name: "carts" }) { name } }', headers)),
  );
  await eventually(() => told(ask(two, get, headers)));
  return headers;
}

const get = '{ get(keyspace: "carts", key: "k") { entry { current { value } } } }';
const put = (key: string, value: string): string =>
  `mutation { put(keyspace: "carts", key: "${key}", value: ${value}) { writeId } }`;
const update = (name: string, quota: string): string =>
  `mutation { updateTenant(name: "${name}", input: { quota: { ${quota} } }) { id } }`;

/** Sends requests to both gateways continuously and counts the outcomes. */
function flood(headers: Headers, lines: number) {
  const counts = { served: 0, refused: 0, others: new Set<string>() };
  let isOver = false;
  const line = async (edge: Edge | undefined): Promise<void> => {
    while (!isOver) {
      const { code } = await ask(edge, get, headers);
      if (code === undefined) counts.served += 1;
      else if (code === 'LIMIT_EXCEEDED') counts.refused += 1;
      else counts.others.add(code);
    }
  };
  const running = Promise.all(Array.from({ length: lines }, (_, nth) => line(nth % 3 ? one : two)));
  return {
    counts,
    async stop(): Promise<void> {
      isOver = true;
      await running;
    },
  };
}

// Guards: without admission control the tenant would be unlimited, and without `DemandExchange` it would get twice its
// quota.
test('two gateways hold a flooding tenant to its quota and keep serving another tenant', async () => {
  const noisy = await tenant('noisy', 'requestsPerSecond: 40');
  const quiet = await tenant('quiet');
  const flooding = flood(noisy, 6);
  await eventually(async () => expect(flooding.counts.refused).toBeGreaterThan(200), 30_000);
  await systemClock.sleep(2_500); // Let the shares settle.
  const neighbours = new Set<string | undefined>();
  const startedMs = systemClock.monotonicMs();
  const before = flooding.counts.served;
  while (systemClock.monotonicMs() - startedMs < 4_000)
    neighbours.add((await ask(one, get, quiet)).code);
  const seconds = (systemClock.monotonicMs() - startedMs) / 1_000;
  const rate = (flooding.counts.served - before) / seconds;
  await flooding.stop();
  expect(flooding.counts.others).toEqual(new Set());
  expect(neighbours).toEqual(new Set([undefined]));
  // The limit is 40, plus at most one second's burst over these four seconds.
  expect(rate).toBeLessThanOrEqual(52);
  // The lower bound depends on the machine; test/quotas/demand-exchange checks it in virtual time.
  expect(rate).toBeGreaterThan(0);
}, 120_000);

test('a quota change takes effect at both gateways within seconds', async () => {
  const headers = await tenant('changed');
  await told(ask(one, update('changed', 'documentCost: 1'), operator));
  const refused = async (edge: Edge | undefined): Promise<void> =>
    expect((await ask(edge, get, headers)).code).toBe('LIMIT_EXCEEDED');
  await eventually(() => refused(two));
  await eventually(() => refused(one));
  await told(ask(two, update('changed', ''), operator));
  await eventually(() => told(ask(one, get, headers)));
}, 60_000);

describe('tenant storage', () => {
  test('is counted and reported at any gateway', async () => {
    const headers = await tenant('counted');
    for (let nth = 0; nth < 5; nth++) await told(ask(one, put(`key-${nth}`, '"value"'), headers));
    await told(
      ask(one, 'mutation { delete(keyspace: "carts", key: "key-4") { writeId } }', headers),
    );
    const usage =
      '{ tenant { usage { keys storedBytes keyspaces requests refused sockets countedAt } } }';
    const socket = await connectSocket(two!, headers);
    await eventually(async () => {
      const { tenant } = await told<{ tenant: { usage: object } }>(ask(two, usage, headers));
      expect(tenant.usage).toEqual({
        keys: 4,
        keyspaces: 1,
        storedBytes: expect.any(Number),
        requests: expect.any(Number),
        refused: 0,
        sockets: 1,
        countedAt: expect.any(String),
      });
    });
    // The other gateway's report can be a second old.
    await eventually(async () => {
      const { tenant } = await told<{ tenant: { usage: object } }>(ask(one, usage, headers));
      expect(tenant.usage).toMatchObject({ sockets: 1, keys: 4 });
    });
    await socket.close();
  });

  // Guard: `StorageQuota.write`. Without it, the sixth key would be written.
  test('at the key limit, rejects new keys but allows overwrites and frees space on delete', async () => {
    const headers = await tenant('bounded', 'keys: 5');
    for (let nth = 0; nth < 5; nth++) await told(ask(one, put(`key-${nth}`, '"value"'), headers));
    const refused = await ask(two, put('one-more', '1'), headers);
    expect(refused.errors?.[0]?.extensions).toMatchObject({
      code: 'LIMIT_EXCEEDED',
      quota: 'keys',
      limit: 5,
      used: 5,
      outcome: 'NONE',
      retryAfterMs: expect.any(Number),
    });
    await told(ask(one, put('key-0', '"other"'), headers));
    await told(
      ask(one, 'mutation { delete(keyspace: "carts", key: "key-1") { writeId } }', headers),
    );
    await eventually(() => told(ask(one, put('one-more', '1'), headers)), 30_000);
  });

  test('is limited by stored bytes, value size and keyspace count', async () => {
    const headers = await tenant('small', 'storedBytes: 5000, valueBytes: 3000, keyspaces: 2');
    const quotaOf = async (query: string): Promise<unknown> =>
      (await ask(one, query, headers)).errors?.[0]?.extensions['quota'];
    expect(await quotaOf(put('a', JSON.stringify('x'.repeat(3_000))))).toBe('valueBytes');
    expect(await quotaOf(put('a', JSON.stringify('x'.repeat(2_900))))).toBeUndefined();
    expect(await quotaOf(put('b', JSON.stringify('x'.repeat(2_900))))).toBe('storedBytes');
    const create = (name: string): string =>
      `mutation { createKeyspace(input: { name: "${name}" }) { name } }`;
    expect(await quotaOf(create('second'))).toBeUndefined();
    expect(await quotaOf(create('third'))).toBe('keyspaces');
  });
});

test('a disallowed level is rejected whether it is named, a replica count or the default', async () => {
  const headers = await tenant('levels', 'allowedLevels: [QUORUM, SESSION]');
  const code = async (query: string): Promise<string | undefined> =>
    (await ask(two, query, headers)).code;
  const read = (how: string): string => `{ get(keyspace: "carts", key: "k"${how}) { session } }`;
  expect(await code(read(''))).toBeUndefined();
  expect(await code(read(', replicas: 2'))).toBeUndefined();
  for (const how of [', consistency: ONE', ', replicas: 1', ', consistency: LINEARIZABLE'])
    expect([how, await code(read(how))]).toEqual([how, 'LEVEL_NOT_ALLOWED']);
  const swap = 'compareAndSet(keyspace: "carts", key: "k", expect: { absent: true }, value: 1)';
  expect(await code(`mutation { ${swap} { applied } }`)).toBe('LEVEL_NOT_ALLOWED');
  const range = '{ range(keyspace: "carts", consistency: ALL) { session } }';
  expect(await code(range)).toBe('LEVEL_NOT_ALLOWED');
  const socket = await connectSocket(two!, headers);
  const query = 'subscription { changes(keyspace: "carts", consistency: ONE) { __typename } }';
  socket.send({ id: '1', type: 'subscribe', payload: { query } });
  expect((await socket.next()).text).toContain('LEVEL_NOT_ALLOWED');
  await socket.close();
  // The feed's default level is ONE, so omitting the level must not bypass the quota.
  await told(ask(one, update('levels', 'allowedLevels: [SESSION]'), operator));
  await eventually(async () => {
    const unnamed = await connectSocket(two!, headers);
    const plain = 'subscription { changes(keyspace: "carts") { __typename } }';
    unnamed.send({ id: '1', type: 'subscribe', payload: { query: plain } });
    const { text } = await unnamed.next();
    await unnamed.close();
    expect(text).toContain('LEVEL_NOT_ALLOWED');
  });
});

// Guard: `Admission.syncWithPeers`. Without it, each gateway would grant the full limit.
test('the socket quota holds across gateways, and closing a socket frees a slot', async () => {
  const headers = await tenant('sockets', 'sockets: 3');
  const opened: RawSocket[] = [];
  for (const edge of [one, two, two]) opened.push(await connectSocket(edge!, headers));
  for (const edge of [one, two]) {
    const refused = await openSocket(edge!);
    refused.send({ type: 'connection_init', payload: headers });
    expect(await refused.closed).toBe(1013);
  }
  await opened[0]!.close();
  await eventually(async () => opened.push(await connectSocket(two!, headers)));
  await Promise.all(opened.slice(1).map((socket) => socket.close()));
});
