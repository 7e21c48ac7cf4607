import type { Model } from '../models/model.ts';
import { idColumn, type Column } from './conditions.ts';
import { valueAt, type Row } from './matches.ts';
import { planQuery } from './plan.ts';
import type { Filter, RelatedFilter } from './query.ts';

type Models = ReadonlyMap<string, Model>;

/** Two records are related if `own` of the one and `theirs` of the other have an ID in common. */
export interface Join {
  readonly target: Model;
  readonly own: Column;
  readonly theirs: Column;
}

export function joinOf(models: Models, model: Model, { relation: name }: RelatedFilter): Join {
  const relation = model.relations.find((one) => one.name === name);
  const target = relation && models.get(relation.model);
  if (!target) throw new Error(`the model ${model.name} has no relation ${name}`);
  if (relation.kind === 'belongsTo')
    return { target, own: columnOf(model, relation.field), theirs: idColumn };
  const index = target.indexes.find((one) => one.name === relation.index);
  return { target, own: idColumn, theirs: columnOf(target, index?.fields[0]) };
}

function columnOf({ shape }: Model, name: string | undefined): Column {
  const column = name === 'id' ? idColumn : shape.fields.find((field) => field.name === name);
  if (!column) throw new Error(`the model ${shape.name} has no field ${name}`);
  return column;
}

export function idsIn(row: Row, { name }: Column): readonly string[] {
  return [valueAt(row, [name])].flat().filter((id) => typeof id === 'string');
}

/** Returns the filter for records whose column has one of the IDs. */
export function withIds(column: Column, ids: readonly string[]): Filter {
  const { name, isCaseInsensitive: ignoreCase = false, ignoresAccents: ignoreAccents } = column;
  const on = { path: [name], ignoreCase, ...(ignoreAccents && { ignoreAccents }) };
  if (column.type.kind !== 'list') return { kind: 'in', ...on, values: ids };
  return { kind: 'or', filters: ids.map((value) => ({ kind: 'has', ...on, value })) };
}

/** Returns the relations that a filter tests on its own model. */
export function relationsIn(filter: Filter): readonly RelatedFilter[] {
  if (filter.kind === 'related') return [filter];
  if (filter.kind === 'not') return relationsIn(filter.filter);
  return filter.kind === 'and' || filter.kind === 'or' ? filter.filters.flatMap(relationsIn) : [];
}

export function replaceRelations(filter: Filter, by: ReadonlyMap<Filter, Filter>): Filter {
  if (filter.kind !== 'and' && filter.kind !== 'or') return by.get(filter) ?? filter;
  return { kind: filter.kind, filters: filter.filters.map((one) => replaceRelations(one, by)) };
}

/**
 * Returns the relations to read first and replace with their IDs. That pays if the query has no fixed field of its own,
 * an index finds the related records, and another finds the query's records by their IDs.
 */
export function leadingRelations(
  models: Models,
  model: Model,
  filter: Filter,
): readonly RelatedFilter[] {
  const relations = relationsIn(filter);
  if (relations.length === 0 || narrowingOf(model, filter) >= 1) return [];
  const examples = new Map<RelatedFilter, Filter>();
  for (const related of relations) {
    const { target, own, theirs } = joinOf(models, model, related);
    // IDs are compared exactly.
    if (own.isCaseInsensitive ?? theirs.isCaseInsensitive) continue;
    const isNarrow =
      narrowingOf(target, related.filter, 0) > 0 ||
      leadingRelations(models, target, related.filter).length > 0;
    if (isNarrow) examples.set(related, withIds(own, ['id']));
  }
  const narrows = (): boolean => narrowingOf(model, replaceRelations(filter, examples)) >= 1;
  if (!narrows()) return [];
  for (const [related, example] of [...examples].reverse()) {
    examples.delete(related);
    if (!narrows()) examples.set(related, example);
  }
  return [...examples.keys()];
}

function narrowingOf(model: Model, filter: Filter, wordRank?: number): number {
  return planQuery(model, { filter, order: [] }, { order: 'ignored', wordRank }).narrowing;
}
