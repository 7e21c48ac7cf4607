import {
  assertObjectType,
  GraphQLDirective,
  GraphQLEnumType,
  GraphQLInputObjectType,
  GraphQLInterfaceType,
  GraphQLList,
  GraphQLNonNull,
  GraphQLObjectType,
  GraphQLScalarType,
  GraphQLSchema,
  GraphQLString,
  GraphQLUnionType,
  isEnumType,
  isInputObjectType,
  isInterfaceType,
  isIntrospectionType,
  isListType,
  isNonNullType,
  isScalarType,
  isSpecifiedDirective,
  isUnionType,
  type GraphQLFieldConfigMap,
  type GraphQLNamedType,
  type GraphQLType,
} from 'graphql';
import { baseScalarNames, type CompiledSchema } from '../../../../data/models/model.ts';
import { freeName } from '../../../../data/models/names.ts';
import { memoize } from '../../../../base/runtime/memoize.ts';
import { isBuiltInName, rootTypeNames } from '../../../compiler/built-in-names.ts';
import { builtInTypesOf, modelPartOf } from '../../extensions/models/model-part.ts';
import { fieldRules, ruleExtension } from '../../field-rules.ts';
import { ownNamesOf } from '../../../compiler/prefixes.ts';

type Fields = GraphQLFieldConfigMap<unknown, unknown>;

/** `Query.models` at `/app/graphql`. No model can have this name. */
export const appCatalogField = '_models';

/** The built-in root fields that take a payload's `writeId`. No generated mutation can have these names. */
const keptFields = ['Mutation.resolveWrite', 'Mutation.awaitReplication'];

/** The built-in types that generated types refer to. */
const typesOfModels = [
  ...baseScalarNames,
  'CausalContext',
  'Cursor',
  'FeedBookmark',
  'FeedGap',
  'PageInfo',
  'SessionToken',
];

const baseWithModels = memoize((base: GraphQLSchema) => createAppBase(base, new Set()));
const baseWithoutModels = memoize((base: GraphQLSchema) => createAppBase(base, undefined));

/**
 * Returns the schema that a tenant's models extend at `/app/graphql`: the operator's extensions, and the few built-in
 * fields and types that a typed API needs. Tenants share it, unless one of those types must give way to the tenant's.
 */
export function appBaseOf(base: GraphQLSchema, compiled: CompiledSchema): GraphQLSchema {
  if (compiled.models.length === 0) return baseWithoutModels(base);
  const shared = baseWithModels(base);
  const taken = ownNamesOf(compiled);
  return Object.keys(shared.getTypeMap()).some((name) => taken.has(name))
    ? createAppBase(base, taken)
    : shared;
}

/** `taken` is undefined for a tenant without models. */
function createAppBase(base: GraphQLSchema, taken: ReadonlySet<string> | undefined): GraphQLSchema {
  const copier = new Copier((name) => {
    if (name === 'ModelCatalog') return '_ModelCatalog';
    return isBuiltInName(name) ? freeName(name, (one) => taken?.has(one) === true) : name;
  });
  const rootOf = (name: string) => {
    const root = assertObjectType(base.getType(name));
    // A root type needs a field.
    return taken || Object.keys(servedFields(root)).length > 0 ? copier.copy(root) : undefined;
  };
  const needed = new Set([...typesOfModels, ...builtInTypesOf(modelPartOf(base))]);
  const isServed = ({ name }: GraphQLNamedType): boolean =>
    needed.has(name) ? taken !== undefined : !isBuiltInName(name);
  const config = base.toConfig();
  return new GraphQLSchema({
    ...config,
    query: rootOf('Query'),
    mutation: rootOf('Mutation'),
    subscription: rootOf('Subscription'),
    types: config.types.filter(isServed).map((type) => copier.copy(type)),
    directives: config.directives.map((directive) => {
      if (isSpecifiedDirective(directive)) return directive;
      const own = directive.toConfig();
      return new GraphQLDirective({ ...own, args: copier.members(own.args) });
    }),
    assumeValid: true,
  });
}

/** Returns the fields of a type at `/app/graphql`. They keep their resolvers, and so their guards. */
function servedFields(type: GraphQLObjectType | GraphQLInterfaceType): Fields {
  const { name } = type;
  const { fields } = type.toConfig();
  if (name === 'ModelCatalog') return { ...fields, examples: examplesField };
  const entries = Object.entries(fields).flatMap(([field, config]): [string, Fields[string]][] => {
    const path = `${name}.${field}`;
    // Federation needs equal types in all subgraphs, and `PageInfo` has strings in the Relay specification.
    if (name === 'PageInfo' && field.endsWith('Cursor'))
      return [[field, { ...config, type: GraphQLString }]];
    if (path === 'Query.models')
      return [
        [appCatalogField, { ...config, extensions: { [ruleExtension]: fieldRules.Query.models } }],
      ];
    const isDropped = rootTypeNames.includes(name) && isBuiltInName(path);
    return isDropped && !keptFields.includes(path) ? [] : [[field, config]];
  });
  return Object.fromEntries(entries);
}

const examplesField = {
  type: new GraphQLNonNull(new GraphQLList(new GraphQLNonNull(GraphQLString))),
  description: 'A document with example operations for each of the first models.',
};

/** Copies types under new names. It reaches the types that they refer to when the schema collects them. */
class Copier {
  readonly #rename: (name: string) => string;
  readonly #copies = new Map<GraphQLNamedType, GraphQLNamedType>();

  constructor(rename: (name: string) => string) {
    this.#rename = rename;
  }

  copy<Type extends GraphQLType>(type: Type): Type {
    if (isNonNullType(type)) return new GraphQLNonNull(this.copy(type.ofType)) as Type;
    if (isListType(type)) return new GraphQLList(this.copy(type.ofType)) as Type;
    const named = type as GraphQLNamedType;
    const copy = this.#copies.get(named) ?? this.#create(named);
    this.#copies.set(named, copy);
    return copy as Type;
  }

  /** Copies fields, arguments or input fields. */
  members<Member extends { type: GraphQLType; args?: Record<string, { type: GraphQLType }> }>(
    members: Readonly<Record<string, Member>>,
  ): Record<string, Member> {
    const copies = Object.entries(members).map(([name, member]): [string, Member] => {
      const args = member.args && { args: this.members(member.args) };
      return [name, { ...member, ...args, type: this.copy(member.type) }];
    });
    return Object.fromEntries(copies);
  }

  #create(type: GraphQLNamedType): GraphQLNamedType {
    if (isIntrospectionType(type)) return type;
    const name = this.#rename(type.name);
    if (isScalarType(type))
      return name === type.name ? type : new GraphQLScalarType({ ...type.toConfig(), name });
    if (isEnumType(type))
      return name === type.name ? type : new GraphQLEnumType({ ...type.toConfig(), name });
    if (isUnionType(type)) {
      const types = () => type.getTypes().map((member) => this.copy(member));
      return new GraphQLUnionType({ ...type.toConfig(), name, types });
    }
    if (isInputObjectType(type)) {
      const config = type.toConfig();
      return new GraphQLInputObjectType({
        ...config,
        name,
        fields: () => this.members(config.fields),
      });
    }
    const parts = {
      name,
      fields: () => this.members(servedFields(type)),
      interfaces: () => type.getInterfaces().map((one) => this.copy(one)),
    };
    return isInterfaceType(type)
      ? new GraphQLInterfaceType({ ...type.toConfig(), ...parts })
      : new GraphQLObjectType({ ...type.toConfig(), ...parts });
  }
}
