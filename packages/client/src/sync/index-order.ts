/** Selects and orders entries as a gateway's index does, so that a list can place a value before the gateway has it. */
import { foldAccents, foldCase } from './fold-case.ts';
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

/** The options that a model gives an index's fields, as the API's `Index` describes them. */
export interface FieldOptions {
  readonly caseInsensitiveFields?: readonly string[] | undefined;
  readonly accentInsensitiveFields?: readonly string[] | undefined;
  readonly decimalFields?: readonly string[] | undefined;
  readonly defaults?: readonly FieldDefault[] | undefined;
}

interface FieldDefault {
  readonly field: string;
  readonly value: unknown;
  readonly replacesNull: boolean;
}

interface Path {
  readonly names: readonly string[];
  readonly fallback: FieldDefault | undefined;
}

/** Creates a matcher for an index's `fields`, which are JSON Pointers. */
export function createMatcher(
  fields: readonly string[],
  conditions: Conditions,
  {
    caseInsensitiveFields = [],
    accentInsensitiveFields = [],
    decimalFields = [],
    defaults = [],
  }: FieldOptions = {},
): Matcher {
  const paths = fields.map((pointer) => ({
    names: parsePointer(pointer),
    fallback: defaults.find(({ field }) => field === pointer),
  }));
  const encodeAt: EncodeAt = (value, at) => {
    const field = fields[at] ?? '';
    if (typeof value !== 'string') return encode(value);
    if (decimalFields.includes(field) && numberPattern.test(value)) return encodeNumber(value);
    if (accentInsensitiveFields.includes(field)) return encode(foldAccents(value));
    return encode(caseInsensitiveFields.includes(field) ? foldCase(value) : value);
  };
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
function termsOf(paths: readonly Path[], document: unknown, encodeAt: EncodeAt): string[][] {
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
function valuesAt(document: unknown, { names, fallback }: Path): unknown[] {
  const wildcard = names.indexOf('*');
  if (wildcard < 0) return [valueAt(document, names, fallback) ?? null];
  const list = valueAt(document, names.slice(0, wildcard), fallback) ?? [];
  if (!Array.isArray(list)) return [];
  if (list.length === 0) return [null];
  return list.map((element) => memberAt(element, names.slice(wildcard + 1)) ?? null);
}

/** A default applies only inside an object. */
function valueAt(document: unknown, names: readonly string[], fallback?: FieldDefault): unknown {
  const value = memberAt(document, names);
  if (!fallback || (value !== undefined && !(value === null && fallback.replacesNull)))
    return value;
  const parent = memberAt(document, names.slice(0, -1));
  const isObject = typeof parent === 'object' && parent !== null && !Array.isArray(parent);
  return isObject ? fallback.value : value;
}

function memberAt(document: unknown, names: readonly string[]): unknown {
  let value = document;
  for (const name of names) {
    if (typeof value !== 'object' || value === null) return undefined;
    // A list's `length` and inherited properties are not members.
    if (!Object.prototype.propertyIsEnumerable.call(value, name)) return undefined;
    value = (value as Readonly<Record<string, unknown>>)[name];
  }
  return value;
}

function isIndexable(value: unknown): value is IndexValue {
  return value === null || typeof value !== 'object';
}

/** Returns text whose UTF-8 bytes sort like the values: null, false, true, numbers, and then strings. */
function encode(value: IndexValue): string {
  if (value === null) return '1';
  if (typeof value === 'boolean') return value ? '3' : '2';
  if (typeof value !== 'string') return encodeNumber(String(value));
  const escape = (char: string): string =>
    `${char > '\u0003' ? '\ufffd' : ''}\u0003${char.charCodeAt(0)}`;
  // eslint-disable-next-line no-control-regex
  return `7${value.replace(/[\0-\u0003\p{Surrogate}]/gu, escape)}\u0002`;
}

const numberPattern = /^(-?)(\d+)(?:\.(\d+))?(?:[eE]([+-]?\d+))?$/;

/** Writes a biased exponent and the digits of a number's text. A negative number has both inverted. */
function encodeNumber(text: string): string {
  // The text of an infinity does not match, and counts as a number that is out of range.
  const [, , whole = '', fraction = '', power = '0'] = numberPattern.exec(text) ?? [
    '',
    '',
    '1',
    '',
    '9999',
  ];
  const digits = (whole + fraction).replace(/^0+/, '');
  if (digits === '') return '5';
  const exponent = Number(power) + digits.length - fraction.length;
  let end = digits.length;
  while (digits[end - 1] === '0') end -= 1;
  let magnitude = String(exponent + 4_999).padStart(4, '0') + digits.slice(0, end);
  if (Math.abs(exponent) > 4_999) magnitude = exponent > 0 ? '9999' : '0000';
  if (!text.startsWith('-')) return `6${magnitude}.`;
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
