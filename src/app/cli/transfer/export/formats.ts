import { RawJson, stringifyResult } from '../../../../base/json/raw.ts';
import { jsonToCell, escapeFormula } from '../csv/cells.ts';
import { createRowEscaper } from '../csv/disguised-formulas.ts';
import { escapeInnerFormulas } from '../csv/inner-formulas.ts';
import { oneLine } from '../json/one-line.ts';
import type { StoredKey, StoredState, StoredVersion } from '../stored-keys.ts';

/** An export file format. Importing its output reproduces the entries. */
export interface Format {
  readonly header: string;
  readonly row: (entry: StoredKey) => string;
  /** True if a row holds only one version of a key in conflict. */
  readonly losesConflicts: boolean;
}

/** JSON Lines, with one object per key: `{"key":"a","value":1}`. */
export const jsonFormat: Format = {
  header: '',
  row({ key, current }) {
    const content = current.inConflict
      ? { siblings: current.siblings.map(versionMembers) }
      : versionMembers(current);
    return `${stringifyResult({ key, ...content })}\n`;
  },
  losesConflicts: false,
};

function versionMembers({ value, expiresAt }: StoredVersion): object {
  return { value: value && new RawJson(oneLine(value.text)), ...(expiresAt ? { expiresAt } : {}) };
}

const lineEnd = '\r\n';

/** Returns an RFC 4180 CSV format. */
export function csvFormat(delimiter: string): Format {
  const cellFormat = { hasSemicolons: delimiter === ';' };
  const { header, line } = spreadsheetLines(['key', 'value', 'expiresAt'], delimiter);
  return {
    header,
    row({ key, current }) {
      const { value, expiresAt } = newestVersion(current);
      const cells = [escapeFormula(key), jsonToCell(value?.text ?? '', cellFormat)];
      return line([...cells, expiresAt ?? undefined]);
    },
    losesConflicts: true,
  };
}

export function newestVersion(current: StoredState): StoredVersion {
  return [current, ...current.siblings].find((version) => version.value !== null) ?? current;
}

type Cells = readonly (string | undefined)[];

/** Returns the header and a writer for the rows of a table that a spreadsheet may open. Its last column is the expiry. */
export function spreadsheetLines(
  names: readonly string[],
  delimiter: string,
): { readonly header: string; readonly line: (cells: Cells) => string } {
  const escapeRow = createRowEscaper(delimiter);
  const line = (cells: Cells): string =>
    csvLine(
      escapeRow(cells.map((cell) => cell && escapeInnerFormulas(cell, delimiter))),
      delimiter,
    );
  // The byte-order mark makes spreadsheets read the file as UTF-8.
  return { header: `\ufeff${line(names.map(escapeFormula))}`, line };
}

/** As in Postgres, a missing value is an empty cell, and an empty string is quoted. */
export function csvLine(cells: Cells, delimiter: string): string {
  return cells.map((cell) => (cell === undefined ? '' : quoteCell(cell))).join(delimiter) + lineEnd;
}

function quoteCell(cell: string): string {
  return /[",;|\t\r\n]|^\s|\s$|^$/.test(cell) ? `"${cell.replaceAll('"', '""')}"` : cell;
}
