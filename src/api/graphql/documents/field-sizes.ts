import {
  getNamedType,
  isInterfaceType,
  isObjectType,
  type FieldNode,
  type GraphQLSchema,
  type ValueNode,
} from 'graphql';
import type { CompiledSchema } from '../../../data/models/model.ts';
import { nameBeside, typeNameOf, typesOf } from '../../../data/models/names.ts';
import { transactionLimits } from '../../../data/service/transactions/transaction-api.ts';
import {
  checkFilterSize,
  countRelations,
  type RelationCount,
} from '../models/queries/filter-size.ts';
import { customExtension } from '../field-rules.ts';
import { isToMany, pageFields, summaryFields } from '../models/queries/fields.ts';
import { filteredFields, type Filtered } from '../models/typed-api.ts';
import { batchFieldsOf } from '../models/writes/write-names.ts';

export interface FieldSize {
  /** The maximum number of items that the field's selection applies to. */
  readonly length: number;
  readonly surcharge: number;
  /** The name of the field's type, if the sizing knows it. */
  readonly type?: string | undefined;
  /** The levels of relations in the field's filter. */
  readonly filterDepth?: number;
  /** Set for a field of a connection that needs the page, or that occurs once whatever the page's size. */
  readonly part?: 'page' | 'summary' | undefined;
  /** Set if the field itself is paid for by its parent, or by the one charge for each record of its page. */
  readonly includedIn?: 'parent' | 'record' | undefined;
}

/**
 * Returns the value of a literal or a variable, which may have any type, or undefined if it is unknown. Variables
 * inside a literal are looked up only if `isDeep`, because the size then depends on them.
 */
export type ValueOf = (node: ValueNode, isDeep?: boolean) => unknown;

/** Sizes a field. `parent` is the name of the type on which it is selected, if known. */
export type Sizing = (field: FieldNode, parent: string | undefined, valueOf: ValueOf) => FieldSize;

/** Page size of a connection field without `first` or `last`. */
const defaultPageSize = 100;
/** Cap on list lengths. Argument validation rejects longer lists with a more specific error. */
const maxListLength = 1_000;
/**
 * The assumed length of `groups` without `first`, and of a `@belongsTo` list. Further items are charged as they are
 * resolved. Assuming the maximum would reject ordinary queries.
 */
export const assumedListLength = 10;
/** The same for a page of a `@hasMany`, whatever its size. */
export const assumedPageLength = 1;
/** The extra cost of each relation in a filter. The records that it reads count toward `limits.scannedRecords`. */
const relationSurcharge = 1;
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

/** Counts each field once. It bounds how far fragments expand, also in fields that a typed record includes. */
export const minimumSizing: Sizing = () => ({ length: 1, surcharge: 0 });

/**
 * Sizes generated fields by their definitions, because a tenant may call a field `range` or `progress`. The sizing throws
 * for a filter that is too large, so that no field of its operation runs.
 */
export function typedSizing(
  schema: GraphQLSchema,
  base: GraphQLSchema,
  compiled: CompiledSchema,
): Sizing {
  const lists = new Set(unpagedListsOf(compiled).map(({ type, name }) => `${type}.${name}`));
  const pages = new Set(nestedPagesOf(compiled).map(({ type, name }) => `${type}.${name}`));
  const models = new Map(compiled.models.map((model) => [model.name, model]));
  const connections = new Set<string>(compiled.models.map((model) => typesOf(model).connection));
  const [someConnection] = connections;
  const pageInfo = getNamedType(fieldOf(schema, someConnection, 'pageInfo')?.type)?.name ?? '';
  const filtered = new Map(filteredFields(compiled.models));
  for (const [name, model] of batchFieldsOf(compiled, base))
    filtered.set(`Mutation.${name}`, { model, indexed: [] });
  const relationsIn = (field: FieldNode, list: Filtered, valueOf: ValueOf): RelationCount => {
    const argument = nameBeside(list.indexed, 'where');
    const node = field.arguments?.find(({ name }) => name.value === argument);
    const where = node && valueOf(node.value, true);
    checkFilterSize(where, argument);
    return countRelations(list.model, where, models);
  };
  const lengthOf = (field: FieldNode, path: string, isPaged: boolean, valueOf: ValueOf): number => {
    if (pages.has(path)) return assumedPageLength;
    if (lists.has(path)) return argumentLength(field, ['first'], valueOf) ?? assumedListLength;
    if (isPaged) return argumentLength(field, ['first', 'last'], valueOf) ?? defaultPageSize;
    // The matches of a batch's `where` are charged once they are known.
    if (path.startsWith('Mutation.')) return argumentLength(field, ['inputs', 'ids'], valueOf) ?? 1;
    if (field.name.value !== '_entities') return 1;
    return argumentLength(field, ['representations'], valueOf) ?? 1;
  };
  return (field, parent, valueOf) => {
    const name = field.name.value;
    if (name === '__typename' || parent === pageInfo)
      return { length: 1, surcharge: 0, includedIn: unlessAliased(field, 'parent') };
    const definition = fieldOf(schema, parent, name);
    const type = definition && getNamedType(definition.type).name;
    if (!definition || definition.extensions[customExtension] || fieldOf(base, parent, name))
      return { ...genericSizing(field, parent, valueOf), type };
    const isPaged = definition.args.some((argument) => argument.name === 'first');
    const length = clamp(lengthOf(field, `${parent}.${name}`, isPaged, valueOf), maxListLength);
    if (connections.has(parent ?? ''))
      return { length, surcharge: 0, type, ...inConnection(field) };
    // Every generated field that reads from the store has arguments.
    if (definition.args.length === 0 && parent !== 'Query')
      return { length, surcharge: 0, type, includedIn: unlessAliased(field, 'parent') };
    const list = filtered.get(`${parent}.${name}`);
    const { count = 0, depth = 0 } = list ? relationsIn(field, list, valueOf) : {};
    return { length, surcharge: count * relationSurcharge, type, filterDepth: depth };
  };
}

function inConnection(field: FieldNode): Pick<FieldSize, 'part' | 'includedIn'> {
  const name = field.name.value;
  if (summaryFields.includes(name)) return { part: 'summary' };
  if (!pageFields.includes(name)) return { includedIn: unlessAliased(field, 'parent') };
  return { part: 'page', includedIn: unlessAliased(field, 'record') };
}

/** Fields of one name merge, so only an alias can repeat a value in the response. */
function unlessAliased({ alias }: FieldNode, payer: FieldSize['includedIn']): typeof payer {
  return alias ? undefined : payer;
}

/** Returns the most records that a connection with these arguments can have. */
export function pageSizeOf({ first, last }: Readonly<Record<string, unknown>>): number {
  return clamp(asCount(first) ?? asCount(last) ?? defaultPageSize, maxListLength);
}

export function nestedPagesOf({ models }: CompiledSchema): { type: string; name: string }[] {
  return models.flatMap((model) =>
    model.relations
      .filter(({ kind }) => kind === 'hasMany')
      .map(({ name }) => ({ type: typeNameOf(model), name })),
  );
}

/** Returns the lists whose length depends on stored data: `groups`, and `@belongsTo` through a list of IDs. */
export function unpagedListsOf({ models }: CompiledSchema): { type: string; name: string }[] {
  return models.flatMap((model) => [
    { type: typesOf(model).connection, name: 'groups' },
    ...model.relations
      .filter((relation) => relation.kind === 'belongsTo' && isToMany(model, relation))
      .map(({ name }) => ({ type: typeNameOf(model), name })),
  ]);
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
    return (name.value === 'ids' ? undefined : asCount(given)) ?? asLength(given) ?? [];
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
