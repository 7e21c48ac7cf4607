import type { KeyBounds } from '../placement/key-bounds.ts';
import type { Bucketing } from './buckets.ts';
import type { CallOptions } from './cell-ref.ts';
import type { StoredKeyspace } from './index-store.ts';

/**
 * Counts the *plain* rows of a key range: those whose stored form shows that a reader would find them, and under which
 * terms. It names the other rows, which the gateway must read. docs/internals/counts.md has the conditions.
 */
export interface RowCounter {
  /** Reads one snapshot. Rejects with `StaleTopologyError` or `IndexNotReadyError`, like `scan`. */
  countRows(request: CountRequest, options: CallOptions): Promise<RowCounts>;
}

export interface CountRequest extends StoredKeyspace, KeyBounds {
  readonly epoch?: number;
  /** The number of keys to examine, in key order. */
  readonly limit: number;
  readonly nowMs: number;
  /** True in a MERGE keyspace. */
  readonly merges: boolean;
  /** If true, a row with causal dependencies is not plain. */
  readonly needsDependencies: boolean;
  /** Keys to leave out. */
  readonly except: readonly string[];
  /** Default: every key. */
  readonly terms?: TermFilter | undefined;
  /** If set, the keys come from at most this many index entries. Otherwise the terms of every cell are tested. */
  readonly maxEntries?: number | undefined;
  readonly bucketing: Bucketing;
  /** If set, only the rows of these buckets count, and each has its own tally. */
  readonly listedBuckets?: readonly number[] | undefined;
}

/** Selects the keys that have a term in any range. Each list is sorted, and its ranges are disjoint. */
export interface TermFilter {
  /** The IDs of the indexes. */
  readonly indexes: readonly string[];
  /** True if one is a word index, in which a version can have no term. */
  readonly hasWords: boolean;
  readonly ranges: readonly TermRange[];
  /** A row with one of these terms may or may not match, so it is not plain. */
  readonly doubtful: readonly TermRange[];
}

export interface TermRange {
  readonly from: string;
  readonly to: string;
  /** True if `from` is the only term, so that the entries are in key order. */
  readonly isOneTerm?: boolean;
  /** The start of the terms, up to the value to group by. It is set for all ranges or for none. */
  readonly groupAfter?: string | undefined;
}

/** The plain rows and the tombstones of one bucket, or one such row. */
export interface Tally {
  /** The last of their keys. */
  readonly key: string;
  /** Covers the key and the state of each. */
  readonly digest: string;
  /** The number of plain rows. */
  readonly count: number;
  /** The same for each encoded value. A row counts once for each of its distinct values. */
  readonly groups?: Readonly<Record<string, number>> | undefined;
}

export interface RowCounts {
  readonly tallies: readonly Tally[];
  /** The keys of the selected rows that are in no tally. */
  readonly others: readonly string[];
  /** The keys of the index entries, if there were only a few. They show a cache which changes concern the count. */
  readonly listedKeys: readonly string[] | undefined;
  /** The last key that was examined, if `limit` was reached. */
  readonly stoppedAt: string | undefined;
  /** True if `maxEntries` was reached. Any key may then be missing. */
  readonly isPartial: boolean;
  /** The first expiry of a plain row, or Infinity. */
  readonly expiresAtMs: number;
  /** Estimates the text that was searched. */
  readonly bytes: number;
}

export const countLimits = {
  /** A row with longer versions is not plain, because searching many of them would make a statement long. */
  rowBytes: 65_536,
  /** Nor is a row whose grouped terms are longer together, which bounds the size of a response. */
  groupedBytes: 8_192,
  listedKeys: 100,
  /** Calls within both limits share a statement. */
  shared: { limit: 250, maxEntries: 1_000 },
} as const;
