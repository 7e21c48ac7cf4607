import type { CallOptions, CellRef } from './cell-ref.ts';

/**
 * Finds and deletes empty rows. Such a row has no cell, and holds only its key, a promise and its `emptied` count. A
 * prepare, a purge or a handover leaves it behind. See `EmptyRowReaper` for when it may go.
 */
export interface EmptyRowStore {
  /** Examines one page of a keyspace's empty rows in key order, and returns the old ones. */
  listEmptyRows(request: EmptyRowRequest, options: CallOptions): Promise<EmptyRowPage>;
  /**
   * Makes the replica reject every prepare and accept below `ballot`, for all keys. The floor never falls. Like
   * `raiseFence`, this resolves only after every write that started earlier has finished.
   */
  raisePromiseFloor(ballot: number, options: CallOptions): Promise<void>;
  /** Deletes the row if it is still as it was listed and the floor is above its promise. Returns whether it did. */
  reapEmptyRow(ref: CellRef, verdict: EmptyRowVerdict, options: CallOptions): Promise<boolean>;
}

export interface EmptyRowRequest {
  readonly tenant: string;
  readonly storageName: string;
  /** How long a row must have been empty, by the replica's own clock. */
  readonly minAgeMs: number;
  /** The `next` of the previous page. */
  readonly after?: string | undefined;
  /** The most rows to examine, including those that are too young. */
  readonly limit: number;
}

export interface EmptyRow {
  readonly key: string;
  readonly promised: number;
}

export interface EmptyRowPage {
  readonly rows: readonly EmptyRow[];
  /** Undefined on the last page. */
  readonly next: string | undefined;
}

export interface EmptyRowVerdict
  extends Pick<EmptyRow, 'promised'>, Pick<EmptyRowRequest, 'minAgeMs'> {
  /** If true, the row stays and its age starts again, so that it is not examined in every pass. */
  readonly isNeeded: boolean;
}
