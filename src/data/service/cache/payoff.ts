/** Rough costs, relative to reading one small row from a quorum. */
export const costs = {
  /** One statement on one replica. */
  call: 8,
  /** A log row that a poll examines. */
  scannedRow: 0.02,
  /** A change that a poll delivers. */
  change: 0.5,
  /** The most that the changes of one poll count. Only a lasting loss is a reason to pause, and not one backlog. */
  maxChanges: 200,
  /** Keeping a row that is never read again. A key has its own entry, and the rows of a page share one. */
  keptRow: { key: 1.5, page: 0.6 },
} as const;

/** The estimated size of a small row in memory. A larger one counts as several. */
export const rowBytes = 2_048;

const balances = { initial: 1_000, max: 4_000 } as const;
const pausesMs = { min: 1_000, max: 32_000 } as const;
/** This many reads end a pause as soon as it has lasted the minimum. Only a rarely read keyspace waits longer. */
const readsPerPause = 32;

/**
 * Decides whether validated reads pay off for one keyspace. Hits add to a balance, and polls, changes and wasted
 * entries subtract from it. When it runs out, validation pauses, and for twice as long if it runs out again.
 */
export class Payoff {
  #balance: number = balances.initial;
  #pauseMs: number = pausesMs.min;
  #pause: { readonly startMs: number; readonly maxMs: number; reads: number } | undefined;

  /** True if the keyspace cannot afford polls that may cost more than they save. */
  get isLow(): boolean {
    return this.#balance < balances.initial / 2;
  }

  countRead(): void {
    if (this.#pause) this.#pause.reads += 1;
  }

  add(amount: number): void {
    this.#balance = Math.min(balances.max, this.#balance + amount);
    if (this.#balance === balances.max) this.#pauseMs = pausesMs.min;
  }

  isPaused(nowMs: number): boolean {
    if (!this.#pause) {
      if (this.#balance >= 0) return false;
      this.#pause = { startMs: nowMs, maxMs: this.#pauseMs, reads: 0 };
      this.#pauseMs = Math.min(pausesMs.max, 2 * this.#pauseMs);
    }
    const { startMs, maxMs, reads } = this.#pause;
    if (nowMs - startMs < (reads < readsPerPause ? maxMs : pausesMs.min)) return true;
    this.#pause = undefined;
    this.#balance = balances.initial;
    return false;
  }
}
