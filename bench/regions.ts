import { randomUUID } from 'node:crypto';
import { chmodSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import type { Running } from './harness/contender.ts';
import { post } from './harness/post.ts';
import { product } from './harness/product.ts';
import { median } from './harness/table.ts';

/**
 * Measures the latency of each level in one region of three replicas, and in two such regions that are a round trip
 * apart. One client sends one request at a time, and alternates between the two clusters.
 */
const { values: flags } = parseArgs({
  options: {
    'round-trip-ms': { type: 'string', default: '80' },
    requests: { type: 'string', default: '40' },
    'warm-up': { type: 'string', default: '3000' },
  },
});
const roundTripMs = Number(flags['round-trip-ms']);
const requests = Number(flags.requests);
const keys = 20;
/** Lets the background work of one request end before the next is timed. */
const pauseMs = 10;

const levels = ['ONE', 'SESSION', 'LOCAL_QUORUM', 'QUORUM', 'EACH_QUORUM', 'ALL', 'LINEARIZABLE'];

type Operation = (level: string, key: string) => string;

const receipt = 'receipt { level }';
const operations = {
  get: (level, key) =>
    `{ get(keyspace: "newest", key: "${key}", consistency: ${level}) { entry { current { value } } ${receipt} } }`,
  'put, LWW': (level, key) =>
    `mutation { put(keyspace: "newest", key: "${key}", value: "text", consistency: ${level}) { ${receipt} } }`,
  'overwrite with an idempotency key': (level, key) =>
    `mutation($id: String) { put(keyspace: "versions", key: "${level}-${key}", value: "text", overwrite: true, idempotencyKey: $id, consistency: ${level}) { ${receipt} } }`,
} satisfies Record<string, Operation>;
const boundedGet: Operation = (level) =>
  `{ get(keyspace: "newest", key: "key-0", consistency: ${level}, maxStalenessMs: 1000) { ${receipt} } }`;

const directory = mkdtempSync(join(tmpdir(), 'quorate-regions-'));
chmodSync(directory, 0o755); // under root, Postgres runs as another user
const clusters: Running[] = [];
try {
  for (const options of [{}, { regions: { names: ['eu', 'us'], roundTripMs } }]) {
    const own = join(directory, String(clusters.length));
    mkdirSync(own);
    clusters.push(await product(options).start({ directory: own, keys }));
  }
  for (const cluster of clusters) await warmUp(cluster);
  await report();
} finally {
  for (const cluster of clusters) await cluster.stop();
  rmSync(directory, { recursive: true, force: true });
}

async function report(): Promise<void> {
  console.log(`Median milliseconds in one region / in two regions ${roundTripMs} ms apart\n`);
  console.log(`| Level | ${Object.keys(operations).join(' | ')} |`);
  for (const level of levels) {
    const cells: string[] = [];
    for (const [name, operation] of Object.entries(operations)) {
      // LAST_WRITE_WINS keyspaces do not offer LINEARIZABLE.
      const isLinearizable = level === 'LINEARIZABLE';
      const inVersions: Operation = (...args) => operation(...args).replace('newest', 'versions');
      if (isLinearizable && name === 'put, LWW') cells.push('');
      else cells.push(await compare(isLinearizable ? inVersions : operation, level));
    }
    console.log(`| ${level} | ${cells.join(' | ')} |`);
  }
  console.log(`| QUORUM, maxStalenessMs: 1000 | ${await compare(boundedGet, 'QUORUM')} | | |`);
}

async function warmUp(cluster: Running): Promise<void> {
  const count = Number(flags['warm-up']) / keys;
  const client = async (key: string): Promise<void> => {
    for (let index = 0; index < count; index += 1)
      for (const operation of Object.values(operations))
        await time(cluster, operation('LOCAL_QUORUM', `${key}-${index % 10}`));
  };
  await Promise.all(Array.from({ length: keys }, (_, index) => client(`warm-${index}`)));
  for (let index = 0; index < keys; index += 1)
    await time(cluster, operations['put, LWW']('ALL', `key-${index}`));
  await sleep(2_000);
}

async function compare(operation: Operation, level: string): Promise<string> {
  const runs = clusters.map((cluster) => ({ cluster, latencies: new Array<number>() }));
  for (let index = 0; index < requests; index += 1)
    for (const { cluster, latencies } of runs) {
      await sleep(pauseMs);
      latencies.push(await time(cluster, operation(level, `key-${index % keys}`)));
    }
  return runs.map(({ latencies }) => median(latencies).toFixed(1)).join(' / ');
}

/** Returns the latency of a request. Throws if it fails. */
async function time({ origin }: Running, query: string): Promise<number> {
  const startMs = performance.now();
  const text = await post(origin, { query, variables: { id: randomUUID() } });
  if (text.includes('"errors"')) throw new Error(`${query} failed: ${text}`);
  return performance.now() - startMs;
}
