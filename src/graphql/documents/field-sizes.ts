import {
  getNamedType,
  isInterfaceType,
  isObjectType,
  type FieldNode,
  type GraphQLSchema,
  type ValueNode,
} from 'graphql';
import type { CompiledSchema } from '../../models/model.ts';
import { transactionLimits } from '../../service/transactions/transaction-api.ts';

export interface FieldSize {
  /** The maximum number of items that the field's selection applies to. */
  readonly length: number;
  readonly surcharge: number;
  /** The name of the field's type, if the sizing knows it. */
  readonly type?: string | undefined;
}

/** Returns a number for an integer, an array for a list, and undefined if the value is unknown. */
export type ValueOf = (node: ValueNode) => unknown;

/** Sizes a field. `parent` is the name of the type on which it is selected, if known. */
export type Sizing = (field: FieldNode, parent: string | undefined, valueOf: ValueOf) => FieldSize;

/** Page size of a connection field without `first` or `last`. */
const defaultPageSize = 100;
/** Cap on list lengths. Argument validation rejects longer lists with a more specific error. */
const maxListLength = 1_000;
/**
 * The assumed length of a `@belongsTo` list. Further records are charged as they are resolved. Assuming the maximum
 * would reject ordinary queries.
 */
export const assumedListLength = 10;
/** The extra cost of fields that query every replica, however little they return. */
const surcharges: ReadonlyMap<string, number> = new Map([
  ['progress', 10],
  ['skipped', 50],
  ['verifyIndex', 1_000],
  ['repairClaims', 1_000],
]);

/** Sizes the built-in and custom fields by their names alone. */
export const genericSizing: Sizing = (field, _parent, valueOf) => ({
  length: field.selectionSet ? listLength(field, valueOf) : 1,
  surcharge: surcharges.get(field.name.value) ?? 0,
});

/** A lower bound for every schema. */
export const minimumSizing: Sizing = () => ({ length: 1, surcharge: 0 });

/** Sizes generated fields by their definitions, because a tenant may call a field `range` or `progress`. */
export function typedSizing(
  schema: GraphQLSchema,
  base: GraphQLSchema,
  compiled: CompiledSchema,
): Sizing {
  const lists = new Set(listRelationsOf(compiled).map(({ model, name }) => `${model}.${name}`));
  return (field, parent, valueOf) => {
    const name = field.name.value;
    const definition = fieldOf(schema, parent, name);
    const type = definition && getNamedType(definition.type).name;
    if (!definition || fieldOf(base, parent, name))
      return { ...genericSizing(field, parent, valueOf), type };
    const isPaged = definition.args.some((argument) => argument.name === 'first');
    let length = 1;
    if (isPaged) length = argumentLength(field, ['first', 'last'], valueOf) ?? defaultPageSize;
    else if (name === '_entities')
      length = argumentLength(field, ['representations'], valueOf) ?? 1;
    else if (lists.has(`${parent}.${name}`)) length = assumedListLength;
    return { length: clamp(length, maxListLength), surcharge: 0, type };
  };
}

/** Returns the `@belongsTo` relations whose field holds a list of IDs. */
export function listRelationsOf({ models }: CompiledSchema): { model: string; name: string }[] {
  return models.flatMap(({ name: model, relations, shape }) =>
    relations.flatMap((relation) => {
      if (relation.kind !== 'belongsTo') return [];
      const field = shape.fields.find(({ name }) => name === relation.field);
      return field?.type.kind === 'list' ? { model, name: relation.name } : [];
    }),
  );
}

function fieldOf(schema: GraphQLSchema, parent: string | undefined, name: string) {
  const type = parent === undefined ? undefined : schema.getType(parent);
  return isObjectType(type) || isInterfaceType(type) ? type.getFields()[name] : undefined;
}

/** Returns the largest count or list length among the named arguments. */
function argumentLength(
  field: FieldNode,
  names: readonly string[],
  valueOf: ValueOf,
): number | undefined {
  const lengths = (field.arguments ?? []).flatMap(({ name, value }) => {
    if (!names.includes(name.value)) return [];
    const given = valueOf(value);
    return asCount(given) ?? asLength(given) ?? [];
  });
  return lengths.length > 0 ? Math.max(...lengths) : undefined;
}

function listLength(field: FieldNode, valueOf: ValueOf): number {
  if (field.name.value === 'transact') return transactionLength(field, valueOf);
  let length = ['range', 'find', 'conflicts', 'skippedKeys'].includes(field.name.value)
    ? defaultPageSize
    : 1;
  for (const { name, value } of field.arguments ?? []) {
    if (name.value === 'first' || name.value === 'last') length = asCount(valueOf(value)) ?? length;
    if (name.value === 'keys' || name.value === 'items')
      length = asLength(valueOf(value)) ?? length;
  }
  return clamp(length, maxListLength);
}

/** Counts each check and each write. GraphQL coerces a single item to a list of one. */
function transactionLength(field: FieldNode, valueOf: ValueOf): number {
  let length = 0;
  for (const { name, value } of field.arguments ?? [])
    if (name.value === 'checks' || name.value === 'writes') length += asLength(valueOf(value)) ?? 1;
  return clamp(length, transactionLimits.keys);
}

function clamp(length: number, max: number): number {
  return Math.min(max, Math.max(1, length));
}

export function asCount(value: unknown): number | undefined {
  return typeof value === 'number' ? value : undefined;
}

export function asLength(value: unknown): number | undefined {
  return Array.isArray(value) ? value.length : undefined;
}
