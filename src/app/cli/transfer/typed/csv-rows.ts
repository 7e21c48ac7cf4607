import { phrase } from '../../../../base/errors.ts';
import { exactExpiry, exportedExpiry, indexOfColumn } from '../columns.ts';
import { fromTextCell } from '../csv/cells.ts';
import { noKeyColumn } from '../csv/header.ts';
import type { Origin } from '../csv/origin.ts';
import type { CsvRecord } from '../csv/records.ts';
import { FileError } from '../decode.ts';
import { excerpt, shellQuote, type Row } from '../row.ts';
import {
  ModelTable,
  findKeyColumns,
  idFieldsOf,
  type Input,
  type ModelOptions,
} from './model-table.ts';

/** Returns true if the columns are those of a model's table, and not the `key` and `value` of an export. */
export function isModelTable(names: readonly string[], options: ModelOptions): boolean {
  return (
    options.keyColumn !== undefined ||
    indexOfColumn(names, 'value') < 0 ||
    !findKeyColumns(names, options).includes(-1)
  );
}

/** Returns a converter for the records below a header. Throws if the header does not fit the model. */
export function createModelRowReader(
  header: CsvRecord,
  origin: Origin,
  modelOptions: ModelOptions & { readonly widthAdvice: string | undefined },
): (record: CsvRecord, hasLiterals: boolean) => Row {
  // An unnamed column goes by its position, so that options can refer to it.
  const names = header.cells
    .map((cell, index) => cell.trim() || `#${index + 1}`)
    .map((name) => (name === exactExpiry ? exportedExpiry : name));
  const isExport = origin === 'export' || origin === 'exact export';
  const ownDecimal = origin === 'export' && modelOptions.hasSemicolons ? 'comma' : 'point';
  const options: ModelOptions = {
    ...modelOptions,
    ...(isExport && { decimal: modelOptions.decimal ?? ownDecimal }),
    ...(origin === 'copy' && { listQuotes: modelOptions.listQuotes ?? 'double' }),
  };
  const table = new ModelTable(names, keyIndexesOf(names, header.line, options), options);
  checkStrays(table, header);
  return ({ line, cells, quoted }, hasLiterals) => {
    const extra = cells.findLastIndex((cell, index) => index >= names.length && cell.trim() !== '');
    if (extra >= 0)
      throw new FileError(
        line,
        `cell ${extra + 1} has ${excerpt(cells[extra] ?? '')}, but the header has only ${names.length} columns. ${modelOptions.widthAdvice ?? 'Quote cells that contain the delimiter'}`,
      );
    const inputs = cells.map((cell, index): Input => {
      const isQuoted = quoted[index] === true;
      if (origin === 'copy')
        return isQuoted ? { text: cell, isLiteral: options.nullTexts.length === 0 } : undefined;
      const isLiteral = (isQuoted && hasLiterals) || (isExport && cell !== '');
      return { text: origin === 'export' ? fromTextCell(cell) : cell, isLiteral };
    });
    return table.toRow(inputs, line);
  };
}

function keyIndexesOf(
  names: readonly string[],
  line: number,
  options: ModelOptions,
): readonly number[] {
  const { keyColumn, shape, ignored, notify } = options;
  const indexes = findKeyColumns(names, options);
  const keyIndex = indexOfColumn(names, 'key');
  // Earlier releases stored such a table under these IDs, so new ones would duplicate its records.
  if (indexes.length + idFieldsOf(shape).length === 0 && keyIndex >= 0 && !ignored.includes('id')) {
    notify(
      'unusual keys',
      line,
      'the column "key" is also the ID. Pass --ignore id to generate IDs instead.',
    );
    return [keyIndex];
  }
  if (!indexes.includes(-1)) return indexes;
  if (keyColumn === undefined) {
    if (keyIndex >= 0) return [keyIndex];
    throw new FileError(line, noKeyColumn({ cells: names }, { keyColumn, defaultKey: 'id' }));
  }
  const missing = keyColumn.split(',')[indexes.indexOf(-1)];
  throw new FileError(line, `the --key column "${missing}" does not exist`);
}

/** Reports all named columns that do not fit. An unnamed one is a problem only where it has a value. */
function checkStrays({ strays }: ModelTable, { line, cells }: CsvRecord): void {
  const [first, ...others] = strays.filter(({ index, isId }) => !isId && cells[index]?.trim());
  if (!first) return;
  const all = shellQuote([first, ...others].map(({ name }) => name).join(','));
  const more =
    others.length > 0 ? `. To leave out all columns that do not fit, pass --ignore ${all}` : '';
  throw new FileError(line, phrase`${first.problem}${more}`);
}
