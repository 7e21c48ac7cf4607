import { z } from 'zod';
import { jsonDecoder } from '../metadata/system/system-records.ts';
import { moveStages } from '../../replication/placement/membership.ts';
import { leaderRecordSchema } from './leaders/election.ts';
import type { TopologyRecord } from './record.ts';

const memberSchema = z.object({
  id: z.string(),
  region: z.string().optional(),
  zone: z.string().optional(),
  seat: z.string().optional(),
});

const regionsSchema = z.array(z.object({ region: z.string(), copies: z.int() }));
const copiesSchema = z.record(z.string(), z.union([z.int(), regionsSchema])).optional();
const rangeSchema = z.object({
  from: z.string(),
  point: z.int(),
  isAutomatic: z.literal(true).optional(),
  placedBy: z.enum(['operator', 'balancer']).optional(),
});
const rangesSchema = z.record(z.string(), z.array(rangeSchema)).optional();

const bound = z.string().optional();
const moveLogSchema = z.object({
  since: z.int(),
  moves: z.array(z.object({ id: z.string(), epoch: z.int(), from: bound, to: bound })),
});

const recordSchema = z.object({
  epoch: z.int(),
  partitions: z.int(),
  members: z.array(memberSchema),
  copies: copiesSchema,
  ranges: rangesSchema,
  moved: moveLogSchema.optional(),
  leaders: leaderRecordSchema.optional(),
  queued: z.record(z.string(), z.enum(['CONSISTENT_HASH', 'RANGE'])).optional(),
  change: z
    .object({
      plan: z.string(),
      members: z.array(memberSchema),
      copies: copiesSchema,
      ranges: rangesSchema,
      stage: z.enum(moveStages),
      isPaused: z.boolean(),
      isCancelled: z.boolean(),
      lost: z.array(z.string()),
    })
    .optional(),
});

/** Returns undefined if the cell is empty. */
export const decodeRecord = jsonDecoder<TopologyRecord>(recordSchema);

export function parseRecord(text: string): TopologyRecord {
  return recordSchema.parse(JSON.parse(text));
}
