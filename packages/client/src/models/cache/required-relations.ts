/**
 * Keeps null out of required relations in cached results. As on a gateway, a record without its required related record
 * counts as null, but only in a query that selects the relation. A list leaves it out.
 *
 * A required computed field is null until it is read, which has the same effect.
 *
 * A list also leaves out a row that selects an unread summary. Outside any list, that is a cache miss.
 */
import type { Cache, InMemoryCache } from '@apollo/client';
import { hasSummary, summaryFields } from '../data/summary-fields.ts';
import { selectedFields, type Selected } from '../documents/selections.ts';
import {
  computedFieldOf,
  membersOf,
  modelType,
  type ModelCatalog,
  type Values,
} from '../schema/catalog.ts';

export function enforceRequiredRelations(cache: InMemoryCache, current: () => ModelCatalog): void {
  // Apollo compares results by identity, and returns the same object until one changes.
  const results = new WeakMap<object, unknown>();
  const enforce = <Result>({ query, variables }: Cache.ReadOptions, result: Result): Result => {
    const catalog = current();
    if (catalog.models.length === 0 || typeof result !== 'object' || result === null) return result;
    if (!results.has(result)) {
      const fields = selectedFields({ query, variables: membersOf(variables) });
      const hasRequired = catalog.models.some(({ relations, computedFields = [] }) =>
        [...relations, ...computedFields].some(isRequired),
      );
      const shown =
        hasRequired || hasSummary(fields) ? withoutOrphans(catalog, result, fields) : result;
      results.set(result, shown === unread ? null : shown);
    }
    return results.get(result) as Result;
  };
  const [read, diff] = [cache.read.bind(cache), cache.diff.bind(cache)];
  cache.read = (options: Cache.ReadOptions) => enforce(options, read(options) as never);
  cache.diff = ((options: Cache.DiffOptions) => {
    const found = diff(options);
    const result = enforce(options as Cache.ReadOptions, found.result);
    if (result === found.result) return found;
    return result ? { ...found, result } : { result, complete: false, dataState: 'empty' };
  }) as typeof diff;
}

const isRequired = (relation: object | undefined): boolean =>
  membersOf(relation)['isRequired'] === true;

const unread = Symbol('unread');

function hasUnreadSummary(
  { models }: ModelCatalog,
  value: Values,
  fields: readonly Selected[],
): boolean {
  return (
    fields.some(({ key, name }) => value[key] === null && summaryFields.includes(name)) &&
    models.some((model) => modelType(model, 'Connection') === value['__typename'])
  );
}

/** Returns the same object if nothing inside it changes. */
function withoutOrphans(
  catalog: ModelCatalog,
  value: unknown,
  fields: readonly Selected[],
): unknown {
  if (fields.length === 0 || typeof value !== 'object' || value === null) return value;
  if (Array.isArray(value)) {
    const items = value.map((item) => withoutOrphans(catalog, item, fields));
    return items.every((item, at) => item === value[at]) ? value : items;
  }
  return membersWithoutOrphans(catalog, membersOf(value), fields);
}

function withoutNulls(value: unknown): unknown {
  return Array.isArray(value) && value.includes(null) ? value.filter((one) => one !== null) : value;
}

function membersWithoutOrphans(
  catalog: ModelCatalog,
  value: Values,
  fields: readonly Selected[],
): unknown {
  if (hasUnreadSummary(catalog, value, fields)) return unread;
  let members = value;
  const model = catalog.model(String(members['__typename']));
  for (const { key, name, fields: inner } of fields) {
    let member = withoutOrphans(catalog, members[key], inner);
    const isNeeded = model
      ? isRequired(model.relations.find((relation) => relation.name === name))
      : name === 'node' && member !== members[key];
    if (member === null && (isNeeded || computedFieldOf(model, name)?.isRequired)) return null;
    if (isNeeded) member = withoutNulls(member);
    if (member === members[key]) continue;
    if (!model && Array.isArray(member))
      member = member.filter((row) => row !== null && row !== unread);
    if ([member].flat().includes(unread)) return unread;
    members = { ...members, [key]: member };
  }
  return members;
}
