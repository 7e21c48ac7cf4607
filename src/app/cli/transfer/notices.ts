import { textOf, type Phrase } from '../../../base/errors.ts';
import { printable } from '../output/printable.ts';
import { formatCount } from '../output/progress.ts';

/** The kinds of import warning, worded as they appear in the summary. */
export type NoticeKind =
  | 'skipped rows'
  | 'possible totals'
  | 'columns with mixed types'
  | 'duplicate keys'
  | 'members without a field'
  | 'missing parents'
  | 'subcollections'
  | 'unusual keys'
  | 'unusual values'
  | 'ignored expiry times'
  | 'kept expiry times'
  | 'removed expiry times'
  | 'incomplete scans'
  | 'keys that another client changed'
  | 'keys in conflict';

/** Reports a warning that does not stop the import. */
export type Notify = (kind: NoticeKind, line: number, message: Phrase) => void;

export const maxPrintedPerKind = 10;

/** Prints the first notices of each kind and counts the rest, so that a large file cannot flood the terminal. */
export class Notices {
  readonly #counts = new Map<NoticeKind, number>();
  readonly #print: (text: string) => void;
  readonly #locate: (line: number, message: Phrase) => string;

  constructor(
    print: (text: string) => void,
    locate = (line: number, message: Phrase) => `Line ${line}: ${textOf(message)}`,
  ) {
    this.#locate = locate;
    this.#print = print;
  }

  readonly notify: Notify = (kind, line, message) => {
    const count = this.count(kind) + 1;
    this.#counts.set(kind, count);
    if (count <= maxPrintedPerKind) this.#print(`${printable(this.#locate(line, message))}\n`);
  };

  /** Counts notices that come after the printed ones. */
  addUnprinted(kind: NoticeKind, count: number): void {
    this.#counts.set(kind, this.count(kind) + count);
  }

  count(kind: NoticeKind): number {
    return this.#counts.get(kind) ?? 0;
  }

  printTotals(): void {
    for (const [kind, count] of this.#counts)
      if (count > maxPrintedPerKind)
        this.#print(
          `${formatCount(count)} ${kind}; the first ${maxPrintedPerKind} are listed above.\n`,
        );
  }
}
