import { hash } from 'node:crypto';
import { SignJWT } from 'jose';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { send, type Edge } from '../support/edge.ts';
import { startRegionCluster, type RegionCluster } from '../support/region-cluster.ts';
import { connectSocket } from '../support/socket.ts';
import { eventually, pause } from '../support/store.ts';

const cutMs = 1_000 * Number(process.env['QUORATE_TEST_CUT_SECONDS'] ?? 8);
const regions = ['eu', 'us'] as const;
const policies = ['SIBLINGS', 'LAST_WRITE_WINS', 'MERGE'] as const;
const levels = ['LOCAL_QUORUM', 'ONE', 'SESSION'] as const;
const operatorKey = 'the-operator-key-of-the-partition-test';
const provider = {
  issuer: 'partition-test',
  audience: 'shop',
  secret: 'the-secret-of-the-identity-provider',
};
const local = 'defaultReadLevel: LOCAL_QUORUM, defaultWriteLevel: LOCAL_QUORUM';

interface Write {
  readonly region: string;
  readonly keyspace: string;
  readonly key: string;
  readonly value: string;
}

let cluster: RegionCluster;
const gateways: Record<string, Edge> = {};
const credentials = { admin: '', writer: '', user: '', jwt: '' };
const acknowledged: Write[] = [];
const latenciesMs: number[] = [];

const bearer = (secret: string) => ({ authorization: `Bearer ${secret}` });

async function ask(edge: Edge, secret: string, query: string, variables = {}) {
  const reply = await send(edge, query, { variables, headers: bearer(secret) });
  if (reply.errors) throw new Error(`${query}: ${reply.text}`);
  return reply.data as Record<string, any>; // eslint-disable-line @typescript-eslint/no-explicit-any
}

async function readiness({ origin }: Edge) {
  const response = await fetch(`${origin}/readyz`);
  return { status: response.status, ...((await response.json()) as object) };
}

/** Creates everything through `eu`. The other gateway sees no request before the cut. */
async function createTenant(eu: Edge): Promise<void> {
  const quota = '{ requestsPerSecond: 10000, keys: 1000000, storedBytes: 1000000000 }';
  await ask(
    eu,
    operatorKey,
    `mutation ($provider: IdentityProviderInput!) {
      createTenant(input: { name: "shop", quota: ${quota}, identityProviders: [$provider] }) { name } }`,
    { provider },
  );
  for (const role of ['admin', 'writer'] as const) {
    const query = `mutation { createApiKey(tenant: "shop", role: ${role.toUpperCase()}) { secret } }`;
    credentials[role] = (await ask(eu, operatorKey, query))['createApiKey'].secret;
  }
  const admin = (query: string, variables = {}) => ask(eu, credentials.admin, query, variables);
  const rules = '[{ keys: "{user}/**", allow: [READ, CREATE, UPDATE], when: "user == auth.sub" }]';
  const inputs = [
    ...policies.map((policy) => `name: "${policy}", conflicts: ${policy}`),
    `name: "notes", rules: ${rules}`,
    'name: "names", rules: [{ keys: "**", allow: [READ, CREATE] }]',
  ];
  await Promise.all(
    inputs.map((input) =>
      admin(`mutation { createKeyspace(input: { ${input}, ${local} }) { name } }`),
    ),
  );
  await admin('mutation ($sdl: String!) { pushSchema(sdl: $sdl) { __typename } }', {
    sdl: 'type Task @model { id: ID! title: String! }',
  });
  const token = await admin('mutation { createUserToken(claims: { sub: "ada" }) { token } }');
  credentials.user = token['createUserToken'].token;
  credentials.jwt = await new SignJWT({ iss: provider.issuer, aud: provider.audience, sub: 'ada' })
    .setProtectedHeader({ alg: 'HS256' })
    .setIssuedAt()
    .setExpirationTime('1h')
    .sign(Buffer.from(provider.secret));
}

beforeAll(async () => {
  const apiKeys = [
    { secretHash: hash('sha256', operatorKey), tenant: 'operators', role: 'OPERATOR' as const },
  ];
  cluster = await startRegionCluster({ config: { auth: { apiKeys } } });
  for (const region of regions) gateways[region] = await cluster.serve(region);
  await createTenant(gateways['eu']!);
  // The last record to be saved in each region is the schema.
  await eventually(async () =>
    expect(await cluster.regionsWithSnapshot('schemas', 'shop')).toEqual(regions),
  );
}, 120_000);

afterAll(() => cluster.stop());

/** Writes one own key and one shared key in each keyspace. Every other round sends each write twice under one key. */
async function writeRound(region: string, round: number): Promise<void> {
  const level = levels[round % levels.length];
  for (const keyspace of policies) {
    for (const key of [`${region}-${round}`, `shared-${Math.floor(round / 10)}`]) {
      const value = `${region}-${round}`;
      const isCounter = keyspace === 'MERGE' && key.startsWith('shared');
      const once = round % 2 === 0 ? `, idempotencyKey: "${value}-${key}"` : '';
      const args = `keyspace: "${keyspace}", key: "${key}", consistency: ${level}${once}`;
      const field = isCounter ? `increment(${args})` : `put(${args}, value: "${value}")`;
      for (let attempt = 0; attempt < (once ? 2 : 1); attempt += 1) {
        const startMs = performance.now();
        await ask(gateways[region]!, credentials.writer, `mutation { ${field} { writeId } }`);
        latenciesMs.push(performance.now() - startMs);
      }
      acknowledged.push({ region, keyspace, key, value });
    }
  }
}

async function writeUntil(region: string, untilMs: number): Promise<void> {
  for (let round = 0; round < levels.length * 2 || performance.now() < untilMs; round += 1) {
    await writeRound(region, round);
    expect(await readiness(gateways[region]!)).toMatchObject({ status: 200, ready: true });
    await pause(400);
  }
}

function isReflected(writes: readonly Write[], values: readonly unknown[]): boolean {
  const { keyspace, key } = writes[0]!;
  if (keyspace === 'MERGE' && key.startsWith('shared')) return values[0] === writes.length;
  if (keyspace !== 'LAST_WRITE_WINS') return writes.every(({ value }) => values.includes(value));
  return (
    regions.some((from) => writes.findLast(({ region }) => region === from)?.value === values[0]) &&
    values.length === 1
  );
}

/** Reads from the region's own replicas only, and returns the keys that lack an acknowledged write. */
async function check(region: string): Promise<{ missing: string[]; state: object }> {
  const state: Record<string, unknown[]> = {};
  for (const keyspace of policies) {
    const query = `query ($after: Cursor) { range(keyspace: "${keyspace}", first: 100, after: $after, consistency: LOCAL_QUORUM) {
      edges { node { key current { siblings { value } } } } pageInfo { hasNextPage endCursor } } }`;
    for (let after = null, more = true; more;) {
      const { range } = await ask(gateways[region]!, credentials.writer, query, { after });
      for (const { node } of range.edges)
        state[`${keyspace}/${node.key}`] = node.current.siblings
          .map(({ value }: { value: unknown }) => value)
          .toSorted();
      ({ endCursor: after, hasNextPage: more } = range.pageInfo);
    }
  }
  const byKey = Map.groupBy(acknowledged, ({ keyspace, key }) => `${keyspace}/${key}`);
  const missing = [...byKey].filter(([name, writes]) => !isReflected(writes, state[name] ?? []));
  return { missing: missing.map(([name]) => name), state };
}

/** Uses a typed model, both kinds of user token with access rules, a subscription, and the console's first queries. */
async function useEveryEntrance(edge: Edge, id: string): Promise<void> {
  const create = `mutation { createTask(input: { title: "${id}" }, consistency: LOCAL_QUORUM) { task { title } } }`;
  expect(await ask(edge, credentials.writer, create)).toEqual({
    createTask: { task: { title: id } },
  });
  const socket = await connectSocket(edge, bearer(credentials.jwt));
  const put = (key: string) =>
    `mutation { put(keyspace: "notes", key: "${key}", value: 1) { writeId } }`;
  await ask(edge, credentials.user, put(`ada/${id}`));
  const query = `subscription { changes(keyspace: "notes", key: "ada/${id}", snapshot: true) { __typename } }`;
  socket.send({ type: 'subscribe', id: '1', payload: { query } });
  let message = await socket.next();
  while (message.text.includes('FeedBookmark')) message = await socket.next();
  expect(message.text).toContain('EntryChanged');
  await socket.close();
  await ask(edge, credentials.jwt, put(`ada/${id}/jwt`));
  for (const token of [credentials.user, credentials.jwt])
    expect((await send(edge, put(`bob/${id}`), { headers: bearer(token) })).code).toBe('FORBIDDEN');
  const listing = `{ keyspaces { name } tenant { usage { keyspaces } }
    pushedSchema { version } __type(name: "Task") { name } }`;
  expect(await ask(edge, credentials.admin, listing)).toMatchObject({
    keyspaces: expect.arrayContaining([{ name: 'notes' }]),
    tenant: { usage: { keyspaces: 6 } },
    pushedSchema: { version: 1 },
    __type: { name: 'Task' },
  });
}

/** Call it once the other region counts as down. A write that waited for it would time out with an unknown outcome. */
async function expectConsensusRefused(edge: Edge): Promise<void> {
  for (const [secret, field, advice] of [
    [credentials.writer, 'createTask(input: { id: "a", title: "a" }', /Omit the ID/],
    [credentials.jwt, 'put(keyspace: "names", key: "a", value: 1', /access rules check/],
  ] as const)
    for (const level of levels) {
      const query = `mutation { ${field}, consistency: ${level}) { __typename } }`;
      const reply = await send(edge, query, { headers: bearer(secret) });
      expect(reply.code).toBe('QUORUM_UNAVAILABLE');
      expect(reply.text).toMatch(advice);
    }
}

test(
  'each region takes writes during a partition, and both have all of them afterwards',
  async () => {
    cluster.cut();
    const startMs = performance.now();
    let restartMs = NaN;
    await Promise.all([
      ...regions.map((region) => writeUntil(region, startMs + cutMs)),
      ...regions.map((region) => useEveryEntrance(gateways[region]!, region)),
      cluster.serve('us').then(async (restarted) => {
        await eventually(async () =>
          expect(await readiness(restarted)).toMatchObject({ status: 200 }),
        );
        restartMs = performance.now() - startMs;
        await useEveryEntrance(restarted, 'restarted');
        await restarted.close();
      }),
    ]);
    for (const [region, other] of [regions, regions.toReversed()]) {
      const edge = gateways[region!]!;
      const degraded = { status: 200, ready: true, unreachableRegions: [other] };
      await eventually(async () => expect(await readiness(edge)).toEqual(degraded));
      const quorum =
        'mutation { put(keyspace: "SIBLINGS", key: "q", value: 1, consistency: QUORUM) { writeId } }';
      expect((await send(edge, quorum, { headers: bearer(credentials.writer) })).code).toBe(
        'QUORUM_UNAVAILABLE',
      );
      await expectConsensusRefused(edge);
      // Control: the checker finds that the other region's writes are missing.
      const { missing } = await check(region!);
      const expected = policies.map((keyspace) => `${keyspace}/${other}-0`);
      expect(missing).toEqual(
        expect.arrayContaining([...expected, 'SIBLINGS/shared-0', 'MERGE/shared-0']),
      );
    }
    cluster.heal();
    const healedMs = performance.now();
    await eventually(async () => {
      await pause(250);
      const [eu, us] = await Promise.all(regions.map(check));
      expect([eu!.missing, us!.missing]).toEqual([[], []]);
      expect(eu!.state).toEqual(us!.state);
    });
    const caughtUpMs = performance.now() - healedMs;
    for (const region of regions)
      await eventually(async () =>
        expect(await readiness(gateways[region]!)).toEqual({ status: 200, ready: true }),
      );
    const sorted = latenciesMs.toSorted((a, b) => a - b);
    const [p50, p99, max] = [0.5, 0.99, 1].map((share) =>
      sorted[Math.ceil(share * sorted.length) - 1]!.toFixed(0),
    );
    if (process.env['QUORATE_TEST_CUT_SECONDS'])
      process.stderr.write(
        `Cut for ${Math.round(healedMs - startMs)} ms: ${acknowledged.length} writes in ${sorted.length} requests, p50 ${p50} ms, p99 ${p99} ms, max ${max} ms. A new gateway was ready after ${Math.round(restartMs)} ms. Caught up in ${Math.round(caughtUpMs)} ms.\n`,
      );
  },
  cutMs + 180_000,
);
