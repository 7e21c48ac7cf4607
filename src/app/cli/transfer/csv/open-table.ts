import { UsageError } from '../../args.ts';
import { exactExpiry, exportedExpiry, isNamed, looseName } from '../columns.ts';
import { FileError, prepend, type PeekedText } from '../decode.ts';
import type { Notify } from '../notices.ts';
import { TableChoice } from '../tables.ts';
import { isModelTable } from '../typed/csv-rows.ts';
import { fillsField, identifiesRows, type ModelOptions } from '../typed/model-table.ts';
import { checkedForCopy, copyRecords, dumpRecords, isDump, looksLikeCopy } from './copy.ts';
import { findDialect, findHeader } from './header.ts';
import type { Syntax } from './origin.ts';
import { csvRecords, firstRecords, type CsvRecord, type Dialect } from './records.ts';

export interface LayoutOptions {
  readonly format: 'json' | 'csv' | 'copy' | undefined;
  readonly table: string | undefined;
  /** From `--header`: the column names of a file that has none. With `headerLine`, they replace the file's. */
  readonly header: readonly string[] | undefined;
  readonly headerLine: number | undefined;
  readonly keyColumn: string | undefined;
  readonly notify: Notify;
}

export interface OpenTable {
  /** The header, and then all rows below it. */
  readonly records: AsyncIterable<CsvRecord>;
  readonly delimiter: string;
  readonly syntax: Syntax;
}

/** Detects where the table of a file starts and how its cells are written. */
export function openTable(
  { start, rest }: PeekedText,
  options: LayoutOptions,
  model: ModelOptions | undefined,
): OpenTable {
  const { header, headerLine, table } = options;
  if (isDump(start)) {
    const records = dumpRecords(prepend(start, rest), new TableChoice(table, model?.shape.name));
    return { records, delimiter: '\t', syntax: 'copy' };
  }
  if (table !== undefined)
    throw new UsageError(
      '--table applies to JSON and to the output of pg_dump, but the file is CSV.',
    );
  // `COPY` writes nothing for an empty table.
  if (start.trim() === '' && !header) throw new FileError(1, 'the file is empty');
  const { line, text, dialect } = locateTable(start, options, model);
  const { delimiter } = dialect;
  const guess = guessSyntax({ text, dialect }, options, model);
  const syntax = guess === 'copy' ? 'copy' : 'csv';
  let records =
    syntax === 'copy'
      ? copyRecords(prepend(text, rest), delimiter, line)
      : csvRecords(prepend(text, rest), dialect, line);
  if (guess !== syntax)
    records = checkedForCopy(records, (at, problem) => {
      if (guess === 'csv or copy') throw new FileError(at, problem);
      options.notify('unusual values', at, `${problem} The file is read as CSV.`);
    });
  const given = header && { line: headerLine ?? 1, cells: header, quoted: header.map(() => false) };
  return { records: given ? prepend(given, records) : records, delimiter, syntax };
}

/** Returns the line on which the table starts, and the sample from there on. */
function locateTable(
  start: string,
  { header, headerLine, keyColumn, notify }: LayoutOptions,
  model: ModelOptions | undefined,
): { readonly line: number; readonly text: string; readonly dialect: Dialect } {
  const fromLine = (line: number): string =>
    start.replace(new RegExp(String.raw`^(?:[^\r\n]*(?:\r\n|\n|\r(?!\n))){${line - 1}}`), '');
  if (header) {
    const line = (headerLine ?? 0) + 1;
    const text = fromLine(line);
    return { line, text, dialect: findDialect(text, header.length) };
  }
  const search = {
    keyColumn,
    headerLine,
    defaultKey: model ? 'id' : 'key',
    isKey: (name: string) => isKey(name, keyColumn, model),
    isField: model && ((name: string) => fillsField(name, model)),
  };
  const { line, ...dialect } = findHeader(start, search, notify);
  return { line, text: fromLine(line), dialect };
}

function isKey(
  name: string,
  keyColumn: string | undefined,
  model: ModelOptions | undefined,
): boolean {
  if (keyColumn === undefined)
    return isNamed(name, 'key') || (!!model && identifiesRows(name, model));
  return [keyColumn, ...keyColumn.split(',')].some(
    (part) => isNamed(name, part) || (!!model && looseName(name) === (looseName(part) || part)),
  );
}

/** Detects the text format of `COPY` only for a model. For another keyspace, a tab-separated file is CSV by default. */
function guessSyntax(
  { text, dialect }: { readonly text: string; readonly dialect: Dialect },
  { format, header }: LayoutOptions,
  model: ModelOptions | undefined,
): Syntax | 'csv or copy' | 'csv by default' {
  if (format !== undefined) return format === 'copy' ? 'copy' : 'csv';
  if (dialect.delimiter !== '\t') return 'csv';
  const [first] = firstRecords(text, dialect, 1);
  const names = header ?? first?.cells ?? [];
  const isQuoted = !header && first?.quoted.includes(true);
  if (isQuoted || names.includes(exportedExpiry) || names.includes(exactExpiry)) return 'csv';
  if (!model || !isModelTable(names, model)) return 'csv by default';
  return looksLikeCopy(text) ? 'copy' : 'csv or copy';
}
