import { performance } from 'node:perf_hooks';
import { InputDelay } from './input-delay.ts';

/**
 * Injected source of time and timers, so that the simulator can run the same code in virtual time. Code outside
 * `runtime/` must not call `Date.now`, `setTimeout` or `performance.now`.
 */
export interface Clock {
  /** Wall time in ms since the Unix epoch. It can be skewed and can jump. */
  nowMs(): number;
  /**
   * Returns a promise while `nowMs` is unreliable, such as after a suspend, and undefined otherwise. Requests await it
   * before reading the time. Never rejects. See `ClusterClock`.
   */
  resync?(): Promise<void> | undefined;
  /** Monotonic time in ms from an arbitrary origin. Use it for deadlines and durations. */
  monotonicMs(): number;
  /** Runs `task` once `monotonicMs` has advanced by at least `delayMs`; the returned function cancels it. */
  after(delayMs: number, task: () => void): Cancel;
  /** Like `after`, for background loops. `IdleScheduler` may lengthen or shorten the delay. */
  afterBackground?(delayMs: number, task: () => void): Cancel;
  /**
   * Resolves after `delayMs`. The timer keeps the process alive. If `until` settles first, the timer is canceled and
   * the returned promise never resolves.
   */
  sleep(delayMs: number, until?: Promise<unknown>): Promise<void>;
  /** Runs `task` at the end of the current event loop tick, when batches are flushed. */
  endOfTick(task: () => void): void;
  /** Estimates how long a message that has just been read waited for the event loop. See `InputDelay`. */
  inputDelayMs?(): number;
}

export type Cancel = () => void;

const inputDelay = new InputDelay({
  monotonicMs: () => performance.now(),
  idleMs: () => performance.nodeTiming.idleTime,
  afterReading: (task) => void setImmediate(task).unref(),
});

/** Timers from `after` do not keep the process alive. */
export const systemClock: Clock = {
  // `performance.timeOrigin + performance.now()` would miss corrections of the system clock.
  nowMs: () => Date.now(),
  monotonicMs: () => performance.now(),
  after: (delayMs, task) => startTimer(delayMs, task, false),
  sleep: (delayMs, until) =>
    new Promise((resolve) => {
      const cancel = startTimer(delayMs, resolve, true);
      until?.then(cancel, cancel);
    }),
  endOfTick: (task) => void setImmediate(task),
  inputDelayMs: () => inputDelay.estimateMs(),
};

/** Node fires a longer timer at once. */
const maxTimerMs = 2 ** 31 - 1;

/**
 * Node counts whole milliseconds, so its timers can fire before `performance.now` has reached their time. This one then
 * waits for the rest, because callers compare the clock with their deadline to detect a timeout.
 */
function startTimer(delayMs: number, task: () => void, keepsAlive: boolean): Cancel {
  const dueMs = performance.now() + delayMs;
  let timer: NodeJS.Timeout;
  const wait = (ms: number): void => {
    timer = setTimeout(check, Math.min(Math.ceil(ms), maxTimerMs));
    if (!keepsAlive) timer.unref();
  };
  const check = (): void => {
    const remainingMs = dueMs - performance.now();
    if (remainingMs > 0) wait(remainingMs);
    else task();
  };
  wait(delayMs);
  return () => clearTimeout(timer);
}
