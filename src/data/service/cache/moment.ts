import type { Clock } from '../../../base/runtime/clock.ts';

/** The time at which a read or a poll began. It shows everything that was acknowledged before then. */
export interface Moment {
  readonly monotonicMs: number;
  readonly wallMs: number;
}

/**
 * Polls keep a result valid for at most this long. The read that follows lets read repair compare the other replicas,
 * and notices the changes that alter no value and are not logged, such as the purge of a tombstone.
 */
export const maxWatchMs = 60_000;

/** The wall clock may gain this much on the monotonic one before the gateway assumes that it was suspended. */
const suspendSlackMs = 100;

export function momentOf(clock: Clock): Moment {
  return { monotonicMs: clock.monotonicMs(), wallMs: clock.nowMs() };
}

/** The monotonic clock stops while the machine is suspended, so the wall clock can add to the age, but never reduce it. */
export function ageMs(then: Moment, now: Moment): number {
  return Math.max(0, now.monotonicMs - then.monotonicMs, now.wallMs - then.wallMs - suspendSlackMs);
}

/** The polls that have confirmed a result. Two results with the same one are from one moment of that replica. */
export type Confirmations = readonly (readonly [replica: string, poll: Moment])[];
