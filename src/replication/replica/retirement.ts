import { unreplacedVersions, type Cell } from '../causality/cell.ts';
import { digestOf } from '../causality/cell-codec.ts';
import { deletedAtMs } from '../causality/deleted-at.ts';
import { hasPendingResolution } from '../causality/outcomes.ts';
import { compareKeys } from '../placement/key-order.ts';
import { refName, type CallOptions, type CellRef } from './cell-ref.ts';

/**
 * Lets range scans skip dead cells.
 *
 * A cell is *dead* if it holds only deleted or expired versions. A replica *retires* a dead cell once a majority of the
 * key's replicas is known to hold the same cell. `scan` and `pageDigest` then omit it. Any write to the cell undoes the
 * retirement, unless it sets `SwapRequest.retires`.
 *
 * Invariant: a replica that omits a key either never had it or holds a deletion that a majority also holds. A later
 * quorum read therefore cannot return an older version, just as if the scan had repaired the key.
 */
export interface Retirement {
  /** Returns dead cells that are not yet retired, oldest first. Skips cells with a write that is being resolved. */
  listDeadCells(request: DeadCellRequest, options: CallOptions): Promise<readonly DeadCell[]>;
  /**
   * Retires the cell if its digest still matches. An expired cell is also written to the change log, since nothing else
   * would notify subscribers.
   *
   * Returns false if the digest differs, the cell is already retired or its row is locked. Calls in the same event loop
   * tick are batched.
   */
  retire(dead: DeadCell, options: CallOptions): Promise<boolean>;
}

export interface DeadCellRequest {
  /** Selects cells that were dead at this time, in Unix ms. */
  readonly byMs: number;
  /** The last cell of the previous page. */
  readonly after?: DeadCell | undefined;
  readonly limit: number;
}

/**
 * Returns the cell as a `DeadCell` if it is a plain deletion. Returns undefined if it has a live version, a version
 * with an expiry or a write that is being resolved.
 */
export function asDeletedCell(ref: CellRef, cell: Cell): DeadCell | undefined {
  const { siblings } = cell;
  if (siblings.every(({ value }) => value !== null)) return undefined;
  if (siblings.some(({ expiresAtMs }) => expiresAtMs !== undefined)) return undefined;
  if (unreplacedVersions(cell).some(({ value }) => value !== null) || hasPendingResolution(cell))
    return undefined;
  const deadSinceMs = deletedAtMs(cell);
  return deadSinceMs === undefined
    ? undefined
    : { ref, digest: digestOf(cell), deadSinceMs, hasExpired: false };
}

/** Defines the order of `listDeadCells`. */
export function compareDeadCells(a: DeadCell, b: DeadCell): number {
  return a.deadSinceMs - b.deadSinceMs || compareKeys(refName(a.ref), refName(b.ref));
}

export interface DeadCell {
  readonly ref: CellRef;
  readonly digest: bigint;
  /** Unix ms. */
  readonly deadSinceMs: number;
  /** True if any version has an expiry, false if the cell holds only deletions. */
  readonly hasExpired: boolean;
}
