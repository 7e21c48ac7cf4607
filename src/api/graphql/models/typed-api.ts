import {
  getDirectiveValues,
  GraphQLDeprecatedDirective,
  isTypeDefinitionNode,
  Kind,
  parse,
  type DefinitionNode,
  type DocumentNode,
  type FieldDefinitionNode,
  type GraphQLSchema,
} from 'graphql';
import { hasStalenessField, indexArguments } from '../../../data/models/index-arguments.ts';
import type { CompiledSchema, Model, ModelIndex } from '../../../data/models/model.ts';
import { freeName, indexFields, lookupName, nameBeside } from '../../../data/models/names.ts';
import { rootFields, typeNameOf, typesOf } from '../../../data/models/names.ts';
import { maxStaleness, readArguments } from '../../compiler/api/arguments.ts';
import { andAliases, member, type Member } from '../../compiler/api/sdl.ts';
import { QueryTypes } from './queries/query-types.ts';
import { fieldNode, inputValueNode } from './queries/syntax-nodes.ts';
import {
  aliasDeprecation,
  apiShapeOf,
  indexApiName,
  withAliases,
} from '../../../data/models/aliases.ts';
import { writeNamesOf, type WriteNames } from './writes/write-names.ts';
import {
  batchTypes,
  errorTypes,
  upsertInput,
  withTypeName,
  writeFields,
} from './writes/write-types.ts';

/** The query that reads one record by a unique index. */
export interface Lookup {
  readonly name: string;
  readonly model: Model;
  readonly index: ModelIndex;
}

/** A field that takes a filter. */
export interface Filtered {
  readonly model: Model;
  /** The arguments that are fields of an index. The query API's arguments give way to them. */
  readonly indexed: readonly { readonly name: string }[];
}

export interface TypedApi {
  /** Extends the base schema. */
  readonly document: DocumentNode;
  /** The names of the types that are the same for every tenant. */
  readonly common: ReadonlySet<string>;
  readonly lookups: readonly Lookup[];
  readonly writes: ReadonlyMap<Model, WriteNames>;
}

/**
 * Returns a tenant's whole API: the stored `typeDefs`, with filters, orders, summaries, lookups, upserts and batches.
 * These are derived here and never stored. So a schema that was pushed before they existed has them, and a gateway that
 * cannot resolve them does not offer them. Without `base`, the result may use a name that the operator has taken.
 */
export function typedApi(compiled: CompiledSchema, base?: GraphQLSchema): TypedApi {
  const { models, typeDefs } = withAliases(compiled);
  const stored = parse(typeDefs, { noLocation: true });
  const declared = new Map(
    stored.definitions.filter(isTypeDefinitionNode).map((node) => [node.name.value, node]),
  );
  const isTaken = (name: string) => declared.has(name) || base?.getType(name) !== undefined;
  const types = new QueryTypes(
    new Map(models.map((model) => [model.name, asType(model)])),
    isTaken,
  );
  const filtered = filteredFields(models);
  const lookups = lookupsOf(models, base);
  const writes = writeNamesOf({ models }, base);
  const mutations = () =>
    [...writes].flatMap(([model, names]) => writeFields(model, names, types.filter(asType(model))));
  const added = new Map([
    ['Query', lookups.map(lookupField)],
    ...models.map((one) => [typesOf(one).connection, types.summaryFields(asType(one))] as const),
  ]);
  const extend = (node: DefinitionNode): DefinitionNode => {
    if (node.kind !== Kind.OBJECT_TYPE_DEFINITION && node.kind !== Kind.OBJECT_TYPE_EXTENSION)
      return node;
    const type = node.name.value;
    const own = (node.fields ?? []).map((field): FieldDefinitionNode => {
      if (type === '_Service') return { ...field, arguments: [inputValueNode(prefixed)] };
      const list = filtered.get(`${type}.${field.name.value}`);
      if (!list) return field;
      const args = queryArguments(list, types, type === 'Subscription').map(inputValueNode);
      return { ...field, arguments: [...(field.arguments ?? []), ...args] };
    });
    // The order in which filters are first used decides some names, so the queries must come first.
    const more = type === 'Mutation' ? mutations() : (added.get(type) ?? []);
    return { ...node, fields: [...own, ...more.map(fieldNode)] };
  };
  const error = freeName('_RecordError', isTaken);
  const writeTypes = [...writes].flatMap(([model, names]) => {
    const creation = declared.get(typesOf(model).createInput);
    if (creation?.kind !== Kind.INPUT_OBJECT_TYPE_DEFINITION)
      throw new Error(`the model ${model.name} has no create input`);
    return [upsertInput(model, names, creation), ...batchTypes(model, names, error)];
  });
  if (models.length > 0)
    writeTypes.push(...errorTypes(error, freeName('_RecordErrorField', isTaken)));
  const definitions = stored.definitions
    .map(extend)
    .concat(types.definitions, writeTypes)
    .map(withVisibleField);
  return { document: { ...stored, definitions }, common: types.common, lookups, writes };
}

/**
 * The usual introspection query omits deprecated input fields, and tools reject a schema with an empty input. If all
 * fields of an input are deprecated, their descriptions therefore say so instead.
 */
function withVisibleField(node: DefinitionNode): DefinitionNode {
  if (node.kind !== Kind.INPUT_OBJECT_TYPE_DEFINITION) return node;
  const fields = [];
  for (const field of node.fields ?? []) {
    const deprecation = getDirectiveValues(GraphQLDeprecatedDirective, field);
    if (!deprecation) return node;
    const value = `${field.description?.value} Deprecated: ${String(deprecation['reason'])}`;
    fields.push({ ...field, directives: [], description: { kind: Kind.STRING, value } as const });
  }
  return { ...node, fields };
}

const prefixed = member(
  'prefixed',
  'Boolean',
  'Whether shared inputs have names such as `QuorateStringFilter`. Default: true, unless the tenant had a schema before this argument existed.',
);

/** The query API's types deal in no keyspaces, so they know a model by the name of its type. */
function asType(model: Model): Model {
  return { ...model, name: typeNameOf(model), shape: apiShapeOf(model) };
}

/** Returns the fields that take a filter, by names such as `Query.tasks`. */
export function filteredFields(models: readonly Model[]): ReadonlyMap<string, Filtered> {
  const fields = new Map<string, Filtered>();
  const addRoots = (query: string, subscription: string, filtered: Filtered): void =>
    void fields.set(`Query.${query}`, filtered).set(`Subscription.${subscription}`, filtered);
  for (const model of models) {
    const { list, listChanged } = rootFields(model);
    addRoots(list, listChanged, { model, indexed: [] });
    for (const index of model.indexes) {
      const { find, changed } = indexFields(model, indexApiName(index));
      addRoots(find, changed, { model, indexed: indexArguments(model, index) });
    }
    for (const relation of model.relations) {
      if (relation.kind !== 'hasMany') continue;
      const target = models.findLast(({ name }) => name === relation.model);
      const index = target?.indexes.find(({ name }) => name === relation.index);
      if (!target || !index) throw new Error(`the relation ${relation.name} has no index`);
      const indexed = indexArguments(target, index).slice(1);
      fields.set(`${typeNameOf(model)}.${relation.name}`, { model: target, indexed });
    }
  }
  return fields;
}

function queryArguments(
  { model, indexed }: Filtered,
  types: QueryTypes,
  isSubscription: boolean,
): readonly Member[] {
  const argument = (name: string, type: string, description: string): Member =>
    member(nameBeside(indexed, name), type, description);
  const where = argument(
    'where',
    types.filter(asType(model)),
    'Includes only the records that match.',
  );
  if (isSubscription) return [where];
  return [
    where,
    argument(
      'orderBy',
      `[${types.order(asType(model))}!]`,
      'The fields to sort by. Ties sort by ID.',
    ),
    argument('offset', 'Int', 'The number of matches to skip. A cursor is cheaper.'),
  ];
}

function lookupsOf(models: readonly Model[], base: GraphQLSchema | undefined): readonly Lookup[] {
  const taken = new Set([
    ...Object.keys(base?.getQueryType()?.getFields() ?? {}),
    ...models.flatMap((model) => [
      model.names.one,
      model.names.many,
      ...model.indexes.map((index) => indexFields(model, indexApiName(index)).find),
    ]),
  ]);
  return models.flatMap((model) =>
    model.indexes
      .filter(({ isUnique }) => isUnique)
      .map((index) => {
        const name = freeName(lookupName(model, indexApiName(index)), (one) => taken.has(one));
        taken.add(name);
        return { name, model, index };
      }),
  );
}

function lookupField({ name, model, index }: Lookup): Member {
  const values = indexArguments(model, index).flatMap(({ name: field, aliases, type }) =>
    andAliases(
      member(field, aliases.length > 0 ? type.name : `${type.name}!`, 'The value to look up.'),
      aliases,
    ),
  );
  const options = readArguments.map((argument) => withTypeName(model, argument));
  return {
    name,
    type: typeNameOf(model),
    deprecation: aliasDeprecation(model) ?? aliasDeprecation(index),
    description: `Reads the ${typeNameOf(model)} record with these unique values. Returns null if there is none.`,
    args: [...values, ...(hasStalenessField(model, index) ? [] : [maxStaleness]), ...options],
  };
}
