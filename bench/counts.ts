import { setTimeout as sleep } from 'node:timers/promises';
import { compileSchema } from '../src/api/compiler/compile-schema.ts';
import { GatewayBudget } from '../src/security/quotas/gateway-budget.ts';
import { createQueryRunner } from '../src/api/query-runner/runner.ts';
import { createExecutableSchema } from '../src/api/graphql/schema.ts';
import { keyspaceFor } from '../src/data/models/model-keyspace.ts';
import { systemClock } from '../src/base/runtime/clock.ts';
import { systemRandom } from '../src/base/runtime/random.ts';
import { openOverMemory } from '../test/support/over-memory.ts';
import { liveHeapBytes } from './harness/live-heap.ts';
import { keyAt } from './harness/load.ts';
import { median } from './harness/table.ts';

/**
 * Measures the memory that a count or sum holds as it advances, and the latency of a `get` meanwhile. The replicas are
 * in this process and never wait for I/O, which is the worst case for other requests.
 */
const recordCount = Number(process.argv[2] ?? 50_000);
const sdl = `type Like @model @index(name: "byArticle", fields: ["articleId"]) { id: ID! articleId: ID! weight: Int! }`;
const [model] = compileSchema(sdl, createExecutableSchema()).compiled.models;
const caller = { tenant: 'bench', role: 'ADMIN', credential: 'bench' };
const assembled = openOverMemory({ requestMs: 60_000 });
const { store, timeouts } = assembled;

const all = { kind: 'and', filters: [] };
const queries = {
  count: { filter: all, aggregates: [] },
  'count of an index range': {
    filter: { kind: 'in', path: ['articleId'], values: ['a'] },
    aggregates: [],
  },
  sum: { filter: all, aggregates: [{ operator: 'sum', path: ['weight'] }] },
};

async function fill(): Promise<void> {
  const { settings, indexes } = keyspaceFor(model);
  await store.createKeyspace(caller, 'Like', settings);
  await store.createIndex(caller, 'Like', indexes[0]);
  for (let start = 0; start < recordCount; start += 500) {
    const items = Array.from({ length: Math.min(500, recordCount - start) }, (_, n) => ({
      key: keyAt(start + n),
      value: '{"articleId":"a","weight":1}',
    }));
    await store.putMany(caller, { keyspace: 'Like', items }, { level: 'ALL' });
  }
}

/** Calls `beforePage` before each read of the store. */
async function summarize({ filter, aggregates }, beforePage = () => {}): Promise<void> {
  const scan = (call, request) => {
    beforePage();
    return store.scan(call, request);
  };
  const runner = createQueryRunner({
    store: { ...store, scan },
    caller,
    clock: systemClock,
    random: systemRandom,
    timeouts,
    models: new Map([['Like', model]]),
    maxScannedRecords: recordCount + 1,
    pageBytes: 4 * 1_048_576,
    openWorkspace: () => new GatewayBudget().openWorkspace(),
  });
  const query = { model: 'Like', filter, order: [] };
  const [{ count }] = await runner.summaries(
    [query],
    { aggregates },
    { caller, options: { level: 'QUORUM' } },
  );
  if (count !== recordCount) throw new Error(`counted ${count} of ${recordCount} records`);
}

/** Returns the growth of the live heap in KB, from a fifth of the pages to the last one. */
async function heapGrowthKb(query): Promise<number> {
  const sizes = [];
  const sampled = [Math.ceil(recordCount / 5_000), Math.ceil(recordCount / 1_000)];
  let pages = 0;
  await summarize(query, () => {
    if (sampled.includes(++pages)) sizes.push(liveHeapBytes());
  });
  return Math.round((sizes[1] - sizes[0]) / 1_024);
}

/** Each latency includes the wait for the event loop. */
async function latencies(query) {
  const startMs = performance.now();
  const samples = [];
  const state = { isRunning: true };
  const running = summarize(query).finally(() => (state.isRunning = false));
  while (state.isRunning) {
    const dueMs = performance.now() + 1;
    await sleep(1);
    await store.get(caller, { keyspace: 'Like', key: keyAt(0) }, {});
    samples.push(performance.now() - dueMs);
  }
  await running;
  return {
    'query ms': Math.round(performance.now() - startMs),
    gets: samples.length,
    'get p50 ms': Math.round(median(samples)),
    'get max ms': Math.round(Math.max(...samples)),
  };
}

await fill();
const rows = {};
for (const [name, query] of Object.entries(queries)) {
  // The first pass also fills what the replicas memoize for each record, which is not the query's memory.
  const timings = await latencies(query);
  rows[name] = { ...timings, 'heap growth KB': await heapGrowthKb(query) };
}
console.table(rows);
await assembled.close();
