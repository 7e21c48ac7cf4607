import { truncate } from '../../output/printable.ts';
import { isNamed } from '../columns.ts';
import { FileError } from '../decode.ts';
import type { Notify } from '../notices.ts';
import { excerpt, joinTableAdvice } from '../row.ts';
import { firstRecords, type CsvRecord, type Dialect } from './records.ts';

export interface HeaderOptions {
  /** From `--key`. */
  readonly keyColumn: string | undefined;
  /** The name that the key column has without `--key`. */
  readonly defaultKey: string;
  /** Returns true for the name of a column that can hold the key, or a part of it. */
  readonly isKey: (name: string) => boolean;
  /** Returns true for a column that shows the header of a table without keys. */
  readonly isField?: ((name: string) => boolean) | undefined;
  readonly headerLine?: number | undefined;
}

export interface Header extends Dialect {
  readonly line: number;
}

/** Maximum number of title and note rows before the header. */
const maxRowsAbove = 50;
const delimiters = [',', ';', '\t', '|'] as const;

/**
 * Finds the first row that names the key column, using the delimiter that gives it the most columns. Reports each row
 * above it as skipped, and rejects the file if those rows look like part of the table.
 */
export function findHeader(start: string, options: HeaderOptions, notify: Notify): Header {
  const { isKey, isField, headerLine } = options;
  const attempts = delimiters.map((delimiter) => ({
    delimiter,
    records: firstRecords(start, { delimiter, isSpaced: false }, headerLine ?? maxRowsAbove),
  }));
  const isCandidate = ({ line }: CsvRecord): boolean => line === (headerLine ?? line);
  const candidates = attempts.flatMap(({ delimiter, records }) => {
    const header = records.find((record) => isCandidate(record) && hasColumn(record, isKey));
    return header ? [{ delimiter, header, above: records.slice(0, records.indexOf(header)) }] : [];
  });
  // A table that starts on the first line wins, because a cell below it may hold the key's name between other delimiters.
  const rank = ({ line, cells }: CsvRecord): number =>
    cells.length + (line === 1 && cells.length > 1 ? start.length : 0);
  const [best] = candidates.toSorted((a, b) => rank(b.header) - rank(a.header));
  // In a table without keys, a cell such as "key" in a later row is data.
  const fieldsIn = ({ cells }: CsvRecord): number => (isField ? cells.filter(isField).length : 0);
  if (isField && (!best || best.above.some((row) => fieldsIn(row) > fieldsIn(best.header))))
    return findHeader(start, { ...options, isKey: isField, isField: undefined }, notify);
  if (!best)
    throw missingKeyColumn(
      attempts.flatMap(({ records }) => records.filter(isCandidate)),
      options,
    );
  const { delimiter, header } = best;
  const above = best.above.filter((row) => width(row) > 0 && !/^sep=/i.test(row.cells[0] ?? ''));
  if (headerLine === undefined) checkAbove(header, above, options);
  for (const { line, cells } of above)
    notify(
      'skipped rows',
      line,
      `skipped ${excerpt(cells.join(delimiter))}, which is above the header.`,
    );
  const isSpaced =
    header.cells.length > 1 && header.cells.slice(1).every((cell) => cell.startsWith(' '));
  return { delimiter, isSpaced, line: header.line };
}

function hasColumn({ cells }: CsvRecord, matches: (name: string) => boolean): boolean {
  // The dialect is not known yet, so a quoted name that follows a space still has its quotes.
  return cells.some((cell) => matches(cell.replace(/^ +"(.*)"$/, '$1')));
}

/** Returns the dialect of a file without a header: the one that gives its first row `count` cells. */
export function findDialect(start: string, count: number): Dialect {
  const attempts = delimiters.map((delimiter) => {
    const [first] = firstRecords(start, { delimiter, isSpaced: false }, 1);
    return { delimiter, isSpaced: false, cells: first?.cells.length ?? 0 };
  });
  return (
    attempts.find(({ cells }) => cells === count) ??
    attempts.reduce((best, attempt) => (attempt.cells > best.cells ? attempt : best))
  );
}

function width({ cells }: CsvRecord): number {
  return cells.filter((cell) => cell.trim() !== '').length;
}

/**
 * Throws if the rows above the header look like data. A data row can contain the key column's name, and mistaking it
 * for the header would drop every row above it.
 */
function checkAbove(header: CsvRecord, above: readonly CsvRecord[], options: HeaderOptions): void {
  const rows = above.filter(({ cells }) => !cells[0]?.startsWith('#'));
  const hasNumber = header.cells.some((cell) => /^\s*[+-]?\d[\d.,]*\s*$/.test(cell));
  const isAsWide = (row: CsvRecord): boolean => width(row) >= width(header);
  const isSeparate = !above.some(({ line }) => line === header.line - 1);
  const tableRows = rows.filter(
    (row) => isAsWide(row) || (hasNumber && !isSeparate && width(row) > 1),
  );
  const [first, last] = [tableRows[0], tableRows.at(-1)];
  if (!first || !last) return;
  // One wide row can be a title with a comma in it, if an empty line or the standard column names follow.
  const isStandard = ['key', 'value'].every((name) =>
    hasColumn(header, (cell) => isNamed(cell, name)),
  );
  if (!hasNumber && tableRows.length === 1 && (isStandard || isSeparate)) return;
  throw new FileError(
    first.line,
    `${noKeyColumn(first, options)}. Line ${header.line} contains "${options.keyColumn ?? options.defaultKey}", but the rows above it look like data; if it is the header, pass --header-line ${header.line}`,
  );
}

function missingKeyColumn(records: readonly CsvRecord[], options: HeaderOptions): FileError {
  const [widest] = records.toSorted((a, b) => width(b) - width(a) || a.line - b.line);
  const first = records
    .filter((record) => width(record) > 1)
    .toSorted((a, b) => a.line - b.line || width(b) - width(a))[0];
  // The first row is the header, unless it is a title that is much narrower than the table.
  const likely = first && widest && 2 * width(first) > width(widest) ? first : widest;
  if (likely)
    return new FileError(
      likely.line,
      `${noKeyColumn(likely, options)}. If the file has no header, name its columns with --header A,B`,
    );
  return new FileError(
    options.headerLine ?? 1,
    'no complete header row begins here. Check --header-line, and check for an unclosed quotation mark',
  );
}

export function noKeyColumn(
  { cells }: Pick<CsvRecord, 'cells'>,
  { keyColumn, defaultKey }: Pick<HeaderOptions, 'keyColumn' | 'defaultKey'>,
): string {
  const names = truncate(cells.map((name) => `"${name.trim()}"`).join(', '), 200);
  return keyColumn === undefined
    ? `no column is named "${defaultKey}"; found ${names}. Pass --key COLUMN to choose the key column${joinTableAdvice(cells)}`
    : `the --key column "${keyColumn}" does not exist; found ${names}`;
}
