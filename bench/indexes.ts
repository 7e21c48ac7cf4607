import { randomUUID } from 'node:crypto';
import { chmodSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import type { Running } from './harness/contender.ts';
import { send } from './harness/fill.ts';
import { keyAt } from './harness/load.ts';
import { usageOf } from './harness/machine.ts';
import { post } from './harness/post.ts';
import { product } from './harness/product.ts';

/**
 * Builds indexes on the documents of a MERGE keyspace, which is how a model is stored: two on an idle cluster, and one
 * beside clients that read. The aim is at most 400 µs of CPU time per record, for the gateway and three databases.
 */
const { values, positionals } = parseArgs({
  options: { checkout: { type: 'string' }, profile: { type: 'string' } },
  allowPositionals: true,
});
const records = Number(positionals[0] ?? 50_000);
const clients = 16;

async function fill({ origin }: Running): Promise<void> {
  await send(origin, 0, {
    query: 'mutation { createKeyspace(input: { name: "tasks", conflicts: MERGE }) { name } }',
  });
  const query = `mutation ($items: [PutItem!]!) {
    putMany(keyspace: "tasks", items: $items, consistency: ALL, timeoutMs: 30000) { results { error { message } } } }`;
  for (let start = 0; start < records; start += 250) {
    const items = Array.from({ length: Math.min(250, records - start) }, (_, at) => ({
      key: keyAt(start + at),
      value: { title: 'x'.repeat(100), board: `b${start}`, assignee: `p${at}`, rank: start + at },
      idempotencyKey: randomUUID(),
    }));
    await send(origin, 0, { query, variables: { items } });
  }
}

/** Returns the records per second. */
async function build({ origin }: Running, field: string): Promise<number> {
  const startMs = performance.now();
  await send(origin, 0, {
    query: `mutation { createIndex(keyspace: "tasks", input: { name: "${field}", fields: ["/${field}"] }) { name } }`,
  });
  const query = '{ keyspace(name: "tasks") { indexes { state } } }';
  while ((await post(origin, { query })).includes('BUILDING')) await sleep(250);
  return Math.round((1_000 * records) / (performance.now() - startMs));
}

async function measureIdle(running: Running, field: string): Promise<object> {
  const [gateway, ...databases] = running.pids();
  const usage = () => [[gateway], databases].map((pids) => usageOf(pids).cpuMs);
  const before = usage();
  const rate = await build(running, field);
  const [own, theirs] = usage().map((ms, at) => Math.round((1_000 * (ms - before[at])) / records));
  return { 'records/s': rate, 'gateway µs': own, 'databases µs': theirs, 'total µs': own + theirs };
}

/** Returns the gets per second until `work` ends. */
async function readDuring({ origin }: Running, work: Promise<unknown>): Promise<number> {
  const query = 'query ($key: String!) { get(keyspace: "tasks", key: $key) { entry { key } } }';
  const state = { isRunning: true, gets: 0, startMs: performance.now() };
  const readers = Array.from({ length: clients }, async () => {
    while (state.isRunning)
      await post(origin, { query, variables: { key: keyAt(state.gets++ % records) } });
  });
  await Promise.all([work.finally(() => (state.isRunning = false)), ...readers]);
  return Math.round((1_000 * state.gets) / (performance.now() - state.startMs));
}

async function measure(running: Running): Promise<void> {
  await fill(running);
  // Lets the cluster become idle.
  await sleep(3_000);
  console.table({
    'first index': await measureIdle(running, 'board'),
    'second index': await measureIdle(running, 'assignee'),
  });
  await readDuring(running, sleep(4_000));
  const alone = await readDuring(running, sleep(3_000));
  const building = build(running, 'rank');
  const beside = await readDuring(running, building);
  console.table([{ 'gets/s alone': alone, 'beside a build': beside, 'records/s': await building }]);
}

const directory = mkdtempSync(join(tmpdir(), 'quorate-bench-'));
chmodSync(directory, 0o755); // under root, Postgres runs as another user
try {
  const { checkout, profile } = values;
  const running = await product({ checkout }).start({ directory, keys: 0, profile });
  await measure(running).finally(() => running.stop());
} finally {
  rmSync(directory, { recursive: true, force: true });
}
