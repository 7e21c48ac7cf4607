import { compareKeys } from '../../placement/key-order.ts';

/** The position after every key. It is a symbol because any string can be a key. */
export const END = Symbol('end');

export type ScanMark = string | typeof END;

export class PageOrder {
  readonly reverse: boolean;

  constructor(reverse: boolean) {
    this.reverse = reverse;
  }

  compare(a: string, b: string): number {
    return this.reverse ? compareKeys(b, a) : compareKeys(a, b);
  }

  compareMarks(a: ScanMark, b: ScanMark): number {
    if (a === END || b === END) return a === b ? 0 : a === END ? 1 : -1;
    return this.compare(a, b);
  }

  /** Returns the distinct keys of the sources that come after `after` and not after `upTo`, in order. */
  between(
    sources: readonly { keys(): Iterable<string> }[],
    after: string | undefined,
    upTo: ScanMark,
  ): readonly string[] {
    const keys = new Set<string>();
    for (const source of sources) for (const key of source.keys()) keys.add(key);
    return [...keys]
      .filter((key) => this.isBeyond(key, after) && this.compareMarks(key, upTo) <= 0)
      .sort((a, b) => this.compare(a, b));
  }

  /** Reports whether `key` comes after `mark`. An undefined mark precedes every key. */
  isBeyond(key: string, mark: string | undefined): boolean {
    return mark === undefined || this.compare(key, mark) > 0;
  }
}
