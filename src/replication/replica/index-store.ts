import type { IndexCatalog } from '../indexing/definition.ts';
import type { Cell } from '../causality/cell.ts';
import type { CallOptions } from './cell-ref.ts';

/**
 * A replica's secondary indexes. The gateway computes each cell's *terms* (see src/replication/indexing), and the replica keeps one
 * entry per term and key, ordered by `positionOf`. `CellStore.scan` reads the entries.
 *
 * Invariants:
 * - A cell's entries change atomically with the cell. Retiring or collecting a cell removes them.
 * - A write that stores a cell is rejected with `StaleIndexesError` unless its terms were computed for the replica's
 *   catalog of that keyspace. A write without terms counts as version 0.
 * - An index is *ready* only if every cell has its entries.
 */
export interface IndexStore {
  readIndexes(keyspace: StoredKeyspace, options: CallOptions): Promise<IndexState>;
  /**
   * Stores the catalog if its version is higher than the replica's, and then starts a new backfill from the first key.
   * Indexes that remain in the catalog stay ready.
   *
   * Like `raiseFence`, it is idempotent, and resolves only after every write that started earlier has finished. A
   * backfill must not start before then, although `readIndexes` may already return the catalog.
   */
  installIndexes(
    keyspace: StoredKeyspace,
    catalog: IndexCatalog,
    options: CallOptions,
  ): Promise<IndexState>;
  /** Returns a page of the cells that `scan` would list, with the terms that they have entries for. */
  readTerms(request: TermPageRequest, options: CallOptions): Promise<TermPage>;
  /**
   * Stores one page of a backfill and its progress atomically. It writes nothing to the change log. Returns false, and
   * writes nothing, if the incarnation, the catalog or the backfill's position is not the expected one.
   */
  writeTerms(batch: BackfillBatch, options: CallOptions): Promise<boolean>;
  /** Counts the entries whose position is in the half-open range, up to `limit`. */
  countEntries(request: EntryCountRequest, options: CallOptions): Promise<number>;
}

export interface StoredKeyspace {
  readonly tenant: string;
  readonly storageName: string;
}

export interface CellTerms {
  /** The version of the catalog that the terms were computed for. */
  readonly version: number;
  /** Distinct and sorted. */
  readonly terms: readonly string[];
}

export interface IndexState {
  /** `emptyCatalog` if none was installed. */
  readonly catalog: IndexCatalog;
  /** The IDs of the indexes that can be scanned. */
  readonly ready: readonly string[];
  /** Undefined once the backfill for this catalog has finished. */
  readonly backfill: Backfill | undefined;
}

/** A pass that recomputes the terms of every cell. It fills new indexes and clears dropped ones. */
export interface Backfill {
  /** The last key done, or '' at the start. */
  readonly after: string;
  readonly scanned: number;
  /** An estimate of the number of keys, for reporting progress. */
  readonly total: number;
}

export interface TermPageRequest extends StoredKeyspace {
  /** The last key of the previous page, or '' for the first. */
  readonly after: string;
  readonly limit: number;
  /** Like `ScanRequest.bytes`, but the terms count too. */
  readonly bytes: number;
  /** Skips the lookup of each term's entry, and may omit the outcome records that hide nothing. */
  readonly forBackfill?: true;
}

export interface TermPage {
  /** In key order. `terms` is sorted like `CellTerms.terms`. */
  readonly rows: readonly (TermRow & { readonly cell: Cell })[];
  readonly exhausted: boolean;
  /** The incarnation that the page was read from. */
  readonly incarnation: string;
}

export interface TermRow {
  readonly key: string;
  readonly digest: bigint;
  readonly terms: readonly string[];
}

export interface BackfillBatch extends StoredKeyspace {
  readonly version: number;
  /** `TermPage.incarnation`. A database that was restored since may be at the same position with other cells. */
  readonly incarnation?: string;
  /** The expected `Backfill.after`. */
  readonly after: string;
  /** The new `Backfill.after`. Undefined finishes the backfill, which makes every index of the catalog ready. */
  readonly upTo: string | undefined;
  /** The number to add to `Backfill.scanned`. */
  readonly scanned: number;
  /** The new terms. A row that has been rewritten or retired since it was read already has the right ones. */
  readonly rows: readonly TermRow[];
}

export interface EntryCountRequest extends StoredKeyspace {
  readonly from: string;
  readonly to: string;
  readonly limit: number;
}
