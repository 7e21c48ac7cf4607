import { createHash } from 'node:crypto';
import { parseArgs } from 'node:util';
import { seededRandom } from '../src/base/runtime/random.ts';
import { startTestCluster } from '../test/support/cluster.ts';
import { Quorate } from '../test/support/quorate.ts';
import { fill } from './harness/fill.ts';
import { keyAt, secretAt } from './harness/load.ts';
import { post } from './harness/post.ts';
import { defaultTimeouts } from '../test/support/timeouts.ts';

/**
 * Measures client latency while replicas are added and removed, with two gateway processes, `fsync` on and a constant
 * open-loop request rate. Each change is compared with the baseline before it.
 */
const { values: flags } = parseArgs({
  options: {
    from: { type: 'string', default: '3' },
    to: { type: 'string', default: '4' },
    keys: { type: 'string', default: '30000' },
    rounds: { type: 'string', default: '2' },
    seconds: { type: 'string', default: '20' },
    reads: { type: 'string', default: '100' },
    writes: { type: 'string', default: '20' },
    share: { type: 'string', default: '0.5' },
    'only-there': { type: 'boolean', default: false },
  },
});
const [from, to, keys, rounds] = [flags.from, flags.to, flags.keys, flags.rounds].map(Number) as [
  ...[number, number, number, number],
];
const reportIntervalMs = 10_000;
const baselineMs = 1_000 * Number(flags.seconds);
const random = seededRandom(1);

interface Sample {
  readonly kind: 'get' | 'put';
  readonly atMs: number;
  readonly tookMs: number;
  readonly isServed: boolean;
}
const samples: Sample[] = [];

const cluster = await startTestCluster({
  replicas: to,
  settings: { fsync: 'on', synchronous_commit: 'on' },
});
const quorate = new Quorate();
const ids = cluster.replicas.map(({ id }) => id);
const secretHash = createHash('sha256').update(secretAt(0)).digest('hex');
const configure = (index: number, count: number): string =>
  quorate.configure(`gateway-${index}.json`, {
    replicas: cluster.replicas.slice(0, count).map(({ id, url }) => ({ id, url })),
    signingKeys: ['the key that both gateways of the bench share'],
    listen: { port: 0, host: '127.0.0.1' },
    auth: { apiKeys: [{ tenant: 'bench', secretHash, role: 'OPERATOR' }] },
    keyspaces: [{ tenant: 'bench', name: 'carts', conflicts: 'LAST_WRITE_WINS' }],
    topology: { share: Number(flags.share) },
    timeouts: defaultTimeouts,
    logLevel: 'error',
  });
const gateways: { readonly port: number }[] = [];
let isOver = false;

try {
  for (const index of [1, 2]) {
    const program = quorate.run(['serve', '--config', configure(index, from)]);
    const [, port] = await program.waitForOutput(/ready at http:\/\/[^:]+:(\d+)/, 120_000);
    gateways.push({ port: Number(port) });
  }
  await fill({ origin: originOf(0), keyspaces: ['carts'], keys, tenants: 1 });
  // Postgres's background work after preloading would inflate the baseline.
  for (const id of ids)
    for (const sql of ['vacuum analyze', 'checkpoint']) await cluster.query(id, sql);
  for (const index of [1, 2]) configure(index, to);
  const clients = Promise.all([
    stream('get', Number(flags.reads)),
    stream('put', Number(flags.writes)),
  ]);
  print(['', 'seconds', 'gets/s', 'p50 ms', 'p99 ms', 'puts/s', 'p99 ms', 'failed', 'copied']);
  await sleep(baselineMs / 2); // JIT warm-up
  const times: number[] = [];
  for (let round = 1; round <= rounds; round += 1) {
    for (const act of flags['only-there'] ? ['add'] : ['add', 'remove']) {
      const beganMs = performance.now();
      await sleep(baselineMs);
      const before = show('baseline', beganMs);
      const during = await move(act, ids.slice(from));
      times.push(during / before);
      console.log(`p99 of gets during the move: ${(during / before).toFixed(2)} × baseline\n`);
    }
  }
  const middle = times.toSorted((a, b) => a - b)[times.length >> 1] ?? NaN;
  console.log(`p99 of QUORUM gets while data moves: ${middle.toFixed(2)} × baseline (median)`);
  isOver = true;
  await clients;
} finally {
  isOver = true;
  await quorate.close();
  await cluster.stop();
}
process.exit(0);

/** Runs one topology change and returns the p99 of gets during it. */
async function move(act: string, which: readonly string[]): Promise<number> {
  const plan = `query ($which: [ID!]) { topologyPlan(${act}: $which) { id keys keysMoving keysMovingIdeal bytesMoving minutes } }`;
  const { topologyPlan } = await request<{ topologyPlan: PlanFigures }>(plan, { which });
  const { id, keysMoving, keysMovingIdeal, bytesMoving, minutes } = topologyPlan;
  console.log(
    `${act} ${which.join(', ')}: ${Math.round(keysMoving)} copies of keys move (ideal ${Math.round(keysMovingIdeal)}), ${(bytesMoving / 1_048_576).toFixed(1)} MiB, planned ${(minutes * 60).toFixed(0)} s`,
  );
  const beganMs = performance.now();
  await request('mutation ($id: ID!) { commitTopology(plan: $id) { plan } }', { id });
  let shownMs = beganMs;
  let copied = 0;
  let bytes = 0;
  for (;;) {
    const { topologyChange } = await request<{
      topologyChange: {
        stage: string;
        keysCopied: number | null;
        bytesCopied: number | null;
      } | null;
    }>('{ topologyChange { stage keysCopied bytesCopied } }', {});
    if (!topologyChange) break;
    copied = topologyChange.keysCopied ?? copied;
    bytes = topologyChange.bytesCopied ?? bytes;
    if (performance.now() - shownMs > reportIntervalMs) {
      show(topologyChange.stage.toLowerCase(), shownMs, copied);
      shownMs = performance.now();
    }
    await sleep(1_000); // as `quorate topology watch` does
  }
  console.log(`${copied} copies were made, ${(bytes / 1_048_576).toFixed(1)} MiB`);
  return show(`${act}: total`, beganMs, copied);
}

interface PlanFigures {
  readonly id: string;
  readonly keysMoving: number;
  readonly keysMovingIdeal: number;
  readonly bytesMoving: number;
  readonly minutes: number;
}

/** Prints stats for the period since `sinceMs` and returns the p99 of its gets. */
function show(args: string, sinceMs: number, copied?: number): number {
  const seconds = (performance.now() - sinceMs) / 1_000;
  const recent = samples.filter(({ atMs }) => atMs >= sinceMs);
  const served = (kind: Sample['kind']) =>
    recent
      .filter((item) => item.kind === kind && item.isServed)
      .map(({ tookMs }) => tookMs)
      .toSorted((a, b) => a - b);
  const [gets, puts] = [served('get'), served('put')];
  const p99 = quantile(gets, 0.99);
  print([
    args,
    seconds.toFixed(0),
    (gets.length / seconds).toFixed(0),
    quantile(gets, 0.5).toFixed(1),
    p99.toFixed(1),
    (puts.length / seconds).toFixed(0),
    quantile(puts, 0.99).toFixed(1),
    String(recent.filter(({ isServed }) => !isServed).length),
    copied === undefined ? '' : String(copied),
  ]);
  return p99;
}

function print(cells: readonly string[]): void {
  console.log(cells.map((cell, at) => (at === 0 ? cell.padEnd(20) : cell.padStart(8))).join(' '));
}

function quantile(sorted: readonly number[], share: number): number {
  return sorted[Math.min(sorted.length - 1, Math.floor(share * sorted.length))] ?? NaN;
}

/** Sends Poisson-distributed requests, alternating between the gateways. */
async function stream(kind: Sample['kind'], perSecond: number): Promise<void> {
  const query = {
    get: 'query ($key: String!) { get(keyspace: "carts", key: $key, consistency: QUORUM) { entry { current { value } } } }',
    put: 'mutation ($key: String!) { put(keyspace: "carts", key: $key, value: 1, consistency: QUORUM) { writeId } }',
  }[kind];
  let dueMs = performance.now();
  for (let index = 0; !isOver; index += 1) {
    dueMs += (-Math.log(1 - random.next()) / perSecond) * 1_000;
    const waitMs = dueMs - performance.now();
    if (waitMs > 0.5) await sleep(waitMs);
    const atMs = performance.now();
    const variables = { key: keyAt(Math.floor(random.next() * keys)) };
    void post(originOf(index % 2), { query, variables })
      .then((text) => !text.includes('"errors"'))
      .catch(() => false)
      .then((isServed) => {
        samples.push({ kind, atMs, tookMs: performance.now() - atMs, isServed });
      });
  }
}

/** Sends a request with retries, because a gateway may report a newly added database as unavailable. */
async function request<T>(query: string, variables: object): Promise<T> {
  for (let attempt = 1; ; attempt += 1) {
    const text = await post(originOf(0), { query, variables });
    const { data, errors } = JSON.parse(text) as { data: T; errors?: { message: string }[] };
    if (!errors) return data;
    if (attempt === 60) throw new Error(errors[0]?.message);
    await sleep(1_000);
  }
}

function originOf(gateway: number): string {
  return `http://127.0.0.1:${gateways[gateway]?.port}`;
}

function sleep(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms));
}
