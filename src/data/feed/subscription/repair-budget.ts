import type { Cancel, Clock } from '../../../base/runtime/clock.ts';

const periodMs = 5_000;
const readsPerPeriod = 32;

/**
 * Limits the keys that one subscription reads because a replica has received an old write. A repair can copy millions,
 * so the rest share one gap at the end of each period.
 */
export class RepairBudget {
  isGapDue = false;
  readonly #clock: Clock;
  readonly #onGap: () => void;
  #reads = readsPerPeriod;
  #cancel: Cancel | undefined;

  constructor(clock: Clock, onGap: () => void) {
    this.#clock = clock;
    this.#onGap = onGap;
  }

  /** Returns false if a gap will replace the read. */
  take(): boolean {
    if (this.#reads-- > 0) this.#startPeriod();
    else this.requireGap();
    return !this.isGapDue;
  }

  requireGap(): void {
    this.isGapDue = true;
    this.#startPeriod();
  }

  close(): void {
    this.#cancel?.();
  }

  #startPeriod(): void {
    this.#cancel ??= this.#clock.after(periodMs, () => {
      const { isGapDue } = this;
      [this.#cancel, this.isGapDue] = [undefined, false];
      // The repair probably continues, and the next gap would make its reads useless.
      this.#reads = isGapDue ? 0 : readsPerPeriod;
      if (!isGapDue) return;
      this.#startPeriod();
      this.#onGap();
    });
  }
}
