import type { Cell } from '../causality/cell.ts';
import type { BucketDigest, Bucketing, TokenRange } from './buckets.ts';
import type { CallOptions, CellRef } from './cell-ref.ts';

/**
 * Digests of a replica's data, for comparing replicas without transferring cells.
 *
 * Rows with digest 0 (only promised, or purged) are treated as absent.
 */
export interface DigestSource {
  /** Returns the digests of the non-empty buckets, by bucket number. */
  bucketDigests(
    request: BucketRequest,
    options: CallOptions,
  ): Promise<ReadonlyMap<number, BucketDigest>>;
  /** Returns one page of keys and their digests, ordered by token and key. */
  keyDigests(request: KeyRequest, options: CallOptions): Promise<KeyDigestPage>;
  /** Returns one page of the keyspaces that have rows, ordered by tenant and storage name. A short page is the last. */
  summarizeKeyspaces(
    request: SummaryRequest,
    options: CallOptions,
  ): Promise<readonly KeyspaceSummary[]>;
  /**
   * Backfills the token of up to `limit` rows written by an earlier version, and returns how many. Until it returns 0,
   * digests may omit rows.
   */
  fillTokens(limit: number, options: CallOptions): Promise<number>;
}

export interface SummaryRequest {
  /** The last keyspace of the previous page. */
  readonly after?: Pick<KeyspaceSummary, 'tenant' | 'storageName'> | undefined;
  readonly limit: number;
  /** The most rows to summarize in one keyspace, including absent ones. */
  readonly maxRows: number;
  /** See `BucketRequest`. */
  readonly recordsUpToUs?: number | undefined;
}

export interface KeyspaceSummary {
  readonly tenant: string;
  readonly storageName: string;
  /**
   * Covers every key and its digest, and is '' if there are none. Undefined if the keyspace has over `maxRows` rows, or
   * one without a token. The other fields must then be ignored.
   */
  readonly digest: string | undefined;
  readonly rows: number;
  /** The earliest time, in Unix ms, from which a cell holds only deleted or expired versions. */
  readonly deadSinceMs: number | undefined;
  /** The age of the oldest empty row, if there is one. See `EmptyRowStore`. */
  readonly emptyForMs?: number;
  /** Set if `recordsUpToUs` selects a cell. */
  readonly isTrimmable?: true;
}

/** Selects the rows that satisfy all of the given conditions. */
export interface DigestScope {
  readonly tenant: string;
  readonly storageName: string;
  /** The keys in [`from`, `to`). An omitted bound is open. */
  readonly keys?: { readonly from?: string | undefined; readonly to?: string | undefined };
  readonly modulo?: { readonly divisor: number; readonly remainder: number };
}

export interface BucketRequest extends DigestScope {
  readonly tokens: TokenRange;
  readonly bucketing: Bucketing;
  /** Also reports the cells that `withoutRecordsUpTo` would change for this time. */
  readonly recordsUpToUs?: number | undefined;
}

export interface KeyRequest extends DigestScope {
  /** Must be sorted and must not overlap. */
  readonly tokens: readonly TokenRange[];
  /** Lists only the cells whose consensus version is not marked as chosen. */
  readonly onlyUnmarked?: true;
  /** The last key of the previous page. */
  readonly after?: string | undefined;
  readonly limit: number;
}

export interface KeyDigestPage {
  readonly keys: readonly { readonly key: string; readonly digest: bigint }[];
  /** True if this is the last page. */
  readonly exhausted: boolean;
}

export interface TombstoneStore {
  /** Returns one page of the cells that have been dead since `beforeMs` or earlier, oldest first. */
  listTombstones(request: TombstoneRequest, options: CallOptions): Promise<readonly Tombstone[]>;
  /**
   * Purges the cell if its digest is still `expected`, and returns whether it did. The key's promised ballot is
   * preserved. Nothing is written to the change log, because reads see no difference.
   */
  collect(ref: CellRef, expected: bigint, options: CollectOptions): Promise<boolean>;
  /**
   * Replaces the cell's outcome records and digest, and returns whether it did. The rest of the row stays as it is, and
   * nothing is written to the change log.
   *
   * It does nothing during a backfill of the keyspace, which assumes that a row with a new digest has its terms.
   */
  trimRecords(ref: CellRef, request: RecordTrim, options: CallOptions): Promise<boolean>;
}

export interface RecordTrim {
  /** The digest that the row must still have. */
  readonly expected: bigint;
  /** The stored cell with fewer records. */
  readonly next: Cell;
}

export interface CollectOptions extends CallOptions {
  /** True if the cell's contents moved to other replicas. The row records the handover (see `actorOf`). */
  readonly isHandedOver?: true;
}

export interface TombstoneRequest {
  readonly tenant: string;
  readonly storageName: string;
  /** Unix ms. */
  readonly beforeMs: number;
  readonly after?: Tombstone | undefined;
  readonly limit: number;
}

export interface Tombstone {
  readonly key: string;
  /** The time, in Unix ms, since which the cell has held only deleted or expired versions. */
  readonly deadSinceMs: number;
}

/**
 * Stores which gateway runs anti-entropy on a keyspace, and its progress.
 *
 * Leases expire by the replica's clock. Two gateways that reach different replicas may both hold one, which only
 * duplicates work.
 */
export interface RepairLeaseStore {
  /** Acquires the lease and returns the step to resume from, or undefined if it is taken or no pass is due. */
  claimRepair(request: RepairClaim, options: CallOptions): Promise<number | undefined>;
  /** Adds to the statistics of the pass and renews the lease. Returns false if the lease was lost. */
  reportRepair(progress: RepairProgress, options: CallOptions): Promise<boolean>;
}

export interface RepairClaim {
  readonly tenant: string;
  readonly storageName: string;
  readonly owner: string;
  readonly partitions: number;
  readonly leaseMs: number;
  /** Interval between the end of one pass and the start of the next. */
  readonly everyMs: number;
}

export interface RepairProgress {
  readonly tenant: string;
  readonly storageName: string;
  readonly owner: string;
  readonly leaseMs: number;
  /** The next step to repair. Equals `RepairClaim.partitions` when the pass is complete. */
  readonly reached: number;
  readonly compared: number;
  readonly different: number;
  readonly repaired: number;
  readonly bytes: number;
  readonly failed: number;
}
