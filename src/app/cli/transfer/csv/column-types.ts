import type { Notify } from '../notices.ts';
import { excerpt, shellQuote } from '../row.ts';

type CellType = 'a number' | 'a boolean' | 'JSON' | 'a date' | 'text';

export interface ParsedCell {
  readonly line: number;
  readonly cell: string;
  readonly json: string;
}

/** Product codes and hashes such as 12E3 are also valid numbers. */
const looksLikeCode = /^\d+e\d+$/i;

/**
 * Returns a check that warns once if the cells of a column are read as different types. The file is streamed, so
 * earlier rows cannot be changed when a later one differs.
 *
 * The `value` column is expected to mix types. With `mayMix`, only numbers beside codes such as 0123 or 12F3 count.
 */
export function createTypeCheck(
  name: string,
  mayMix: boolean,
  notify: Notify,
): (parsed: ParsedCell) => void {
  let first: (ParsedCell & { readonly type: CellType }) | undefined;
  let hasWarned = false;
  const warn = (line: number, finding: string): void => {
    hasWarned = true;
    notify(
      'columns with mixed types',
      line,
      `in column "${name}", ${finding}. Pass --text ${shellQuote(name)} to store the entire column as text.`,
    );
  };
  return (parsed) => {
    if (hasWarned || parsed.json === 'null') return;
    const { line, cell } = parsed;
    const type = typeOf(parsed);
    if (mayMix && type !== 'a number' && !/^\d[\da-z]*$/i.test(cell)) return;
    first ??= { ...parsed, type };
    if (type !== first.type)
      warn(
        line,
        `${excerpt(cell)} is read as ${type}, but ${excerpt(first.cell)} on line ${first.line} as ${first.type}`,
      );
    else if (looksLikeCode.test(cell.trim())) warn(line, `${excerpt(cell)} is read as a number`);
  };
}

function typeOf({ cell, json }: ParsedCell): CellType {
  if (json === 'true' || json === 'false') return 'a boolean';
  if (json.startsWith('{') || json.startsWith('[')) return 'JSON';
  if (!json.startsWith('"')) return 'a number';
  const wasConverted = /^"\d{4}-\d\d-\d\d/.test(json) && !cell.includes(json.slice(1, 11));
  return wasConverted ? 'a date' : 'text';
}
