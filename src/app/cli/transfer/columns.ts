/** Applies the options that name columns. The members of a JSON object count as columns. */
import { FileError } from './decode.ts';
import type { Notify } from './notices.ts';
import { excerpt } from './row.ts';

export interface ColumnOptions {
  /** From `--key`: one column, or several separated by commas. */
  readonly keyColumn: string | undefined;
  readonly keySeparator: string;
  readonly expiryColumn: string | undefined;
  /** From `--map`: the new name of each column. */
  readonly renames: ReadonlyMap<string, string>;
  /** From `--ignore`. */
  readonly ignored: readonly string[];
}

/** The expiry column of `quorate export --columns`. No field can have this name, so it also identifies such a file. */
export const exportedExpiry = '$expiresAt';
/** The name of that column with `--exact`, whose cells have no escapes. */
export const exactExpiry = '$expiresAt:exact';

/** Compares a column name with a name from the command line, ignoring case and surrounding spaces. */
export function isNamed(cell: string, name: string): boolean {
  return cell.trim().normalize().toLowerCase() === name.trim().normalize().toLowerCase();
}

/** Reduces a name to its letters and digits, so that `ArtistId`, `artist_id` and `Artist ID` are equal. */
export function looseName(name: string): string {
  return name
    .normalize()
    .toLowerCase()
    .replace(/[^\p{L}\p{N}]/gu, '');
}

/** Returns the index of a column, or -1. Prefers the exact name, because a file can have both `id` and `ID`. */
export function indexOfColumn(names: readonly string[], name: string): number {
  return names.includes(name)
    ? names.indexOf(name)
    : names.findIndex((candidate) => isNamed(candidate, name));
}

/** Returns the name that each column is stored under, or undefined for an ignored one. */
export function targetNames(
  names: readonly string[],
  { renames, ignored }: ColumnOptions,
): readonly (string | undefined)[] {
  const targets = new Map<number, string | undefined>([
    ...[...renames].map(([from, to]) => [indexOfColumn(names, from), to] as const),
    ...ignored.map((name) => [indexOfColumn(names, name), undefined] as const),
  ]);
  return names.map((name, index) => (targets.has(index) ? targets.get(index) : name));
}

/** Splits `--key` into its columns, unless one column has the entire name. */
export function keyColumns(option: string, exists: (name: string) => boolean): readonly string[] {
  return option.includes(',') && !exists(option) ? option.split(',') : [option];
}

/** Joins the parts of a key. Throws if different parts could give the same key. */
export function joinKey(parts: readonly string[], separator: string, line: number): string {
  const unclear = parts
    .slice(0, -1)
    .find((part) => (part + separator).indexOf(separator) < part.length);
  if (unclear === undefined) return parts.join(separator);
  throw new FileError(
    line,
    `${excerpt(unclear)} is part of the key, but contains the separator "${separator}". Pass another with --key-separator`,
  );
}

/** Warns about a key that is probably not what the author meant. The key is stored as it is written. */
export function warnAboutKey(key: string, line: number, notify: Notify): void {
  const warn = (finding: string): void =>
    notify('unusual keys', line, `the key ${excerpt(key)} ${finding}.`);
  if (key !== key.trim()) warn('has leading or trailing spaces, which are preserved');
  else if (isRounded(key)) warn('looks like a long number that a spreadsheet has rounded');
  else if (/^\d+\.0$/.test(key)) warn('looks like an integer, but keeps its ".0"');
}

/** Matches a number such as `4.00638E+12`, which is how a spreadsheet saves a long integer. */
export function isRounded(text: string): boolean {
  return /^-?\d[.,]\d+E\+\d\d$/.test(text);
}
