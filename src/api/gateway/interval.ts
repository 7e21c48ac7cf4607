import type { Cancel, Clock } from '../../base/runtime/clock.ts';

/** Calls `task` every `intervalMs` until canceled. Unlike `repeat`, it never slows down when idle. */
export function startInterval(intervalMs: number, clock: Clock, task: () => void): Cancel {
  const tick = (): void => {
    task();
    cancel = clock.after(intervalMs, tick);
  };
  let cancel = clock.after(intervalMs, tick);
  return () => cancel();
}
