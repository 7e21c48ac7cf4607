import type { Cancel, Clock } from '../../../base/runtime/clock.ts';

const periodMs = 5_000;
const readsPerPeriod = 32;
const maxPeriodsPerGap = 12;

/**
 * Limits the keys that one subscription reads because a replica has received an old write. A repair can copy millions,
 * so the rest share gaps: at doubling intervals while it lasts, and one after its first quiet period.
 */
export class RepairBudget {
  isGapDue = false;
  readonly #clock: Clock;
  readonly #onGap: () => void;
  #reads = readsPerPeriod;
  /** The number of consecutive periods that have exceeded the budget, and the one that ends with the next gap. */
  #periods = 0;
  #gapPeriod = 1;
  #isExceeded = false;
  #cancel: Cancel | undefined;

  constructor(clock: Clock, onGap: () => void) {
    this.#clock = clock;
    this.#onGap = onGap;
  }

  get isSpent(): boolean {
    return this.#isExceeded || this.#periods > 0;
  }

  /** Returns false if a gap will replace the read. */
  take(): boolean {
    if (!this.isSpent && this.#reads-- > 0) this.#startPeriod();
    else this.requireGap();
    return !this.isGapDue;
  }

  requireGap(): void {
    this.isGapDue = this.#isExceeded = true;
    this.#startPeriod();
  }

  close(): void {
    this.#cancel?.();
  }

  #startPeriod(): void {
    this.#cancel ??= this.#clock.after(periodMs, () => {
      this.#periods = this.#isExceeded ? this.#periods + 1 : 0;
      [this.#cancel, this.#isExceeded, this.#reads] = [undefined, false, readsPerPeriod];
      if (this.#periods > 0) this.#startPeriod();
      if (this.#periods > 0 && this.#periods < this.#gapPeriod) return;
      this.#gapPeriod = this.#periods + Math.min(this.#periods + 1, maxPeriodsPerGap);
      if (!this.isGapDue) return;
      this.isGapDue = false;
      this.#onGap();
    });
  }
}
