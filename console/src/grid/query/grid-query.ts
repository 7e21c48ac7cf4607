import type { ConsistencyLevel } from '../../api/operations.generated.ts';
import type { Conditions } from '../../data/conditions.ts';
import { toPath, wholeValue } from '../../indexes/field-paths.ts';
import { levelNames } from '../../write/levels.ts';

export const operators = ['eq', 'from', 'to', 'starts'] as const;

export type Operator = (typeof operators)[number];

export interface Filter {
  /** An index field, such as `/owner` or `/tags/*`. */
  readonly path: string;
  readonly operator: Operator;
  /** The operand, as `parseScalar` reads it. `starts` takes plain text. */
  readonly text: string;
}

/** The grid's sort order and filters, as they are kept in the URL: `?sort=/due&order=desc&eq/owner=ada`. */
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
  const filters = Object.entries(search).flatMap(([name, text]) => {
    const operator = operators.find((each) => name === each || name.startsWith(`${each}/`));
    return operator && text !== '' ? [{ path: name.slice(operator.length), operator, text }] : [];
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
  return {
    prefix,
    ...Object.fromEntries(filters.map(({ path, operator, text }) => [operator + path, text])),
    sort: sort === '' ? wholeValue : sort,
    order: isDescending ? 'desc' : undefined,
    level,
  };
}

/** Adds the filters for the conditions on one field. */
export function withConditions(query: GridQuery, path: string, conditions: Conditions): GridQuery {
  const { equal, from, to, prefix } = conditions;
  const texts = { eq: equal[0] ?? '', from, to, starts: prefix };
  return operators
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
