import { canonicalStringify } from '@apollo/client/utilities';
import { createMatcher, type Conditions, type IndexValue } from '../../sync/index-order.ts';
import type { ListState } from '../../sync/list-state.ts';
import type { ListSpec as EngineListSpec, Locate, Selection } from '../../sync/list-spec.ts';
import {
  listFieldOf,
  membersOf,
  namedTypeOf,
  type Catalog,
  type Field,
  type Model,
  type ModelIndex,
  type Relation,
  type Values,
} from './catalog.ts';
import { coerce } from './values.ts';

export interface ListSelection extends Selection<Values> {
  readonly model: Model;
  readonly index: ModelIndex | undefined;
  /** The root field and its arguments, without those of the page. A relation has those of its index query. */
  readonly field: string;
  readonly filter: Values;
}

/** A list field with its arguments. Its key is the list's cache ID. */
export interface ListSpec extends EngineListSpec<Values> {
  readonly selection: ListSelection;
  readonly args: Values;
}

export type ModelList = ListState<Values>;

export function specOf(list: ModelList): ListSpec {
  return list.spec as ListSpec;
}

const defaultPageSize = 100;

export function listSpecOf(model: Model, index: ModelIndex | undefined, args: Values): ListSpec {
  const selection = selectionOf(model, index, args);
  const isBackward = typeof args['last'] === 'number';
  const pageSize = (args['last'] ?? args['first'] ?? defaultPageSize) as number;
  const cursors = [args['after'] ?? undefined, args['before'] ?? undefined];
  const [origin, limit] = (isBackward ? cursors.reverse() : cursors) as (string | undefined)[];
  const page = JSON.stringify([pageSize, isBackward, origin, limit, args['consistency']]);
  const key = `QuorateList:${selection.key}${page}`;
  return { key, selection, args, pageSize, isWindow: true, isBackward, origin, limit };
}

/** Returns the list that a `@hasMany` field of the record `id` stands for. */
export function relatedListOf(
  catalog: Catalog,
  relation: Extract<Relation, { kind: 'hasMany' }>,
  id: unknown,
  args: Values,
): ListSpec | undefined {
  const model = catalog.model(relation.model);
  const index = model?.indexes.find(({ name }) => name === relation.index);
  const parentField = index?.fields[0];
  if (!model || parentField === undefined) return undefined;
  return listSpecOf(model, index, { ...args, [parentField]: id });
}

function selectionOf(model: Model, index: ModelIndex | undefined, args: Values): ListSelection {
  const names = index?.fields ?? ['prefix'];
  const given = names.filter((name) => args[name] !== undefined);
  const filter = Object.fromEntries(given.map((name) => [name, args[name]]));
  const field = listFieldOf(model, index);
  return {
    key: `${field}${canonicalStringify([names, filter])}`,
    collection: model.name,
    isIndex: index !== undefined,
    createLocator: () => createLocator(model, index, filter),
    model,
    index,
    field,
    filter,
  };
}

/** Returns the GraphQL type of each argument in a selection's filter. */
export function filterTypesOf({ model, index }: ListSelection): Readonly<Record<string, string>> {
  if (!index) return { prefix: 'String' };
  return Object.fromEntries(
    argumentsOf(model, index).map(({ name, type, isRange }) => [
      name,
      isRange ? `${type.name}Range` : type.name,
    ]),
  );
}

const rangeScalars = ['String', 'Int', 'Float', 'DateTime'];

function argumentsOf({ shape }: Model, { fields }: ModelIndex) {
  return fields.map((name, position) => {
    const field: Field | undefined = shape.fields.find((other) => other.name === name);
    const type = namedTypeOf(field?.type ?? { kind: 'scalar', name: 'ID' });
    const isLast = position > 0 && position === fields.length - 1;
    const pointer = field?.type.kind === 'list' ? `/${name}/*` : `/${name}`;
    return { name, type, pointer, isRange: isLast && rangeScalars.includes(type.name) };
  });
}

function createLocator(
  model: Model,
  index: ModelIndex | undefined,
  filter: Values,
): Locate<Values> {
  if (!index) {
    const prefix = (filter['prefix'] ?? '') as string;
    return ({ id }) =>
      (id as string).startsWith(prefix) ? { term: '', key: id as string } : undefined;
  }
  const pointers = argumentsOf(model, index).map(({ pointer }) => pointer);
  const match = createMatcher(pointers, conditionsOf(model, index, filter));
  return (record) => match(record['id'] as string, [record]);
}

function conditionsOf(model: Model, index: ModelIndex, filter: Values): Conditions {
  const equal: IndexValue[] = [];
  for (const { name, type, isRange } of argumentsOf(model, index)) {
    const valueOf = (input: unknown) => coerce(model, type, input) as IndexValue;
    if (filter[name] === undefined) break;
    if (isRange) return withRange(equal, membersOf(filter[name]), valueOf);
    equal.push(valueOf(filter[name]));
  }
  return { equal };
}

function withRange(
  equal: readonly IndexValue[],
  { eq, from, to, prefix }: Values,
  valueOf: (input: unknown) => IndexValue,
): Conditions {
  if (eq !== undefined) return { equal: [...equal, valueOf(eq)] };
  if (typeof prefix === 'string') return { equal, prefix };
  const [lower, upper] = [valueOf(from), valueOf(to)];
  if (upper === null) return lower === null ? { equal } : { equal, from: lower };
  // `false` is the lowest value after null. As on a gateway, a record without a value is not before anything.
  return { equal, from: lower ?? false, to: upper };
}
