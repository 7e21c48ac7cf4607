import { isTombstone, visibleVersions, type Cell } from '../../causality/cell.ts';

/** The maximum number of entries in a page, and the maximum total size of their values. */
export interface PageLimits {
  readonly limit: number;
  readonly bytes: number;
}

/** Tracks a page against its limits. The first entry always fits, so a scan over large values still makes progress. */
export class PageFill {
  readonly #limits: PageLimits;
  #count = 0;
  #bytes = 0;
  #hasOverflowed = false;

  constructor(limits: PageLimits) {
    this.#limits = limits;
  }

  get hasOverflowed(): boolean {
    return this.#hasOverflowed;
  }

  /** The number of leading entries that fit. */
  get count(): number {
    return this.#count;
  }

  add(cell: Cell): void {
    const { limit, bytes } = this.#limits;
    this.#bytes += valueBytes(cell);
    this.#hasOverflowed ||= this.#count >= limit || (this.#count > 0 && this.#bytes > bytes);
    if (!this.#hasOverflowed) this.#count += 1;
  }

  emptyCopy(): PageFill {
    return new PageFill(this.#limits);
  }

  copy(): PageFill {
    const copy = new PageFill(this.#limits);
    copy.#count = this.#count;
    copy.#bytes = this.#bytes;
    copy.#hasOverflowed = this.#hasOverflowed;
    return copy;
  }

  /**
   * The number of bytes to request from a replica next. It is at least an eighth of a page, so that tombstones, which
   * do not fill the page, are skipped in bulk.
   */
  get bytesLeft(): number {
    const { bytes } = this.#limits;
    return Math.max(bytes - this.#bytes, Math.ceil(bytes / 8));
  }
}

export function rowsThatFit<Row extends { readonly cell: Cell }>(
  rows: readonly Row[],
  limits: PageLimits,
): readonly Row[] {
  const fill = new PageFill(limits);
  for (const { cell } of rows) fill.add(cell);
  return fill.hasOverflowed ? rows.slice(0, fill.count) : rows;
}

/** Returns the total size of the cell's values, including siblings. */
export function valueBytes({ siblings }: Cell): number {
  let bytes = 0;
  for (const { value } of siblings) if (value !== null) bytes += Buffer.byteLength(value);
  return bytes;
}

export function isLive(cell: Cell, nowMs: number): boolean {
  return visibleVersions(cell).some((sibling) => !isTombstone(sibling, nowMs));
}
