import { StoreError } from '../../base/errors.ts';
import type { Clock } from '../../base/runtime/clock.ts';
import { TokenBucket } from '../../base/runtime/token-bucket.ts';
import type { Records } from '../../data/metadata/system/system-records.ts';

const uncachedLookupRate = { perSecond: 200, burst: 400 } as const;

/**
 * Limits lookups of records that an unauthenticated client names, so that a flood of invalid credentials cannot
 * overload the replicas. Cached records are exempt.
 */
export class LookupBudget {
  readonly #clock: Clock;
  readonly #subject: string;
  readonly #bucket: TokenBucket;

  /** `subject` is a plural noun for the error message, such as "API keys". */
  constructor(clock: Clock, subject: string) {
    this.#clock = clock;
    this.#subject = subject;
    this.#bucket = new TokenBucket(uncachedLookupRate, clock.monotonicMs());
  }

  /** Like `records.find`, but throws OVERLOADED if too many unknown keys are being tried. */
  async find<R extends object>(records: Records<R>, key: string): Promise<R | undefined> {
    if (records.isKnown(key)) return records.find(key);
    if (this.#bucket.waitMs(1, this.#clock.monotonicMs()) > 0) {
      const message = `The gateway is receiving too many unknown ${this.#subject}. Retry shortly.`;
      throw new StoreError('OVERLOADED', message, { retryAfterMs: 1_000 });
    }
    this.#bucket.take(1);
    const record = await records.find(key);
    // Refund valid lookups: after a restart, every record is uncached.
    if (record) this.#bucket.take(-1);
    return record;
  }
}
