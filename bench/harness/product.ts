import { createHash, randomBytes } from 'node:crypto';
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { LocalReplica } from '../../src/local-cluster/cluster.ts';
import { viewFromRegion } from '../../src/local-cluster/regions.ts';
import { systemClock } from '../../src/runtime/clock.ts';
import type { Role } from '../../src/tenancy/principal.ts';
import type { Contender, Running, Template } from './contender.ts';
import { fill, send } from './fill.ts';
import { secretAt } from './load.ts';
import { startPostgres } from './postgres.ts';
import { startServer } from './process.ts';

export interface ProductOptions {
  readonly name?: string;
  readonly replicas?: number;
  /** Runs `replicas` databases in each region, with the gateway in the first and the others behind delay proxies. */
  readonly regions?: { readonly names: readonly string[]; readonly roundTripMs: number };
  readonly workers?: number;
  /** Extra environment variables, such as `QUORATE_FAST_LANE=off`. */
  readonly env?: Readonly<Record<string, string>>;
  /** Number of tenants, each with its own keyspace and credential. */
  readonly tenants?: number;
  /** Preloads only the LWW keyspace. */
  readonly onlyNewest?: true;
  readonly onlyAims?: true;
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
  const { name = 'quorate', replicas = 3, workers = 1, tenants = 1, env = {} } = options;
  return {
    name,
    ...(options.onlyAims ? { onlyAims: true } : {}),
    description: `quorate serve${workers > 1 ? ` --workers ${workers}` : ''}, ${replicas} Postgres, N=3`,
    async start(workplace) {
      const databases = await startReplicas(join(workplace.directory, 'data'), options);
      const config = join(workplace.directory, 'quorate.json');
      writeFileSync(config, configText(databases.replicas, options));
      const profile = workplace.profile
        ? ['--cpu-prof', `--cpu-prof-dir=${workplace.profile}`]
        : [];
      const more = workers > 1 ? ['--workers', String(workers)] : [];
      const asDeployed = '--max-semi-space-size=16';
      const command = [
        process.execPath,
        asDeployed,
        ...profile,
        join(options.checkout ?? thisCheckout, 'src/main.ts'),
        'serve',
        '--config',
        config,
        ...more,
      ];
      const server = await startServer(command as [string, ...string[]], {
        ready: /ready at (http:\S+)/,
        env,
      });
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
      return {
        origin,
        tenants,
        operations: templates({ authorization: 'Bearer {{secret}}' }),
        pids: () => [server.pid, ...databases.pids()],
        async stop() {
          await server.stop();
          await databases.stop();
        },
      };
    },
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

function configText(
  replicas: readonly LocalReplica[],
  { tenants = 1, regions, pool, apiKeys: moreKeys = [] }: ProductOptions,
): string {
  const hashOf = (secret: string): string => createHash('sha256').update(secret).digest('hex');
  const apiKeys = Array.from({ length: tenants }, (_, number) => ({
    tenant: number === 0 ? 'bench' : `bench-${number}`,
    secretHash: hashOf(secretAt(number)),
    role: 'ADMIN',
  }));
  for (const { secret, role } of moreKeys)
    apiKeys.push({ tenant: 'bench', secretHash: hashOf(secret), role });
  return JSON.stringify({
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
    ],
  });
}

function templates(headers: Readonly<Record<string, string>>): Running['operations'] {
  const pair = '"key":"([^"]+)","current":{"value":"([^"]+)"';
  const make = (query: string, variables: string, pairs = 1): Template => ({
    path: '/graphql',
    headers,
    body: `{"query":${JSON.stringify(query)},"variables":${variables}}`,
    answer: { pair, pairs },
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
    range: make(
      `query Range($k: String!) { range(keyspace: "newest", from: $k, first: 50, ${options}) { nodes { key current { value } } } }`,
      '{"k":"{{key}}"}',
    ),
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
