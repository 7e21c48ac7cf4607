/** Selects and orders entries as a gateway's index does, so that a list can place a value before the gateway has it. */
import { foldCase } from './fold-case.ts';
import { parsePointer } from './json-pointer.ts';
import { compareKeys } from './key-order.ts';

/** A value that an index can hold. */
export type IndexValue = string | number | boolean | null;

/** The conditions of an index query. `from`, `to` and `prefix` apply to the field after those in `equal`. */
export interface Conditions {
  readonly equal?: readonly IndexValue[];
  readonly from?: IndexValue;
  readonly to?: IndexValue;
  readonly prefix?: string;
}

/** An entry's place in an index. */
export interface Position {
  /** The entry's values in the gateway's encoding, cut to `maxTermBytes`. */
  readonly term: string;
  readonly key: string;
  /** The values to sort by, if the selection has its own order. */
  readonly values?: readonly IndexValue[];
  /** Set if the record is in the list only if a gateway says so. */
  readonly isTentative?: true;
}

/** Returns the lowest selected position of a key with these JSON values, or undefined if none is selected. */
export type Matcher = (key: string, documents: readonly unknown[]) => Position | undefined;

/** Encodes a value of the index's field at this position. */
type EncodeAt = (value: IndexValue, at: number) => string;

/** The gateway sorts by this many bytes of a term, and then by key. */
const maxTermBytes = 1_024;

/** Creates a matcher for an index's `fields`, which are JSON Pointers. Those in `caseInsensitive` are folded. */
export function createMatcher(
  fields: readonly string[],
  conditions: Conditions,
  caseInsensitive: readonly string[] = [],
): Matcher {
  const paths = fields.map(parsePointer);
  const encodeAt: EncodeAt = (value, at) =>
    encode(
      typeof value === 'string' && caseInsensitive.includes(fields[at] ?? '')
        ? foldCase(value)
        : value,
    );
  const isSelected = createFilter(conditions, encodeAt);
  return (key, documents) =>
    documents
      .flatMap((document) => termsOf(paths, document, encodeAt))
      .filter(isSelected)
      .map((values) => ({ term: cut(values.join('')), key }))
      .sort(comparePositions)[0];
}

/** Orders two positions of the same index. */
export function comparePositions(a: Position, b: Position): number {
  return compareKeys(a.term, b.term) || compareKeys(a.key, b.key);
}

function createFilter({ equal = [], from, to, prefix }: Conditions, encodeAt: EncodeAt) {
  const fixed = equal.map(encodeAt);
  const encodeNext = (value: IndexValue): string => encodeAt(value, fixed.length);
  return (values: readonly string[]): boolean => {
    if (fixed.some((value, field) => value !== values[field])) return false;
    const next = values[fixed.length] ?? '';
    if (prefix !== undefined) return next.startsWith(encodeNext(prefix).slice(0, -1));
    if (from !== undefined && compareKeys(next, encodeNext(from)) < 0) return false;
    return to === undefined || compareKeys(next, encodeNext(to)) < 0;
  };
}

/** Returns a document's encoded values: one combination, or one for each element of a list field. */
function termsOf(
  paths: readonly (readonly string[])[],
  document: unknown,
  encodeAt: EncodeAt,
): string[][] {
  let terms: string[][] = [[]];
  for (const [at, path] of paths.entries()) {
    const values = valuesAt(document, path)
      .filter(isIndexable)
      .map((value) => encodeAt(value, at));
    terms = terms.flatMap((term) => values.map((value) => [...term, value]));
  }
  return terms;
}

/** A missing field and an empty list count as null. */
function valuesAt(document: unknown, path: readonly string[]): unknown[] {
  const wildcard = path.indexOf('*');
  if (wildcard < 0) return [memberAt(document, path)];
  const list = memberAt(document, path.slice(0, wildcard)) ?? [];
  if (!Array.isArray(list)) return [];
  if (list.length === 0) return [null];
  return list.map((element) => memberAt(element, path.slice(wildcard + 1)));
}

function memberAt(document: unknown, names: readonly string[]): unknown {
  let value = document;
  for (const name of names) {
    if (typeof value !== 'object' || value === null) return null;
    // A list's `length` and inherited properties are not members.
    if (!Object.prototype.propertyIsEnumerable.call(value, name)) return null;
    value = (value as Readonly<Record<string, unknown>>)[name];
  }
  return value ?? null;
}

function isIndexable(value: unknown): value is IndexValue {
  return value === null || typeof value !== 'object';
}

/** Returns text whose UTF-8 bytes sort like the values: null, false, true, numbers, and then strings. */
function encode(value: IndexValue): string {
  if (value === null) return '1';
  if (typeof value === 'boolean') return value ? '3' : '2';
  if (typeof value !== 'string') return encodeNumber(value);
  const escape = (char: string): string =>
    `${char > '\u0003' ? '\ufffd' : ''}\u0003${char.charCodeAt(0)}`;
  // eslint-disable-next-line no-control-regex
  return `7${value.replace(/[\0-\u0003\p{Surrogate}]/gu, escape)}\u0002`;
}

/** Writes a biased exponent and the digits. A negative number has both inverted. */
function encodeNumber(value: number): string {
  if (value === 0) return '5';
  const [digits = '', exponent] = Math.abs(value).toExponential().replace('.', '').split('e');
  const magnitude = exponent === undefined ? '9999' : `${Number(exponent) + 5_000}${digits}`;
  if (value > 0) return `6${magnitude}.`;
  return `4${magnitude.replace(/\d/g, (digit) => String(9 - Number(digit)))}:`;
}

/** Keeps the character that crosses the limit. */
function cut(term: string): string {
  if (3 * term.length <= maxTermBytes) return term;
  let [bytes, end] = [0, 0];
  for (const character of term) {
    if (bytes >= maxTermBytes) break;
    bytes += characterBytes(character.codePointAt(0) ?? 0);
    end += character.length;
  }
  return term.slice(0, end);
}

function characterBytes(codePoint: number): number {
  if (codePoint < 0x80) return 1;
  if (codePoint < 0x800) return 2;
  return codePoint < 0x10000 ? 3 : 4;
}
