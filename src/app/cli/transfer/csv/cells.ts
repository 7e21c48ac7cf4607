import { oneLine } from '../json/one-line.ts';
import { CellError, toIsoDate, type DateOptions } from './dates.ts';

/**
 * Converts between CSV cells and JSON values.
 *
 * A cell that is valid JSON, such as `1.50`, `true` or `{"a":1}`, is read as JSON. Any other cell is a string. A string
 * that looks like another type is exported in JSON quotes: `"1.50"`.
 */

/** The number and date conventions of a file. */
export interface CellFormat extends DateOptions {
  readonly decimal?: 'comma' | 'point' | undefined;
  /** Spreadsheets use semicolons as the delimiter in locales with a decimal comma. */
  readonly hasSemicolons?: boolean;
  /** True if an apostrophe before a formula is an escape, as in an export. */
  readonly isEscaped?: boolean;
}

/** A spreadsheet evaluates a cell that starts with one of these characters as a formula. */
const formulaStart = /^'*[=+\-@\t\r]/;
const escapedFormulaStart = /^'+[=+\-@\t\r]/;

/** Prefixes an apostrophe to prevent formula injection. Import removes it again. */
export function escapeFormula(text: string): string {
  return formulaStart.test(text) ? `'${text}` : text;
}

export function unescapeFormula(cell: string): string {
  return escapedFormulaStart.test(cell) ? cell.slice(1) : cell;
}

/** Converts text to a cell of `export --columns`. Text that CSV would not preserve is written as a JSON string. */
export function toTextCell(text: string): string {
  return fitsCsv(text) && !isEscapedString(text) ? escapeFormula(text) : JSON.stringify(text);
}

export function fitsCsv(text: string): boolean {
  return text.isWellFormed() && !text.includes('\0');
}

export function fromTextCell(cell: string): string {
  return isEscapedString(cell) ? (JSON.parse(cell) as string) : unescapeFormula(cell);
}

function isEscapedString(text: string): boolean {
  return text.startsWith('"') && text.includes('\\') && isJson(text);
}

/** Converts JSON to a cell that `cellToJson` converts back to the same JSON. */
export function jsonToCell(json: string, { hasSemicolons = false }: CellFormat): string {
  if (!json.startsWith('"'))
    return hasSemicolons && /^-?\d/.test(json) ? json.replace('.', ',') : oneLine(json);
  const text = JSON.parse(json) as string;
  // Many programs mishandle line breaks inside a cell.
  // eslint-disable-next-line no-control-regex -- matching control characters is the intent
  if (text === '' || /[\u0000-\u001f]/.test(text)) return json;
  // UTF-8 cannot encode a lone surrogate, but a JSON escape can.
  if (!text.isWellFormed()) return json;
  const cell = escapeFormula(text);
  try {
    const isSame = [false, true].every(
      (usesSemicolons) =>
        cellToJson(cell, { hasSemicolons: usesSemicolons, isEscaped: true }) === json,
    );
    return isSame ? cell : json;
  } catch {
    return json;
  }
}

/** Converts a cell to JSON text, or to undefined if it is empty. Throws `CellError`. */
export function cellToJson(cell: string, format: CellFormat): string | undefined {
  const text = cell.trim();
  if (text === '') return undefined;
  if (format.isEscaped && escapedFormulaStart.test(cell)) return JSON.stringify(cell.slice(1));
  if (/^(true|false)$/i.test(text)) return text.toLowerCase(); // Spreadsheets write TRUE and FALSE.
  return (
    parseNumber(text, format) ??
    (/^["[{\-\dn]/.test(text) && isJson(text) ? text : undefined) ??
    JSON.stringify(toIsoDate(text, format) ?? cell)
  );
}

export function isJson(text: string): boolean {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}

/** Number formats by decimal separator. Thousands separators are optional. */
const numberFormats = {
  comma: { pattern: /^[+-]?(\d{1,3}(\.\d{3})+|\d+)(,\d+)?(e[+-]?\d+)?$/i, group: '.', point: ',' },
  point: { pattern: /^[+-]?(\d{1,3}(,\d{3})+|\d+)(\.\d+)?(e[+-]?\d+)?$/i, group: ',', point: '.' },
} as const;

/** Numbers grouped by spaces or apostrophes, such as 1 234,50 and 1'234.50. */
const spaceGrouped = /^[+-]?\d{1,3}(?:[ \u00a0\u202f'’]\d{3})+(?:[.,]\d+)?$/;

/**
 * Converts a localized number to JSON, or returns undefined for other text. Throws if the locale decides the value, as
 * in `1,234`, and `--decimal` is not set.
 */
function parseNumber(text: string, format: CellFormat): string | undefined {
  const { decimal, hasSemicolons } = format;
  if (spaceGrouped.test(text)) {
    if (decimal === undefined) throw ambiguousNumber(text);
    const joined = text.replaceAll(/[ \u00a0\u202f'’]/g, '');
    return parseNumber(joined, format) ?? joined.replace(/^\+/, '');
  }
  if (!/^[+-]?\d+[.,]\d/.test(text)) return undefined;
  if (decimal !== undefined) return parseNumberAs(text, decimal);
  if (hasSemicolons && /^[+-]?\d+,\d+(e[+-]?\d+)?$/i.test(text))
    return parseNumberAs(text, 'comma');
  const mayBeGrouped = hasSemicolons && /^[+-]?\d{1,3}\.\d{3}$/.test(text);
  if (isJson(text) && !mayBeGrouped) return text;
  if (!Object.values(numberFormats).some(({ pattern }) => pattern.test(text))) return undefined;
  throw ambiguousNumber(text);
}

function parseNumberAs(text: string, decimal: keyof typeof numberFormats): string | undefined {
  const { pattern, group, point } = numberFormats[decimal];
  if (!pattern.test(text)) return undefined;
  const plain = text.replaceAll(group, '').replace(point, '.').replace(/^\+/, '');
  return isJson(plain) ? plain : undefined;
}

function ambiguousNumber(text: string): CellError {
  return new CellError(
    `"${text}" is an ambiguous number. Pass --decimal comma or --decimal point, or --text COLUMN to keep it as text`,
  );
}
