import { canonicalStringify } from '@apollo/client/utilities';
import { createMatcher, type Conditions, type IndexValue } from '../../sync/index-order.ts';
import type { ListState } from '../../sync/list-state.ts';
import type { ListSpec as EngineListSpec, Locate, Selection } from '../../sync/list-spec.ts';
import {
  listFieldOf,
  membersOf,
  nameBeside,
  namedTypeOf,
  type ModelCatalog,
  type Model,
  type ModelIndex,
  type Relation,
  type RootField,
  type Values,
} from './catalog.ts';
import { comparableOf, compileFilter, compileOrder, fieldOf } from './filter.ts';
import { coerce } from './values.ts';

export interface ListSelection extends Selection<Values> {
  readonly model: Model;
  readonly index: ModelIndex | undefined;
  /** The root field and the arguments that its subscription shares. A relation has those of its index query. */
  readonly field: string;
  readonly filter: Values;
  /** The member of `filter` that is not an argument of the index. */
  readonly where: Values | undefined;
  readonly orderBy: unknown;
  /** Equal for the same records in the same order. */
  readonly orderedKey: string;
  /** The model, and those of the relations that `where` names. */
  readonly models: readonly string[];
}

/** A list field with its arguments. Its key is the list's cache ID. */
export interface ListSpec extends EngineListSpec<Values> {
  readonly selection: ListSelection;
  readonly args: Values;
  /** Set if the list stands for a unique lookup, which shows its first row. */
  readonly isLookup?: true;
}

export type ModelList = ListState<Values>;

export function specOf(list: ModelList): ListSpec {
  return list.spec as ListSpec;
}

const defaultPageSize = 100;

/** Replaces the index arguments that are aliases. */
function byCurrentNames(model: Model, index: ModelIndex | undefined, args: Values): Values {
  const aliases = model.shape.fields.filter(
    ({ aliasOf }) => aliasOf && index?.fields.includes(aliasOf),
  );
  if (aliases.length === 0) return args;
  const current = (name: string) => aliases.find((alias) => alias.name === name)?.aliasOf ?? name;
  const given = Object.entries(args).filter(([, value]) => value !== undefined);
  return Object.fromEntries(given.map(([name, value]) => [current(name), value]));
}

export function listSpecOf(model: Model, index: ModelIndex | undefined, given: Values): ListSpec {
  const args = byCurrentNames(model, index, given);
  const selection = selectionOf(model, index, args);
  const isBackward = typeof args['last'] === 'number';
  const pageSize = (args['last'] ?? args['first'] ?? defaultPageSize) as number;
  const cursors = [args['after'] ?? undefined, args['before'] ?? undefined];
  const [origin, limit] = (isBackward ? cursors.reverse() : cursors) as (string | undefined)[];
  const offset = queryArgument(index, args, 'offset') as number | undefined;
  const page = JSON.stringify([pageSize, isBackward, origin, limit, args['consistency']]);
  const key = `QuorateList:${selection.orderedKey}${page}${offset ?? ''}`;
  const dependsOn = offset || selection.readsRelations ? selection.models : undefined;
  const paging = { pageSize, isWindow: true, isBackward, origin, limit, offset };
  return { key, selection, args, ...paging, dependsOn };
}

/** Returns the list that a root field stands for, if any. A gateway refuses a lookup that lacks an argument. */
export function rootListOf({ kind, model, index }: RootField, given: Values): ListSpec | undefined {
  const args = byCurrentNames(model, index, given);
  if (kind === 'list') return listSpecOf(model, index, args);
  if (kind !== 'lookup' || !index) return undefined;
  if (index.fields.some((name) => (args[name] ?? null) === null)) return undefined;
  const equal = argumentsOf(model, index).map(({ name, isRange }): [string, unknown] => [
    name,
    isRange ? { eq: args[name] } : args[name],
  ]);
  const { consistency } = args;
  const spec = listSpecOf(model, index, { first: 1, consistency, ...Object.fromEntries(equal) });
  return lookupSpecOf(spec);
}

/** A lookup has no cursors, so it must not serve the index query for the same record. */
export function lookupSpecOf(spec: ListSpec): ListSpec {
  return { ...spec, key: `${spec.key}lookup`, isLookup: true };
}

/** Returns the list that holds a selection's count, aggregates and groups. All of its pages and orders share it. */
export function summarySpecOf({ selection, args }: ListSpec): ListSpec {
  return {
    key: `QuorateSummary:${selection.key}${JSON.stringify([args['consistency']])}`,
    selection,
    args,
    pageSize: 0,
    isWindow: true,
    isBackward: false,
    origin: undefined,
    limit: undefined,
    isSummary: true,
    dependsOn: selection.models,
  };
}

/** Returns whether a list uses anything that earlier releases and gateways lack. */
export function isQuery({ selection, offset, isSummary, isLookup }: ListSpec): boolean {
  return (selection.where ?? selection.orderBy ?? offset ?? isSummary ?? isLookup) !== undefined;
}

const queryArguments = ['where', 'orderBy', 'offset'] as const;
type QueryArgument = (typeof queryArguments)[number];

/** Returns the name that an argument has in a root field. The index's own fields come first. */
export function argumentName(index: ModelIndex | undefined, name: QueryArgument): string {
  return nameBeside(index?.fields ?? [], name);
}

function queryArgument(index: ModelIndex | undefined, args: Values, name: QueryArgument): unknown {
  return args[argumentName(index, name)] ?? undefined;
}

/** Returns the list that a `@hasMany` field of the record `id` stands for. */
export function relatedListOf(
  catalog: ModelCatalog,
  relation: Extract<Relation, { kind: 'hasMany' }>,
  id: unknown,
  args: Values,
): ListSpec | undefined {
  const model = catalog.model(relation.model);
  const index = model?.indexes.find(({ name }) => name === relation.index);
  const parentField = index?.fields[0];
  if (!model || !index || parentField === undefined) return undefined;
  // The relation has no argument for the parent's field, so that field's name causes no argument to be renamed.
  const renamed = queryArguments.map((name): [string, unknown] => [
    argumentName(index, name),
    args[nameBeside(index.fields.slice(1), name)],
  ]);
  return listSpecOf(model, index, { ...args, ...Object.fromEntries(renamed), [parentField]: id });
}

export function selectionOf(
  model: Model,
  index: ModelIndex | undefined,
  args: Values,
): ListSelection {
  const names = index?.fields ?? ['prefix'];
  const given = names.filter((name) => args[name] !== undefined);
  const where = queryArgument(index, args, 'where') as Values | undefined;
  const filter = {
    ...Object.fromEntries(given.map((name) => [name, args[name]])),
    ...(where && { [argumentName(index, 'where')]: where }),
  };
  const orderBy = queryArgument(index, args, 'orderBy');
  const field = listFieldOf(model, index);
  const key = field + keyOf(model, [names, filter]);
  const { matches, related } = compileFilter(model, where);
  const order = compileOrder(model, orderBy);
  return {
    key,
    orderedKey: orderBy === undefined ? key : key + keyOf(model, orderBy),
    collection: model.name,
    isIndex: index !== undefined || where !== undefined,
    readsRelations: related.length > 0,
    createLocator() {
      const locate = createLocator(model, index, filter);
      return (record) => {
        const isMatch = matches(record);
        const inIndex = isMatch === false ? undefined : locate(record);
        const position = inIndex && order ? order.locate(record) : inIndex;
        return position && !isMatch ? { ...position, isTentative: true } : position;
      };
    },
    compare: order?.compare,
    model,
    index,
    field,
    filter,
    where,
    orderBy,
    models: [model.name, ...related],
  };
}

/** Includes how the named fields compare. If a push changes that, the same arguments select another list. */
function keyOf({ shape }: Model, args: unknown): string {
  const text = canonicalStringify(args);
  const comparisons = [shape.fields, ...Object.values(shape.objects)]
    .flat()
    .filter(({ name }) => text.includes(`"${name}"`))
    .map(({ name, type, isCaseInsensitive, ignoresAccents }) =>
      [
        name,
        namedTypeOf(type).name,
        isCaseInsensitive,
        ignoresAccents,
        ...Object.keys(namedTypeOf(type).storedValues ?? {}),
      ].join(),
    );
  return text + comparisons.sort().join();
}

const rangeScalars = ['String', 'Int', 'Float', 'DateTime', 'Date', 'Decimal', 'BigInt'];

function argumentsOf(model: Model, { fields }: ModelIndex) {
  return fields.map((name, position) => {
    const field = fieldOf(model, name);
    const type = namedTypeOf(field?.type ?? { kind: 'scalar', name: 'ID' });
    const isLast = position > 0 && position === fields.length - 1;
    const pointer = field?.type.kind === 'list' ? `/${name}/*` : `/${name}`;
    const isRange = isLast && type.kind === 'scalar' && rangeScalars.includes(type.name);
    const termOf = comparableOf(field);
    return { name, type, pointer, isRange, termOf };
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
  const fields = argumentsOf(model, index);
  const pointers = fields.map(({ pointer }) => pointer);
  const match = createMatcher(pointers, conditionsOf(model, index, filter));
  return (record) => {
    const terms = fields.map(({ name, termOf }) => {
      const value = record[name];
      return [name, Array.isArray(value) ? value.map(termOf) : termOf(value)];
    });
    return match(record['id'] as string, [Object.fromEntries(terms)]);
  };
}

function conditionsOf(model: Model, index: ModelIndex, filter: Values): Conditions {
  const equal: IndexValue[] = [];
  for (const { name, type, isRange, termOf } of argumentsOf(model, index)) {
    const valueOf = (input: unknown) => termOf(coerce(model, type, input));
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
  if (typeof prefix === 'string') return { equal, prefix: valueOf(prefix) as string };
  const [lower, upper] = [valueOf(from), valueOf(to)];
  if (upper === null) return lower === null ? { equal } : { equal, from: lower };
  // `false` is the lowest value after null. As on a gateway, a record without a value is not before anything.
  return { equal, from: lower ?? false, to: upper };
}
