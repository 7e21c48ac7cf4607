import { randomScale } from '../../security/access/store/index-scan-limit.ts';
import type { Random } from '../../base/runtime/random.ts';
import type { Workspace } from '../../security/quotas/gateway-budget.ts';

/** Quotas are charged for each thousand records, at the rate of a USER's long scans. */
const [chargedRecords, costPerCharge] = [1_000, 250];
/** A USER's operation may pass up to this many times the limit in rows, including hidden ones. */
const hiddenRowsFactor = 4;
/** An operation may get this many times the limit refunded. */
const refundFactor = 3;

interface BudgetOptions {
  readonly maxScannedRecords: number;
  readonly charge?: ((cost: number) => void) | undefined;
  /** Set for a USER. */
  readonly random: Random | undefined;
}

type Totals = ReturnType<typeof initialTotals>;

function initialTotals({ maxScannedRecords, random }: BudgetOptions) {
  // With a low limit, the padding of a few reads must not reach this one.
  const rows = hiddenRowsFactor * Math.max(maxScannedRecords, 5_000);
  const maxRows = random ? rows * randomScale(random) : Infinity;
  return { maxRows, rows: 0, used: 0, refundedRows: 0, uncharged: 0, refunded: 0, ranges: 0 };
}

/**
 * Counts the records that one operation examines. Only visible ones count toward the limit, or a user could find a
 * hidden value by moving a bound until the query fails. Hidden rows have a separate limit, which is random for the same
 * reason.
 */
export class ScanBudget {
  readonly #options: BudgetOptions;
  readonly #totals: Totals;
  #spent = 0;
  #passed = 0;

  constructor(options: BudgetOptions, totals = initialTotals(options)) {
    this.#options = options;
    this.#totals = totals;
  }

  /** Returns the budget of one field, which shares the limits of this one. */
  forField(): ScanBudget {
    return new ScanBudget(this.#options, this.#totals);
  }

  /** The records that this field has spent and not got back. */
  get spent(): number {
    return this.#spent;
  }

  /** The records that `refund` can still return. */
  get refundable(): number {
    return refundFactor * this.#options.maxScannedRecords - this.#totals.refunded;
  }

  /** Takes back work that only the use of an index has caused, so that an index makes no query fail. Quotas keep it. */
  refund(records: number): void {
    const granted = Math.min(records, this.refundable);
    this.#spent -= granted;
    this.#totals.used -= granted;
    this.#totals.refunded += granted;
  }

  /** The further ranges that the next plans may expand to. All plans together leave most refunds to retries. */
  get spareRanges(): number {
    const left = (refundFactor * this.#options.maxScannedRecords) / 4 - this.#totals.ranges;
    return Math.max(0, Math.min(left / 2, this.refundable / 8));
  }

  /** An empty range takes work too, but only an index causes it. */
  spendRanges(count: number): void {
    this.#totals.ranges += count;
    this.spend(count);
    this.refund(count);
  }

  /** Takes back an attempt that has no result. */
  refundAll(): void {
    this.refund(this.#spent);
    this.#refundRows(this.#passed);
  }

  /** Takes back the rows of a plan that has used up their limit, even if shorter attempts were refunded before it. */
  refundExcessRows(): void {
    this.#refundRows(this.#passed, 2);
  }

  /** Refunds as much as it takes to leave this many records. */
  makeRoom(records: number): void {
    const { used, rows, maxRows } = this.#totals;
    this.refund(Math.max(0, used + records - this.#options.maxScannedRecords));
    this.#refundRows(Math.max(0, rows + hiddenRowsFactor * records - maxRows));
  }

  /** All refunds together stay within `factor` times the limit on rows, which therefore stays random. */
  #refundRows(rows: number, factor = 1): void {
    const { maxRows, refundedRows } = this.#totals;
    const granted = Math.min(rows, Math.max(0, factor * maxRows - refundedRows));
    this.#passed -= granted;
    this.#totals.rows -= granted;
    this.#totals.refundedRows += granted;
  }

  get isOutOfRows(): boolean {
    return this.#totals.rows >= this.#totals.maxRows;
  }

  get left(): number {
    return this.isOutOfRows ? 0 : this.#options.maxScannedRecords - this.#totals.used;
  }

  /** `weight` is the part of a record that each one counts as. Quotas count it in full. */
  spend(records: number, weight = 1): void {
    this.#spent += records * weight;
    this.#totals.used += records * weight;
    this.#totals.uncharged += records;
    const charges = Math.floor(this.#totals.uncharged / chargedRecords);
    this.#totals.uncharged -= charges * chargedRecords;
    if (charges > 0) this.#options.charge?.(charges * costPerCharge);
  }

  /** Counts rows, including hidden ones. Returns false only well beyond the limit, so that most calls can finish. */
  pass(rows: number): boolean {
    this.#passed += rows;
    this.#totals.rows += rows;
    return this.#totals.rows < 2 * this.#totals.maxRows;
  }
}

/** The part of a field's memory that one store call holds. */
export class HeldMemory {
  readonly #memory: Workspace;
  readonly #maxBytes: number;
  #bytes = 0;

  constructor(memory: Workspace, maxBytes = Infinity) {
    this.#memory = memory;
    this.#maxBytes = maxBytes;
  }

  /** Returns false if the bytes do not fit. */
  readonly hold = (bytes: number): boolean => {
    if (this.#bytes + bytes > this.#maxBytes || !this.#memory.resize(bytes)) return false;
    this.#bytes += bytes;
    return true;
  };

  release(): void {
    this.#memory.resize(-this.#bytes);
  }
}
