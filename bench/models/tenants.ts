import { setImmediate } from 'node:timers/promises';
import { getIntrospectionQuery, parse } from 'graphql';
import { compileSchema } from '../../src/api/compiler/compile-schema.ts';
import { createExecutableSchema } from '../../src/api/graphql/schema.ts';
import {
  defaultSchemaCacheBytes,
  SchemaCache,
} from '../../src/api/graphql/tenant-schemas/schema-cache.ts';
import type { TenantSchema } from '../../src/api/graphql/tenant-schemas/tenant-schema.ts';
import type { PushedSchema } from '../../src/data/schemas/pushes/schema-records.ts';
import { liveHeapBytes } from '../harness/live-heap.ts';
import { median } from '../harness/table.ts';

const tenants = 1_000;
const models = 20;
const sampleSize = 30;
const mebibyte = 1_048_576;
const cacheOptions = {
  introspection: 'by role',
  compiled: true,
  isExtended: false,
  maxCost: 5_000,
} as const;

const base = createExecutableSchema();
const query = parse('{ item1s(first: 20) { nodes { id title status parent { title } } } }');
const introspection = parse(getIntrospectionQuery());

/**
 * Measures a gateway's schema cache in this process. A cold tenant's time covers parsing its record, building its
 * schema and validating a query, but not the two reads that fetch the record.
 */
export async function measureTenants(): Promise<void> {
  const rows = [3, models].map((count) => [`${count} models`, measureOne(count)] as const);
  console.table(Object.fromEntries(rows));
  const record = recordOf(models);
  const cache = new SchemaCache(defaultSchemaCacheBytes, cacheOptions);
  const before = liveHeapBytes();
  const progress = new Map<string, object>();
  const times: number[] = [];
  for (let count = 1; count <= tenants; count += 1) {
    times.push(cpuMs(() => load(cache, `tenant-${count}`, record)));
    await setImmediate(); // a weak reference holds its target until the next turn of the event loop
    if (count % (tenants / 4) !== 0) continue;
    const names = Array.from({ length: count }, (_, index) => `tenant-${index + 1}`);
    progress.set(`${count} tenants`, {
      cached: names.filter((name) => cache.lastPushed(name)).length,
      'heap MiB': Math.round((liveHeapBytes() - before) / mebibyte),
      'estimate MiB': Math.round(cache.bytes / mebibyte),
      'cold CPU ms, mean': round(times.reduce((sum, time) => sum + time) / times.length),
      'cold CPU ms, median': round(median(times.splice(0))),
    });
  }
  console.table(Object.fromEntries(progress));
}

/** Returns the cost of one tenant, and of the filtered copy that a role's first introspection adds. */
function measureOne(modelCount: number): object {
  const record = recordOf(modelCount);
  const cache = new SchemaCache(2 ** 32, cacheOptions);
  const warmUp = new SchemaCache(1, cacheOptions);
  const names = Array.from({ length: sampleSize }, (_, index) => `tenant-${index}`);
  for (const name of names) load(warmUp, name, record); // warms up the code
  const built = new Map<string, TenantSchema>();
  const step = (label: string, work: (name: string) => unknown) => {
    const [heap, estimate] = [liveHeapBytes(), cache.bytes];
    const time = median(names.map((name) => cpuMs(() => work(name))));
    return {
      [`${label} CPU ms`]: round(time),
      [`${label} KiB`]: Math.round((liveHeapBytes() - heap) / sampleSize / 1_024),
      [`${label} estimate`]: Math.round((cache.bytes - estimate) / sampleSize / 1_024),
    };
  };
  return {
    ...step('schema', (name) => built.set(name, load(cache, name, record))),
    ...step('role', (name) => {
      const one = built.get(name);
      one?.visible.schemaFor(one.schema, introspection, 'USER');
    }),
  };
}

function load(cache: SchemaCache, tenant: string, record: string): TenantSchema {
  const built = cache.get(tenant, JSON.parse(record) as PushedSchema, base);
  const [error] = built.validate(query);
  if (error) throw error;
  return built;
}

/** Returns the stored form of a schema whose models each have six fields, a relation and an index. */
function recordOf(modelCount: number): string {
  const types = Array.from(
    { length: modelCount },
    (
      _,
      number,
    ) => `type Item${number} @model @index(name: "byParent", fields: ["parentId", "due"]) {
      id: ID! title: String! status: Status due: DateTime votes: Int! @counter tags: [String!]! @set
      parentId: ID parent: Item0 @belongsTo(field: "parentId")
    }`,
  );
  const sdl = `${types.join('\n')} enum Status { OPEN DONE }`;
  const result = compileSchema(sdl, base);
  if ('problems' in result) throw new Error(JSON.stringify(result.problems));
  return JSON.stringify({ version: 1, sdl, compiled: result.compiled });
}

function cpuMs(work: () => unknown): number {
  const before = process.cpuUsage();
  work();
  const { user, system } = process.cpuUsage(before);
  return (user + system) / 1_000;
}

function round(value: number): number {
  return Number(value.toFixed(1));
}
