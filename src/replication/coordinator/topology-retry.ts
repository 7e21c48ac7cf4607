import { StoreError } from '../../base/errors.ts';
import { StaleTopologyError } from '../replica/replica.ts';
import type { Clock } from '../../base/runtime/clock.ts';
import { withDeadline } from '../../base/runtime/deadline.ts';
import { planForKey, type PlacedKey, type Plan } from './plan.ts';
import type { Attempt } from './attempt.ts';

/** A placed key, group of keys or range. */
interface Relocatable<P> {
  readonly epoch: number;
  relocate(): Promise<P>;
}

/** The delay before a retry in the same epoch, which happens when another call in the same batch was stale. */
const retryDelayMs = 5;

/**
 * Runs an operation with its plan adjusted to the key's replicas, and retries it on the new replicas if the epoch is
 * rejected as stale. Responses from two topologies are never combined.
 *
 * The operation must be idempotent, because a rejected attempt may have had partial effects.
 */
export function withKeyPlacement<T>(
  { clock }: { readonly clock: Clock },
  { key, plan }: { readonly key: PlacedKey; readonly plan: Plan },
  work: (key: PlacedKey, plan: Plan) => Promise<T>,
): Promise<T> {
  const attempt = (current: PlacedKey): Promise<T> => work(current, planForKey(current, plan));
  return retryOnStaleTopology(clock, { placed: key, plan }, attempt);
}

/** Like `withKeyPlacement`, but does not adjust the plan. */
export function retryOnStaleTopology<P extends Relocatable<P>, T>(
  clock: Clock,
  { placed, plan }: { readonly placed: P; readonly plan: Pick<Plan, 'deadlineMs'> },
  work: (placed: P) => Promise<T>,
): Promise<T> {
  return work(placed).catch(async (error: unknown) => {
    if (!isStaleTopologyError(error) || clock.monotonicMs() + retryDelayMs >= plan.deadlineMs)
      throw error;
    try {
      const relocated = await withDeadline(clock, placed.relocate(), plan.deadlineMs);
      if (!relocated) throw error;
      if (relocated.epoch === placed.epoch) await clock.sleep(retryDelayMs);
      return await retryOnStaleTopology(clock, { placed: relocated, plan }, work);
    } catch (retryError) {
      // Keep the outcome UNKNOWN if the first attempt may have written, even if the retry did not.
      throw mayHaveWritten(error) && !mayHaveWritten(retryError) ? error : retryError;
    }
  });
}

function mayHaveWritten(error: unknown): boolean {
  return error instanceof StoreError && error.outcome === 'UNKNOWN';
}

function isStaleTopologyError(error: unknown): boolean {
  return error instanceof StoreError && error.cause instanceof StaleTopologyError;
}

export function hasStaleTopology(attempts: readonly Attempt<unknown>[]): boolean {
  return attempts.some(({ error }) => error instanceof StaleTopologyError);
}

/** Sets the error's cause if a replica rejected the epoch, which makes `retryOnStaleTopology` retry. */
export function withStaleCause(
  error: StoreError,
  attempts: readonly Attempt<unknown>[],
): StoreError {
  const rejected = attempts.find(({ error }) => error instanceof StaleTopologyError);
  if (rejected) error.cause = rejected.error;
  return error;
}
