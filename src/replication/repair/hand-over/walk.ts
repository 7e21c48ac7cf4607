import type { TokenRange } from '../../replica/buckets.ts';
import type { Replica } from '../../replica/replica.ts';
import type { Clock } from '../../../base/runtime/clock.ts';
import { deadlineIn } from '../../../base/runtime/deadline.ts';
import { forEachLimited } from '../../../base/runtime/limiter.ts';
import {
  bucketRequest,
  stepCount,
  partitionSlice,
  type RepairKeyspace,
  type PartitionSlice,
} from '../anti-entropy/repair-keyspace.ts';
import { ringSegments } from '../anti-entropy/ring-segment.ts';

export interface WalkOptions {
  readonly clock: Clock;
  /** Awaited after each page, to leave time for user requests. Rejecting aborts the walk. */
  readonly throttle: (workedMs: number, rows: number) => Promise<void>;
  /** Called after each token range with the number of steps completed. */
  readonly onProgress?: (step: number) => void;
}

/** The rows of one partition within one token range. */
export interface Chunk {
  readonly partition: number;
  readonly slice: PartitionSlice;
  /** Row count per replica. Replicas with no rows are omitted. */
  readonly rows: ReadonlyMap<Replica, number>;
}

/** Kept small, because user requests wait while the gateway processes a page. */
export const pageRows = 100;
/** Target number of rows per token range, summed over all replicas. */
const targetRangeRows = 2_500;
/** Chunks with fewer rows are dominated by round trips, so several are visited concurrently. */
const smallChunkRows = 50;
const maxRowsInFlight = 200;
export const callTimeoutMs = 20_000;

/**
 * Walks a keyspace's token ring and visits every chunk in which a replica holds rows.
 *
 * Tokens are evenly distributed, so each range's row count sizes the next. A small keyspace takes two ranges, and no
 * statement reads all of a large one.
 */
export async function walkRing(
  keyspace: RepairKeyspace,
  replicas: readonly Replica[],
  visit: (chunk: Chunk) => Promise<void>,
  { clock, throttle, onProgress, maxConcurrent }: WalkOptions & { readonly maxConcurrent: number },
): Promise<void> {
  let nextLength = 1;
  for (const { tokens, end, length } of ringSegments(stepCount(keyspace), 0, () => nextLength)) {
    const startMs = clock.monotonicMs();
    const chunks = await findChunks(keyspace, replicas, tokens, clock);
    const counts = chunks.flatMap(({ rows }) => [...rows.values()]);
    const rows = counts.reduce((sum, count) => sum + count, 0);
    await throttle(clock.monotonicMs() - startMs, rows);
    await visitChunks(chunks, maxConcurrent, visit);
    nextLength = (length * targetRangeRows) / Math.max(1, rows);
    onProgress?.(Math.floor(end));
  }
}

async function visitChunks(
  chunks: readonly Chunk[],
  maxConcurrent: number,
  visit: (chunk: Chunk) => Promise<void>,
): Promise<void> {
  const sizeOf = ({ rows }: Chunk): number => Math.max(...rows.values());
  const { small = [], large = [] } = Object.groupBy(chunks, (chunk) =>
    sizeOf(chunk) < smallChunkRows ? 'small' : 'large',
  );
  const fitting = Math.floor(maxRowsInFlight / Math.max(1, ...small.map(sizeOf)));
  await forEachLimited(small, Math.min(maxConcurrent, fitting), visit);
  for (const chunk of large) await visit(chunk);
}

async function findChunks(
  keyspace: RepairKeyspace,
  replicas: readonly Replica[],
  tokens: TokenRange,
  clock: Clock,
): Promise<Chunk[]> {
  const request = bucketRequest(keyspace, tokens);
  const counts = await Promise.all(
    replicas.map(async (replica) => {
      const buckets = await replica.bucketDigests(request, deadlineIn(clock, callTimeoutMs));
      return [...buckets].map(([partition, { count }]) => ({ partition, replica, count }));
    }),
  );
  const byPartition = Map.groupBy(counts.flat(), ({ partition }) => partition);
  return [...byPartition].map(([partition, holders]) => ({
    partition,
    slice: partitionSlice(keyspace, partition, tokens),
    rows: new Map(holders.map(({ replica, count }) => [replica, count])),
  }));
}
