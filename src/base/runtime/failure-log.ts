import type { Clock } from './clock.ts';
import type { Log } from './log.ts';

const repeatAfterMs = 60_000;
/** Limits the lines per minute when every failure has a different reason. */
const maxReasons = 5;

/**
 * Logs the failures of one external service without flooding the log: each distinct reason at most once a minute, and
 * one line when the service recovers.
 */
export class FailureLog {
  readonly #clock: Clock;
  readonly #log: Log;
  readonly #reasons = new Set<string>();
  #windowStartMs = -Infinity;
  #isFailing = false;

  constructor({ clock, log }: { readonly clock: Clock; readonly log: Log }) {
    this.#clock = clock;
    this.#log = log;
  }

  failed(fields: { readonly reason: string } & Record<string, unknown>, message: string): void {
    const nowMs = this.#clock.monotonicMs();
    if (nowMs - this.#windowStartMs >= repeatAfterMs) {
      this.#reasons.clear();
      this.#windowStartMs = nowMs;
    }
    if (this.#reasons.has(fields.reason) || this.#reasons.size >= maxReasons) return;
    this.#reasons.add(fields.reason);
    this.#isFailing = true;
    this.#log.warn(fields, message);
  }

  /** Logs `message` only if a failure has been logged since the last recovery. */
  recovered(message: string): void {
    if (!this.#isFailing) return;
    this.#isFailing = false;
    this.#reasons.clear();
    this.#log.info(message);
  }
}
