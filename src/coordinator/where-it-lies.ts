import { StoreError } from '../errors.ts';
import { StaleTopology } from '../replica/replica.ts';
import type { Clock } from '../runtime/clock.ts';
import { counted, type PlacedKey, type Plan } from './plan.ts';
import type { Attempt } from './attempt.ts';

/** What can be placed anew: a key, several of them, or a stretch of keys. */
interface Placed<Where> {
  readonly epoch: number;
  again(): Promise<Where>;
}

/** Between two attempts in one topology: another call of the same statement was out of date, and not this one. */
const pauseMs = 5;

/**
 * Runs an operation on a key, with its plan as the answers of that key are counted; and runs it again where the
 * replicas refuse it because the key has others by now. Answers from two topologies are never added up.
 *
 * So the operation must be one that can be repeated: what a refused attempt has left somewhere is found there, or
 * is joined once more.
 */
export function whereItLies<T>(
  { clock }: { readonly clock: Clock },
  { key, plan }: { readonly key: PlacedKey; readonly plan: Plan },
  work: (key: PlacedKey, plan: Plan) => Promise<T>,
): Promise<T> {
  const act = (at: PlacedKey): Promise<T> => work(at, counted(at, plan));
  return untilCurrent(clock, { where: key, plan }, act);
}

/** The same for anything that is placed; `work` counts for itself. While nothing moves this costs a handler. */
export function untilCurrent<Where extends Placed<Where>, T>(
  clock: Clock,
  { where, plan }: { readonly where: Where; readonly plan: Pick<Plan, 'deadlineMs'> },
  work: (where: Where) => Promise<T>,
): Promise<T> {
  return work(where).catch(async (error: unknown) => {
    if (!isOutOfDate(error) || clock.monotonicMs() + pauseMs >= plan.deadlineMs) throw error;
    try {
      const now = await inTime(clock, where.again(), plan.deadlineMs);
      if (!now) throw error;
      if (now.epoch === where.epoch) await clock.sleep(pauseMs);
      return await untilCurrent(clock, { where: now, plan }, work);
    } catch (later) {
      // That a later attempt has written nothing does not take back what this one may have.
      throw mayHaveWritten(error) && !mayHaveWritten(later) ? error : later;
    }
  });
}

/** The result of `work`, or undefined at `untilMs`. The work itself continues, for later callers. */
export async function inTime<T>(
  clock: Clock,
  work: Promise<T>,
  untilMs: number,
): Promise<T | undefined> {
  let cancel: () => void = () => undefined;
  const late = new Promise<undefined>((resolve) => {
    cancel = clock.after(untilMs - clock.monotonicMs(), () => resolve(undefined));
  });
  return Promise.race([work, late]).finally(cancel);
}

function mayHaveWritten(error: unknown): boolean {
  return error instanceof StoreError && error.outcome === 'UNKNOWN';
}

function isOutOfDate(error: unknown): boolean {
  return error instanceof StoreError && error.cause instanceof StaleTopology;
}

/** Whether a replica has refused because the key has others by now. */
export function isRefusedAsOld(attempts: readonly Attempt<unknown>[]): boolean {
  return attempts.some(({ fault }) => fault instanceof StaleTopology);
}

/** The failure, which says so where replicas refused because the key has others by now. */
export function orMoved(error: StoreError, attempts: readonly Attempt<unknown>[]): StoreError {
  const refusal = attempts.find(({ fault }) => fault instanceof StaleTopology);
  if (refusal) error.cause = refusal.fault;
  return error;
}
