import { formatQuantity } from '../../output/progress.ts';
import { FileError } from '../decode.ts';

const maxListed = 20;
/** One wrong column can fail every row, and must not hide the problems of the others. */
const maxListedPerColumn = 3;
/** The column of a problem that one option solves for all rows. It is reported once. */
export const everyRow = '(every row)';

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
    if (column === everyRow && alike.length > 0) return;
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

  toError(...closing: readonly string[]): ProblemsError {
    const listed = this.#listed.toSorted((a, b) => a.line - b.line);
    return new ProblemsError(listed, this.#count - listed.length, closing);
  }
}

/** An error whose message has one problem on each line. */
export class ProblemsError extends Error {
  readonly listed: readonly FileError[];
  readonly unlisted: number;
  /** False if the file could not be read to its end. */
  isComplete = true;

  constructor(listed: readonly FileError[], unlisted: number, closing: readonly string[]) {
    const lines = listed.map(({ message }) => message);
    if (unlisted > 0) lines.push(`And ${formatQuantity(unlisted, 'more problem')}.`);
    super([...lines, ...closing].join('\n'));
    this.listed = listed;
    this.unlisted = unlisted;
  }
}
