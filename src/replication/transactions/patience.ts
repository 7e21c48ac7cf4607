import type { Intent } from '../causality/intent.ts';

/** A writer that has met an intent. `transaction` is undefined for a write of one key. */
export interface Contender {
  readonly startedUs: number;
  readonly transaction?: string | undefined;
}

/** Long enough for a healthy transaction to commit, and short enough to leave a default timeout room for the write. */
export const attemptLeaseMs = 1_000;
const minPatienceMs = 25;

/** The order is total, so of two transactions that wait for each other, exactly one is older. */
export function isOlder({ startedUs, transaction = '' }: Contender, holder: Intent): boolean {
  return startedUs === holder.startedUs
    ? transaction < holder.transaction
    : startedUs < holder.startedUs;
}

/**
 * Returns how long a writer waits for an undecided intent before it tries to abort it. Clocks affect only who waits,
 * because the record decides what happened.
 */
export function patienceMs(contender: Contender, holder: Intent, nowMs: number): number {
  if (isOlder(contender, holder)) return minPatienceMs;
  const leftMs = holder.attemptUs / 1_000 + attemptLeaseMs - nowMs;
  return Math.min(attemptLeaseMs, Math.max(minPatienceMs, leftMs));
}
