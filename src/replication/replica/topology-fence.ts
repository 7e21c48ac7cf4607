import type { CallOptions } from './cell-ref.ts';

/**
 * Rejects calls that were placed by an outdated topology. Placement changes in numbered *epochs*, and each replica
 * stores a *fence*: the oldest epoch that it accepts.
 *
 * Invariant: once `raiseFence(n)` resolves, only calls of epoch n or later, or with no epoch, can change the replica's
 * data.
 */
export interface TopologyFence {
  /**
   * Rejects reads and writes of epochs before `epoch` from now on. Resolves once every write that started earlier has
   * finished.
   *
   * The call is idempotent and never lowers the fence. If it times out, the fence stays raised.
   */
  raiseFence(epoch: number, options: CallOptions): Promise<void>;
}

interface HasEpoch {
  readonly epoch?: number | undefined;
}

/** Returns the oldest epoch among the calls, or undefined if none has one. */
export function oldestEpoch(calls: Iterable<HasEpoch>): number | undefined {
  let oldest: number | undefined;
  for (const { epoch } of calls)
    if (epoch !== undefined && (oldest === undefined || epoch < oldest)) oldest = epoch;
  return oldest;
}

/** Reports whether `fence` rejects a call of `epoch`. A call with no epoch is never rejected. */
export function isEpochFenced(epoch: number | undefined, fence: number): boolean {
  return epoch !== undefined && epoch < fence;
}
