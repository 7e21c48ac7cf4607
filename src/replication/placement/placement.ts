import type { PartitionerName } from './partitioner.ts';
import type { RegionLayout } from './regions.ts';

export interface PreferenceEntry {
  readonly replica: string;
  readonly zone: string | undefined;
  /**
   * A primary owns the data. A fallback can store hints for an unavailable primary; they count as acknowledgments only
   * for `sloppy` writes.
   */
  readonly role: 'primary' | 'fallback';
}

/** The immutable placement of one keyspace under one topology. */
export interface Placement {
  readonly epoch: number;
  /** CONSISTENT_HASH while the keyspace moves between that and RANGE; see `hashedSplitKeys`. */
  readonly partitioner: PartitionerName;
  readonly partitions: number;
  /**
   * The number of primaries per partition. During a move, a partition has both its old and new primaries (see
   * `extraResponses`).
   */
  readonly replicationFactor: number;
  partitionOf(key: string): number;
  /** Returns all members, primaries first. The lists are precomputed. */
  preferenceList(partition: number): readonly PreferenceEntry[];
  /** Returns a partition's primaries by region. Absent unless the keyspace has regions, before or after a move. */
  readonly regionLayouts?: ((partition: number) => readonly RegionLayout[]) | undefined;
  /** RANGE only: the first key of every partition except the first. */
  readonly splitKeys?: readonly string[] | undefined;
  /**
   * Set while the keyspace moves between RANGE and CONSISTENT_HASH. These keys divide it into ranges, and the partitions
   * are the hash partitions of the first range, then those of the second, and so on.
   */
  readonly hashedSplitKeys?: readonly string[] | undefined;
  /** Returns the partitions that may hold keys in `[from, to)`, ascending; all of them if keys are hashed. */
  partitionsOfRange(from?: string, to?: string): readonly number[];
}
