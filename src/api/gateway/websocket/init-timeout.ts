import type { Cancel, Clock } from '../../../base/runtime/clock.ts';

const initTimeoutMs = 3_000;
const stepMs = 500;

/**
 * Calls `onTimeout` if the client takes too long to send `connection_init`.
 *
 * The wait runs in steps, so that a stall of the gateway counts as only one of them. Node runs overdue timers before it
 * reads sockets, so a single timer would close every socket whose message arrived during the stall.
 */
export function startInitTimeout(clock: Pick<Clock, 'after'>, onTimeout: () => void): Cancel {
  const wait = (remainingMs: number): Cancel =>
    clock.after(stepMs, () => {
      if (remainingMs > stepMs) cancel = wait(remainingMs - stepMs);
      else onTimeout();
    });
  let cancel = wait(initTimeoutMs);
  return () => cancel();
}
