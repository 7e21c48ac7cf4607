import { formatQuantity } from '../../output/progress.ts';
import { FileError } from '../decode.ts';

const maxListed = 20;
/** One wrong column can fail every row, and must not hide the problems of the others. */
const maxListedPerColumn = 3;

/** Collects the problems of a file, so that one run reports them together. It keeps the first and counts the rest. */
export class Problems {
  readonly #listed: FileError[] = [];
  #count = 0;

  get count(): number {
    return this.#count;
  }

  add(error: FileError): void {
    const { column } = error;
    const alike = this.#listed.filter((other) => column !== undefined && other.column === column);
    if (this.#listed.length < maxListed && alike.length < maxListedPerColumn)
      this.#listed.push(error);
    this.#count += 1;
  }

  /** Runs a check, and adds the problem that it throws. */
  attempt<T>(check: () => T): T | undefined {
    try {
      return check();
    } catch (error) {
      if (!(error instanceof FileError)) throw error;
      this.add(error);
      return undefined;
    }
  }

  addUnlisted(count: number): void {
    this.#count += count;
  }

  /** Returns an error with one problem on each line. */
  toError(...closing: readonly string[]): Error {
    const lines = this.#listed.toSorted((a, b) => a.line - b.line).map(({ message }) => message);
    const unlisted = this.#count - lines.length;
    if (unlisted > 0) lines.push(`And ${formatQuantity(unlisted, 'more problem')}.`);
    return new Error([...lines, ...closing].join('\n'));
  }
}
