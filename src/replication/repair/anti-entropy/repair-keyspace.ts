import type { Convergence } from '../../causality/convergence.ts';
import type { PartitionerName } from '../../placement/partitioner.ts';
import type { Placement } from '../../placement/placement.ts';
import { majority } from '../../placement/quorum.ts';
import {
  tokensOfArcs,
  fullRing,
  type BucketDigest,
  type Bucketing,
  type TokenRange,
} from '../../replica/buckets.ts';
import type { BucketRequest, DigestScope } from '../../replica/digest-source.ts';
import type { CellRef, Replica } from '../../replica/replica.ts';

export interface RepairKeyspace {
  readonly tenant: string;
  readonly name: string;
  readonly storageName: string;
  readonly convergence: Convergence;
  /** Former replicas retain their rows. Set for the topology record, which redirects outdated gateways. */
  readonly isKeptByOldReplicas?: true | undefined;
  readonly partitioner: PartitionerName;
  /** With CONSISTENT_HASH, these are the placement's `hashedSplitKeys`. */
  readonly splitKeys: readonly string[];
  readonly partitions: number;
  /** The topology epoch of this placement. */
  readonly epoch: number;
  /** Restricts repair to a key range. Default: all keys. */
  readonly within?: DigestScope['keys'];
  /** How much longer than the grace period its tombstones are kept, in ms. */
  readonly extraGraceMs?: number;
  primariesOf(partition: number): readonly Replica[];
  /** Returns the primaries that the partition is moving to; empty if it is not moving. */
  joiningReplicasOf(partition: number): readonly Replica[];
  /** Returns the voting members. Even one that is no primary can hold misplaced rows. */
  readonly voters?: () => readonly Replica[];
  /** Returns the keyspace as the current topology places it. */
  readonly latest?: () => RepairKeyspace;
  readonly regionLayouts?: Placement['regionLayouts'];
  partitionOf(key: string): number;
  /** Runs a consensus round on the key with a ballot greater than `above`; see `AbandonedPromises`. */
  settle?(key: string, above: number): Promise<unknown>;
  /** Marks the key's consensus version as chosen. Set if a region may have to build on one while it is cut off. */
  readonly markChosen?: (key: string) => Promise<void>;
}

export function refIn({ tenant, storageName, epoch }: RepairKeyspace, key: string): CellRef {
  return { tenant, storageName, key, epoch };
}

/** Returns the majority size for a key. During a move, it includes a majority of both the old and the new replicas. */
export function majorityOf(keyspace: RepairKeyspace, key: string): number {
  const partition = keyspace.partitionOf(key);
  const extra = keyspace.joiningReplicasOf(partition).length;
  return majority(keyspace.primariesOf(partition).length - extra) + extra;
}

/** Steps per pass for partitioners whose partitions are not arcs of the ring. */
const ringSteps = 256;

/** Returns the number of steps in a pass, which is the unit of progress. */
export function stepCount(keyspace: RepairKeyspace): number {
  return keyspace.partitioner === 'CONSISTENT_HASH' ? arcCount(keyspace) : ringSteps;
}

function arcCount({ partitions, splitKeys }: RepairKeyspace): number {
  return partitions / (splitKeys.length + 1);
}

/** Builds a request for the digests of all partitions within `tokens`, which takes one statement. */
export function bucketRequest(keyspace: RepairKeyspace, tokens: TokenRange): BucketRequest {
  const { tenant, storageName, within } = keyspace;
  const bucketing = bucketingOf(keyspace);
  return { tenant, storageName, tokens, bucketing, ...(within ? { keys: within } : {}) };
}

export function bucketingOf(keyspace: RepairKeyspace): Bucketing {
  const { partitioner, partitions, splitKeys } = keyspace;
  switch (partitioner) {
    case 'CONSISTENT_HASH':
      return splitKeys.length === 0
        ? { arcs: partitions }
        : { splitKeys, arcsPerRange: arcCount(keyspace) };
    case 'MODULO_HASH':
      return { divisor: partitions };
    case 'RANGE':
      return { splitKeys };
  }
}

/** The part of one partition within a token range. */
export interface PartitionSlice extends DigestScope {
  readonly tokens: TokenRange;
}

export function partitionSlice(
  keyspace: RepairKeyspace,
  partition: number,
  within: TokenRange,
): PartitionSlice {
  const { tenant, storageName, partitioner, partitions, splitKeys } = keyspace;
  const scope = { tenant, storageName };
  const keysOf = (range: number) => ({ from: splitKeys[range - 1], to: splitKeys[range] });
  switch (partitioner) {
    case 'CONSISTENT_HASH': {
      const arcs = arcCount(keyspace);
      const tokens = intersect(tokensOfArcs(arcs, partition % arcs), within);
      if (splitKeys.length === 0) return { ...scope, tokens };
      return { ...scope, tokens, keys: keysOf(Math.floor(partition / arcs)) };
    }
    case 'MODULO_HASH':
      return {
        ...scope,
        tokens: within,
        modulo: { divisor: partitions, remainder: partition },
      };
    case 'RANGE':
      return { ...scope, tokens: within, keys: keysOf(partition) };
  }
}

/** Returns how many arcs to divide the ring into so that the slice falls into small buckets. */
export function arcsFor({ tokens }: PartitionSlice, rows: number): number {
  const share = (tokens.to - tokens.from) / fullRing.to;
  const buckets = Math.min(maxBuckets, rows / rowsPerBucket);
  return Math.min(maxArcs, 2 ** Math.ceil(Math.log2(Math.max(2, buckets / share))));
}

export function tokensOfBucket(
  { tokens }: PartitionSlice,
  arcs: number,
  bucket: number,
): TokenRange {
  return intersect(tokensOfArcs(arcs, bucket), tokens);
}

/**
 * A bucket digest costs about as much to transfer as a key digest. At this size, the two totals are about equal when 1%
 * of keys differ.
 */
const rowsPerBucket = 16;
const maxBuckets = 1_024;
export const maxArcs = 2 ** 31;

function intersect(a: TokenRange, b: TokenRange): TokenRange {
  return { from: Math.max(a.from, b.from), to: Math.min(a.to, b.to) };
}

/** Returns true if all digests match. A missing bucket equals an empty one. */
export function allEqual(buckets: readonly (BucketDigest | undefined)[]): boolean {
  const [first] = buckets;
  return buckets.every(
    (bucket) =>
      (bucket?.digest ?? 0n) === (first?.digest ?? 0n) &&
      (bucket?.count ?? 0) === (first?.count ?? 0),
  );
}
