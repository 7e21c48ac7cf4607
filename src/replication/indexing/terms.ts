import { isDecimal } from '../../base/json/decimal.ts';
import { numberPattern } from '../../base/json/number.ts';
import { namesIn } from '../../base/json/pointer.ts';
import { parseDateTime } from '../../base/runtime/date-time.ts';
import { memoize } from '../../base/runtime/memoize.ts';
import {
  collationAt,
  conversionAt,
  defaultAt,
  indexLimits,
  wildcard,
  type Collation,
  type Decoding,
  type IndexDefinition,
} from './definition.ts';
import {
  encodeAnyScalar,
  encodeValue,
  ExactNumber,
  parseValue,
  rounded,
  type Skipped,
  type SkipReason,
} from './encoding.ts';
import { foldAccents, foldCase } from './fold-case.ts';
import { indexedPartOf, wordsOf, wordsStartingWith } from './words.ts';
import { convert, type Conversion } from '../../base/json/conversions.ts';

/** Starts the terms that hold an index's values. */
export function valuePrefix({ id }: IndexDefinition): string {
  return `${id}:`;
}

/** Returns the term that lists the keys left out for `reason`. Without a reason, returns the prefix of all such terms. */
export function skippedTerm({ id }: IndexDefinition, reason: SkipReason | '' = ''): string {
  return `${id}!${reason}`;
}

/** Returns the copy of a term or a bound for `listsExpiring`. The copies keep their order, and follow every `skippedTerm`. */
export function expiringTerm({ id }: IndexDefinition, term: string): string {
  return `${id}!~${term}`;
}

/**
 * The reasons of *overflow entries* start with one of these. Such an entry stands for values that can match a query, so
 * every query reads its key. Earlier releases wrote them for all data beyond the limits of `strictTermsOf`.
 */
export const overflowPrefixes = ['INVALID_STRING', 'TOO_'] as const;

export function isOverflowTerm({ id }: Pick<IndexDefinition, 'id'>, term: string): boolean {
  return (
    term[id.length] === '!' && overflowPrefixes.some((start) => term.startsWith(`${id}!${start}`))
  );
}

const separator = '\u0001';

/** Returns the position of an index entry. Positions sort by term and then by key, under `compareKeys`. */
export function positionOf(term: string, key: string): string {
  return term + separator + key;
}

export function termAt(position: string): string {
  return position.slice(0, position.indexOf(separator));
}

export function keyAt(position: string): string {
  return position.slice(position.indexOf(separator) + 1);
}

/** Returns the terms of a value from `parseValue`. There may be duplicates. It never throws. */
export type TermsOf = (index: IndexDefinition, value: unknown) => readonly string[];

/**
 * Returns the terms that a replica stores: one, or one per word or list element. A list that would take too many
 * yields one overflow term, and an object or a misplaced list yields a `skippedTerm`.
 */
export const termsOf: TermsOf = (index, value) => expandedTerms(index, value, indexLimits);

/** Returns whether `termsOf` yields an overflow term. */
export function overflows(index: IndexDefinition, value: unknown): boolean {
  return termsOf(index, value).some((term) => isOverflowTerm(index, term));
}

/**
 * Like `termsOf`, for a document that has merged the lists of several writers, each within the limits. It has no limit
 * on characters, because one writer can lengthen a string that is repeated in the terms of another's elements.
 */
export function mergedTermsOf(writers: number): TermsOf {
  const limits = { listEntries: writers * indexLimits.listEntries, listChars: Infinity };
  return (index, value) => expandedTerms(index, value, limits);
}

/** Like `termsOf`, for a list of any length. */
export const allTermsOf: TermsOf = (index, value) =>
  expandedTerms(index, value, { listEntries: Infinity, listChars: Infinity });

/**
 * Returns the terms that earlier releases store, which remain valid. They equal those of `termsOf`, unless one is an
 * overflow term.
 */
export const strictTermsOf: TermsOf = (index, value) =>
  combineFields(index, value, undefined).map((term) =>
    typeof term === 'string' ? term : skippedTerm(index, term.reason),
  );

/** Returns those `termsOf` a word index whose words have this start. */
export function wordTermsOf(
  index: IndexDefinition,
  value: unknown,
  start: string,
): readonly string[] {
  const [text] = pathsOf(index).map((path) => converted(path.conversion, valueAt(value, path)));
  const words = typeof text === 'string' ? wordsStartingWith(text, start) : [];
  return words.map((word) => valuePrefix(index) + (encodeValue(indexedPartOf(word)) as string));
}

function expandedTerms(
  index: IndexDefinition,
  value: unknown,
  { listEntries, listChars }: { readonly listEntries: number; readonly listChars: number },
): readonly string[] {
  const strict = strictTermsOf(index, value);
  if (!strict.some((term) => isOverflowTerm(index, term))) return strict;
  const { head, elements, tail, skipped } = termPartsOf(index, value);
  const overflow = [skippedTerm(index, 'TOO_MANY_ELEMENTS'), ...skipped];
  if (elements.length > listEntries) return overflow;
  // Cut the parts first, so that a long string is not copied once per element.
  const [start, end] = [cutTerm(index, head), cutAt(tail, indexLimits.termBytes)];
  const terms = elements.map((element) => cutTerm(index, start + element + end));
  const chars = terms.reduce((sum, { length }) => sum + length, 0);
  return chars > listChars ? overflow : [...terms, ...skipped];
}

/** A value's uncut terms are `head + element + tail`, for each element. */
export interface TermParts {
  readonly head: string;
  /** Distinct, and none is a prefix of another. An index without a list has one, which is empty. */
  readonly elements: readonly string[];
  readonly tail: string;
  /** The `skippedTerm`s of objects and misplaced lists. */
  readonly skipped: readonly string[];
}

export function termPartsOf(index: IndexDefinition, value: unknown): TermParts {
  let [head, tail] = [valuePrefix(index), ''];
  let elements: Set<string> | undefined;
  const skipped = new Set<string>();
  for (const path of pathsOf(index)) {
    const values = new Set<string>();
    for (const encoded of encodeField(path, value, anyData))
      if (typeof encoded === 'string') values.add(encoded);
      else skipped.add(skippedTerm(index, encoded.reason));
    const [first] = values;
    if (first === undefined) return { head, elements: [], tail, skipped: [...skipped] };
    if (path.inElement) elements = values;
    else if (elements) tail += first;
    else head += first;
  }
  return { head, elements: [...(elements ?? [''])], tail, skipped: [...skipped] };
}

/** Cuts a term or a bound to the size of an entry. This keeps their order, but can make two of them equal. */
export function cutTerm(index: IndexDefinition, term: string): string {
  return cutAt(term, valuePrefix(index).length + indexLimits.termBytes);
}

/** Keeps the character that crosses the limit. Without it, "é" would be cut where "e" is not, and sort before it. */
function cutAt(text: string, maxBytes: number): string {
  if (3 * text.length <= maxBytes) return text;
  let end = 0;
  for (let bytes = 0; bytes < maxBytes && end < text.length; end++) {
    const code = text.codePointAt(end) ?? 0;
    bytes += code < 0x80 ? 1 : code < 0x800 ? 2 : code < 0x10000 ? 3 : 4;
    if (code >= 0x10000) end += 1;
  }
  return text.slice(0, end);
}

/**
 * Returns the terms of a value that a unique index constrains, or the reason why one cannot be computed. As in SQL, a
 * term with a null or missing field is not constrained.
 */
export function uniqueTermsOf(
  index: IndexDefinition,
  value: unknown,
): readonly (string | Skipped)[] {
  return combineFields(withoutDecodings(index), value, encodedNull);
}

/** Claims are named after their terms, so those must not change when an index gets its decodings. */
const withoutDecodings = memoize((index: IndexDefinition) => ({ ...index, decodings: undefined }));

const encodedNull = encodeValue(null);

/** Returns a term for each combination of the fields' values, except those in which a field is `excluded`. */
function combineFields(
  index: IndexDefinition,
  value: unknown,
  excluded: string | Skipped | undefined,
): readonly (string | Skipped)[] {
  let terms: (string | Skipped)[] = [''];
  for (const path of pathsOf(index)) {
    const longer: (string | Skipped)[] = [];
    for (const encoded of encodeField(path, value, strictData))
      if (encoded !== excluded) for (const term of terms) longer.push(append(term, encoded));
    terms = longer;
  }
  return terms.map((term) => {
    if (typeof term !== 'string') return term;
    return isTooLong(term) ? { reason: 'TOO_LONG' } : valuePrefix(index) + term;
  });
}

function isTooLong(encoded: string): boolean {
  // A UTF-16 code unit takes at most three bytes.
  const { termBytes } = indexLimits;
  return 3 * encoded.length > termBytes && Buffer.byteLength(encoded) > termBytes;
}

function append(term: string | Skipped, encoded: string | Skipped): string | Skipped {
  if (typeof term !== 'string') return term;
  if (typeof encoded !== 'string') return encoded;
  // Stop early, so that a long string is not copied once per list element.
  const isOverLimit = term.length + encoded.length > indexLimits.termBytes;
  return isOverLimit ? { reason: 'TOO_LONG' } : term + encoded;
}

/** A field's member names. For a list field, `inElement` has those after the `*`. */
interface Path {
  readonly names: readonly string[];
  readonly inElement?: readonly string[];
  readonly collation: Collation;
  readonly decoding: Decoding | undefined;
  readonly conversion: Conversion | undefined;
  /** The field's default, from `parseValue`. */
  readonly fallback: { readonly value: unknown; readonly replacesNull: boolean } | undefined;
}

const pathsOf = memoize((index: IndexDefinition): readonly Path[] =>
  index.fields.map(namesIn).map((names, position) => {
    const at = names.indexOf(wildcard);
    const collation = collationAt(index, position);
    const given = defaultAt(index, position);
    const fallback = given && { value: parseValue(given.value), replacesNull: given.replacesNull };
    const conversion = conversionAt(index, position);
    const options = { collation, fallback, conversion, decoding: index.decodings?.[position] };
    if (at < 0) return { names, ...options };
    return { names: names.slice(0, at), inElement: names.slice(at + 1), ...options };
  }),
);

const strictData = { encode: encodeValue, maxElements: indexLimits.listElements as number };
const anyData = { encode: encodeAnyScalar, maxElements: Infinity };

/** A missing or empty list counts as one null, so that the key can still be found by its other fields. */
function encodeField(
  path: Path,
  root: unknown,
  { encode, maxElements }: typeof strictData,
): readonly (string | Skipped)[] {
  const { inElement, collation } = path;
  const value = converted(path.conversion, valueAt(root, path));
  if (collation === 'words')
    return typeof value === 'string'
      ? wordsOf(value).map((word) => encode(indexedPartOf(word)))
      : [];
  if (!inElement || value === null || value === undefined)
    return [encode(indexedForm(path, value))];
  const list = path.decoding ? (elementsOf(value) ?? []) : value;
  if (!Array.isArray(list)) return [{ reason: 'NOT_A_LIST' }];
  if (list.length > maxElements) return [{ reason: 'TOO_MANY_ELEMENTS' }];
  if (list.length === 0) return [encode(null)];
  return list.map((element) => encode(indexedForm(path, memberAt(element, inElement))));
}

/** Reads a value in a model's list field. An object counts as its names, because a rule's `in` finds those. */
export function elementsOf(value: unknown): readonly unknown[] | undefined {
  if (typeof value !== 'object' || value === null || value instanceof ExactNumber) return undefined;
  return Array.isArray(value) ? (value as unknown[]) : Object.keys(value);
}

const storedTime = /^.{10}T.{8}\.\d{3}Z$/;

/** With a decoding, this must agree with the value that `toRow` gives a filter. */
function indexedForm({ collation, decoding, conversion }: Path, stored: unknown): unknown {
  const value = converted(conversion, stored);
  if (!decoding) return collate(collation, value);
  if (typeof value === 'object') return value instanceof ExactNumber ? rounded(value) : null;
  if (collation === 'decimal' && !isDecimal(value)) return value;
  const isRespelled = decoding === 'time' && typeof value === 'string' && !storedTime.test(value);
  const timeMs = isRespelled ? parseDateTime(value) : undefined;
  return timeMs === undefined ? collate(collation, value) : new Date(timeMs).toISOString();
}

/** Like `convert`, for a value from `parseValue`. */
export function converted(to: Conversion | undefined, value: unknown): unknown {
  return to ? convert(to, rounded(value)) : value;
}

/** Returns the form in which a field indexes a value or an argument. The words of a search are folded already. */
export function collate(collation: Collation, value: unknown): unknown {
  if (collation === 'exact' || collation === 'words' || typeof value !== 'string') return value;
  if (collation === 'caseInsensitive') return foldCase(value);
  if (collation === 'accentInsensitive') return foldAccents(value);
  return numberPattern.test(value) ? new ExactNumber(value) : value;
}

/** Applies the default only inside an object, because no other value is read as a record. */
function valueAt(root: unknown, { names, fallback }: Path): unknown {
  const value = memberAt(root, names);
  if (!fallback || (value !== undefined && !(value === null && fallback.replacesNull)))
    return value;
  const parent = memberAt(root, names.slice(0, -1));
  const isObject = typeof parent === 'object' && parent !== null && !Array.isArray(parent);
  return isObject && !(parent instanceof ExactNumber) ? fallback.value : value;
}

function memberAt(root: unknown, names: readonly string[]): unknown {
  let value = root;
  for (const name of names) {
    if (typeof value !== 'object' || value === null || value instanceof ExactNumber) return;
    // Only enumerable own properties are members. A list's `length` is not one.
    if (!Object.prototype.propertyIsEnumerable.call(value, name)) return;
    value = (value as Record<string, unknown>)[name];
  }
  return value;
}
