import { StoreError } from '../../base/errors.ts';
import type { Clock } from '../../base/runtime/clock.ts';
import { withDeadline } from '../../base/runtime/deadline.ts';
import type { RequestTimes } from '../../data/service/request/request-plan.ts';
import { withTimeLeft } from '../../data/service/call.ts';
import type { Call } from '../../data/service/store.ts';

/** Shares a request's timeout between reading its rules and lookups, and the request itself. */
export class TimeLimit {
  readonly #clock: Clock;
  readonly #times: RequestTimes;
  readonly #isForEachRead: boolean;

  /** With `isForEachRead`, the time starts again for each wait, as it does for the steps of a count. */
  constructor(clock: Clock, times: RequestTimes, { isForEachRead = false } = {}) {
    this.#isForEachRead = isForEachRead;
    this.#clock = clock;
    this.#times = times;
  }

  /** Rejects with READ_TIMEOUT at the deadline. The read continues, and fills the cache for a retry. */
  async wait<T>(reading: Promise<T>): Promise<T> {
    const wrapped = reading.then((result) => ({ result }));
    const { startMs, deadlineMs } = this.#times;
    const extraMs = this.#isForEachRead ? this.#clock.monotonicMs() - startMs : 0;
    const finished = await withDeadline(this.#clock, wrapped, deadlineMs + extraMs);
    if (finished) return finished.result;
    const message = 'The access rules or their lookups could not be read before the timeout.';
    throw new StoreError('READ_TIMEOUT', message);
  }

  /** Returns the call with no more than the remaining time. */
  apply(call: Call): Call {
    const { startMs, deadlineMs } = this.#times;
    const nowMs = this.#clock.monotonicMs();
    if (nowMs - startMs < 1) return call;
    const remainingMs = Math.floor(deadlineMs - nowMs);
    return withTimeLeft(call, Math.min(call.options.timeoutMs ?? Infinity, remainingMs));
  }
}
