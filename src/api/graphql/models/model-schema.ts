import {
  assertEnumType,
  assertObjectType,
  assertUnionType,
  assertScalarType,
  getNamedType,
  GraphQLEnumType,
  isObjectType,
  isTypeDefinitionNode,
  Kind,
  type DocumentNode,
  type GraphQLObjectType,
  type GraphQLSchema,
} from 'graphql';
import { StoreError } from '../../../base/errors.ts';
import { exactScalarsIn } from '../../../data/models/exact-scalars.ts';
import type { CompiledSchema, FieldType, Model } from '../../../data/models/model.ts';
import { typeNameOf, typesOf } from '../../../data/models/names.ts';
import { attachExactScalar } from '../../compiler/exact-scalars.ts';
import { markPrintable } from '../execution/printer.ts';
import { storedValuesExtension } from '../extensions/custom-values.ts';
import { attachModelPart } from '../extensions/models/attach.ts';
import { fitModelPart } from '../extensions/models/fit.ts';
import { modelPartOf } from '../extensions/models/model-part.ts';
import { requestContextOf } from '../extensions/host-context.ts';
import { ruleExtension, ruleOf, type FieldRule } from '../field-rules.ts';
import { guardModelResolver } from '../guard.ts';
import { tracedField, type Resolver } from '../traced-field.ts';
import { extendSharing } from './extend-sharing.ts';
import type { ModelRecord } from '../../query-runner/record.ts';
import { connectionResolvers, edgeResolvers } from './reads/connection.ts';
import { entitiesField } from './reads/entities.ts';
import { lookupField, queryFields } from './reads/queries.ts';
import {
  renamedFieldResolvers,
  metaResolvers,
  storedFieldResolvers,
  type FieldResolvers,
} from './reads/record-fields.ts';
import { relationResolvers } from './reads/relations.ts';
import { printSubgraph } from './reads/subgraph-sdl.ts';
import {
  changedResolvers,
  eventTypeResolver,
  leftResolvers,
  subscriptionFields,
} from './reads/subscriptions.ts';
import type { RootField } from './root-field.ts';
import { typedApi } from './typed-api.ts';
import { mutationResolvers } from './writes/mutation-resolvers.ts';
import { batchResolvers, payloadResolvers, resultFields } from './writes/payload.ts';
import type { WriteNames } from './writes/write-names.ts';
import { finish, type Steps } from '../../../base/runtime/time-slices.ts';
import { withAliases } from '../../../data/models/aliases.ts';
import {
  allFieldsOf,
  storedValuesOf,
  toCurrentLeaf,
  toStoredLeaf,
} from '../../../data/models/stored-forms.ts';
import { namedTypeOf } from '../../../data/models/field-types.ts';

/**
 * Returns a tenant's schema: `base` plus the typed API, with resolvers and guards. Its built-in types, except the
 * roots, are those of `base`, so do not change them. The typed resolvers accept a `RequestContext` or a `HostContext`.
 *
 * Throws if `base` has gained one of the tenant's names since the push.
 */
export function createModelSchema(base: GraphQLSchema, stored: CompiledSchema): GraphQLSchema {
  return finish(buildModelSchema(base, stored));
}

export function* buildModelSchema(
  base: GraphQLSchema,
  stored: CompiledSchema,
): Steps<GraphQLSchema> {
  const compiled = withAliases(stored);
  if (compiled.models.length === 0) return base;
  const { document, common, lookups, writes } = typedApi(compiled, base);
  checkNames(base, document);
  yield;
  const part = modelPartOf(base);
  const fit = part && fitModelPart(part, { base, compiled, document });
  const schema = yield* extendSharing(base, fit?.document ?? document, common);
  yield;
  const models = new Map(compiled.models.map((model) => [model.name, model]));
  for (const name of exactScalarsIn(compiled.models.map(({ shape }) => shape)))
    attachExactScalar(assertScalarType(schema.getType(name)), name);
  for (const [model, names] of writes) attachTypes(schema, model, models, names);
  for (const { type } of compiled.models.flatMap(({ shape }) => allFieldsOf(shape)))
    if (storedValuesOf(type)) attachStoredValues(schema, type);
  for (const type of Object.values(schema.getTypeMap()))
    if (isObjectType(type) && !base.getType(type.name)) prepareOwnType(type);
  assertUnionType(schema.getType('_Entity')).resolveType = (record: ModelRecord) =>
    record.__typename;
  const federation = [entitiesField(compiled.models), serviceField(base, compiled)];
  const queries = [
    ...compiled.models.flatMap((model) => queryFields(model, models)),
    ...lookups.map(lookupField),
  ];
  attachRoot(schema.getQueryType(), [...queries, ...federation]);
  // A model with no field that can change has no update mutation.
  const declared = schema.getMutationType()?.getFields() ?? {};
  const isCustom = (name: string) =>
    fit?.fields.some(({ owner, field }) => owner === 'Mutation' && field.name === name);
  const mutations = mutationResolvers(writes, models).filter(
    ({ name }) => name in declared && !isCustom(name),
  );
  attachRoot(schema.getMutationType(), mutations);
  attachRoot(schema.getSubscriptionType(), compiled.models.flatMap(subscriptionFields));
  if (fit) attachModelPart(schema, fit, compiled.models);
  return schema;
}

/** The tenant's definition would otherwise silently replace the operator's. */
function checkNames(base: GraphQLSchema, { definitions }: DocumentNode): void {
  const [taken] = definitions.flatMap((node) => {
    if (isTypeDefinitionNode(node)) return base.getType(node.name.value) ? node.name.value : [];
    if (node.kind !== Kind.OBJECT_TYPE_EXTENSION) return [];
    const existing = assertObjectType(base.getType(node.name.value)).getFields();
    return (node.fields ?? []).flatMap(({ name }) =>
      name.value in existing ? `${node.name.value}.${name.value}` : [],
    );
  });
  if (taken === undefined) return;
  throw new StoreError(
    'CONFLICT',
    `The pushed schema defines "${taken}", which this gateway now defines too. Push a schema that uses another name, or rename it in the gateway's extensions.`,
  );
}

/** Resolvers deal in the stored names of enum values. */
function attachStoredValues(schema: GraphQLSchema, type: FieldType): void {
  const own = assertEnumType(schema.getType(namedTypeOf(type).name));
  for (const value of own.getValues()) value.value = toStoredLeaf(type, value.name);
  own.extensions = { [storedValuesExtension]: true };
  // The operations that read and follow parts have coerced values as their variables.
  own.parseValue = (value): unknown =>
    GraphQLEnumType.prototype.parseValue.call(own, toCurrentLeaf(type, value));
}

function attachTypes(
  schema: GraphQLSchema,
  model: Model,
  models: ReadonlyMap<string, Model>,
  writeNames: WriteNames,
): void {
  const attach = (type: string, resolvers: FieldResolvers): void => {
    const object = assertObjectType(schema.getType(type));
    for (const [name, { resolve }] of Object.entries(resolvers))
      fieldOf(object, name).resolve = resolve as Resolver;
  };
  const names = typesOf(model);
  attach(typeNameOf(model), {
    ...storedFieldResolvers(model),
    ...relationResolvers(model, models),
  });
  if (model.apiShape) {
    const { fields, objects } = model.apiShape;
    attach(names.version, renamedFieldResolvers(fields));
    for (const [type, members] of Object.entries(objects))
      attach(type, renamedFieldResolvers(members));
    for (const type of summaryTypes(schema, names.connection))
      attach(
        type.name,
        renamedFieldResolvers(fields.filter(({ name }) => name in type.getFields())),
      );
  }
  attach(names.meta, metaResolvers(model));
  attach(names.connection, connectionResolvers(model));
  attach(names.edge, edgeResolvers);
  attach(names.changed, changedResolvers(model));
  attach(names.left, leftResolvers);
  attach(names.payload, payloadResolvers(model));
  attach(writeNames.batchPayload, batchResolvers(model));
  attach(writeNames.result, payloadResolvers(model, resultFields));
  assertUnionType(schema.getType(names.event)).resolveType = eventTypeResolver(model);
}

/** Returns the types of a connection's statistics and group keys, whose fields are those of the model. */
function summaryTypes(schema: GraphQLSchema, connection: string): readonly GraphQLObjectType[] {
  const typeOf = (owner: GraphQLObjectType, field: string) =>
    assertObjectType(getNamedType(fieldOf(owner, field).type));
  const root = assertObjectType(schema.getType(connection));
  const aggregate = typeOf(root, 'aggregate');
  const statistics = Object.keys(aggregate.getFields()).map((field) => typeOf(aggregate, field));
  return [typeOf(typeOf(root, 'groups'), 'key'), ...statistics];
}

function prepareOwnType(type: GraphQLObjectType): void {
  markPrintable(type);
  // A model named `Tenant` must not inherit the rules of the built-in type's fields.
  for (const field of Object.values(type.getFields()))
    if (ruleOf(type.name, field.name)) field.extensions = { [ruleExtension]: null };
}

const resolveEvent: Resolver = (event) => event;

function attachRoot(
  type: GraphQLObjectType | null | undefined,
  fields: readonly RootField[],
): void {
  const root = assertObjectType(type);
  for (const { name, kind, hasStalenessField, model, run, present } of fields) {
    const field = fieldOf(root, name);
    const rule: FieldRule = {
      ...(root.name === 'Mutation'
        ? { role: 'WRITER', side: 'write' }
        : { role: 'READER', side: 'read' }),
      allowsUsers: true,
      ...(model !== undefined && { keyspace: { model } }),
    };
    const guarded = guardModelResolver(run as Resolver, {
      rule,
      label: `model.${kind}`,
      hasStalenessField,
    });
    const traced = tracedField(root.name, guarded, rule.keyspace);
    const resolve: Resolver = (source, args, context, info) => {
      const result = traced(source, args, requestContextOf(context), info) as Promise<never>;
      return present ? result.then(present) : result;
    };
    field.extensions = { [ruleExtension]: rule };
    field.resolve = root.name === 'Subscription' ? resolveEvent : resolve;
    if (root.name === 'Subscription') field.subscribe = resolve;
  }
}

function serviceField(base: GraphQLSchema, compiled: CompiledSchema): RootField {
  const printed: (string | undefined)[] = [];
  const sdl = ({ prefixed }: { prefixed?: boolean | null }): string => {
    const isPrefixed = prefixed ?? compiled.prefixesSubgraph === true;
    return (printed[Number(isPrefixed)] ??= printSubgraph(base, compiled, isPrefixed));
  };
  const run = () => ({ sdl });
  return { name: '_service', kind: 'service', run };
}

function fieldOf(type: GraphQLObjectType, name: string) {
  const field = type.getFields()[name];
  if (!field) throw new Error(`the compiled schema has no field ${type.name}.${name}`);
  return field;
}
