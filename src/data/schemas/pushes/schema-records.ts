import { deflateSync, inflateSync } from 'node:zlib';
import { z } from 'zod';
import type { CompiledSchema } from '../../models/model.ts';
import { checkpointSchema } from '../../service/jobs/checkpoint.ts';
import type { CachePolicy } from '../../metadata/system/record-cache.ts';
import { jsonDecoder, type RecordKind } from '../../metadata/system/system-records.ts';

export interface PushedSchema {
  /** Starts at 1, and grows by one with each push that changes the file. */
  readonly version: number;
  readonly sdl: string;
  readonly compiled: CompiledSchema;
}

const headSchema = z.object({
  /** 0 until the first push completes. */
  version: z.int(),
  /** The fencing token of the latest push that took the lease. */
  fence: z.int(),
  /** Set while that push holds the lease. */
  leasedUntilMs: z.number().optional(),
});

/** A tenant's schema version. Busy gateways read it every second, so it is kept apart from the much larger body. */
export type SchemaHead = z.output<typeof headSchema>;

const preparationSchema = checkpointSchema.extend({
  /** The last key done, or '' at the start, for each version of a keyspace whose scan has started. */
  positions: z.record(z.string(), z.string()).optional(),
  /** The number of keys done, only for reports. An older gateway drops it. */
  scanned: z.int().optional(),
});

/** The progress of a `RecordPreparer`. */
export type Preparation = z.output<typeof preparationSchema>;

const progressSchema = z.object({
  /** The credential that sent the push, and its role, for the audit log. */
  actor: z.string().optional(),
  role: z.string().optional(),
  /** The keyspaces that the push found, and whose change its author has accepted. */
  storageNames: z.array(z.string()).readonly(),
  isInterrupted: z.boolean().optional(),
  /** Why the push can be neither finished nor undone. */
  obstacle: z.string().optional(),
  /** Set once the schema is published, while replaced unique indexes wait for their successors or records are prepared. */
  isWaiting: z.boolean().optional(),
  preparation: preparationSchema.optional(),
});

export type PushProgress = z.output<typeof progressSchema>;

const bodySchema = z.object({
  version: z.int(),
  fence: z.int(),
  data: z.string(),
  /** When the version was published, and the credential that sent it. Older gateways store neither. */
  pushedAtMs: z.number().optional(),
  author: z.string().optional(),
  /** Set only in the target of an unfinished push. */
  progress: progressSchema.optional(),
});

/** A version of a tenant's schema, with the fencing token of the push that wrote it. */
export type SchemaBody = z.output<typeof bodySchema>;

/** Generated SDL is very repetitive, so the body is compressed. */
export function packSchema({ version, sdl, compiled }: PushedSchema, fence: number): SchemaBody {
  const data = deflateSync(JSON.stringify({ sdl, compiled })).toString('base64');
  return { version, fence, data };
}

export function unpackSchema({ version, data }: SchemaBody): PushedSchema {
  const text = inflateSync(Buffer.from(data, 'base64')).toString();
  return { ...(JSON.parse(text) as Omit<PushedSchema, 'version'>), version };
}

export const emptyHead: SchemaHead = { version: 0, fence: 0 };

const headPolicy: CachePolicy = {
  freshMs: 1_000,
  staleWhileRevalidateMs: 1_000,
  reloadWaitMs: 100,
  maxAgeMs: Infinity,
  negativeTtlMs: 0,
  maxEntries: 100_000,
};

const decodeHead = jsonDecoder(headSchema);

export const headRecords: RecordKind<SchemaHead> = {
  name: 'schema-versions',
  // Absence is cached like a record, so a tenant without a schema is also revalidated in the background.
  decode: (cell) => decodeHead(cell) ?? emptyHead,
  isVisible: () => true,
  cache: headPolicy,
  unlisted: emptyHead,
};

export const bodyRecords: RecordKind<SchemaBody> = {
  name: 'schemas',
  decode: jsonDecoder(bodySchema),
  isVisible: () => true,
  // `SchemaDirectory` caches bodies by size.
  cache: { ...headPolicy, maxEntries: 1 },
};

/** Versions alternate between two keys, so a push never overwrites the body that the head names. */
export function bodyKey(tenant: string, version: number): string {
  return `${tenant}/${version % 2}`;
}
