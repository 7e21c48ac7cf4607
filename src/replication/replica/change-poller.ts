import type { Cell } from '../causality/cell.ts';
import type { CallOptions } from './cell-ref.ts';
import type { ChangePosition } from './change-source.ts';

/**
 * Reports which keys have changed, for validated reads (docs/internals/validated-reads.md). Unlike a `ChangeSession`, a
 * poll travels on the data path, is fenced like a read, and either returns all changes or none.
 *
 * Invariant: a change that commits before a poll is sent is in that poll's result, or was visible at `after`.
 */
export interface ChangePoller {
  pollChanges(request: PollRequest, options: CallOptions): Promise<PollResult>;
}

export interface PolledKeyspace {
  readonly storageName: string;
  readonly needsCells: boolean;
  /** If set, only keys with one of these prefixes need be reported. Each has the form of `partitionPrefix`. */
  readonly prefixes?: ReadonlySet<string> | undefined;
}

export interface PollRequest {
  readonly tenant: string;
  readonly keyspaces: readonly PolledKeyspace[];
  /** The position from an earlier poll. Undefined asks only for the current position. */
  readonly after: ChangePosition | undefined;
  /** See `CellRef.epoch`. */
  readonly epoch: number;
  /** The maximum number of log rows to examine, including those of other keyspaces and tenants. */
  readonly limit: number;
  /** The maximum total size of the cells. Further changes have none. */
  readonly bytes: number;
  /** If set, a key is reported once and without its cell, and need not be unless it has an index entry in this part. */
  readonly listedIn?: IndexPart | undefined;
}

export interface IndexPart {
  /** The starts and ends of disjoint, half-open ranges of positions, in order. */
  readonly bounds: readonly string[];
  /** With more keys than this, the changes count as unknown. */
  readonly maxKeys: number;
}

export interface PolledChange {
  readonly storageName: string;
  readonly key: string;
  /** The cell after the change, if its keyspace needs cells and it fits in the byte limit. */
  readonly cell?: Cell | undefined;
}

export interface PollResult {
  readonly position: ChangePosition;
  /**
   * The changes since `after`, including locks and expiries, in no order. Undefined if they are unknown, because the
   * log was trimmed, belongs to another incarnation, or has more than `limit` new rows.
   */
  readonly changes: readonly PolledChange[] | undefined;
  /** The number of log rows examined. */
  readonly scanned: number;
}
