/**
 * Prevents formula injection in the middle of a cell. Depending on its locale, a spreadsheet may split on a different
 * delimiter than the file uses, even inside quotes, and would then evaluate part of `a;=1+1;b`. Export adds an
 * apostrophe before each such formula, and one at the start of the cell to mark it for import.
 */

/** Negative numbers are common in JSON and are not formulas. */
export const negativeNumber = String.raw`-\d+(?:\.\d+)?(?:[eE][+-]?\d+)?(?:[\s,;|\]}]|$)`;
const formula = String.raw`'*"*(?:[=+@]|(?!${negativeNumber})-)`;
const innerFormula = new RegExp(String.raw`([,;|\t\r\n])(?=${formula})`, 'g');
const escapedInnerFormula = new RegExp(String.raw`([,;|\t\r\n])'(?=${formula})`, 'g');

export function escapeInnerFormulas(cell: string, delimiter: string): string {
  const needsEscape = cell.matchAll(innerFormula).some(([separator]) => separator !== delimiter);
  // Also escape a cell that merely looks escaped, so that it round-trips.
  return needsEscape || unescapeInnerFormulas(cell) !== cell
    ? `'${cell.replace(innerFormula, "$1'")}`
    : cell;
}

export function unescapeInnerFormulas(cell: string): string {
  if (!cell.startsWith("'")) return cell;
  const unescaped = cell.replace(escapedInnerFormula, '$1');
  return unescaped === cell ? cell : unescaped.slice(1);
}
