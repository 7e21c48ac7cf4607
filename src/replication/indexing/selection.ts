import { badInput, marked, phrase } from '../../base/errors.ts';
import { prefixBounds } from '../placement/key-bounds.ts';
import { compareKeys } from '../placement/key-order.ts';
import { collationAt, conversionAt, type IndexDefinition } from './definition.ts';
import {
  afterAllValues,
  encodePrefix,
  encodeValue,
  parseValue,
  rounded,
  type SkipReason,
} from './encoding.ts';
import {
  collate,
  converted,
  cutTerm,
  expiringTerm,
  isOverflowTerm,
  positionOf,
  skippedTerm,
  strictTermsOf,
  termPartsOf,
  valuePrefix,
  wordTermsOf,
} from './terms.ts';

/** The conditions of an index query. `equal`, `from` and `to` are JSON texts; `prefix` is a plain string. */
export interface Conditions {
  /** The values of the leading fields. */
  readonly equal?: readonly string[] | undefined;
  /** An inclusive bound on the next field. */
  readonly from?: string | undefined;
  /** An exclusive bound on the next field. */
  readonly to?: string | undefined;
  readonly prefix?: string | undefined;
  /**
   * Required for a word index. No request can set it: the cursor of a short page would show a USER the words of hidden
   * records, and a client could not place the entries.
   */
  readonly allowsWords?: true | undefined;
  /** Leaves out keys that have no `expiringTerm`. No request can set it, and the read must not use the cache. */
  readonly isExpiring?: boolean | undefined;
}

/** The terms that a query selects. The half-open bounds apply to both terms and positions, under `compareKeys`. */
export interface Selection {
  readonly index: IndexDefinition;
  readonly from: string;
  readonly to: string;
  /** Set if the bounds had to be cut like terms, and so select too much. These apply to the uncut terms. */
  readonly exact?: Bounds;
  /** Set for a word index: the start of every selected word. */
  readonly wordStart?: string;
  /** True if it selects all words with that start, of which one text can have thousands. */
  readonly isWordPrefix?: boolean;
  /** Set if the bounds are those of `expiringTerm`s. `exact` then has the original ones. */
  readonly isExpiring?: true;
  /** Set if `from` is the only selected term, so that matches are in the order of their keys. */
  readonly isOneTerm?: true;
}

type Bounds = Pick<Selection, 'from' | 'to'>;

/** Encodes the conditions by their fields' collations. Throws BAD_USER_INPUT if the conditions do not fit the index. */
export function select(index: IndexDefinition, conditions: Conditions): Selection {
  const selection = selectRange(index, conditions);
  if (conditions.isExpiring) {
    const [from, to] = [expiringTerm(index, selection.from), expiringTerm(index, selection.to)];
    return { index, from, to, exact: selection.exact ?? selection, isExpiring: true };
  }
  const fixesAll = conditions.equal?.length === index.fields.length;
  if (!index.wordFields) return fixesAll ? { ...selection, isOneTerm: true } : selection;
  const { equal: [word = '""'] = [], prefix } = conditions;
  return {
    ...selection,
    wordStart: prefix ?? String(JSON.parse(word)),
    isWordPrefix: prefix !== undefined,
  };
}

function selectRange(index: IndexDefinition, conditions: Conditions): Selection {
  const { equal = [], from, to, prefix } = conditions;
  checkShape(index, conditions);
  const fixed = equal.map((text, at) => encodeArgument(text, 'equal', index, at));
  const base = valuePrefix(index) + fixed.join('');
  const collation = collationAt(index, equal.length);
  if (prefix !== undefined) {
    if (collation === 'decimal')
      throw badInput(
        `Argument "prefix" does not apply to index "${index.name}", which orders this field as numbers. Use "from" and "to".`,
        'prefix',
      );
    encodeArgument(JSON.stringify(prefix), 'prefix', index, equal.length);
    const start = base + encodePrefix(String(collate(collation, prefix)));
    return between(index, { from: start, to: prefixBounds(start).to ?? base + afterAllValues });
  }
  const lower = from === undefined ? '' : encodeArgument(from, 'from', index, equal.length);
  const upper = to === undefined ? afterAllValues : encodeArgument(to, 'to', index, equal.length);
  if (compareKeys(lower, upper) > 0)
    throw badInput(
      phrase`Argument "${marked('name', 'from')}" sorts after "${marked('name', 'to')}". The order is null, false, true, numbers, strings. Swap them; to read backward, use "last".`,
      'from',
    );
  return between(index, { from: base + lower, to: base + upper });
}

function between(index: IndexDefinition, exact: Bounds): Selection {
  const from = cutTerm(index, exact.from);
  // U+0002 sorts after the separator, so this bound follows every position of the cut term.
  const cut = cutTerm(index, `${exact.to}\u0002`);
  const to = cut.length > exact.to.length ? exact.to : `${cut}\u0002`;
  return from === exact.from && to === exact.to ? { index, from, to } : { index, from, to, exact };
}

/** Selects the keys that have data which the index leaves out, for one reason or for any. */
export function selectSkipped(index: IndexDefinition, reason?: SkipReason): Selection {
  const from = skippedTerm(index, reason);
  return { index, from, to: `${from}~`, ...(reason && { isOneTerm: true }) };
}

export function contains({ from, to }: Bounds, position: string): boolean {
  return compareKeys(position, from) >= 0 && compareKeys(position, to) < 0;
}

/**
 * Returns the position of a key with these values (JSON texts), or undefined if none is selected. A key that has
 * several positions in the selection belongs at the lowest, so that it appears once, in both directions.
 */
export function positionIn(
  selection: Selection,
  key: string,
  values: readonly string[],
): string | undefined {
  const { index, exact = selection } = selection;
  let lowest: string | undefined;
  for (const value of values)
    for (const term of candidateTerms(selection, parseValue(value), exact))
      if (contains(exact, term) && compareKeys(term, lowest ?? term) <= 0) lowest = term;
  if (lowest === undefined) return undefined;
  const term = cutTerm(index, lowest);
  return positionOf(selection.isExpiring ? expiringTerm(index, term) : term, key);
}

/** Returns whether any of the selections has one of the values (JSON texts). */
export function selectsAny(selections: readonly Selection[], values: readonly string[]): boolean {
  return values.map(parseValue).some((value) =>
    selections.some((selection) => {
      const { exact = selection } = selection;
      return candidateTerms(selection, value, exact).some((term) => contains(exact, term));
    }),
  );
}

/** Returns uncut terms of a value of any size. They include the lowest one from `from` on. */
function candidateTerms(
  { index, wordStart }: Selection,
  value: unknown,
  { from }: Bounds,
): readonly string[] {
  if (wordStart) return wordTermsOf(index, value, wordStart);
  const strict = strictTermsOf(index, value);
  if (!strict.some((term) => isOverflowTerm(index, term))) return strict;
  const { head, elements, tail, skipped } = termPartsOf(index, value);
  // The elements are compared on their own, because the other parts may be long.
  const isAfterFrom = compareKeys(head, from) >= 0;
  const rest = from.startsWith(head) ? from.slice(head.length) : afterAllValues;
  const reachesFrom = (element: string): boolean =>
    isAfterFrom || compareKeys(rest.startsWith(element) ? element + tail : element, rest) >= 0;
  let lowest: string | undefined;
  for (const element of elements)
    if (compareKeys(element, lowest ?? element) <= 0 && reachesFrom(element)) lowest = element;
  return [...strict, ...skipped, ...(lowest === undefined ? [] : [head + lowest + tail])];
}

function checkShape({ name, fields, wordFields }: IndexDefinition, conditions: Conditions): void {
  const { equal = [], from, to, prefix, allowsWords } = conditions;
  if (wordFields && !allowsWords) {
    const message = `Index "${name}" holds the words of a @searchable field, and cannot be queried directly. Use "matches" in the model's "where".`;
    throw badInput(message, 'index', { value: name });
  }
  const listed = fields.map((field) => JSON.stringify(field)).join(', ');
  if (equal.length > fields.length) {
    const message = `Argument "equal" has ${equal.length} values, but index "${name}" has only ${fields.length} (${listed}).`;
    throw badInput(message, 'equal', { limit: fields.length, value: equal.length });
  }
  if (prefix !== undefined && (from ?? to) !== undefined)
    throw badInput('Pass either "prefix" or "from"/"to", not both.', 'prefix');
  const bound = (['from', 'to', 'prefix'] as const).find(
    (field) => conditions[field] !== undefined,
  );
  if (bound === undefined || equal.length < fields.length) return;
  const message = phrase`Argument "${marked('name', bound)}" has no field to apply to: "equal" already fixes every field of index "${name}" (${listed}).`;
  throw badInput(message, bound);
}

const problems: Partial<Record<SkipReason, string>> = {
  OBJECT: 'must be a string, number, boolean or null; got an object',
  LIST: 'must be a string, number, boolean or null; got a list. To search a list field, pass one element',
  INVALID_STRING: 'is not well-formed Unicode: it contains a lone surrogate',
};

function encodeArgument(
  text: string,
  field: keyof Conditions,
  index: IndexDefinition,
  position: number,
): string {
  const collation = collationAt(index, position);
  const value = converted(conversionAt(index, position), parseValue(text));
  const isRounded = index.decodings !== undefined && collation !== 'decimal';
  const encoded = encodeValue(collate(collation, isRounded ? rounded(value) : value));
  if (typeof encoded === 'string') return encoded;
  const subject =
    field === 'equal' ? 'A value in "equal"' : phrase`Argument "${marked('name', field)}"`;
  const problem = problems[encoded.reason] ?? 'is a number whose exponent is out of range';
  throw badInput(phrase`${subject} ${problem}.`, field, {
    value: text.slice(0, 64).toWellFormed(),
  });
}
