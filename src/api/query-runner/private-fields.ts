/** The store hides private fields and their indexes, so a USER's query that used one would get a wrong result. */
import { badInput } from '../../base/errors.ts';
import { apiShapeOf, memberName } from '../../data/models/aliases.ts';
import { privateFieldsOf } from '../../data/models/field-rules.ts';
import type { Model, ModelIndex } from '../../data/models/model.ts';
import { joinOf } from '../../data/queries/joins.ts';
import type { Filter, Path, Query, SummaryRequest } from '../../data/queries/query.ts';
import type { Caller } from '../../data/service/store.ts';

/** Throws BAD_USER_INPUT if a USER's query depends on a private field. */
export function checkPublicQuery(
  { caller, models }: { readonly caller: Caller; readonly models: ReadonlyMap<string, Model> },
  query: Query | undefined,
  { aggregates, groupBy = [] }: SummaryRequest = { aggregates: [] },
): void {
  const own = query && models.get(query.model);
  if (caller.role !== 'USER' || !own) return;
  const checkFilter = (model: Model, filter: Filter): void => {
    if ('path' in filter) check(model, filter.path, 'where');
    else if ('filters' in filter) for (const part of filter.filters) checkFilter(model, part);
    else if (filter.kind === 'not') checkFilter(model, filter.filter);
    else {
      const join = joinOf(models, model, filter);
      check(model, [join.own.name], 'where');
      check(join.target, [join.theirs.name], 'where');
      checkFilter(join.target, filter.filter);
    }
  };
  checkFilter(own, query.filter);
  for (const { path } of query.order) check(own, path, 'orderBy');
  for (const path of groupBy) check(own, path, 'by');
  for (const { path, operator } of aggregates) check(own, path, operator);
}

function check(model: Model, [member = '']: Path, argument: string): void {
  if (!privateFieldsOf(model.shape).includes(member)) return;
  const name = apiShapeOf(model).fields.find((field) => memberName(field) === member)?.name;
  const message = `Field "${name}" is private: it has a rule for READ, so a USER cannot filter, sort, group or aggregate by it.`;
  throw badInput(message, argument, { value: name });
}

export function canUseIndex({ role }: Caller, { shape }: Model, { fields }: ModelIndex): boolean {
  return role !== 'USER' || !privateFieldsOf(shape).some((name) => fields.includes(name));
}
