/** Narrows a convention that all cells of a column share, such as the order of day and month. */
export class Convention {
  /** The candidates that fit every cell so far. */
  #possible: readonly string[] | undefined;
  #wasUsed = false;
  /** True if a cell was read with less evidence than there is now. */
  hasChanged = false;

  /** Records the candidates in which a cell is valid. */
  observe(candidates: readonly string[]): void {
    if (candidates.length === 0) return;
    const remaining = this.#possible?.filter((one) => candidates.includes(one)) ?? candidates;
    this.hasChanged ||= this.#wasUsed && remaining.length !== this.#possible?.length;
    this.#possible = remaining;
  }

  /** Returns the only candidate that fits every cell, if there is one. */
  decide(): string | undefined {
    this.#wasUsed = true;
    return this.#possible?.length === 1 ? this.#possible[0] : undefined;
  }
}

export type Conventions = Readonly<Record<'dateOrder' | 'decimalSign' | 'checkbox', Convention>>;

/** The conventions of a file's columns. They are final once an entire file has been read. */
export class ColumnFormats {
  readonly #columns = new Map<string, Conventions>();

  /** True if the first pass may have read a cell differently than the next will. */
  get hasChanged(): boolean {
    return this.#columns
      .values()
      .some((column) => Object.values(column).some(({ hasChanged }) => hasChanged));
  }

  of(column: string): Conventions {
    const conventions = this.#columns.get(column) ?? {
      dateOrder: new Convention(),
      decimalSign: new Convention(),
      checkbox: new Convention(),
    };
    this.#columns.set(column, conventions);
    return conventions;
  }
}
