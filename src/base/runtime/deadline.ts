import type { Clock } from './clock.ts';

/** Returns call options with a deadline `timeoutMs` from now, on the monotonic clock. */
export function deadlineIn(clock: Clock, timeoutMs: number): { readonly deadlineMs: number } {
  return { deadlineMs: clock.monotonicMs() + timeoutMs };
}

/**
 * Waits for `work`, or resolves with undefined after `timeoutMs`. A timeout does not cancel the work. The timer does
 * not keep the process alive.
 */
export function withTimeout<T>(
  clock: Clock,
  work: Promise<T>,
  timeoutMs: number,
): Promise<T | undefined> {
  // Every write comes here twice, and `race` with `finally` would allocate more than twice as many promises.
  return new Promise((resolve, reject) => {
    const cancel = clock.after(Math.max(0, timeoutMs), () => resolve(undefined));
    work.then(cancel, cancel);
    work.then(resolve, reject);
  });
}

/** Like `withTimeout`, with a deadline on the monotonic clock. */
export function withDeadline<T>(
  clock: Clock,
  work: Promise<T>,
  deadlineMs: number,
): Promise<T | undefined> {
  return withTimeout(clock, work, deadlineMs - clock.monotonicMs());
}
