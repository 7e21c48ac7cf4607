import { AsyncResource } from 'node:async_hooks';
import type { Cancel, Clock } from './clock.ts';

export interface IdleOptions {
  /** Time without requests after which the gateway is idle. */
  readonly afterMs: number;
  /**
   * Interval of background loops while idle. Must stay below 3.5 s, after which gateways of earlier versions consider
   * this one dead.
   */
  readonly everyMs: number;
}

export const defaultIdleOptions: IdleOptions = { afterMs: 30_000, everyMs: 3_000 };

/**
 * Slows background loops while a gateway is idle. Normally they wake the process about 50 times a second; when idle,
 * they share one timer. A request, or a loop that finds work, restores the normal intervals.
 *
 * Correctness does not depend on this: an idle gateway only learns of changes later.
 */
export class IdleScheduler {
  /** The wrapped clock, whose `afterBackground` is slowed while idle. */
  readonly clock: Clock;
  readonly #options: IdleOptions;
  readonly #busyChecks: (() => boolean)[] = [];
  readonly #parked = new Set<() => void>();
  #lastRequestMs: number;
  #activeUntilMs = -Infinity;
  #cancel: Cancel | undefined;

  constructor(clock: Clock, options: IdleOptions = defaultIdleOptions) {
    this.clock = { ...clock, afterBackground: (delayMs, task) => this.#schedule(delayMs, task) };
    this.#options = options;
    this.#lastRequestMs = clock.monotonicMs();
  }

  stayActiveWhile(isBusy: () => boolean): void {
    this.#busyChecks.push(isBusy);
  }

  readonly onRequest = (): void => {
    this.#lastRequestMs = this.clock.monotonicMs();
    if (this.#parked.size > 0) this.#wake();
  };

  /** Returns false if the gateway has nothing to do. Otherwise its loops keep their intervals for `forMs`. */
  readonly staysActive = (forMs: number): boolean => {
    if (this.#isUnused) return false;
    this.#activeUntilMs = this.clock.monotonicMs() + Math.min(forMs, this.#options.afterMs);
    return true;
  };

  get #isIdle(): boolean {
    return this.#isUnused && this.clock.monotonicMs() >= this.#activeUntilMs;
  }

  get #isUnused(): boolean {
    const isQuiet = this.clock.monotonicMs() - this.#lastRequestMs >= this.#options.afterMs;
    return isQuiet && !this.#busyChecks.some((isBusy) => isBusy());
  }

  #schedule(delayMs: number, task: () => void): Cancel {
    const { clock } = this;
    if (delayMs >= this.#options.everyMs) return clock.after(delayMs, task);
    if (!this.#isIdle) {
      this.#wake();
      return clock.after(delayMs, task);
    }
    // Without binding, the loop would join the trace of the request that wakes it.
    const parked = AsyncResource.bind(task);
    this.#parked.add(parked);
    this.#cancel ??= clock.after(this.#options.everyMs, () => this.#wake());
    return () => void this.#parked.delete(parked);
  }

  #wake(): void {
    this.#cancel?.();
    this.#cancel = undefined;
    const parked = [...this.#parked];
    this.#parked.clear();
    for (const task of parked) task();
  }
}
