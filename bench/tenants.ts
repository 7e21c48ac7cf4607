import { startGateway } from '../src/app/assembly/gateway.ts';
import { openTenancy, type Tenancy } from '../src/app/assembly/tenancy.ts';
import { checkConfig, type Config } from '../src/base/config/config.ts';
import { silentLog } from '../src/base/runtime/log.ts';
import { startTestCluster } from '../test/support/cluster.ts';
import { openStore } from '../test/support/store.ts';
import { defaultTimeouts } from '../test/support/timeouts.ts';

/**
 * Compares 10 tenants with 10,000, each with one API key. Measures startup, the first and later requests of a key, and
 * memory on a new gateway.
 *
 * Usage: node --expose-gc bench/tenants.ts [tenants]
 */
const [many = 10_000] = process.argv.slice(2).map(Number);
const few = 10;
const concurrency = 100;

const cluster = await startTestCluster();
const config = checkConfig(
  {
    replicas: cluster.replicas.map(({ id, url }) => ({ id, url })),
    signingKeys: ['a signing key for benches, long enough'],
    listen: { port: 0, host: '127.0.0.1', httpsOnly: false },
    logLevel: 'silent',
  } satisfies Partial<Config>,
  'bench',
);
const maker = openGateway();
const secrets: string[] = [];
try {
  await make(few);
  await report();
  await make(many);
  await report();
} finally {
  await maker.close();
  await cluster.stop();
}

interface Opened {
  readonly tenancy: Tenancy;
  close(): Promise<void>;
}

/** Opens a gateway's authentication layer without HTTP. */
function openGateway(): Opened {
  const assembled = openStore(cluster.replicas, defaultTimeouts);
  const tenancy = openTenancy({ config, mode: 'serve', assembled });
  return {
    tenancy,
    async close() {
      await tenancy.close();
      await assembled.close();
    },
  };
}

async function make(upTo: number): Promise<void> {
  const startedMs = performance.now();
  const before = secrets.length;
  await inGroups(upTo - before, async (index) => {
    const tenant = `tenant-${before + index}`;
    await maker.tenancy.tenants.create(tenant, { requestsPerSecond: 100 });
    secrets.push((await maker.tenancy.tenants.createKey({ tenant, role: 'WRITER' })).secret);
  });
  const seconds = (performance.now() - startedMs) / 1000;
  const rate = (upTo - before) / seconds;
  console.log(`made ${upTo - before} tenants with a key each: ${rate.toFixed(0)} a second`);
}

async function report(): Promise<void> {
  const opened = openGateway();
  const { tenancy } = opened;
  await tenancy.authenticator.authenticate(bearer(0));
  const bytesBefore = heapBytes();
  const { first, again } = await sample((index) =>
    tenancy.authenticator.authenticate(bearer(index)),
  );
  const bytes = heapBytes() - bytesBefore;
  // Run this after measuring memory, because it frees memory that would skew the result.
  const starts: number[] = [];
  for (let index = 0; index < 5; index++) {
    starts.push(
      await timed(async () => {
        const gateway = await startGateway({ config, log: silentLog, mode: 'serve' });
        await request(gateway.url);
        return () => gateway.drain();
      }),
    );
  }
  const startMs = median(starts);
  const listMs = await timed(async () => {
    await tenancy.tenants.list();
    return () => Promise.resolve();
  });
  console.log(
    [
      `${secrets.length} tenants, all of them active:`,
      `  start with a first request, median of five  ${startMs.toFixed(0)} ms`,
      `  first request of a key in 2 s, median       ${(first * 1000).toFixed(0)} µs`,
      `  cached request, median                      ${(again * 1000).toFixed(1)} µs`,
      `  cache memory                                ${(bytes / 1_048_576).toFixed(1)} MiB`,
      `  all tenants, listed                         ${listMs.toFixed(0)} ms`,
    ].join('\n'),
  );
  await opened.close();
}

function bearer(index: number): string {
  return `Bearer ${secrets[index] ?? ''}`;
}

/** Times the first and second request of each tenant, sequentially. */
async function sample(
  work: (index: number) => Promise<unknown>,
): Promise<{ first: number; again: number }> {
  const times: [number, number][] = [];
  for (const index of secrets.keys()) {
    const startedMs = performance.now();
    await work(index);
    const firstMs = performance.now();
    await work(index);
    times.push([firstMs - startedMs, performance.now() - firstMs]);
  }
  return { first: median(times.map(([item]) => item)), again: median(times.map(([, two]) => two)) };
}

function median(values: readonly number[]): number {
  return values.toSorted((a, b) => a - b)[values.length >> 1] ?? 0;
}

async function timed(work: () => Promise<() => Promise<void>>): Promise<number> {
  const startedMs = performance.now();
  const end = await work();
  const elapsedMs = performance.now() - startedMs;
  await end();
  return elapsedMs;
}

async function request(url: string): Promise<void> {
  const response = await fetch(`${url}/graphql`, {
    method: 'POST',
    headers: { 'content-type': 'application/json', authorization: bearer(0) },
    body: JSON.stringify({ query: '{ tenant { name } }' }),
  });
  const text = await response.text();
  if (!text.includes('"tenant-')) throw new Error(`expected a tenant, got ${text}`);
}

async function inGroups(count: number, work: (index: number) => Promise<void>): Promise<void> {
  let next = 0;
  const worker = async (): Promise<void> => {
    while (next < count) await work(next++);
  };
  await Promise.all(Array.from({ length: Math.min(concurrency, count) }, worker));
}

function heapBytes(): number {
  (globalThis as { gc?: () => void }).gc?.();
  return process.memoryUsage().heapUsed;
}
