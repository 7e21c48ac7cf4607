import {
  indexOfColumn,
  isNamed,
  joinKey,
  keyColumns,
  targetNames,
  warnAboutKey,
  exactExpiry,
  exportedExpiry,
  type ColumnOptions,
} from '../columns.ts';
import { FileError, type PeekedText } from '../decode.ts';
import { readExpiry } from '../expiry.ts';
import type { Notify } from '../notices.ts';
import { excerpt, shellQuote, type Row } from '../row.ts';
import { createModelRowReader, isModelTable } from '../typed/csv-rows.ts';
import { createExportFitter } from '../typed/json-rows.ts';
import type { ModelOptions } from '../typed/model-table.ts';
import { estimateNumber } from '../typed/numbers.ts';
import { cellToJson, unescapeFormula, type CellFormat } from './cells.ts';
import { createTypeCheck } from './column-types.ts';
import { CellError, type DateOrder } from './dates.ts';
import { noKeyColumn } from './header.ts';
import { openTable, type LayoutOptions, type OpenTable } from './open-table.ts';
import { createUnescaper, isKeyValueExport, originOf } from './origin.ts';
import type { CsvRecord } from './records.ts';
import { RowFilter, type FilterOptions } from './row-filter.ts';

export interface CsvOptions extends CellFormat, ColumnOptions, LayoutOptions {
  /** Columns to import as strings, without type detection. */
  readonly textColumns: readonly string[];
  /** The date order of individual columns. `dates` applies to the others. */
  readonly dateColumns: ReadonlyMap<string, DateOrder>;
  readonly allowsShortRows: boolean;
  readonly totals: FilterOptions['totals'];
  readonly notify: Notify;
}

interface TableOptions extends CsvOptions {
  /** True for a file from `quorate export`. */
  readonly isExport: boolean;
}

/** Detects the header and delimiter of a CSV file and yields its data rows. */
export async function* csvRows(
  text: PeekedText,
  options: CsvOptions,
  model: ModelOptions | undefined,
): AsyncGenerator<Row, void, void> {
  const table = openTable(text, options, model);
  const hasSemicolons = table.delimiter === ';';
  let toRow: ((record: CsvRecord) => Row | undefined) | undefined;
  for await (const record of table.records) {
    const row = toRow?.(record);
    if (row) yield row;
    toRow ??= createRecordReader(
      { ...table, header: record },
      { ...options, hasSemicolons },
      model && { ...model, hasSemicolons },
    );
  }
}

/** Returns a converter for the records below a header. It returns undefined for a row that holds no data. */
function createRecordReader(
  { header, syntax }: OpenTable & { readonly header: CsvRecord },
  options: CsvOptions,
  model: ModelOptions | undefined,
): (record: CsvRecord) => Row | undefined {
  const names = header.cells.map((cell) => cell.trim());
  checkNames(names, header.line, options);
  const isKeyValue = options.keyColumn === undefined && isKeyValueExport(names);
  const origin = originOf(names, syntax);
  const isColumnExport = names.includes(exportedExpiry) || names.includes(exactExpiry);
  const filter = new RowFilter({
    names,
    // Exports and dumps have no totals.
    totals:
      options.totals ?? (isKeyValue || isColumnExport || syntax === 'copy' ? 'keep' : undefined),
    notify: options.notify,
    parseNumber: (cell) => (model ? estimateNumber(cell, options) : parseNumber(cell, options)),
  });
  const minCells = options.allowsShortRows ? 0 : names.findLastIndex((name) => name !== '') + 1;
  const isHeaderQuoted = syntax !== 'copy' && header.quoted.every(Boolean);
  const widthAdvice =
    options.header || syntax === 'copy'
      ? `Name each column of the file in ${options.header ? '--header' : 'its header'}, in order`
      : undefined;
  const toRow =
    model && isModelTable(names, model)
      ? createModelRowReader(header, origin, { ...model, widthAdvice })
      : createUntypedReader(
          header,
          { ...options, isExport: isKeyValue, isEscaped: origin === 'export' },
          model,
        );
  const unescape = createUnescaper(names, origin, options.notify);
  return (record) => {
    const { line, cells, quoted } = record;
    // The key of an exported row can consist of spaces.
    const isExported = isColumnExport && quoted[0] === true && cells[0] !== '' && !cells[0]?.trim();
    if (!isExported && !filter.isData(record)) return undefined;
    if (cells.length < minCells)
      throw new FileError(
        line,
        `the row has ${cells.length} of the header's ${minCells} cells, so the file may be truncated${widthAdvice ? ` or the header too long. ${widthAdvice}` : ' or a line break may be unquoted'}. Pass --short-rows if rows omit their empty last cells`,
      );
    // Postgres quotes "" and "null" to distinguish them from NULL. Quotes carry no meaning if every cell is quoted.
    return toRow(unescape(record), !isHeaderQuoted || !quoted.every(Boolean));
  };
}

function createUntypedReader(
  header: CsvRecord,
  options: TableOptions,
  model: ModelOptions | undefined,
): (record: CsvRecord, hasLiterals: boolean) => Row {
  // For a model, --map and --ignore name the members inside the value.
  const table = new Table(
    header,
    model ? { ...options, ignored: [], renames: new Map() } : options,
  );
  const fit = model ? createExportFitter(model) : (row: Row) => row;
  return (record, hasLiterals) => fit(table.toRow(record, hasLiterals));
}

/** Returns the JSON of a cell, or undefined for a missing value. */
type CellReader = (cell: string, line: number) => string | undefined;

/** Converts records to rows by detecting each cell's type. Column indexes are -1 for columns that the file lacks. */
class Table {
  readonly #names: readonly string[];
  /** The member that each column is stored as. */
  readonly #targets: readonly (string | undefined)[];
  readonly #keyIndexes: readonly number[];
  readonly #valueIndex: number;
  readonly #expiryIndex: number;
  readonly #readers: readonly CellReader[];
  readonly #options: CsvOptions;

  constructor(header: CsvRecord, options: TableOptions) {
    const { isExport, keyColumn, expiryColumn, notify } = options;
    const names = header.cells.map((cell) => cell.trim());
    const indexOf = (name: string): number => indexOfColumn(names, name);
    const keyNames = keyColumns(keyColumn ?? 'key', (name) => indexOf(name) >= 0);
    if (keyColumn === undefined && indexOf('key') < 0)
      throw new FileError(header.line, noKeyColumn(header, { keyColumn, defaultKey: 'key' }));
    checkExist(names, header.line, {
      key: keyNames,
      ignore: options.ignored,
      map: [...options.renames.keys()],
    });
    this.#names = names;
    this.#targets = targetNames(names, options);
    checkDistinct(this.#targets, header.line);
    this.#options = options;
    this.#keyIndexes = keyNames.map(indexOf);
    this.#valueIndex = keyColumn === undefined ? indexOf('value') : -1;
    const standardExpiry = names.findIndex((name) => /^expires[ _-]?at$/i.test(name));
    const expiryName = names[standardExpiry] ?? '';
    if (expiryColumn !== undefined) this.#expiryIndex = indexOf(expiryColumn);
    else this.#expiryIndex = this.#valueIndex < 0 ? -1 : standardExpiry;
    if (this.#expiryIndex < 0 && standardExpiry >= 0)
      notify(
        'ignored expiry times',
        header.line,
        `the column "${expiryName}" is stored inside the value and does not make keys expire. Pass --expires ${shellQuote(expiryName)} if it should.`,
      );
    // The values of an export may be of any type.
    const readerOptions = isExport ? { ...options, notify: () => undefined } : options;
    this.#readers = names.map((name, index) =>
      createCellReader(name, index === this.#valueIndex, readerOptions),
    );
  }

  toRow(record: CsvRecord, hasLiterals: boolean): Row {
    const { line, cells } = record;
    const parts = this.#keyIndexes.map((index) => {
      const part = textOf(cells[index] ?? '', this.#options);
      if (part === '') throw new FileError(line, `the key column "${this.#names[index]}" is empty`);
      if (!record.quoted[index]) warnAboutKey(part, line, this.#options.notify);
      return part;
    });
    const key = joinKey(parts, this.#options.keySeparator, line);
    const value =
      this.#valueIndex < 0
        ? this.#objectOf(record, hasLiterals)
        : this.#valueOf(record, hasLiterals);
    const expiry =
      this.#expiryIndex < 0
        ? { expiresAt: undefined }
        : readExpiry(cells[this.#expiryIndex] ?? '', line);
    return { line, key, versions: [value], ...expiry };
  }

  #isIgnored(index: number): boolean {
    return index < this.#targets.length && this.#targets[index] === undefined;
  }

  #valueOf(record: CsvRecord, hasLiterals: boolean): string {
    const { line, cells } = record;
    const usedIndexes = [...this.#keyIndexes, this.#valueIndex, this.#expiryIndex];
    const other = cells.findIndex(
      (cell, index) =>
        cell.trim() !== '' && !usedIndexes.includes(index) && !this.#isIgnored(index),
    );
    if (other >= 0) {
      const column = this.#names[other] ? `column "${this.#names[other]}"` : `cell ${other + 1}`;
      throw new FileError(
        line,
        `${column} has ${excerpt(cells[other] ?? '')}, but only the column "value" is imported. Pass --key key to import the entire row`,
      );
    }
    const json = this.#jsonAt(record, this.#valueIndex, hasLiterals) ?? '""';
    if (json !== 'null') return json;
    throw new FileError(
      line,
      'a value cannot be null. Remove the row, or pass --text value to store the text "null"',
    );
  }

  #objectOf(record: CsvRecord, hasLiterals: boolean): string {
    const members = record.cells.flatMap((cell, index) => {
      if (this.#isIgnored(index)) return [];
      const name = this.#targets[index] ?? '';
      if (name === '' && cell.trim() !== '')
        throw new FileError(
          record.line,
          `cell ${index + 1} has ${excerpt(cell)}, but its column has no name`,
        );
      const json = name === '' ? undefined : this.#jsonAt(record, index, hasLiterals);
      return json === undefined ? [] : [`${JSON.stringify(name)}:${json}`];
    });
    return `{${members.join(',')}}`;
  }

  #jsonAt(
    { line, cells, quoted }: CsvRecord,
    index: number,
    hasLiterals: boolean,
  ): string | undefined {
    const cell = cells[index] ?? '';
    const isLiteral = hasLiterals && quoted[index] === true && /^(\s*|null)$/.test(cell);
    try {
      return isLiteral ? JSON.stringify(cell) : this.#readers[index]?.(cell, line);
    } catch (error) {
      if (!(error instanceof CellError)) throw error;
      throw new FileError(line, `column "${this.#names[index]}": ${error.message}`);
    }
  }
}

function checkNames(names: readonly string[], line: number, options: CsvOptions): void {
  checkDistinct(names, line);
  checkExist(names, line, {
    text: options.textColumns,
    dates: [...options.dateColumns.keys()],
    expires: options.expiryColumn === undefined ? [] : [options.expiryColumn],
  });
}

function checkDistinct(names: readonly (string | undefined)[], line: number): void {
  const seen = new Set<string | undefined>();
  for (const name of names) {
    if (name && seen.has(name)) throw new FileError(line, `two columns are named "${name}"`);
    seen.add(name);
  }
}

function checkExist(
  names: readonly string[],
  line: number,
  columnsByOption: Readonly<Record<string, readonly string[]>>,
): void {
  for (const [option, columns] of Object.entries(columnsByOption)) {
    const unknown = columns.find((column) => indexOfColumn(names, column) < 0);
    if (unknown !== undefined)
      throw new FileError(line, `the --${option} column "${unknown}" does not exist`);
  }
}

function createCellReader(name: string, isValueColumn: boolean, options: CsvOptions): CellReader {
  if (options.textColumns.some((column) => isNamed(name, column)))
    return (cell) => (cell === '' ? undefined : JSON.stringify(textOf(cell, options)));
  const [, ownOrder] = [...options.dateColumns].find(([column]) => isNamed(name, column)) ?? [];
  const format = { ...options, dates: ownOrder ?? options.dates };
  const check = createTypeCheck(name, isValueColumn, options.notify);
  return (cell, line) => {
    const json = cellToJson(cell, format);
    if (json !== undefined) check({ line, cell, json });
    return json;
  };
}

function textOf(cell: string, { isEscaped }: CellFormat): string {
  return isEscaped ? unescapeFormula(cell) : cell;
}

function parseNumber(cell: string, format: CellFormat): number | undefined {
  if (!/^\s*[+-]?\d/.test(cell)) return undefined;
  try {
    const number = Number(cellToJson(cell, { ...format, dates: 'text' }));
    return Number.isFinite(number) ? number : undefined;
  } catch {
    return undefined; // The cell is ambiguous, which is reported when its row is read.
  }
}
