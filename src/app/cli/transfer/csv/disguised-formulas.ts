/**
 * Prevents the formulas that a spreadsheet finds after it has trimmed a cell or normalized a full-width sign.
 *
 * In most rows, an apostrophe before such text is data: `' =1` stands for itself. A row in which it is an escape says
 * so with an apostrophe at the start of its last cell, the expiry. These escapes come on top of the other ones.
 */
import { negativeNumber } from './inner-formulas.ts';

/** Spaces, and control and invisible characters. */
const blank = String.raw`\s\p{Cc}\p{Cf}`;
const separators = ',;|\t\r\n';
const wideSign = '[＝＋－＠﹦﹢﹣﹫]';
const innerSign = `(?:[=+@]|(?!${negativeNumber})-)`;

// Both patterns skip apostrophes, so they match at the same places before and after escaping.
const atStart = new RegExp(`^'*(?:[${blank}][${blank}']*(?:[=+@-]|${wideSign})|${wideSign})`, 'u');
const inside = new RegExp(
  String.raw`(?=${wideSign}|${innerSign})(?=${wideSign}|(?<=(?![\r\n])[${blank}]['"]*))(?<=[${separators}][${blank}'"]*)`,
  'gu',
);
const escapedInside = new RegExp(`'${inside.source}`, 'gu');
const unescapedAtStart = new RegExp(`^(?:[${blank}]+[=+@-]|[${blank}]*${wideSign})`, 'u');

type Cells = readonly (string | undefined)[];

/** Returns a function that escapes the cells of a row, if one of them needs it. */
export function createRowEscaper(delimiter: string): (cells: Cells) => Cells {
  const unescapedInside = new RegExp(
    `(?=${wideSign}|${innerSign})(?<=[${separators.replace(delimiter, '')}][${blank}"]*)`,
    'u',
  );
  return (cells) => {
    if (!cells.some((cell = '') => unescapedAtStart.test(cell) || unescapedInside.test(cell)))
      return cells;
    const escaped = cells.map(
      (cell) => cell && (atStart.test(cell) ? "'" : '') + cell.replace(inside, "'"),
    );
    return escaped.with(-1, `'${escaped.at(-1) ?? ''}`);
  };
}

export function unescapeRow(cells: readonly string[], expiryIndex: number): readonly string[] {
  if (!cells[expiryIndex]?.startsWith("'")) return cells;
  return cells.map((cell, index) => {
    const isEscaped = cell.startsWith("'") && (index === expiryIndex || atStart.test(cell));
    return cell.slice(isEscaped ? 1 : 0).replace(escapedInside, '');
  });
}
