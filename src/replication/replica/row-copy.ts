import type { Cell } from '../causality/cell.ts';
import type { TokenRange } from './buckets.ts';
import type { CallOptions } from './cell-ref.ts';
import type { DigestScope } from './digest-source.ts';

/** Copies raw rows in bulk to fill a new replica. Keys that the target already has are left to ordinary joins. */
export interface RowCopy {
  /** Returns one page of rows, ordered by token and key. */
  copyOut(request: CopyRequest, options: CallOptions): Promise<CopiedRows>;
  /**
   * Stores the rows whose keys are empty on this replica, and returns how many. The rows are not added to the change
   * log, because their source already logged them. Fenced like a swap.
   */
  copyIn(rows: CopiedRows, options: CopyInOptions): Promise<number>;
}

export interface CopyInOptions extends CallOptions {
  readonly epoch: number;
  /** Like `SwapRequest.terms`, for each row in order. */
  readonly terms?: { readonly version: number; readonly byRow: readonly (readonly string[])[] };
}

export interface CopyRequest extends DigestScope {
  readonly tokens: TokenRange;
  /** The last key of the previous page. */
  readonly after?: string | undefined;
  readonly limit: number;
  /** Maximum total size of the values. The first row is returned even if it is larger. */
  readonly bytes: number;
}

export interface CopiedRows {
  readonly tenant: string;
  readonly storageName: string;
  readonly count: number;
  readonly bytes: number;
  readonly last: string | undefined;
  /** True if this is the last page. */
  readonly exhausted: boolean;
  /** Opaque row data that only the same `Replica` implementation can read. */
  readonly columns: readonly (readonly unknown[])[];
  /** Returns the cell of each row, in order. */
  decode(): readonly Cell[];
}
