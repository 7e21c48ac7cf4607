import { createHash, randomBytes } from 'node:crypto';
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { LocalReplica } from '../../src/app/local-cluster/cluster.ts';
import { viewFromRegion } from '../../src/app/local-cluster/regions.ts';
import { systemClock } from '../../src/base/runtime/clock.ts';
import type { Role } from '../../src/security/tenancy/principal.ts';
import type { CacheCounters, Contender, Running, StartOptions, Template } from './contender.ts';
import { fill, send } from './fill.ts';
import { secretAt } from './load.ts';
import { rootField } from './post.ts';
import { startPostgres } from './postgres.ts';
import { startServer, type Server } from './process.ts';

export interface ProductOptions {
  readonly name?: string;
  readonly replicas?: number;
  /** Runs `replicas` databases in each region, with the gateway in the first and the others behind delay proxies. */
  readonly regions?: { readonly names: readonly string[]; readonly roundTripMs: number };
  readonly workers?: number;
  /** Extra environment variables, such as `QUORATE_FAST_LANE=off`. */
  readonly env?: Readonly<Record<string, string>>;
  /** Further settings of the gateway. */
  readonly settings?: object;
  /** Number of tenants, each with its own keyspace and credential. */
  readonly tenants?: number;
  /** Preloads only the LWW keyspace. */
  readonly onlyNewest?: true;
  readonly onlyQuick?: true;
  /** Connections from the gateway to each replica. */
  readonly pool?: { readonly readConnections: number; readonly writeConnections: number };
  /** More API keys for the first tenant. */
  readonly apiKeys?: readonly { readonly secret: string; readonly role: Role }[];
  /** The installed checkout whose gateway runs. It must accept this harness's settings. Default: this one. */
  readonly checkout?: string | undefined;
}

/** A consensus-only keyspace whose keys are rewritten repeatedly, like the peers' puts. */
const createRegisters =
  'mutation { createKeyspace(input: { name: "registers", minimumWriteLevel: LINEARIZABLE }) { name } }';

const entry = 'entry { key current { value } }';
const thisCheckout = new URL('../..', import.meta.url).pathname;

/** Runs one `quorate serve` gateway over Postgres with N=3 and an API key on every request. */
export function product(options: ProductOptions = {}): Contender {
  const { name = 'quorate', replicas = 3, workers = 1, tenants = 1 } = options;
  return {
    name,
    ...(options.onlyQuick ? { onlyQuick: true } : {}),
    description: `quorate serve${workers > 1 ? ` --workers ${workers}` : ''}, ${replicas} Postgres, N=3`,
    async start(workplace) {
      const databases = await startReplicas(join(workplace.directory, 'data'), options);
      const config = { ...configOf(databases.replicas, options), ...options.settings };
      const server = await serve(config, options, workplace);
      const servers = [server];
      const origin = server.captured;
      const keyspaces = options.onlyNewest ? ['newest'] : ['newest', 'versions'];
      await fill({ origin, keyspaces, tenants, keys: workplace.keys });
      if (workplace.operations?.includes('putLeader'))
        await fill({
          origin,
          keyspaces: ['led'],
          tenants,
          keys: workplace.keys,
          level: 'LINEARIZABLE',
        });
      await send(origin, 0, { query: createRegisters });
      const runningOf = ({ captured, pid, output }: Server): Running => ({
        origin: captured,
        output,
        databaseUrls: databases.replicas.map(({ url }) => url),
        tenants,
        operations: productTemplates,
        pids: () => [pid, ...databases.pids()],
        readCache: () => scrapeReadCache(captured),
        async withCacheOf(readCacheBytes) {
          const other = await serve({ ...config, limits: { readCacheBytes } }, options, workplace);
          servers.push(other);
          return { ...runningOf(other), stop: () => other.stop() };
        },
        async stop() {
          for (const each of servers) await each.stop();
          await databases.stop();
        },
      });
      return runningOf(server);
    },
  };
}

/** Starts a gateway, which has read its configuration file when this returns. */
async function serve(
  config: object,
  { workers = 1, env = {}, checkout = thisCheckout }: ProductOptions,
  { directory, profile }: StartOptions,
): Promise<Server> {
  const file = join(directory, 'quorate.json');
  writeFileSync(file, JSON.stringify(config));
  const profiling = profile ? ['--cpu-prof', `--cpu-prof-dir=${profile}`] : [];
  const command = [join(checkout, 'src/main.ts'), 'serve', '--config', file];
  if (workers > 1) command.push('--workers', String(workers));
  const server = await startServer([process.execPath, ...profiling, ...command], {
    ready: /ready at (http:\S+)/,
    env,
  });
  await untilReady(server.captured);
  return server;
}

/** Waits for `/readyz`, because a gateway starts to listen while it still migrates distant databases. */
async function untilReady(origin: string): Promise<void> {
  const deadlineMs = performance.now() + 60_000;
  for (;;) {
    const response = await fetch(`${origin}/readyz`);
    const state = await response.text();
    if (response.ok) return;
    if (performance.now() > deadlineMs)
      throw new Error(`the gateway was not ready within a minute: ${state}`);
    await sleep(250);
  }
}

async function scrapeReadCache(origin: string): Promise<CacheCounters> {
  const lines = (await (await fetch(`${origin}/metrics`)).text()).split('\n');
  const sum = (series: RegExp): number =>
    lines
      .filter((line) => series.test(line))
      .reduce((total, line) => total + Number(line.split(' ').at(-1)), 0);
  return {
    lookups: sum(/^quorate_read_cache_lookups_total/),
    hits: sum(/^quorate_read_cache_lookups_total.*result="(validated|hit)"/),
    bytes: sum(/^quorate_read_cache_bytes/),
  };
}

/** Runs the product in a temporary directory until `work` finishes. */
export async function withProduct(
  { keys }: { keys: number },
  work: (origin: string, directory: string) => Promise<void>,
): Promise<void> {
  const directory = mkdtempSync(join(tmpdir(), 'quorate-bench-'));
  chmodSync(directory, 0o755); // under root, Postgres runs as another user
  try {
    const running = await product().start({ directory, keys });
    await work(running.origin, directory).finally(() => running.stop());
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}

/** Starts the databases, and returns them as the gateway sees them. */
async function startReplicas(directory: string, { replicas = 3, regions }: ProductOptions) {
  const databases = await startPostgres(directory, replicas * (regions?.names.length ?? 1));
  const view = await viewFromRegion(
    databases.urls.map((url, index) => ({
      id: `r${index + 1}`,
      zone: undefined,
      url,
      region: regions?.names[Math.floor(index / replicas)],
    })),
    { region: regions?.names[0], roundTripMs: regions?.roundTripMs ?? 0, clock: systemClock },
  );
  const stop = () => view.close().then(() => databases.stop());
  return { replicas: view.replicas, pids: databases.pids, stop };
}

function configOf(
  replicas: readonly LocalReplica[],
  { tenants = 1, regions, pool, apiKeys: moreKeys = [] }: ProductOptions,
): object {
  const hashOf = (secret: string): string => createHash('sha256').update(secret).digest('hex');
  const apiKeys = Array.from({ length: tenants }, (_, number) => ({
    tenant: number === 0 ? 'bench' : `bench-${number}`,
    secretHash: hashOf(secretAt(number)),
    role: 'ADMIN',
  }));
  for (const { secret, role } of moreKeys)
    apiKeys.push({ tenant: 'bench', secretHash: hashOf(secret), role });
  return {
    region: regions?.names[0],
    replicas,
    signingKeys: [randomBytes(32).toString('hex')],
    listen: { port: 0, host: '127.0.0.1' },
    logLevel: 'warn',
    ...(pool ? { pool } : {}),
    auth: { apiKeys },
    keyspaces: [
      { tenant: 'bench', name: 'newest', conflicts: 'LAST_WRITE_WINS' },
      { tenant: 'bench', name: 'versions', conflicts: 'SIBLINGS' },
      { tenant: 'bench', name: 'led', replication: 'LEADER' },
      { tenant: 'bench', name: 'counters', replication: 'LEADER', conflicts: 'MERGE' },
    ],
  };
}

export const productTemplates = templates({ authorization: 'Bearer {{secret}}' });

function templates(headers: Readonly<Record<string, string>>): Running['operations'] {
  const pair = '"key":"([^"]+)","current":{"value":"([^"]+)"';
  const make = (query: string, variables: string, pairs = 1): Template => ({
    path: '/graphql',
    headers,
    body: `{"query":${JSON.stringify(query)},"variables":${variables}}`,
    answer: { pair, pairs, marks: [rootField(query)] },
  });
  const getWith = (options: string): Template =>
    make(
      `query Get($k: String!) { get(keyspace: "newest", key: $k, ${options}) { ${entry} } }`,
      '{"k":"{{key}}"}',
    );
  const get = (level: string): Template => getWith(`consistency: ${level}`);
  const put = (level: string, keyspace = 'newest'): Template =>
    make(
      `mutation Put($k: String!, $v: JSON!) { put(keyspace: "${keyspace}", key: $k, value: $v, consistency: ${level}) { ${entry} } }`,
      '{"k":"{{key}}","v":"{{value}}"}',
    );
  const many = Array.from({ length: 20 }, () => '"{{key}}"').join(',');
  const reads = (options: string) => ({
    get: getWith(options),
    getMany: make(
      `query Many($k: [String!]!) { getMany(keyspace: "newest", keys: $k, ${options}) { entries { key current { value } } } }`,
      `{"k":[${many}]}`,
      20,
    ),
    range: {
      ...make(
        `query Range($k: String!) { range(keyspace: "newest", from: $k, first: 50, ${options}) { nodes { key current { value } } } }`,
        '{"k":"{{key}}"}',
        50,
      ),
      span: 50,
    },
  });
  const cached = reads('maxStalenessMs: 1000');
  return {
    ...reads('consistency: QUORUM'),
    getCached: cached.get,
    getManyCached: cached.getMany,
    rangeCached: cached.range,
    getOne: get('ONE'),
    getSession: get('SESSION'),
    getCausal: get('CAUSAL'),
    getAll: get('ALL'),
    getLinearizable: make(
      `query Get($k: String!) { get(keyspace: "versions", key: $k, consistency: LINEARIZABLE) { ${entry} } }`,
      '{"k":"{{key}}"}',
    ),
    put: put('QUORUM'),
    putOne: put('ONE'),
    putSession: put('SESSION'),
    putCausal: put('CAUSAL'),
    putAll: put('ALL'),
    putVersion: put('QUORUM', 'versions'),
    putLinearizable: put('LINEARIZABLE', 'versions'),
    putRegister: put('LINEARIZABLE', 'registers'),
    putLeader: put('LINEARIZABLE', 'led'),
  };
}
