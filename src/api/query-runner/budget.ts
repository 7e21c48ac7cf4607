import { randomScale } from '../../security/access/store/index-scan-limit.ts';
import type { Random } from '../../base/runtime/random.ts';

/** Quotas are charged for each thousand records, at the rate of a USER's long scans. */
const [chargedRecords, costPerCharge] = [1_000, 250];
/** A USER's operation may pass up to this many times the limit in rows, including hidden ones. */
const hiddenRowsFactor = 4;

interface BudgetOptions {
  readonly maxScannedRecords: number;
  readonly charge?: ((cost: number) => void) | undefined;
  /** Set for a USER. */
  readonly random: Random | undefined;
}

/**
 * Counts the records that one operation examines. Only visible ones count toward the limit, or a user could find a
 * hidden value by moving a bound until the query fails. Hidden rows have a separate limit, which is random for the same
 * reason.
 */
export class ScanBudget {
  readonly #options: BudgetOptions;
  readonly #maxRows: number;
  #used = 0;
  #rows = 0;
  #uncharged = 0;

  constructor(options: BudgetOptions) {
    const { maxScannedRecords, random } = options;
    this.#options = options;
    // With a low limit, the padding of a few reads must not reach this one.
    const rows = hiddenRowsFactor * Math.max(maxScannedRecords, 5_000);
    this.#maxRows = random ? rows * randomScale(random) : Infinity;
  }

  get left(): number {
    return this.#rows >= this.#maxRows ? 0 : this.#options.maxScannedRecords - this.#used;
  }

  /** `weight` is the part of a record that each one counts as. Quotas count it in full. */
  spend(records: number, weight = 1): void {
    this.#used += records * weight;
    this.#uncharged += records;
    const charges = Math.floor(this.#uncharged / chargedRecords);
    this.#uncharged -= charges * chargedRecords;
    if (charges > 0) this.#options.charge?.(charges * costPerCharge);
  }

  /** Counts rows, including hidden ones. Returns false only well beyond the limit, so that most calls can finish. */
  pass(rows: number): boolean {
    this.#rows += rows;
    return this.#rows < 2 * this.#maxRows;
  }
}
