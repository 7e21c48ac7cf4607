import type { Conditions } from '../../replication/indexing/selection.ts';
import { addDecimals, maxDecimalDigits } from '../../base/json/decimal.ts';
import { memoize } from '../../base/runtime/memoize.ts';
import type { Field } from '../models/model.ts';
import { keyAfter, prefixBounds, type KeyBounds } from '../../replication/placement/key-bounds.ts';
import { compareKeys } from '../../replication/placement/key-order.ts';
import { collationOf, comparable, compareValues } from './collation.ts';
import type { Collation, FieldFilter, Filter, Scalar } from './query.ts';

/** The part of a field that decides which conditions its index can serve. */
export type Column = Pick<Field, 'name' | 'type' | 'isCaseInsensitive' | 'ignoresAccents'>;

export const idColumn: Column = { name: 'id', type: { kind: 'scalar', name: 'ID' } };

/** Returns the filters that must all hold. */
export function conjunctsOf(filter: Filter): readonly Filter[] {
  const isTransparent =
    filter.kind === 'and' || (filter.kind === 'or' && filter.filters.length === 1);
  return isTransparent ? filter.filters.flatMap(conjunctsOf) : [filter];
}

/** Reports whether a condition or an order compares the column as its index does. */
export function isOn(
  column: Column,
  on: Pick<FieldFilter, 'path' | 'ignoreCase' | 'ignoreAccents'>,
): boolean {
  const { path, ignoreCase = false, ignoreAccents = false } = on;
  const isSameField = path.length === 1 && path[0] === column.name;
  return (
    isSameField &&
    ignoreCase === (column.isCaseInsensitive ?? false) &&
    ignoreAccents === (column.ignoresAccents ?? false)
  );
}

export interface Choice {
  /** Distinct for the column's index. See `isCut` for long ones. */
  readonly values: readonly (Scalar | null)[];
  readonly used: Filter;
}

/** Returns the shortest list of values that the column must have, or contain, one of. */
export function choiceOf(column: Column, conjuncts: readonly Filter[]): Choice | undefined {
  let best: Choice | undefined;
  for (const used of conjuncts) {
    const values = allowedValues(column, used);
    if (values && values.length < (best?.values.length ?? Infinity)) best = { values, used };
  }
  return best;
}

function allowedValues(column: Column, filter: Filter): Choice['values'] | undefined {
  // An index lists an empty list under null too.
  if (filter.kind === 'isNull') {
    const isSameField = filter.path.length === 1 && filter.path[0] === column.name;
    return isSameField && column.type.kind !== 'list' ? [null] : undefined;
  }
  if ((filter.kind !== 'in' && filter.kind !== 'has') || !isOn(column, filter)) return undefined;
  return indexedValuesOf(filter);
}

type Equality = Extract<FieldFilter, { kind: 'in' | 'has' }>;

const indexedValuesOf = memoize((filter: Equality): Choice['values'] | undefined => {
  const given = filter.kind === 'in' ? filter.values : [filter.value];
  const values = given.map((one) => shortened(one, filter));
  if (!values.every(isEncodable)) return undefined;
  if (values.length < 2) return values;
  return [...new Map(values.map((one) => [comparable(one, filter), one])).values()];
});

/** Each scan of each parent copies its operands, so it gets only their start. An index entry holds far less. */
const maxWholeOperand = 8_192;

/** Reports whether a planned value stands for all strings that start with it. The filter must then decide. */
export function isCut(value: unknown): value is string {
  return typeof value === 'string' && value.length > maxWholeOperand;
}

/** Returns the most characters that a scan may copy from one operand. */
export function operandLengthOf(filter: Filter): number {
  if ('filters' in filter) return Math.max(0, ...filter.filters.map(operandLengthOf));
  const values = filter.kind === 'in' ? filter.values : 'value' in filter ? [filter.value] : [];
  const longest = values.reduce((max: number, one) => Math.max(max, String(one).length), 0);
  return Math.min(longest, maxWholeOperand);
}

/** Folds before it cuts, because characters can expand, or combine across the cut. */
function shortened<Value>(value: Value, collation: Collation): Value | string {
  if (typeof value !== 'string') return value;
  const folded = comparable(value, collation);
  if (!isCut(value) && !isCut(folded)) return value;
  const isPair = (folded.codePointAt(maxWholeOperand) ?? 0) > 0xffff;
  return folded.slice(0, maxWholeOperand + (isPair ? 2 : 1));
}

/** Returns a limit with a short operand, which allows at least the same values. */
const widened = memoize((filter: Bound | Prefix): Bound | Prefix => {
  const value = shortened(filter.value, filter);
  if (!isCut(value) || filter.kind === 'startsWith') return { ...filter, value } as typeof filter;
  if (filter.kind === 'gt' || filter.kind === 'gte') return { ...filter, kind: 'gte', value };
  // The start's own successor could fold to a lower string. The last code point does not fold.
  const chars = Array.from(value);
  const end = chars.findLastIndex((char) => char !== '\u{10ffff}');
  if (end < 0) return { ...filter, kind: 'gte', value: '' };
  return { ...filter, kind: 'lt', value: `${chars.slice(0, end).join('')}\u{10ffff}` };
});

function isEncodable(value: Scalar): boolean {
  return typeof value === 'string' ? value.isWellFormed() : Math.abs(+value) < Number.MAX_VALUE;
}

export interface Range<Bounds> {
  /** Undefined if no value lies within them. */
  readonly bounds: Bounds | undefined;
  /** The conditions that the bounds express. One with a long operand is replaced by a wider one. */
  readonly used: readonly Filter[];
}

type Bound = Extract<FieldFilter, { kind: 'lt' | 'lte' | 'gt' | 'gte' }>;
type Prefix = Extract<FieldFilter, { kind: 'startsWith' | 'contains' }>;

function limitsOn(column: Column, conjuncts: readonly Filter[]): readonly (Bound | Prefix)[] {
  return conjuncts
    .filter(
      (filter): filter is Bound | Prefix =>
        ['lt', 'lte', 'gt', 'gte', 'startsWith'].includes(filter.kind) &&
        isOn(column, filter as FieldFilter),
    )
    .map((filter) => (isCut(filter.value) ? widened(filter) : filter))
    .filter(
      (filter) =>
        isEncodable(filter.value) &&
        // In an index, such a prefix also selects a lone surrogate.
        !(filter.kind === 'startsWith' && filter.value.endsWith('\ufffd')),
    );
}

/** Returns the bounds on an index's field, or undefined if there are none. */
export function rangeOf(column: Column, all: readonly Filter[]): Range<Conditions> | undefined {
  const used = limitsOn(column, all);
  if (used.length === 0) return undefined;
  const prefix = used.find(({ kind }) => kind === 'startsWith');
  if (prefix) return { bounds: { prefix: String(prefix.value) }, used: [prefix] };
  const collation = collationOf(column);
  const compare = (a: Scalar, b: Scalar): number =>
    compareValues(comparable(a, collation), comparable(b, collation), collation);
  const [lower, upper]: [Scalar[], Scalar[]] = [[], []];
  for (const { kind, value } of used) {
    const side = kind === 'gt' || kind === 'gte' ? lower : upper;
    side.push(kind === 'gt' || kind === 'lte' ? successorOf(value, collation) : value);
  }
  // Null sorts first and false second, and a missing value is within no bound.
  const from = lower.sort(compare).at(-1) ?? false;
  const [to] = upper.sort(compare);
  if (to === undefined) return { bounds: { from: JSON.stringify(from) }, used };
  const bounds = { from: JSON.stringify(from), to: JSON.stringify(to) };
  return { bounds: compare(from, to) < 0 ? bounds : undefined, used };
}

/** No two stored decimals are closer than this. */
const decimalStep = `0.${'1'.padStart(maxDecimalDigits, '0')}`;

function successorOf(value: string | number, { isDecimal }: Collation): string | number {
  if (typeof value === 'string') return isDecimal ? addDecimals(value, decimalStep) : `${value}\0`;
  if (value === 0) return Number.MIN_VALUE;
  const view = new DataView(new ArrayBuffer(8));
  view.setFloat64(0, value);
  view.setBigInt64(0, view.getBigInt64(0) + (value > 0 ? 1n : -1n));
  return view.getFloat64(0);
}

const maxKeyBytes = 1_024;

export function isKey(value: unknown): value is string {
  return typeof value === 'string' && value !== '' && isKeyBound(value);
}

export function isKeyBound(text: string): boolean {
  return text.isWellFormed() && !text.includes('\0') && Buffer.byteLength(text) <= maxKeyBytes;
}

/** Returns the bounds on the ID. It leaves out those that the store would refuse. */
export function keyRangeOf(conjuncts: readonly Filter[]): Range<KeyBounds> {
  let bounds: KeyBounds | undefined = {};
  const used: Filter[] = [];
  for (const filter of limitsOn(idColumn, conjuncts)) {
    const own = keyBoundsOf(filter.kind, String(filter.value));
    const fits = isKeyBound(own.from ?? '') && isKeyBound(own.to ?? '');
    if (!fits || !conjuncts.includes(filter)) continue;
    bounds &&= intersect(bounds, own);
    used.push(filter);
  }
  return { bounds, used };
}

function keyBoundsOf(kind: FieldFilter['kind'], value: string): KeyBounds {
  if (kind === 'startsWith') return prefixBounds(value);
  const bound = kind === 'gt' || kind === 'lte' ? keyAfter(value) : value;
  return kind === 'gt' || kind === 'gte' ? { from: bound } : { to: bound };
}

/** Returns undefined if no key is in both. */
export function intersect(a: KeyBounds, b: KeyBounds): KeyBounds | undefined {
  const sorted = (...keys: (string | undefined)[]): readonly string[] =>
    keys.filter((key) => key !== undefined).sort(compareKeys);
  const [from, to] = [sorted(a.from, b.from).at(-1), sorted(a.to, b.to)[0]];
  return to !== undefined && compareKeys(from ?? '', to) >= 0 ? undefined : { from, to };
}
