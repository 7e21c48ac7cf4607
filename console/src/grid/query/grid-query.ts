import type { ConsistencyLevel } from '../../api/operations.generated.ts';
import type { Conditions } from '../../data/conditions.ts';
import { toPath, wholeValue } from '../../indexes/field-paths.ts';
import { levelNames } from '../../write/levels.ts';

/** `from` includes its bound, and `to` does not. */
export const operators = [
  'eq',
  'ne',
  'in',
  'notIn',
  'contains',
  'matches',
  'starts',
  'gt',
  'from',
  'to',
  'lte',
] as const;

/** The operators that an index serves by itself. The others need a model. */
const indexOperators = ['eq', 'from', 'to', 'starts'] as const;

export type Operator = (typeof operators)[number];

export interface Filter {
  /** An index field, such as `/owner` or `/tags/*`. */
  readonly path: string;
  readonly operator: Operator;
  /** The operand, as `parseScalar` reads it. See `takesText` and `takesList` for the exceptions. */
  readonly text: string;
  readonly ignoresCase?: true;
}

/** Reports whether the operand is plain text, in which quotes and `null` have no special meaning. */
export const takesText = (operator: Operator): boolean =>
  operator === 'starts' || operator === 'contains' || operator === 'matches';

/** Reports whether the operand is a JSON list. */
export const takesList = (operator: Operator): boolean => operator === 'in' || operator === 'notIn';

export function isJsonList(text: string): boolean {
  try {
    return Array.isArray(JSON.parse(text));
  } catch {
    return false;
  }
}

/** Reports whether an index could serve the filters, which takes at most one of each kind. */
export function fitsIndex(filters: readonly Filter[]): boolean {
  return (
    new Set(filters.map(({ operator, path }) => operator + path)).size === filters.length &&
    filters.every(
      ({ operator, ignoresCase }) =>
        !ignoresCase && indexOperators.some((each) => each === operator),
    )
  );
}

/**
 * The grid's sort order and filters, as they are kept in the URL: `?sort=/due&order=desc&eq/owner=ada`. After the
 * operator, `.i` ignores case, and a number such as `.2` sets a repeated filter apart.
 */
export interface GridQuery {
  /** A prefix of the keys. */
  readonly prefix: string;
  /** An index field. Undefined sorts by key, or by the rest of the index that serves the filters. */
  readonly sort: string | undefined;
  readonly isDescending: boolean;
  readonly filters: readonly Filter[];
  readonly level: ConsistencyLevel | undefined;
}

export function fromSearch(search: Readonly<Record<string, string>>): GridQuery {
  const { prefix = '', sort, order, level } = search;
  const filters = Object.entries(search).flatMap(([name, text]): Filter | [] => {
    const [, word, flag, path = ''] = /^(\w+)(\.i)?(?:\.\d+)?(\/.*)?$/s.exec(name) ?? [];
    const operator = operators.find((each) => each === word);
    if (!operator || text === '') return [];
    return { path, operator, text, ...(flag !== undefined && { ignoresCase: true }) };
  });
  return {
    prefix,
    sort: sort ? toPath(sort) : undefined,
    isDescending: order === 'desc',
    filters,
    level: levelNames.find((name) => name === level),
  };
}

export function toSearch(query: GridQuery): Readonly<Record<string, string | undefined>> {
  const { prefix, sort, isDescending, filters, level } = query;
  const named = new Map<string, string>();
  for (const { path, operator, text, ignoresCase } of filters) {
    const kind = ignoresCase ? `${operator}.i` : operator;
    named.set(named.has(kind + path) ? `${kind}.${named.size + 1}${path}` : kind + path, text);
  }
  return {
    prefix,
    ...Object.fromEntries(named),
    sort: sort === '' ? wholeValue : sort,
    order: isDescending ? 'desc' : undefined,
    level,
  };
}

export function unsorted(query: GridQuery): GridQuery {
  return { ...query, sort: undefined, isDescending: false };
}

/** Adds the filters for the conditions on one field. */
export function withConditions(query: GridQuery, path: string, conditions: Conditions): GridQuery {
  const { equal, from, to, prefix } = conditions;
  const texts = { eq: equal[0] ?? '', from, to, starts: prefix };
  return indexOperators
    .map((operator) => ({ path, operator, text: texts[operator] }))
    .filter(({ text }) => text !== '')
    .reduce(withFilter, query);
}

/** Adds a filter in place of the field's earlier ones. Only the two bounds of a range combine. */
export function withFilter(query: GridQuery, filter: Filter): GridQuery {
  const isOtherBound = ({ operator }: Filter): boolean =>
    [operator, filter.operator].sort().join() === 'from,to';
  const kept = query.filters.filter((each) => each.path !== filter.path || isOtherBound(each));
  return { ...query, filters: [...kept, filter] };
}

/** Adds a filter on a model. It replaces only those that would contradict it or repeat it, such as an earlier bound. */
export function withModelFilter(query: GridQuery, filter: Filter): GridQuery {
  const isExact = ({ path, operator, text }: Filter): boolean =>
    operator === 'eq' && (text === 'null' || !path.endsWith('/*'));
  const canRepeat = ['eq', 'ne', 'notIn', 'contains'].includes(filter.operator);
  const isReplaced = (old: Filter): boolean =>
    isExact(old) ||
    isExact(filter) ||
    (old.operator === filter.operator && (!canRepeat || old.text === filter.text));
  const kept = query.filters.filter((old) => old.path !== filter.path || !isReplaced(old));
  return { ...query, filters: [...kept, filter] };
}
