import type { Cell } from '../causality/cell.ts';
import type { StoredKeyspace } from './index-store.ts';

/** Reads the written keys from a change log, and the cell that each write replaced. */
export interface UndoLog {
  /** Reads the next rows of a scan, in order and without those of expiries. The work of one call is bounded. */
  scan(query: ScanQuery): Promise<ScanStep>;
  /**
   * Reads the rows with these numbers, in order, and leaves out those that the keyspace's log lacks. It stops early if
   * the cells are large, so ask again for the rows after the last one.
   */
  replaced(keyspace: StoredKeyspace, seqs: readonly number[]): Promise<readonly ReplacedCell[]>;
}

export interface ScanQuery {
  /** The keys in [`from`, `to`) of each keyspace. */
  readonly ranges: readonly (StoredKeyspace & {
    readonly from: string;
    readonly to: string | undefined;
  })[];
  /** The scan has the rows that were logged in this time, and had committed when it began. */
  readonly ageMs: number;
  /** Absent in the first call. */
  readonly window?: ScanWindow | undefined;
}

/** The rows that a scan has yet to pass: those with a `seq` in (`after`, `last`]. */
export interface ScanWindow {
  readonly incarnation: string;
  readonly after: number;
  readonly last: number;
}

export interface ScanStep {
  readonly rows: readonly ScannedRow[];
  readonly window: ScanWindow;
  /** False if rows of the period were trimmed, or the database has changed during the scan. */
  readonly isComplete: boolean;
  /** The time since the database was admitted. If it was wiped or restored before that, its log lacks writes. */
  readonly statusAgeMs: number;
}

export interface ScannedRow extends StoredKeyspace {
  readonly key: string;
  readonly seq: number;
  /** The complete cell after the change. */
  readonly cell: Cell;
  /** See `Change`. */
  readonly isLock: boolean;
}

export interface ReplacedCell {
  readonly seq: number;
  readonly key: string;
  /** Undefined for a lock, an expiry, and a write by an older gateway. */
  readonly cell: Cell | undefined;
}
