/** Rough costs, relative to reading one small row from a quorum. */
export const costs = {
  /** One statement on one replica. */
  call: 8,
  /** A log row that a poll examines. */
  scannedRow: 0.02,
  /** A change that a poll delivers. */
  change: 0.5,
  /** Keeping a row until it is dropped. A key has its own entry, and the rows of a page share one. */
  keptRow: { key: 1.5, page: 0.6 },
} as const;

/** The estimated size of a small row in memory. A larger one counts as several. */
export const rowBytes = 2_048;

const balances = { initial: 1_000, max: 4_000 } as const;
const pausesMs = { min: 1_000, max: 32_000 } as const;

/**
 * Decides whether validated reads pay off for one keyspace. Hits add to a balance, and polls, changes and dropped
 * entries subtract from it. When it runs out, validation pauses, and for twice as long if it runs out again.
 */
export class Payoff {
  #balance: number = balances.initial;
  #pauseMs: number = pausesMs.min;
  #resumeMs: number | undefined;

  add(amount: number): void {
    this.#balance = Math.min(balances.max, this.#balance + amount);
    if (this.#balance === balances.max) this.#pauseMs = pausesMs.min;
  }

  isPaused(nowMs: number): boolean {
    if (this.#resumeMs === undefined) {
      if (this.#balance >= 0) return false;
      this.#resumeMs = nowMs + this.#pauseMs;
      this.#pauseMs = Math.min(pausesMs.max, 2 * this.#pauseMs);
    }
    if (nowMs < this.#resumeMs) return true;
    this.#resumeMs = undefined;
    this.#balance = balances.initial;
    return false;
  }
}
