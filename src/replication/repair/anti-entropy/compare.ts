import type { BucketDigest } from '../../replica/buckets.ts';
import type { TokenRange } from '../../replica/buckets.ts';
import type { CallOptions, Replica } from '../../replica/replica.ts';
import type { Difference } from './repair-key.ts';
import {
  allEqual,
  arcsFor,
  maxArcs,
  refIn,
  tokensOfBucket,
  type RepairKeyspace,
  type PartitionSlice,
} from './repair-keyspace.ts';
import type { RepairTally } from './repair-summary.ts';

/** The digest of one partition slice at each primary that responded. */
export type ReplicaDigests = ReadonlyMap<Replica, BucketDigest>;

export interface Comparison {
  readonly keyspace: RepairKeyspace;
  readonly tally: RepairTally;
  readonly options: () => CallOptions;
}

/** A bucket with at most this many rows is listed key by key. */
const leafRows = 32;
const pageKeys = 1_000;
/** Approximate number of rows to list per batch. */
const batchRows = 2_000;

export const bucketBytes = 20;
const digestBytes = 8;

/**
 * Yields batches of the keys on which the replicas differ. Differing buckets are subdivided until they are small enough
 * to list.
 *
 * Invariant: a key is yielded if and only if two replicas have different digests for it, barring a collision of 64-bit
 * bucket digests.
 */
export async function* findDifferences(
  slice: PartitionSlice,
  replicaDigests: ReplicaDigests,
  comparison: Comparison,
): AsyncGenerator<readonly Difference[]> {
  const replicas = [...replicaDigests.keys()];
  let batch: TokenRange[] = [];
  let rows = 0;
  for await (const { tokens, count } of findDifferingBuckets(slice, replicaDigests, comparison)) {
    batch.push(tokens);
    rows += count;
    if (rows < batchRows) continue;
    yield await findDifferingKeys({ ...slice, ranges: batch }, replicas, comparison);
    batch = [];
    rows = 0;
  }
  if (batch.length > 0)
    yield await findDifferingKeys({ ...slice, ranges: batch }, replicas, comparison);
}

/** Yields the smallest differing buckets in token order. */
async function* findDifferingBuckets(
  slice: PartitionSlice,
  replicaDigests: ReplicaDigests,
  comparison: Comparison,
): AsyncGenerator<{ tokens: TokenRange; count: number }> {
  const count = maxRowCount(replicaDigests.values());
  const arcs = arcsFor(slice, count);
  const isSmall = count <= leafRows || arcs >= maxArcs;
  if (isSmall) {
    yield { tokens: slice.tokens, count };
    return;
  }
  const { tally, options } = comparison;
  const replicas = [...replicaDigests.keys()];
  const responses = await Promise.all(
    replicas.map(async (replica) => {
      const buckets = await replica.bucketDigests({ ...slice, bucketing: { arcs } }, options());
      tally.bytes += buckets.size * bucketBytes;
      return buckets;
    }),
  );
  const bucketNumbers = [...new Set(responses.flatMap((buckets) => [...buckets.keys()]))].sort(
    (a, b) => a - b,
  );
  for (const bucket of bucketNumbers) {
    const digests = responses.map((buckets) => buckets.get(bucket));
    if (allEqual(digests)) continue;
    const bucketSlice = { ...slice, tokens: tokensOfBucket(slice, arcs, bucket) };
    const empty = { digest: 0n, count: 0 };
    const inBucket = new Map(replicas.map((replica, index) => [replica, digests[index] ?? empty]));
    yield* findDifferingBuckets(bucketSlice, inBucket, comparison);
  }
}

async function findDifferingKeys(
  target: PartitionSlice & { ranges: readonly TokenRange[] },
  replicas: readonly Replica[],
  { keyspace, tally, options }: Comparison,
): Promise<readonly Difference[]> {
  const { ranges, ...scope } = target;
  const responses = await Promise.all(
    replicas.map(async (replica) => {
      const digests = new Map<string, bigint>();
      for (let after: string | undefined; ;) {
        const request = { ...scope, tokens: ranges, after, limit: pageKeys };
        const { keys, exhausted } = await replica.keyDigests(request, options());
        for (const { key, digest } of keys) {
          digests.set(key, digest);
          tally.bytes += Buffer.byteLength(key) + digestBytes;
        }
        if (exhausted) return digests;
        after = keys.at(-1)?.key;
      }
    }),
  );
  const keys = new Set(responses.flatMap((digests) => [...digests.keys()]));
  return [...keys].flatMap((key) => {
    const digests = responses.map((response) => response.get(key) ?? 0n);
    if (digests.every((digest) => digest === digests[0])) return [];
    const byReplica = new Map(replicas.map((replica, index) => [replica, digests[index] ?? 0n]));
    return [{ ref: refIn(keyspace, key), digests: byReplica }];
  });
}

export function maxRowCount(buckets: Iterable<BucketDigest>): number {
  let max = 0;
  for (const { count } of buckets) max = Math.max(max, count);
  return max;
}
