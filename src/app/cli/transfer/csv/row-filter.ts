import { isNamed } from '../columns.ts';
import type { Notify } from '../notices.ts';
import { excerpt } from '../row.ts';
import type { CsvRecord } from './records.ts';

export interface FilterOptions {
  readonly names: readonly string[];
  /** From `--totals`. If unset, a row labeled as a total is skipped only if its cells confirm the label. */
  readonly totals: 'keep' | 'skip' | undefined;
  readonly parseNumber: (cell: string) => number | undefined;
  readonly notify: Notify;
}

const totalLabel =
  /^(?:(?:grand |sub[- ]?)?totals?|sum|summe|gesamt|gesamtergebnis|totale|totaal):?$/i;
/** `Total EUR` or `North Total`. Data has such labels too, so the row is skipped only on request. */
const qualifiedLabel = /^(?:grand |sub[- ]?)?totals?[ (:]|. (?:sub)?total:?$/i;
/** The row count that psql prints, or the end of a Markdown code block. */
const footer = /^(?:\(\d+ rows?\)|```)$/;

/** Separates data from the other rows that reports contain: repeated headers, totals and footers. */
export class RowFilter {
  readonly #options: FilterOptions;
  /** For each column, the sum of all data rows, and of those since the last total. */
  readonly #sums: number[] = [];
  #subtotals: number[] = [];
  /** The columns that were empty in a data row. */
  readonly #optional = new Set<number>();
  #rows = 0;

  constructor(options: FilterOptions) {
    this.#options = options;
  }

  /** Returns true for a data row. Reports every other row that is not empty. */
  isData({ line, cells }: CsvRecord): boolean {
    const first = cells.findIndex((cell) => cell.trim() !== '');
    if (first < 0) return false;
    const reason = this.#reasonToSkip(cells, first, line);
    if (reason === undefined) this.#add(cells);
    else this.#options.notify('skipped rows', line, `skipped ${reason}.`);
    return reason === undefined;
  }

  #reasonToSkip(cells: readonly string[], first: number, line: number): string | undefined {
    const { names, totals, notify } = this.#options;
    const label = cells[first]?.trim() ?? '';
    if (this.#isHeader(cells)) return 'a repeated header';
    if (cells.length === 1 && footer.test(label)) return `the footer ${excerpt(label)}`;
    if (totals === 'keep') return undefined;
    const isPlain = totalLabel.test(label);
    if (!isPlain && !(qualifiedLabel.test(label) && this.#evidence(cells, first) === 'sum'))
      return undefined;
    if (totals === 'skip' || (isPlain && this.#evidence(cells, first) !== undefined)) {
      this.#subtotals = [];
      return `the totals row ${excerpt(label)}. Pass --totals keep if it is data`;
    }
    const message = `the row ${excerpt(label)} is imported as data. Pass --totals skip if it holds totals.`;
    if (names.length > 1) notify('possible totals', line, message);
    return undefined;
  }

  #isHeader(cells: readonly string[]): boolean {
    const { names } = this.#options;
    // Concatenated files repeat the byte-order mark too, which hides the quotation marks from the parser.
    const stripBom = (cell = ''): string => cell.replace(/^\ufeff"(.*)"$/, '$1');
    return names.every((name, index) => isNamed(stripBom(cells[index]), name));
  }

  /**
   * Returns the evidence that a row holds totals. All cells except the label must be numeric or empty, and either one
   * equals its column's sum or a column that is otherwise always filled is empty.
   */
  #evidence(cells: readonly string[], labelIndex: number): 'sum' | 'empty cell' | undefined {
    const { names, parseNumber } = this.#options;
    const columns = names.map((_, index) => index).filter((index) => index !== labelIndex);
    const filled = columns.filter((index) => (cells[index] ?? '').trim() !== '');
    const numbers = filled.map((index) => ({
      index,
      number: parseNumber(cells[index] ?? '') ?? NaN,
    }));
    if (this.#rows < 2 || filled.length === 0 || numbers.some(({ number }) => Number.isNaN(number)))
      return undefined;
    const isSum = numbers.some(({ index, number }) =>
      [this.#sums[index], this.#subtotals[index]].some(
        (sum) => sum !== undefined && sum !== 0 && Math.abs(sum - number) <= Math.abs(sum) * 1e-9,
      ),
    );
    const isEmpty = (index: number): boolean => (cells[index] ?? '').trim() === '';
    if (isSum) return 'sum';
    return columns.some((index) => isEmpty(index) && !this.#optional.has(index))
      ? 'empty cell'
      : undefined;
  }

  #add(cells: readonly string[]): void {
    const { names, totals, parseNumber } = this.#options;
    if (totals === 'keep') return;
    this.#rows += 1;
    for (const index of names.keys()) {
      const cell = cells[index] ?? '';
      if (cell.trim() === '') this.#optional.add(index);
      const number = parseNumber(cell);
      if (number === undefined) continue;
      this.#sums[index] = (this.#sums[index] ?? 0) + number;
      this.#subtotals[index] = (this.#subtotals[index] ?? 0) + number;
    }
  }
}
