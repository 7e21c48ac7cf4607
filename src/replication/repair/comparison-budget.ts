import type { Clock } from '../../base/runtime/clock.ts';
import { TokenBucket } from '../../base/runtime/token-bucket.ts';

/**
 * Limits how many keys per second are compared with replicas that a read did not need. At low load, every read finds
 * every stale replica; at high load, a sample does. Anti-entropy finds the rest.
 */
export class ComparisonBudget {
  readonly #clock: Clock;
  /** Undefined if comparing is turned off. */
  readonly #bucket: TokenBucket | undefined;

  constructor(clock: Clock, perSecond = 100) {
    this.#clock = clock;
    if (perSecond > 0)
      this.#bucket = new TokenBucket({ perSecond, burst: perSecond }, clock.monotonicMs());
  }

  /** Takes `keys` tokens if at least one is available, so one call may overdraw the budget. */
  tryTake(keys: number): boolean {
    if (this.#bucket?.waitMs(1, this.#clock.monotonicMs()) !== 0) return false;
    this.#bucket.take(keys);
    return true;
  }
}
