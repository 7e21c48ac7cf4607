import type { Cell } from '../causality/cell.ts';
import type { ChangedKey, ChangePosition } from './change-source.ts';
import type { StoredKeyspace } from './index-store.ts';

/**
 * A part of a change log. Its positions must have been taken behind a barrier. No write was in flight then, so they
 * divide the log by `seq`, which other positions do not.
 */
export interface LogWindow {
  /** A position, or a time in ms since 1970. */
  readonly from: ChangePosition | number;
  /** A position, or the `seq` of the last row. Default: the end of the log. */
  readonly to?: ChangePosition | number;
  /** If empty, the scan only checks for a gap. */
  readonly keyspaces: readonly StoredKeyspace[];
}

export interface LogRow extends ChangedKey {
  /** The complete cell after the change. */
  readonly cell: Cell;
  readonly seq: number;
  /** When the row was logged, by the reader's clock, in ms since 1970. */
  readonly atMs: number;
}

export type LogGap = 'trimmed' | 'incarnation';

/** Reads long parts of one replica's change log, in statements whose work does not grow with the log. */
export interface LogScanner {
  readonly id: string;
  /**
   * Passes the rows of the window to `onRow` in order, and resolves with the reason if some are missing. A window from
   * a time still yields the rows that have not been trimmed. Rejects with a `ReplicaError`.
   */
  scan(window: LogWindow, onRow: (row: LogRow) => void): Promise<LogGap | undefined>;
}
