import type { PageOrder } from './range-order.ts';
import type { RangeSource } from './range-source.ts';

/** How far a merge has come. */
export interface ScanProgress {
  /** The last key that has been decided. */
  readonly decidedUpTo: string | undefined;
  /** The number of keys that have been decided. */
  readonly passed: number;
  /** The number of those that are rows of the page. */
  readonly found: number;
}

/** In standard deviations of a replica's number of rows. */
const margin = 2;
/** A page of one row never shows that the range has ended, and a few more cost almost nothing. */
const minRows = 4;
/** Estimates grow by this factor whenever they turn out too low, so that a scan takes few round trips. */
const growthFactor = 4;
/** Bounds the rows that pile up while the page waits for another replica. */
const maxRowsAhead = 1_000;

/** Returns the fraction of the partitions that each replica holds, given the primaries of each. */
export function sharesOf(partitions: readonly (readonly string[])[]): ReadonlyMap<string, number> {
  const counts = new Map<string, number>();
  for (const primaries of partitions)
    for (const id of primaries) counts.set(id, (counts.get(id) ?? 0) + 1);
  return new Map(Array.from(counts, ([id, count]) => [id, count / partitions.length]));
}

/**
 * Sizes the fetches of a range whose replicas each hold only a share of its keys. The sizes affect only the cost: the
 * frontier decides which keys are complete.
 */
export class FetchShares {
  readonly #shares: ReadonlyMap<string, number>;
  readonly #limit: number;
  readonly #order: PageOrder;
  /** The round trip, from 1, to which each replica's latest fetch belongs. */
  readonly #rounds = new Map<RangeSource, number>();

  /** `limit` is the number of rows that fill the page. */
  constructor(shares: ReadonlyMap<string, number>, limit: number, order: PageOrder) {
    this.#shares = shares;
    this.#limit = limit;
    this.#order = order;
  }

  /**
   * Reports whether the replica's rows will probably run out before the page is full. If each replica were asked only
   * once it holds the frontier back, they would take one round trip after another.
   */
  isRunningOut(source: RangeSource, progress: ScanProgress): boolean {
    // The gateway must not hold many pages of large values from one replica.
    if (progress.decidedUpTo === undefined || source.wasCutByBytes) return false;
    const expected = this.#keysLeft(progress) * this.#shareOf(source, progress);
    return this.#undecided(source, progress) < Math.min(Math.floor(expected), maxRowsAhead);
  }

  /** Returns the number of rows to fetch from the replica now. */
  take(source: RangeSource, progress: ScanProgress): number {
    const [keys, share] = [this.#keysLeft(progress), this.#shareOf(source, progress)];
    const rows = keys * share + margin * Math.sqrt(keys * share * (1 - share));
    this.#rounds.set(source, this.#finishedRounds + 1);
    const missing = Math.ceil(Math.min(rows, keys)) - this.#undecided(source, progress);
    return Math.max(missing, Math.min(minRows, this.#limit));
  }

  /** Estimates the keys up to the end of the page. Where some were deleted, more will be. */
  #keysLeft({ passed, found }: ScanProgress): number {
    return Math.max(1, this.#limit - found) + growthFactor * Math.max(0, passed - found);
  }

  /** Matches can cluster on a few replicas. Those that have had more than their share are expected to continue so. */
  #shareOf(source: RangeSource, progress: ScanProgress): number {
    const growth = growthFactor ** Math.max(0, this.#finishedRounds - 1);
    const assumed = (this.#shares.get(source.id) ?? 1) * growth;
    const decided = source.receivedRows - this.#undecided(source, progress);
    return Math.min(1, Math.max(assumed, decided / Math.max(1, progress.passed)));
  }

  get #finishedRounds(): number {
    let finished = 0;
    for (const [{ state }, round] of this.#rounds)
      if (state === 'READY') finished = Math.max(finished, round);
    return finished;
  }

  #undecided(source: RangeSource, { decidedUpTo }: ScanProgress): number {
    let count = 0;
    for (const key of source.keys()) if (this.#order.isBeyond(key, decidedUpTo)) count += 1;
    return count;
  }
}
