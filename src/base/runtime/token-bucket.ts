export interface BucketShape {
  /** Tokens added per second. With 0, the bucket never refills. */
  readonly perSecond: number;
  /** Capacity in tokens; must be positive. */
  readonly burst: number;
}

/**
 * A token bucket that starts full and refills lazily, so an idle bucket needs no timer.
 *
 * An amount above the capacity is admitted when the bucket is full and leaves a debt. The long-term rate still holds,
 * and no request is rejected forever.
 *
 * Invariant: in any interval, at most burst + rate × seconds + one amount is taken.
 */
export class TokenBucket {
  #rate: number;
  #burst: number;
  #tokens: number;
  #refilledMs: number;

  constructor(shape: BucketShape, nowMs: number) {
    this.#rate = shape.perSecond;
    this.#burst = shape.burst;
    this.#tokens = shape.burst;
    this.#refilledMs = nowMs;
  }

  /** Changes the rate and capacity. Tokens above the new capacity are dropped. */
  reshape({ perSecond, burst }: BucketShape, nowMs: number): void {
    this.#refill(nowMs);
    this.#rate = perSecond;
    this.#burst = burst;
    this.#tokens = Math.min(this.#tokens, burst);
  }

  /** Returns the time until `amount` is available, or 0 if it is available now. */
  waitMs(amount: number, nowMs: number): number {
    this.#refill(nowMs);
    const missing = Math.min(amount, this.#burst) - this.#tokens;
    // Tolerate rounding errors, which could make a full bucket reject a request.
    if (missing <= 1e-9) return 0;
    return this.#rate > 0 ? Math.ceil((missing / this.#rate) * 1_000) : Infinity;
  }

  /** A full bucket equals a new one, so its owner can discard it. */
  isFull(nowMs: number): boolean {
    this.#refill(nowMs);
    return this.#tokens >= this.#burst;
  }

  /** Takes tokens unconditionally; the balance may become negative. Call `waitMs` first. */
  take(amount: number): void {
    this.#tokens -= amount;
  }

  #refill(nowMs: number): void {
    const added = (this.#rate * Math.max(0, nowMs - this.#refilledMs)) / 1_000;
    this.#tokens = Math.min(this.#burst, this.#tokens + added);
    this.#refilledMs = Math.max(this.#refilledMs, nowMs);
  }
}
