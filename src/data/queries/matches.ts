import { memoize } from '../../base/runtime/memoize.ts';
import { parseSearch, wordsOf } from '../../replication/indexing/words.ts';
import { comparable, compareValues } from './collation.ts';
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
      return matchesField(filter, row);
  }
}

/** Returns null for a missing value, also if an embedded value on the path is missing. */
export function valueAt({ id, values }: Row, path: Path): unknown {
  if (path.length === 1 && path[0] === 'id') return id;
  let value: unknown = values;
  for (const name of path) value = (value as Row['values'] | null)?.[name] ?? null;
  return value;
}

function matchesField(filter: FieldFilter, row: Row): boolean {
  if (filter.kind === 'matches') {
    const { words, prefix } = parseSearch(filter.value);
    const own = wordsOf(
      [valueAt(row, filter.path)]
        .flat()
        .filter((one) => typeof one === 'string')
        .join(' '),
    );
    return (
      words.every((word) => own.includes(word)) &&
      (prefix === undefined || own.some((word) => word.startsWith(prefix)))
    );
  }
  const value = comparableAt(row, filter);
  if (value === null) return false;
  switch (filter.kind) {
    case 'in':
      return valuesOf(filter).has(value as Scalar);
    case 'has':
      return (value as readonly Scalar[]).includes(operandOf(filter));
    case 'startsWith':
      return typeof value === 'string' && value.startsWith(String(operandOf(filter)));
    case 'contains':
      return typeof value === 'string' && value.includes(String(operandOf(filter)));
    default:
      return bounds[filter.kind](compareValues(value as Scalar, operandOf(filter), filter));
  }
}

const foldedFieldsOf = memoize<Row, Map<string, unknown>>(() => new Map());

/** Returns a field's `comparable` value or elements. Folding is slow, so all conditions on a field share one. */
function comparableAt(row: Row, filter: FieldFilter): unknown {
  const stored = valueAt(row, filter.path);
  if (!filter.ignoreCase && !filter.isDecimal) return stored;
  const [folded, name] = [foldedFieldsOf(row), `${filter.path.join('.')} ${filter.ignoreCase}`];
  const fold = (value: unknown): unknown => comparable(value, filter);
  if (!folded.has(name)) folded.set(name, Array.isArray(stored) ? stored.map(fold) : fold(stored));
  return folded.get(name);
}

const operandOf = memoize((filter: Exclude<FieldFilter, { kind: 'in' }>): Scalar =>
  comparable(filter.value, filter),
);

/** A relation can become an `in` with thousands of IDs. */
const valuesOf = memoize(
  (filter: Extract<FieldFilter, { kind: 'in' }>): ReadonlySet<Scalar> =>
    new Set(filter.values.map((one) => comparable(one, filter))),
);

const bounds = {
  lt: (order: number) => order < 0,
  lte: (order: number) => order <= 0,
  gt: (order: number) => order > 0,
  gte: (order: number) => order >= 0,
} as const;
