import { withOptionAdvice } from './row.ts';
import { truncate } from '../output/printable.ts';
import { looseName } from './columns.ts';
import { FileError } from './decode.ts';

/** Picks one table of a file that has several: the one from `--table`, or else the one named like the model. */
export class TableChoice {
  readonly #wanted: string | undefined;
  readonly #model: string | undefined;
  /** The first names in the file, for the error message. */
  readonly #names: string[] = [];
  #chosen: string | undefined;
  readonly #onName: ((name: string, line: number) => void) | undefined;

  constructor(
    wanted: string | undefined,
    model: string | undefined,
    onName?: (name: string, line: number) => void,
  ) {
    this.#onName = onName;
    this.#wanted = wanted;
    this.#model = model;
  }

  /** Returns true for the table to import. Throws if it is the second that matches. */
  isChosen(name: string, line: number): boolean {
    if (this.#names.length < 100) this.#names.push(name);
    this.#onName?.(name, line);
    if (!this.matches(name)) return false;
    if (this.#chosen !== undefined)
      throw new FileError(
        line,
        withOptionAdvice(
          `the tables "${this.#chosen}" and "${name}" both match`,
          'Pass --table with the full name of one',
        ),
      );
    this.#chosen = name;
    return true;
  }

  /** Throws if the file has ended without the table. */
  end(): void {
    if (this.#chosen !== undefined) return;
    const name = this.#wanted ?? this.#model;
    const problem = name === undefined ? 'the file holds tables' : `no table is named "${name}"`;
    const found = truncate(this.#names.map((other) => `"${other}"`).join(', '), 400);
    throw new FileError(
      1,
      withOptionAdvice(`${problem}; found ${found || 'none'}`, 'Pass --table NAME to choose one'),
    );
  }

  matches(name: string): boolean {
    const withoutSchema = name.slice(name.indexOf('.') + 1);
    if (this.#wanted !== undefined) return [name, withoutSchema].includes(this.#wanted);
    if (this.#model === undefined) return false;
    const one = looseName(this.#model);
    return [one, `${one}s`, `${one}es`, one.replace(/y$/, 'ies')].includes(
      looseName(withoutSchema),
    );
  }
}
