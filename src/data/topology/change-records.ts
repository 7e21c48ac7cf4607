import { z } from 'zod';
import type { CachePolicy } from '../metadata/system/record-cache.ts';
import { jsonDecoder, type RecordKind } from '../metadata/system/system-records.ts';

const planSchema = z.object({
  epoch: z.int(),
  /** The members and seats that the plan was created for. Earlier versions omit this; the epoch must then match. */
  members: z.array(z.string()).optional(),
  /** The replicas that the plan listed as lost. Earlier versions omit this; the commit may then abandon none. */
  lost: z.array(z.string()).optional(),
  /** Estimated number of key copies to create. */
  keysMoving: z.number(),
  request: z.object({
    add: z.array(z.string()),
    remove: z.array(z.string()),
    replace: z.array(z.object({ old: z.string(), new: z.string() })),
    acceptLoss: z.boolean(),
  }),
  createdAtMs: z.number(),
});

const progressSchema = z.object({
  epoch: z.int(),
  /** The name of the gateway that moves the data. */
  gateway: z.string(),
  /** Ring steps completed in the current stage, out of `of`. */
  done: z.number(),
  of: z.number(),
  /** Totals since the change started, across all gateways. */
  copiedKeys: z.number(),
  copiedBytes: z.number(),
  /** Working time, excluding time paused or blocked. */
  workedMs: z.number().optional(),
  /** Copy rate per minute of working time. It holds the previous change's rate until this one is measured. */
  keysPerMinute: z.number().optional(),
  /** The reason the change is blocked; '' if it is not blocked. */
  waitsFor: z.string(),
  atMs: z.number(),
});

/** A plan that can be committed, stored under its id. */
export type PlanRecord = z.output<typeof planSchema>;
/** The mover's progress, stored under `progressKey`. */
export type ProgressRecord = z.output<typeof progressSchema>;

export const progressKey = 'present';

/** Only operators read these records, and rarely, so they are barely cached. */
const cache: CachePolicy = {
  freshMs: 500,
  staleWhileRevalidateMs: 0,
  reloadWaitMs: 2_000,
  maxAgeMs: 5_000,
  negativeTtlMs: 0,
  maxEntries: 1_000,
};

export const planRecords: RecordKind<PlanRecord> = {
  name: 'topology-plans',
  decode: jsonDecoder(planSchema),
  isVisible: () => true,
  cache,
};

export const progressRecords: RecordKind<ProgressRecord> = {
  name: 'topology-progress',
  decode: jsonDecoder(progressSchema),
  isVisible: () => true,
  cache,
};
