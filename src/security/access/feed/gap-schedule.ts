import type { Cancel, Clock } from '../../../base/runtime/clock.ts';

export const gapReasons = {
  changed: 'Your access to these keys has changed.',
  resumed: 'Your access to these keys may have changed while you were disconnected.',
  untracked: 'A key may have entered or left your view. A narrower subscription needs fewer gaps.',
  time: 'Your access to these keys depends on the time, and may have changed.',
  periodic: 'Your access to these keys may have changed too briefly to be noticed.',
  window: 'Other records have moved into the page.',
  related: 'A related record has changed, which may change the result of the filter.',
  filterResumed: 'The result of the filter may have changed while you were disconnected.',
  replaced: 'A schema push has changed how the filter is followed.',
} as const;

export type GapCause = keyof typeof gapReasons;

/** Every gateway's cached rules and lookups expire within this time. It is also the minimum time between two gaps. */
const intervalMs = 2_000;

/** Schedules the gaps that need not be sent immediately. Times are monotonic. */
export class GapSchedule {
  /** Set from the call of `onDue` until a gap is sent. */
  due: GapCause | undefined;
  readonly #clock: Clock;
  readonly #onDue: () => void;
  #lastGapMs = -Infinity;
  #repeat: { readonly atMs: number; readonly cause: GapCause } | undefined;
  #timer: { readonly atMs: number; readonly cancel: Cancel } | undefined;
  #isClosed = false;

  constructor(clock: Clock, onDue: () => void) {
    this.#clock = clock;
    this.#onDue = onDue;
  }

  /** Requests a gap as soon as the previous one is old enough. */
  request(cause: GapCause, earliestMs = this.#clock.monotonicMs()): void {
    const atMs = Math.max(earliestMs, this.#lastGapMs + intervalMs);
    if (this.#isClosed || atMs >= (this.#timer?.atMs ?? Infinity)) return;
    this.#timer?.cancel();
    const cancel = this.#clock.after(Math.max(0, atMs - this.#clock.monotonicMs()), () => {
      if (this.#repeat && this.#repeat.atMs <= atMs) this.#repeat = undefined;
      this.due = cause;
      this.#onDue();
    });
    this.#timer = { atMs, cancel };
  }

  /**
   * Requests a later gap for a change that was just noticed. The client may reread from a gateway that has not noticed
   * it yet, and would then keep the old view forever.
   */
  repeat(cause: GapCause): void {
    this.#repeat = { atMs: this.#clock.monotonicMs() + intervalMs, cause };
    this.request(cause, this.#repeat.atMs);
  }

  recordGap(): void {
    this.#lastGapMs = this.#clock.monotonicMs();
    this.#timer?.cancel();
    this.#timer = this.due = undefined;
    if (this.#repeat) this.request(this.#repeat.cause, this.#repeat.atMs);
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
  }
}
