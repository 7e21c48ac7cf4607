import { memoize } from '../runtime/memoize.ts';

/** Where a cell lies. */
export interface CellRef {
  readonly tenant: string;
  /** What the rows of the keyspace are filed under; a new one after it was dropped and created again. */
  readonly storageName: string;
  readonly key: string;
  /**
   * The topology by which the replicas of the key were found; left out, whatever is in force: for records of
   * the topology itself, and for tools. See `TopologyFence`.
   */
  readonly epoch?: number;
}

/** Tells cells apart; the tenant first. No name may hold a NUL. */
export const refName = memoize(
  ({ tenant, storageName, key }: CellRef): string => `${tenant}\0${storageName}\0${key}`,
);

/** How every call of a replica is bounded. */
export interface CallOptions {
  /**
   * On the clock's `monotonicMs`. So long the answer is waited for; after it, an abandoned statement
   * must have no effect.
   */
  readonly deadlineMs: number;
  /**
   * A swap that has had no effect by then has none, though its answer is waited for until `deadlineMs`;
   * the same when it is left out.
   */
  readonly actsUntilMs?: number;
  /** Asked in order to repair: the answer is no vote, so a replica without one may give it. */
  readonly forRepair?: true;
}
