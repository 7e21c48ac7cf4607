import type { Cell } from '../../../replication/causality/cell.ts';

/** Tracks which replicas have reported that `cell` expired, and whether the subscriber has been notified. */
export interface ExpiryState {
  readonly cell: Cell;
  readonly reportedBy: Set<string>;
  isEmitted: boolean;
}

/** Returns the expiry state of the last emitted cell, resetting it if that cell has changed. */
export function expiryStateOf(record: {
  readonly emitted: Cell;
  expiry?: ExpiryState;
}): ExpiryState {
  if (record.expiry?.cell !== record.emitted)
    record.expiry = { cell: record.emitted, reportedBy: new Set(), isEmitted: false };
  return record.expiry;
}
