import { memoize } from '../../base/runtime/memoize.ts';

export interface CellRef {
  readonly tenant: string;
  /** The name that the keyspace's rows are stored under. It changes if the keyspace is dropped and recreated. */
  readonly storageName: string;
  readonly key: string;
  /**
   * The topology epoch used to place the key (see `TopologyFence`). If omitted, the call is never fenced; topology
   * records and tools rely on this.
   */
  readonly epoch?: number;
}

/** Returns a unique string for a cell, starting with the tenant. The parts must not contain NUL. */
export const refName = memoize(
  ({ tenant, storageName, key }: CellRef): string => `${tenant}\0${storageName}\0${key}`,
);

export interface CallOptions {
  /** Deadline for the response, on the `monotonicMs` clock. An abandoned statement must have no effect after it. */
  readonly deadlineMs: number;
  /** An earlier deadline for a swap to take effect; the response is awaited until `deadlineMs`, the default. */
  readonly applyByMs?: number;
  /** Marks a repair call. Its response does not count toward a quorum, so a replica under repair may serve it. */
  readonly forRepair?: true;
  /** See `Change.listsCheckedFor`. `CellIndexer` checks it. */
  readonly listsCheckedFor?: number | undefined;
}
