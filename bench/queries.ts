/**
 * Compares the CPU time of typed queries with that of their baselines, as a model grows. The gateway has a 256 MB heap.
 * It writes 2,000 records, and SQL copies half of those under new keys to reach each size.
 */
import { chmodSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import pg from 'pg';
import { apiKeys, signIn } from './datasets/setup.ts';
import type { Running } from './harness/contender.ts';
import { send as insist } from './harness/fill.ts';
import { usageOf } from './harness/machine.ts';
import { product } from './harness/product.ts';
import { median, whole } from './harness/table.ts';
import { comparisons, type Comparison, type Send } from './queries/cases.ts';
import { blockSize, growNotes, users, writeRecords } from './queries/notes.ts';

const { values, positionals } = parseArgs({
  options: {
    match: { type: 'string', default: '' },
    rounds: { type: 'string', default: '3' },
    seconds: { type: 'string', default: '1' },
    'warm-up': { type: 'string', default: '3' },
    profile: { type: 'string' },
  },
  allowPositionals: true,
});
const sizes = positionals.length > 0 ? positionals.map(Number) : [100_000, 1_000_000];
if (!sizes.every((size) => size >= 2 * blockSize && size % blockSize === 0))
  throw new Error(`Each size must be a multiple of ${blockSize}, and at least ${2 * blockSize}.`);

/** Returns the milliseconds of each request. Every client sends at least one. */
async function round(gateway: Running, send: Send, clients: number, seconds: number) {
  const [own, ...databases] = gateway.pids();
  const usage = () => [[own], databases].map((pids) => usageOf(pids).cpuMs);
  const [before, startMs] = [usage(), performance.now()];
  let sent = 0;
  const client = async (): Promise<void> => {
    do await send(sent++);
    while (performance.now() < startMs + 1_000 * seconds);
  };
  await Promise.all(Array.from({ length: clients }, client));
  const latency = (clients * (performance.now() - startMs)) / sent;
  const [inGateway, inPostgres] = usage().map((ms, at) => (ms - before[at]) / sent);
  return { inGateway, inPostgres, latency };
}

let reports = 0;
/** Returns the longest tick and the largest heap since the last call. */
async function readMeter(gateway: Running): Promise<string> {
  const pattern = RegExp(`report ${++reports}: (.+)\n`);
  process.kill(gateway.pids()[0], 'SIGUSR2');
  for (let waits = 0; waits < 500 && !pattern.test(gateway.output()); waits++) await sleep(10);
  return pattern.exec(gateway.output())?.[1] ?? 'unknown';
}

async function compare(gateway: Running, comparison: Comparison, isWarm: boolean) {
  const { measured, baseline, clients, aim, replicas } = comparison;
  const runBoth = async (seconds: number) => {
    const ours = await round(gateway, measured, clients, seconds);
    const theirs = await round(gateway, baseline, clients, seconds);
    return [ours, replicas ? { ...theirs, inGateway: 0 } : theirs];
  };
  await readMeter(gateway);
  await runBoth(isWarm || clients === 1 ? 0.3 : Number(values['warm-up']));
  const pairs = [];
  while (pairs.length < Number(values.rounds)) pairs.push(await runBoth(Number(values.seconds)));
  const both = (name: string): string =>
    [0, 1].map((side) => median(pairs.map((pair) => pair[side][name])).toFixed(2)).join(' / ');
  const total = ({ inGateway, inPostgres }) => inGateway + inPostgres;
  const ratio = median(pairs.map(([a, b]) => total(a) / total(b) / (replicas ?? 1)));
  return {
    'gateway CPU ms': both('inGateway'),
    'Postgres CPU ms': both('inPostgres'),
    'latency ms': both('latency'),
    'CPU ratio': `${ratio.toFixed(2)}${replicas ? ' per replica' : ''}`,
    aim: `${aim.toFixed(2)}${ratio > aim ? ', missed' : ''}`,
    'longest tick, peak heap': await readMeter(gateway),
  };
}

async function measure(gateway: Running, databases: readonly pg.Client[]): Promise<void> {
  await Promise.all(databases.map((database) => database.connect()));
  await writeRecords(gateway);
  const tokens = await signIn(gateway, users);
  let stored = 2 * blockSize;
  for (const [at, records] of sizes.toSorted((a, b) => a - b).entries()) {
    const startMs = performance.now();
    await growNotes(databases, stored, records);
    stored = records;
    // The gateway may have given up on a replica whose table was locked.
    await insist(gateway.origin, 0, { query: '{ notes(consistency: ALL) { nodes { id } } }' });
    const seconds = whole((performance.now() - startMs) / 1_000);
    console.log(
      `${whole(records)} records, copied in SQL from ${whole(blockSize)} real ones in ${seconds} s`,
    );
    const all = comparisons({ origin: gateway.origin, tokens, database: databases[0], records });
    const rows = {};
    for (const one of all.filter(({ name }) => RegExp(values.match).test(name))) {
      try {
        rows[one.name] = await compare(gateway, one, at > 0);
      } catch (error) {
        console.error(`${one.name} failed: ${error.message}`);
        process.exitCode = 1;
      }
    }
    console.table(rows);
  }
}

const directory = mkdtempSync(join(tmpdir(), 'quorate-bench-'));
chmodSync(directory, 0o755); // under root, Postgres runs as another user
try {
  const meter = new URL('harness/meter.ts', import.meta.url);
  const gateway = await product({
    apiKeys,
    env: { NODE_OPTIONS: `--max-old-space-size=256 --import=${meter.href}` },
    // A pass over all records would count toward whichever query runs beside it.
    settings: { repair: { antiEntropy: { everySeconds: 0 } } },
  }).start({ directory, keys: 0, profile: values.profile });
  const databases = gateway.databaseUrls.map((url) => new pg.Client(url));
  await measure(gateway, databases).finally(async () => {
    await Promise.all(databases.map((database) => database.end()));
    await gateway.stop();
  });
} finally {
  rmSync(directory, { recursive: true, force: true });
}
