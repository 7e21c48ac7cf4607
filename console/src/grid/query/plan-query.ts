import { namesIn } from '../../../../src/base/json/pointer.ts';
import type { Index } from '../../api/models.ts';
import { findProblems, parseScalar, toSelection, type Conditions } from '../../data/conditions.ts';
import type { Operation } from '../../data/model-page.ts';
import type { Scan as ListScan } from '../../data/paged-list.ts';
import type { Source } from '../source.ts';
import { fitsIndex, unsorted, type Filter, type GridQuery, type Operator } from './grid-query.ts';
import { toOperations } from './model-query.ts';

/** A request that returns the grid's rows in order. */
export interface Scan extends ListScan {
  /** The index field that orders the rows, or undefined for the key. */
  readonly orderedBy: string | undefined;
}

/** The reason why a query cannot run as it is. */
export type Obstacle =
  | { readonly kind: 'no-index'; readonly fields: readonly string[] }
  | { readonly kind: 'building'; readonly index: string }
  | { readonly kind: 'invalid'; readonly message: string };

/** With a scan and an obstacle, the filters apply but the sort order does not. Without a scan, there are no rows to show. */
export interface Plan {
  readonly scan?: Scan | undefined;
  readonly obstacle?: Obstacle;
  /** Counts the matches. Only a model has it. */
  readonly total?: Operation | undefined;
}

/** Plans the grid's requests. The gateway plans the query of a model, and the grid that of any other keyspace. */
export function planGrid(
  { model, indexes }: Pick<Source, 'model' | 'indexes'>,
  query: GridQuery,
): Plan {
  if (!model) return planQuery(query, indexes);
  const { sort, filters, isDescending } = query;
  const operations = toOperations(model, query);
  if ('problem' in operations) {
    // An index can do a few things that the typed API cannot, such as sorting by the items of a list.
    const indexed = planExactly(query, indexes);
    if (indexed.scan) return indexed;
    const obstacle = { kind: 'invalid', message: operations.problem } as const;
    return { ...(sort !== undefined && planGrid({ model, indexes }, unsorted(query))), obstacle };
  }
  const { total } = operations;
  if (sort === undefined && filters.length === 0) return { ...planExactly(query, indexes), total };
  return { scan: { selection: {}, model: operations, orderedBy: sort, isDescending }, total };
}

/** Chooses the index for a query. The grid never sorts or filters rows itself, because it holds only one page. */
export function planQuery(query: GridQuery, indexes: readonly Index[]): Plan {
  const plan = planExactly(query, indexes);
  if (plan.scan || query.sort === undefined) return plan;
  return { ...plan, scan: planExactly(unsorted(query), indexes).scan };
}

function planExactly(query: GridQuery, indexes: readonly Index[]): Plan {
  const { prefix, sort, filters, isDescending } = query;
  if (sort === undefined && filters.length === 0)
    return { scan: { selection: prefix ? { prefix } : {}, orderedBy: undefined, isDescending } };
  const equal = filters.filter(({ operator }) => operator === 'eq').map(({ path }) => path);
  const bounded = filters.filter(({ operator }) => operator !== 'eq').map(({ path }) => path);
  const ordered = [
    ...new Set([...bounded, ...(sort === undefined || equal.includes(sort) ? [] : [sort])]),
  ];
  const message = findProblem(query, [...equal, ...ordered], ordered);
  if (message !== undefined) return { obstacle: { kind: 'invalid', message } };
  // An index leaves out a row if any of its fields cannot be indexed, so the fewest fields give the most rows.
  const usable = indexes
    .filter(({ fields }) => serves(fields, equal, ordered[0]))
    .sort((a, b) => a.fields.length - b.fields.length);
  const index = usable.find(({ state }) => state === 'READY');
  if (index) {
    const orderedBy = sort ?? index.fields[equal.length];
    const selection = toSelection(index.name, closeRange(conditionsOf(index.fields, filters)));
    return { scan: { selection, orderedBy, isDescending } };
  }
  const building = usable.find(({ state }) => state === 'BUILDING');
  if (building) return { obstacle: { kind: 'building', index: building.name } };
  return { obstacle: { kind: 'no-index', fields: [...equal, ...ordered] } };
}

function findProblem(
  { prefix, filters }: GridQuery,
  fields: readonly string[],
  ordered: readonly string[],
): string | undefined {
  if (!fitsIndex(filters))
    return 'Without a model, a field can be matched only by a value, a range or a prefix.';
  if (prefix !== '')
    return 'A key prefix cannot be combined with a filter or with sorting by a field.';
  if (ordered.length > 1)
    return 'An index can serve a range on only one field, and the rows are then sorted by that field.';
  if (new Set(fields).size < fields.length)
    return 'A field cannot be filtered by both a value and a range.';
  if (fields.filter((path) => namesIn(path).includes('*')).length > 1)
    return 'An index can include only one list.';
  const [problem] = findProblems(conditionsOf(fields, filters), fields).values();
  return problem;
}

function serves(fields: readonly string[], equal: readonly string[], next: string | undefined) {
  const leading = fields.slice(0, equal.length);
  if (!equal.every((path) => leading.includes(path))) return false;
  return next === undefined || fields[equal.length] === next;
}

function conditionsOf(fields: readonly string[], filters: readonly Filter[]): Conditions {
  const textOf = (operator: Operator, path?: string): string =>
    filters.find((each) => each.operator === operator && each.path === (path ?? each.path))?.text ??
    '';
  const equal = fields.map((path) => textOf('eq', path)).filter((text) => text !== '');
  return { equal, from: textOf('from'), to: textOf('to'), prefix: textOf('starts') };
}

/** The lowest number that an index can hold, to within a rounding error. */
const lowestNumber = '-9.999999999999999e4998';

/** Values sort as null, booleans, numbers, strings. An open end stops where the type of the other bound does. */
function closeRange(conditions: Conditions): Conditions {
  const { from, to } = conditions;
  const bound = parseScalar(from || to);
  if ((from === '' && to === '') || 'problem' in bound) return conditions;
  if (bound.type === 'number') return { ...conditions, from: from || lowestNumber, to: to || '""' };
  return { ...conditions, from: from || (bound.type === 'string' ? '""' : 'false') };
}

/** Returns an unused name for an index on some fields, such as `byOwnerDue`. */
export function suggestName(fields: readonly string[], indexes: readonly Index[]): string {
  const words = fields.join('/').match(/[A-Za-z\d]+/g) ?? ['value'];
  const capitalized = words.map((word) => word.charAt(0).toUpperCase() + word.slice(1));
  const base = `by${capitalized.join('')}`.slice(0, 60);
  let name = base;
  for (let count = 2; indexes.some((index) => index.name === name); count++)
    name = `${base}${count}`;
  return name;
}
