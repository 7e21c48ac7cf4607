/**
 * Keeps null out of required relations in cached results. As on a gateway, a record without its required related record
 * counts as null, but only in a query that selects the relation. A list leaves it out.
 */
import type { Cache, InMemoryCache } from '@apollo/client';
import { selectedFields, type Selected } from '../documents/selections.ts';
import { membersOf, type ModelCatalog } from '../schema/catalog.ts';

export function enforceRequiredRelations(cache: InMemoryCache, current: () => ModelCatalog): void {
  // Apollo compares results by identity, and returns the same object until one changes.
  const results = new WeakMap<object, unknown>();
  const enforce = <Result>({ query, variables }: Cache.ReadOptions, result: Result): Result => {
    const catalog = current();
    const hasRequired = catalog.models.some(({ relations }) => relations.some(isRequired));
    if (!hasRequired || typeof result !== 'object' || result === null) return result;
    if (!results.has(result)) {
      const fields = selectedFields({ query, variables: membersOf(variables) });
      results.set(result, withoutOrphans(catalog, result, fields));
    }
    return results.get(result) as Result;
  };
  const [read, diff] = [cache.read.bind(cache), cache.diff.bind(cache)];
  cache.read = (options: Cache.ReadOptions) => enforce(options, read(options) as never);
  cache.diff = ((options: Cache.DiffOptions) => {
    const found = diff(options);
    const result = enforce(options as Cache.ReadOptions, found.result);
    if (result === found.result) return found;
    // Only a fragment can become null as a whole.
    return result ? { ...found, result } : { result, complete: false, dataState: 'empty' };
  }) as typeof diff;
}

const isRequired = (relation: object | undefined): boolean =>
  membersOf(relation)['isRequired'] === true;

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
  let members = membersOf(value);
  const model = catalog.model(String(members['__typename']));
  for (const { key, name, fields: inner } of fields) {
    let member = withoutOrphans(catalog, members[key], inner);
    const isNeeded = model
      ? isRequired(model.relations.find((relation) => relation.name === name))
      : name === 'node' && member !== members[key];
    if (isNeeded && [member].flat().includes(null)) return null;
    if (member === members[key]) continue;
    if (!model && Array.isArray(member)) member = member.filter((row) => row !== null);
    members = { ...members, [key]: member };
  }
  return members;
}
