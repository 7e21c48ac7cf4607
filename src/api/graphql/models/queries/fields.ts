import { isDecimalType } from '../../../../data/models/exact-scalars.ts';
import { namedTypeOf } from '../../../../data/models/field-types.ts';
import type { Field, FieldType, Model, Relation } from '../../../../data/models/model.ts';
import { freeName } from '../../../../data/models/names.ts';
import { memoize } from '../../../../base/runtime/memoize.ts';
import { apiShapeOf, memberName } from '../../../../data/models/aliases.ts';

// What a query can do with each field. The schema and the validation of arguments both follow from this file.

/** The fields of a connection that need its records. */
export const pageFields: readonly string[] = ['nodes', 'edges', 'pageInfo'];
/** The fields of a connection that cover all matches. */
export const summaryFields: readonly string[] = ['totalCount', 'aggregate', 'groups'];

const idField: Field = { name: 'id', type: { kind: 'scalar', name: 'ID' }, isRequired: true };

/** Returns a model's stored fields by their names in the API, after `id`. */
export const fieldsOf = memoize((model: Model): readonly Field[] => [
  idField,
  ...apiShapeOf(model).fields,
]);

/** Reports whether values of the type can be compared, sorted and grouped. */
export function isComparable(type: FieldType): boolean {
  return type.kind === 'enum' || (type.kind === 'scalar' && type.name !== 'JSON');
}

export function isGroupable({ type }: Field): boolean {
  return isComparable(type.kind === 'list' ? type.item : type);
}

/** Reports whether the field has a `sum` and an `avg`. */
export function isNumeric({ type }: Field): boolean {
  return type.kind === 'scalar' && (['Int', 'Float'].includes(type.name) || isDecimalType(type));
}

/** Reports whether the field has bounds in filters, and a `min` and a `max`. */
export function isOrdered({ type }: Pick<Field, 'type'>): boolean {
  return type.kind === 'scalar' && type.name !== 'JSON' && type.name !== 'Boolean';
}

const equality = ['eq', 'ne', 'in', 'notIn', 'isNull'] as const;
const bounds = ['lt', 'lte', 'gt', 'gte'] as const;
const text = ['startsWith', 'contains'] as const;

export type Operator =
  | (typeof equality | typeof bounds | typeof text)[number]
  | 'matches'
  | 'ignoreCase'
  | 'has';

/** Returns the operators of a field type. An embedded type has a nested filter instead. */
export function operatorsOf(type: FieldType): readonly Operator[] {
  if (type.kind === 'list') return isComparable(type.item) ? ['has', 'isNull'] : ['isNull'];
  if (!isComparable(type)) return ['isNull'];
  if (!isOrdered({ type })) return equality;
  const { name } = namedTypeOf(type);
  if (name === 'String') return [...equality, ...bounds, ...text, 'matches', 'ignoreCase'];
  return name === 'ID' ? [...equality, ...bounds, ...text] : [...equality, ...bounds];
}

/** Reports whether a relation leads to any number of records. Its filter then has `some` and `none`. */
export function isToMany({ shape }: Model, relation: Relation): boolean {
  if (relation.kind === 'hasMany') return true;
  return shape.fields.some(
    (field) => memberName(field) === relation.field && field.type.kind === 'list',
  );
}

/** Returns the groupable fields by their values in the model's `Field` enum. GraphQL forbids three names there. */
export const groupFieldsOf = memoize((model: Model): ReadonlyMap<string, Field> => {
  const fields = fieldsOf(model).filter(isGroupable);
  const valueOf = ({ name }: Field): string =>
    ['true', 'false', 'null'].includes(name)
      ? freeName(name, (value) => fields.some((field) => field.name === value))
      : name;
  return new Map(fields.map((field) => [valueOf(field), field]));
});
