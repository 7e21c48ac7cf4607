import { foldCase } from '../indexing/fold-case.ts';
import { compareKeys } from '../placement/key-order.ts';
import { memoize } from '../runtime/memoize.ts';
import type { FieldFilter, Filter, Path, RelatedFilter, Scalar } from './query.ts';

/** A record as its client sees it, with defaults. */
export interface Row {
  readonly id: string;
  readonly values: Readonly<Record<string, unknown>>;
}

/** Returns undefined if the related records have not been read. */
export type DecideRelated = (filter: RelatedFilter) => boolean | undefined;

/** Evaluates a filter. Returns undefined if the result depends on a relation that `related` leaves undecided. */
export function matches(filter: Filter, row: Row, related: DecideRelated): boolean | undefined {
  switch (filter.kind) {
    case 'and':
    case 'or': {
      const decisive = filter.kind === 'or';
      let result: boolean | undefined = !decisive;
      for (const part of filter.filters) {
        const matched = matches(part, row, related);
        if (matched === decisive) return decisive;
        if (matched === undefined) result = undefined;
      }
      return result;
    }
    case 'not': {
      const matched = matches(filter.filter, row, related);
      return matched === undefined ? undefined : !matched;
    }
    case 'related':
      return related(filter);
    case 'isNull':
      return valueAt(row, filter.path) === null;
    default:
      return matchesField(filter, valueAt(row, filter.path));
  }
}

/** Returns null for a missing value, also if an embedded value on the path is missing. */
export function valueAt({ id, values }: Row, path: Path): unknown {
  if (path.length === 1 && path[0] === 'id') return id;
  let value: unknown = values;
  for (const name of path) value = (value as Row['values'] | null)?.[name] ?? null;
  return value;
}

/** Compares two values of one field as an index does: null first, false before true, and strings by their bytes. */
export function compareValues(a: Scalar | null, b: Scalar | null): number {
  if (typeof a === 'string' && typeof b === 'string') return compareKeys(a, b);
  return Math.sign(rankOf(a) - rankOf(b) || Number(a) - Number(b));
}

/** Only a record that does not fit its model has a value of another type than its field. */
function rankOf(value: Scalar | null): number {
  if (value === null) return 0;
  if (typeof value === 'boolean') return 1;
  return typeof value === 'number' ? 2 : 3;
}

function matchesField(filter: FieldFilter, stored: unknown): boolean {
  if (stored === null) return false;
  const fold = (value: unknown): Scalar =>
    filter.ignoreCase && typeof value === 'string' ? foldCase(value) : (value as Scalar);
  const value = fold(stored);
  switch (filter.kind) {
    case 'in':
      return valuesOf(filter).has(value);
    case 'has':
      return (stored as readonly unknown[]).some((item) => fold(item) === fold(filter.value));
    case 'startsWith':
      return typeof value === 'string' && value.startsWith(String(fold(filter.value)));
    case 'contains':
      return typeof value === 'string' && value.includes(String(fold(filter.value)));
    default:
      return bounds[filter.kind](compareValues(value, fold(filter.value)));
  }
}

/** A relation can become an `in` with thousands of IDs. */
const valuesOf = memoize(
  ({ values, ignoreCase }: Extract<FieldFilter, { kind: 'in' }>): ReadonlySet<Scalar> =>
    new Set(values.map((one) => (ignoreCase && typeof one === 'string' ? foldCase(one) : one))),
);

const bounds = {
  lt: (order: number) => order < 0,
  lte: (order: number) => order <= 0,
  gt: (order: number) => order > 0,
  gte: (order: number) => order >= 0,
} as const;
