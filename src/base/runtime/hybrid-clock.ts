import type { Clock } from './clock.ts';

/** Timestamps more than ten minutes ahead of this gateway are assumed to come from a broken clock. */
export const maxClockLeadUs = 600_000_000;

/**
 * Two strictly increasing microsecond clocks. `tick` follows wall time and is used for ids and dots. Stamps are hybrid
 * logical time and order LWW writes.
 *
 * Source: Kulkarni et al., "Logical Physical Clocks", OPODIS 2014. The logical counter is stored in the sub-millisecond
 * digits. A double represents these values exactly until the year 2255.
 */
export class HybridClock {
  readonly #clock: Clock;
  #lastUs = 0;
  #stampUs = 0;
  #aheadUs = 0;
  #tokenStampUs = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Returns microseconds since the Unix epoch, greater than any previous result. */
  tick(): number {
    this.#lastUs = Math.max(this.#lastUs + 1, this.#nowUs());
    return this.#lastUs;
  }

  /**
   * Returns a stamp greater than `timeUs` and all issued or observed stamps. If `timeUs` is too far ahead, only this
   * result follows it, so that one broken timestamp does not affect unrelated writes.
   */
  stampAfter(timeUs: number): number {
    this.observe(timeUs);
    const nowUs = this.#nowUs();
    // Normal stamps are even and far-future stamps are odd, so they never collide.
    this.#stampUs = Math.max(this.#stampUs + 2 - (this.#stampUs % 2), nowUs - (nowUs % 2));
    if (this.#stampUs > timeUs) return this.#stampUs;
    const afterUs = Math.max(timeUs, this.#aheadUs) + 1;
    this.#aheadUs = afterUs + 1 - (afterUs % 2);
    return this.#aheadUs;
  }

  /**
   * Advances past another gateway's stamp, so that a write sorts after the values read before it. Ignores stamps that
   * are too far ahead.
   */
  observe(stampUs: number): void {
    if (stampUs > this.#stampUs && stampUs <= this.#nowUs() + maxClockLeadUs)
      this.#stampUs = stampUs;
  }

  /** The latest issued or observed stamp, or 0. */
  get latestStampUs(): number {
    return this.#stampUs;
  }

  /**
   * Returns a stamp for a session token that covers `observedUs`. Reuses the previous result when possible, because
   * identical tokens are signed only once.
   */
  tokenStamp(observedUs: number): number {
    if (observedUs > this.#tokenStampUs) this.#tokenStampUs = this.#stampUs;
    return this.#tokenStampUs;
  }

  #nowUs(): number {
    return Math.floor(this.#clock.nowMs() * 1_000);
  }
}
