/** Decides which escapes the cells of a table have. Only an export's are removed: elsewhere they may be text. */
import { exactExpiry, exportedExpiry } from '../columns.ts';
import type { Notify } from '../notices.ts';
import { excerpt } from '../row.ts';
import { unescapeRow } from './disguised-formulas.ts';
import { unescapeInnerFormulas } from './inner-formulas.ts';
import type { CsvRecord } from './records.ts';

/** How cells are escaped. */
export type Syntax = 'csv' | 'copy';

/** The program that wrote a table. `csv` stands for any other one. */
export type Origin = Syntax | 'export' | 'exact export';

export function isKeyValueExport(names: readonly string[]): boolean {
  return names.filter((name) => name !== '').join() === 'key,value,expiresAt';
}

export function originOf(names: readonly string[], syntax: Syntax): Origin {
  if (syntax === 'copy') return syntax;
  if (names.includes(exactExpiry)) return 'exact export';
  return names.includes(exportedExpiry) || isKeyValueExport(names) ? 'export' : syntax;
}

/** Returns a function that removes the escapes of a row, except those that depend on the type of a cell. */
export function createUnescaper(
  names: readonly string[],
  origin: Origin,
  notify: Notify,
): (record: CsvRecord) => CsvRecord {
  const expiryIndex = names.indexOf(isKeyValueExport(names) ? 'expiresAt' : exportedExpiry);
  let shouldWarn = origin === 'csv';
  return (record) => {
    const { line, cells } = record;
    if (origin === 'export')
      return { ...record, cells: unescapeRow(cells, expiryIndex).map(unescapeInnerFormulas) };
    const index = shouldWarn ? cells.findIndex((cell) => /^'[=+\-@]/.test(cell)) : -1;
    if (index < 0) return record;
    shouldWarn = false;
    notify(
      'unusual values',
      line,
      `in column "${names[index] || `#${index + 1}`}", ${excerpt(cells[index] ?? '')} keeps its apostrophe. Remove it if it only escapes a formula.`,
    );
    return record;
  };
}
