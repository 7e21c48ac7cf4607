import type { Cell } from '../causality/cell.ts';
import type { UndoLog } from './undo-log.ts';
import type { WriteNotice } from './write-notice.ts';

/**
 * A replica's change log, read in windows.
 *
 * A window is the difference between two snapshots: the rows whose transaction is finished in the later snapshot but
 * not in the earlier one, ordered by `seq`. Neither `seq` nor the transaction ID alone can serve as a position, because
 * transactions finish out of order.
 *
 * Invariant (no gaps or duplicates): a transaction that is finished in one snapshot is finished in all later ones, so
 * each row is in exactly one window of a chain of snapshots.
 *
 * Invariant (per-key order): let r1 and r2 be rows for one key, with r1 written first. The writer of r2 drew its `seq`
 * while holding the cell's row lock, which it acquired after r1's transaction finished. So r1 has the smaller `seq`,
 * and is finished in every snapshot in which r2 is. A window cut at the oldest running transaction ID lacks this
 * property; see docs/internals/change-feed.md.
 */
export interface ChangeSource {
  readonly id: string;
  /**
   * Opens a dedicated session. `onWake` is called when there may be new changes, with their keys if the writer has
   * listed them; setting it adds work for writers. `onLost` is called if the session ends unexpectedly.
   */
  open(events: {
    readonly onWake?: ((notices?: readonly WriteNotice[]) => void) | undefined;
    readonly onLost: () => void;
  }): Promise<ChangeSession>;
  /** Deletes old rows in batches of `stepRows` and returns how many. Returns 0 if another gateway is trimming. */
  trim(options: { readonly olderThanHours: number; readonly stepRows: number }): Promise<number>;
}

/**
 * A reader's position in one replica's log.
 *
 * `seen` and `window.until` are Postgres snapshots in text form, `xmin:xmax:xip,…`. A transaction is finished if it is
 * below xmax and not in xip.
 */
export interface ChangePosition {
  /** A position is valid only for the incarnation that issued it. */
  readonly incarnation: string;
  readonly seen: string;
  /** Set partway through a window, whose rows up to `seq` have also been delivered. */
  readonly window?: { readonly until: string; readonly seq: number };
}

/** Among `removedTerms`, it says that they may be those of a transaction that never committed. */
export const droppedIntentTerm = '?';

export interface Change {
  readonly tenant: string;
  readonly storageName: string;
  readonly key: string;
  /** The complete cell after the change. */
  readonly cell: Cell;
  /** True if the row reports an expiry instead of a write (see `Retirement`). */
  readonly expired?: true;
  /**
   * True if the row only takes or drops a transaction's lock. The replica already held these versions. A gateway cannot
   * infer this, because a prepare may share its round with a write, or be the first that the replica sees of one.
   */
  readonly isLock?: true;
  /** The index terms that the write removed, and any overflow terms that the key had. Only `read` returns them. */
  readonly removedTerms?: readonly string[];
  /** The reader's position after this change. */
  readonly position: ChangePosition;
}

/** The keys in [`from`, `to`) of one keyspace, in byte order. */
export interface KeyRange {
  readonly tenant: string;
  readonly storageName: string;
  readonly from: string;
  readonly to: string | undefined;
}

export type ChangePage =
  | {
      readonly kind: 'page';
      readonly changes: readonly Change[];
      /** The position after this page. It is at a window boundary if `more` is false. */
      readonly position: ChangePosition;
      readonly more: boolean;
    }
  /** The log after the requested position is no longer available. `position` is the current head. */
  | {
      readonly kind: 'gap';
      readonly reason: 'trimmed' | 'incarnation';
      readonly position: ChangePosition;
    };

/** A connection to one change log. A call that times out rejects with a `ReplicaError` and ends the session. */
export interface ChangeSession extends UndoLog {
  /** Returns the current position, which is after every write acknowledged before the call. */
  head(): Promise<ChangePosition>;
  read(position: ChangePosition, filter: ChangeFilter): Promise<ChangePage>;
  /**
   * Returns the recent changes for each query, in order. Queries for single keys or for disjoint ranges share log
   * scans, so their number barely affects the cost.
   */
  recent(queries: readonly RecentQuery[], roomBytes?: number): Promise<readonly RecentChanges[]>;
  /**
   * Turns `onWake` notifications on or off. Writers take up to 500 ms to notice, so the reader must poll until then,
   * and while notifications are off.
   */
  listen(isEnabled: boolean): Promise<void>;
  /** Returns a position before every row logged in the last `ageMs`. */
  since(ageMs: number): Promise<LogStart>;
  close(): void;
}

export interface LogStart {
  readonly position: ChangePosition;
  /** False if rows from that period were trimmed, or were lost when the database moved to another server. */
  readonly isComplete: boolean;
}

export interface ChangeFilter {
  /** They may overlap. The array must not change once it has been used. */
  readonly ranges: readonly KeyRange[];
  /** Also selects rows of these keyspaces that match the Bloom filter or have no token. Runs on the replica. */
  readonly keyFilter?: KeyFilter | undefined;
  /** The snapshot at which a new window ends. Default: now. */
  readonly until?: string | undefined;
  /** A further filter, applied in the gateway before cells are decoded. Default: accept all. */
  readonly wanted?: ((key: ChangedKey) => boolean) | undefined;
}

/** Individually subscribed keys, which are usually a small part of their keyspaces. */
export interface KeyFilter {
  readonly keyspaces: readonly Omit<KeyRange, 'from' | 'to'>[];
  readonly bloomFilter: Uint8Array;
}

export type ChangedKey = Pick<Change, 'tenant' | 'storageName' | 'key'>;

/**
 * A query for the changes at or before `position` that were logged in the last `ageMs`. The result is bounded, is
 * ordered oldest first and may include older changes.
 */
export interface RecentQuery {
  readonly position: ChangePosition;
  /** `key` is set if the range is a single key. */
  readonly range: KeyRange & { readonly key?: string | undefined };
  readonly ageMs: number;
}

export interface RecentChanges {
  readonly changes: readonly Change[];
  /** False if a size limit cut off older changes, or all of them. */
  readonly complete: boolean;
}
