/** The form in which Apollo's cache holds a connection's `totalCount`, `aggregate` and `groups`. */
import { canonicalStringify } from '@apollo/client/utilities';
import type { Selected } from '../documents/selections.ts';
import { membersOf, type Model, type Values } from '../schema/catalog.ts';

export const summaryFields = ['totalCount', 'aggregate', 'groups'];

export function hasSummary(fields: readonly Selected[]): boolean {
  return fields.some((field) => summaryFields.includes(field.name) || hasSummary(field.fields));
}

/** Marks the summary of a list that has not been read, whose `groups` are empty for any arguments. */
export const noGroupsField = 'quorateNoGroups';

/** A gateway never returns null for these fields. `required-relations.ts` keeps it from the application. */
export const unreadSummary = { totalCount: null, aggregate: null, [noGroupsField]: null };

/** Returns the number at which a count stops, or undefined if the argument is invalid. */
export function upToOf(args: Values): number | undefined {
  const upTo = args['upTo'] ?? undefined;
  if (upTo === undefined) return Infinity;
  return typeof upTo === 'number' && (upTo | 0) === upTo && upTo > 0 ? upTo : undefined;
}

/** The member of an `aggregate` that has the number of values in each field, if a gateway has reported them. */
export const sizesField = 'quorateSizes';

/** Returns a name for each selected value, whatever its alias. */
export function leavesOf(fields: readonly Selected[]): string[] {
  return fields.flatMap(({ name, args, fields: inner }) =>
    (inner.length > 0 ? leavesOf(inner) : ['']).map(
      (leaf) => name + canonicalStringify(args) + leaf,
    ),
  );
}

export function emptySummary({ name, shape }: Model): Values {
  const nulls = Object.fromEntries(shape.fields.map((field) => [field.name, null]));
  const sum = { ...nulls, __typename: `${name}Numbers` };
  const min = { ...nulls, id: null, __typename: `${name}Extremes` };
  const aggregate = { __typename: `${name}Aggregate`, sum, avg: sum, min, max: min };
  const sizes = Object.fromEntries(shape.fields.map((field) => [field.name, 0]));
  return { totalCount: 0, aggregate: { ...aggregate, [sizesField]: sizes }, [noGroupsField]: [] };
}

/**
 * A count that is below its `upTo` is the exact one, from which the cache derives the field for any `upTo`. One that
 * has reached it is kept under its own name, and no edit changes it.
 */
export function summaryOf(connection: Values, fields: readonly Selected[]): Values {
  const values = membersOf(byStoreName(connection, fields));
  const exact = fields.find(
    ({ key, name, args }) =>
      name === 'totalCount' &&
      typeof connection[key] === 'number' &&
      connection[key] !== args['upTo'],
  );
  return exact ? { ...without(values, limitedCount), totalCount: connection[exact.key] } : values;
}

export const limitedCount = /^totalCount\(/;

export function without(values: Values, names: RegExp): Values {
  return Object.fromEntries(Object.entries(values).filter(([name]) => !names.test(name)));
}

export function storeNameOf({ name, args }: Pick<Selected, 'name' | 'args'>): string {
  return Object.keys(args).length > 0 ? `${name}(${canonicalStringify(args)})` : name;
}

/** Replaces a response's aliases with the names under which Apollo's cache looks for the fields. */
export function byStoreName(value: unknown, fields: readonly Selected[]): unknown {
  if (fields.length === 0 || typeof value !== 'object' || value === null) return value;
  if (Array.isArray(value)) return value.map((item) => byStoreName(item, fields));
  const result: Record<string, unknown> = {};
  for (const field of fields) {
    const { key, byType, fields: inner } = field;
    if (!Object.hasOwn(value, key)) continue;
    const stored = storeNameOf(byType?.get(membersOf(value)['__typename']) ?? field);
    result[stored] = merge(result[stored], byStoreName(membersOf(value)[key], inner));
  }
  return result;
}

/** Keeps the fields that other queries have selected. Those of a group are kept only while the groups stay the same. */
export function merge(older: unknown, newer: unknown): unknown {
  if (typeof older !== 'object' || typeof newer !== 'object' || !older || !newer) return newer;
  if (Array.isArray(older) && Array.isArray(newer)) {
    const isSame =
      older.length === newer.length && newer.every((group, at) => hasSameKey(older[at], group));
    return isSame ? newer.map((group, at) => merge(older[at], group)) : newer;
  }
  const [before, after] = [membersOf(older), membersOf(newer)];
  const merged = Object.entries(after).map(([name, value]) => [name, merge(before[name], value)]);
  return { ...before, ...Object.fromEntries(merged) };
}

function hasSameKey(a: unknown, b: unknown): boolean {
  const [one, other] = [membersOf(membersOf(a)['key']), membersOf(membersOf(b)['key'])];
  return Object.keys(one).every((name) => !Object.hasOwn(other, name) || one[name] === other[name]);
}
