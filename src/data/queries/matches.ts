import { memoize } from '../../base/runtime/memoize.ts';
import type { Steps } from '../../base/runtime/time-slices.ts';
import {
  parseSearch,
  wordsOf,
  wordsStartingWith,
  type Search,
} from '../../replication/indexing/words.ts';
import { comparable, compareValues } from './collation.ts';
import type { FieldFilter, Filter, Path, RelatedFilter, Scalar } from './query.ts';
import { hasSubstring } from './substring.ts';

/** A record as its client sees it, with defaults. */
export interface Row {
  readonly id: string;
  readonly values: Readonly<Record<string, unknown>>;
}

/** Returns undefined if the related records have not been read. */
export type DecideRelated = (filter: RelatedFilter) => boolean | undefined;

/** Evaluates a filter. Returns undefined if the result depends on a relation that `related` leaves undecided. */
export function matches(filter: Filter, row: Row, related: DecideRelated): boolean | undefined {
  return evaluate(filter, { row, related, allowance: Infinity });
}

const undecided = (): undefined => undefined;
/** The characters that conditions may pass over without a pause. The slowest take about 20 ns for each. */
const stepCharacters = 262_144;

/** Does a bounded amount of work. Returns undefined if the result needs a relation, or `matchingSteps`. */
export function matchesBriefly(filter: Filter, row: Row): boolean | undefined {
  return evaluate(filter, { row, related: undecided, allowance: stepCharacters });
}

/** Evaluates a filter without its relations, and pauses between conditions on long values. `matches` is then quick. */
export function* matchingSteps(filter: Filter, row: Row): Steps<boolean | undefined> {
  const evaluation = { row, related: undecided, allowance: 0 };
  for (;;) {
    evaluation.allowance = stepCharacters;
    const result = evaluate(filter, evaluation);
    if (result !== undefined || evaluation.allowance > 0) return result;
    yield;
  }
}

interface Evaluation {
  readonly row: Row;
  readonly related: DecideRelated;
  /** The characters left in this step. Without any, new conditions on long values stay undecided. */
  allowance: number;
  /** The words of each searched field. They take many times the memory of its text, so the row does not keep them. */
  words?: Map<string, ReadonlySet<string> | undefined>;
}

function evaluate(filter: Filter, evaluation: Evaluation): boolean | undefined {
  const { row, related } = evaluation;
  switch (filter.kind) {
    case 'and':
    case 'or': {
      const decisive = filter.kind === 'or';
      let result: boolean | undefined = !decisive;
      for (const part of filter.filters) {
        const matched = evaluate(part, evaluation);
        if (matched === decisive) return decisive;
        if (matched === undefined) result = undefined;
      }
      return result;
    }
    case 'not': {
      const matched = evaluate(filter.filter, evaluation);
      return matched === undefined ? undefined : !matched;
    }
    case 'related':
      return related(filter);
    case 'isNull':
      return valueAt(row, filter.path) === null;
    default:
      return decideField(filter, evaluation);
  }
}

/** Returns null for a missing value, also if an embedded value on the path is missing. */
export function valueAt({ id, values }: Row, path: Path): unknown {
  if (path.length === 1 && path[0] === 'id') return id;
  let value: unknown = values;
  for (const name of path) value = (value as Row['values'] | null)?.[name] ?? null;
  return value;
}

/** The results of slow conditions. A row is evaluated again after each pause, and after each relation is read. */
const resultsOf = memoize<Row, Map<FieldFilter, boolean>>(() => new Map());
const minSlowLength = 1_024;

function decideField(filter: FieldFilter, evaluation: Evaluation): boolean | undefined {
  const stored = valueAt(evaluation.row, filter.path);
  const length = typeof stored === 'string' || Array.isArray(stored) ? stored.length : 0;
  if (length < minSlowLength) return matchesField(filter, stored, evaluation);
  const results = resultsOf(evaluation.row);
  if (!results.has(filter) && evaluation.allowance > 0) {
    evaluation.allowance -= length;
    results.set(filter, matchesField(filter, stored, evaluation));
  }
  return results.get(filter);
}

const searchOf = memoize(({ value }: { readonly value: string }) => parseSearch(value));

function hasWords(own: ReadonlySet<string>, { words, prefix }: Search): boolean {
  if (!words.every((word) => own.has(word))) return false;
  if (prefix === undefined) return true;
  for (const word of own) if (word.startsWith(prefix)) return true;
  return false;
}

/** A field's first search needs no list of its words if it is only a prefix. Any others share one list. */
function matchesSearch(evaluation: Evaluation, path: Path, search: Search): boolean {
  const [name, stored] = [path.join('.'), valueAt(evaluation.row, path)];
  const text = typeof stored === 'string' ? stored : '';
  const known = (evaluation.words ??= new Map<string, ReadonlySet<string> | undefined>());
  if (!known.has(name) && search.words.length === 0 && search.prefix) {
    known.set(name, undefined);
    return wordsStartingWith(text, search.prefix).length > 0;
  }
  const words = known.get(name) ?? new Set(wordsOf(text));
  known.set(name, words);
  return hasWords(words, search);
}

function matchesField(filter: FieldFilter, stored: unknown, evaluation: Evaluation): boolean {
  if (filter.kind === 'matches') return matchesSearch(evaluation, filter.path, searchOf(filter));
  const value = comparableAt(evaluation.row, filter, stored);
  if (value === null) return false;
  switch (filter.kind) {
    case 'in':
      return valuesOf(filter).has(value as Scalar);
    case 'has':
      return (value as readonly Scalar[]).includes(operandOf(filter));
    case 'startsWith':
      return typeof value === 'string' && value.startsWith(String(operandOf(filter)));
    case 'contains':
      return typeof value === 'string' && hasSubstring(value, String(operandOf(filter)));
    default:
      return bounds[filter.kind](compareValues(value as Scalar, operandOf(filter), filter));
  }
}

const foldedFieldsOf = memoize<Row, Map<string, unknown>>(() => new Map());
const foldedNameOf = memoize(
  ({ path, ignoreCase, ignoreAccents }: FieldFilter) =>
    `${path.join('.')} ${ignoreCase} ${ignoreAccents}`,
);

/** Returns a field's `comparable` value or elements. Folding is slow, so all conditions on a field share one. */
function comparableAt(row: Row, filter: FieldFilter, stored: unknown): unknown {
  if (!filter.ignoreCase && !filter.isDecimal) return stored;
  const [folded, name] = [foldedFieldsOf(row), foldedNameOf(filter)];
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
