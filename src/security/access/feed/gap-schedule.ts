export const gapReasons = {
  changed: 'Your access to these keys has changed.',
  resumed: 'Your access to these keys may have changed while you were disconnected.',
  untracked: 'A key may have entered or left your view. A narrower subscription needs fewer gaps.',
} as const;

/** Every gateway's cached rules and lookups expire within this time. It is also the minimum time between two gaps. */
const intervalMs = 2_000;

/** Schedules the gaps that need not be sent immediately. Times are monotonic. */
export class GapSchedule {
  #lastGapMs = -Infinity;
  #repeatAtMs = Infinity;
  #isRequested = false;

  /** Requests a gap as soon as the previous one is old enough. */
  request(): void {
    this.#isRequested = true;
  }

  /**
   * Requests one more gap for a change that was noticed at `nowMs`. The client may reread from a gateway that has not
   * noticed it yet, and would then keep the old view forever.
   */
  repeatAfter(nowMs: number): void {
    this.#repeatAtMs = nowMs + intervalMs;
  }

  /** Returns the reason of the gap to send now, if any. */
  due(nowMs: number): string | undefined {
    if (nowMs >= this.#repeatAtMs) return gapReasons.changed;
    const isDue = this.#isRequested && nowMs - this.#lastGapMs >= intervalMs;
    return isDue ? gapReasons.untracked : undefined;
  }

  recordGap(nowMs: number): void {
    this.#lastGapMs = nowMs;
    this.#isRequested = false;
    if (nowMs >= this.#repeatAtMs) this.#repeatAtMs = Infinity;
  }
}
