import { chmodSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import {
  fullestShare,
  idleCost,
  logReadsPerWrite,
  pagesPerStatement,
  recordsSent,
  replicasAsked,
} from './scale/counts.ts';
import { Farm, gatewayCount } from './scale/farm.ts';
import { fill, largeBoards, smallBoards } from './scale/tracker.ts';

/** Grows one cluster, and counts at each size what its gateways send to its replicas. It measures no rates. */
const { values: flags } = parseArgs({
  options: {
    replicas: { type: 'string', default: '3,12,48' },
    tenants: { type: 'string', default: '1000' },
    checkout: { type: 'string', default: new URL('..', import.meta.url).pathname },
  },
});
const [checkout, tenants] = [resolve(flags.checkout), Number(flags.tenants)];
const directory = mkdtempSync(join(tmpdir(), 'quorate-bench-'));
chmodSync(directory, 0o755); // under root, Postgres runs as another user

const sizes = flags.replicas.split(',').map(Number);
const farm = await Farm.start({ directory, checkout, tenants, replicas: sizes[0] });
process.once('exit', () => rmSync(directory, { recursive: true, force: true, maxRetries: 5 }));
const isPartitioned = readFileSync(join(checkout, 'directives.graphql'), 'utf8').includes(
  'partitionBy',
);
await timed('Filled', () => fill(farm, tenants, isPartitioned));
await farm.startGateways(gatewayCount);

const columns = new Map<string, Record<string, number>>();
for (const count of sizes) {
  await timed(`Grew to ${count} replicas`, () => farm.growTo(count));
  for (const [name, value] of Object.entries(await measure()))
    columns.set(name, { ...columns.get(name), [`${count} replicas`]: Number(value.toFixed(2)) });
  console.table(Object.fromEntries(columns));
}
process.exit(0);

async function measure(): Promise<Record<string, number>> {
  const small = smallBoards(tenants);
  const idle = await idleCost(farm);
  return {
    'Replicas asked for one tenant': await replicasAsked(farm, small),
    'Replicas asked for one partition': await replicasAsked(farm, largeBoards),
    "Tenants' pages per statement of the busiest replica": await pagesPerStatement(farm, small),
    "Partitions' pages per statement of the busiest replica": await pagesPerStatement(
      farm,
      largeBoards,
    ),
    "Log reads for another tenant's write": await logReadsPerWrite(farm, small),
    "Log reads for another partition's write": await logReadsPerWrite(farm, largeBoards),
    'Records sent for a page of 50 from all partitions': await recordsSent(farm),
    "An idle gateway's statements per second and replica": idle.perSecond,
    "An idle gateway's connections per replica": idle.connections,
    'The fullest replica, in shares': await fullestShare(farm),
  };
}

async function timed(label: string, work: () => Promise<void>): Promise<void> {
  const startMs = performance.now();
  await work();
  console.error(`${label} in ${Math.round((performance.now() - startMs) / 1_000)} s`);
}
