import { badInput } from '../../../../base/errors.ts';
import type { Conditions } from '../../../../replication/indexing/selection.ts';
import type { Field, Model, ModelIndex } from '../../../../data/models/model.ts';
import type { Filter, Query, Scalar } from '../../../../data/queries/query.ts';
import { allOf, onField } from './arguments.ts';
import { convert } from '../../../../base/json/conversions.ts';
import { conversionOf } from '../../../../data/models/stored-forms.ts';

/** Returns the query with the same results, in the same order, as these conditions on an index. */
export function indexQuery(model: Model, index: ModelIndex, conditions: Conditions): Query {
  const values = (conditions.equal ?? []).map((text) => JSON.parse(text) as Scalar | null);
  const fields = index.fields.flatMap((name) =>
    model.shape.fields.filter((field) => field.name === name),
  );
  // A filter cannot sort by a list's elements, or require that one element meets both bounds.
  const list = fields.find(({ type }, at) => type.kind === 'list' && (values[at] ?? null) === null);
  if (list)
    throw badInput(
      `Argument "${list.name}" needs one value, because it is a list and the field also filters, sorts, skips or counts. Pass a value, or use "${model.names.many}" with "where".`,
      list.name,
    );
  const fixed = fields
    .slice(0, values.length)
    .map((field, at) => equalTo(field, toOperand(field, values[at] ?? null)));
  const free = fields.slice(values.length);
  return {
    model: model.name,
    filter: allOf([...fixed, ...(free[0] ? boundsOn(free[0], conditions) : [])]),
    order: free.map((field) => ({ ...onField(field), direction: 'ASC' })),
  };
}

/** A subscription's arguments can be from before a change of the field's type. */
function toOperand<Value>({ type }: Field, value: Value): Value {
  return convert(conversionOf(type), value) as Value;
}

function equalTo(field: Field, value: Scalar | null): Filter {
  const on = onField(field);
  if (value === null) return { kind: 'isNull', path: on.path };
  return field.type.kind === 'list'
    ? { kind: 'has', ...on, value }
    : { kind: 'in', ...on, values: [value] };
}

function boundsOn(field: Field, { from, to, prefix }: Conditions): readonly Filter[] {
  const on = onField(field);
  const bound = (kind: 'gte' | 'lt', text: string): Filter => ({
    kind,
    ...on,
    value: toOperand(field, JSON.parse(text) as string | number),
  });
  const filters: Filter[] = [];
  // `false` only excludes missing values, which every bound of a filter does.
  if (from !== undefined && from !== 'false') filters.push(bound('gte', from));
  if (to !== undefined) filters.push(bound('lt', to));
  if (prefix !== undefined) filters.push({ kind: 'startsWith', ...on, value: prefix });
  return filters;
}
