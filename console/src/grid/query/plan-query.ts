import type { Index } from '../../api/models.ts';
import type { Conditions } from '../../keys/index-query.ts';
import { parseScalar } from '../../data/conditions.ts';
import { namesIn } from '../../../../src/json/pointer.ts';
import type { Filter, GridQuery, Operator } from './grid-query.ts';

/** A request that returns the grid's rows in order. */
export interface Scan {
  /** The arguments of `find` if it names an index, and otherwise those of `range`. */
  readonly selection: Conditions | { readonly index?: undefined; readonly prefix?: string };
  /** The index field that orders the rows, or undefined for the key. */
  readonly orderedBy: string | undefined;
  readonly isDescending: boolean;
}

/** The reason why a query cannot run as it is. */
export type Obstacle =
  | { readonly kind: 'no-index'; readonly fields: readonly string[] }
  | { readonly kind: 'building'; readonly index: string }
  | { readonly kind: 'invalid'; readonly message: string };

/** With both members, the filters apply but the sort order does not. Without a scan, there are no rows to show. */
export interface Plan {
  readonly scan?: Scan | undefined;
  readonly obstacle?: Obstacle;
}

/** Chooses the index for a query. The grid never sorts or filters rows itself, because it holds only one page. */
export function planQuery(query: GridQuery, indexes: readonly Index[]): Plan {
  const plan = planExactly(query, indexes);
  if (plan.scan || query.sort === undefined) return plan;
  const unsorted = planExactly({ ...query, sort: undefined, isDescending: false }, indexes);
  return { ...plan, scan: unsorted.scan };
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
    return { scan: { selection: conditionsOf(index, filters), orderedBy, isDescending } };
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
  if (prefix !== '')
    return 'A key prefix cannot be combined with a filter or with sorting by a field.';
  if (ordered.length > 1)
    return 'An index can serve a range on only one field, and the rows are then sorted by that field.';
  if (new Set(fields).size < fields.length)
    return 'A field cannot be filtered by both a value and a range.';
  if (fields.filter((path) => namesIn(path).includes('*')).length > 1)
    return 'An index can include only one list.';
  return filters.map(problemOf).find((problem) => problem !== undefined);
}

export function problemOf({ operator, text }: Filter): string | undefined {
  if (operator === 'starts') return undefined;
  const scalar = parseScalar(text);
  if ('problem' in scalar) return scalar.problem;
  // The API would read a null bound as "no bound", and return everything.
  return operator !== 'eq' && scalar.type === 'null' ? 'A range cannot end at null.' : undefined;
}

function serves(fields: readonly string[], equal: readonly string[], next: string | undefined) {
  const leading = fields.slice(0, equal.length);
  if (!equal.every((path) => leading.includes(path))) return false;
  return next === undefined || fields[equal.length] === next;
}

function conditionsOf({ name, fields }: Index, filters: readonly Filter[]): Conditions {
  const textOf = (operator: Operator, path?: string): string | undefined =>
    filters.find((each) => each.operator === operator && each.path === (path ?? each.path))?.text;
  const prefix = textOf('starts');
  return {
    index: name,
    equalJson: fields.flatMap((path) => jsonOf(textOf('eq', path)) ?? []),
    ...(prefix !== undefined && { prefix }),
    ...boundsOf(jsonOf(textOf('from')), jsonOf(textOf('to'))),
  };
}

/** The lowest number that an index can hold, to within a rounding error. */
const lowestNumber = '-9.999999999999999e4998';

/** Values sort as null, booleans, numbers, strings. An open end stops where the type of the other bound does. */
function boundsOf(from: string | undefined, to: string | undefined) {
  const isNumber = /^[-\d]/.test(from ?? to ?? '');
  const lowest = isNumber ? lowestNumber : to?.startsWith('"') ? '""' : 'false';
  const fromJson = from ?? (to === undefined ? undefined : lowest);
  const toJson = to ?? (isNumber ? '""' : undefined);
  return { ...(fromJson !== undefined && { fromJson }), ...(toJson !== undefined && { toJson }) };
}

function jsonOf(text: string | undefined): string | undefined {
  const scalar = text === undefined ? undefined : parseScalar(text);
  return scalar && 'json' in scalar ? scalar.json : undefined;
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
