import {
  assertInterfaceType,
  assertObjectType,
  extendSchema,
  getDirectiveValues,
  getNamedType,
  GraphQLDeprecatedDirective,
  GraphQLDirective,
  GraphQLEnumType,
  GraphQLInputObjectType,
  GraphQLInterfaceType,
  GraphQLList,
  GraphQLNonNull,
  GraphQLObjectType,
  GraphQLScalarType,
  GraphQLSchema,
  GraphQLUnionType,
  isInterfaceType,
  isObjectType,
  isTypeDefinitionNode,
  isUnionType,
  Kind,
  valueFromAST,
  type DefinitionNode,
  DirectiveLocation,
  type DocumentNode,
  type EnumValueDefinitionNode,
  type FieldDefinitionNode,
  type GraphQLInputType,
  type GraphQLNamedType,
  type GraphQLOutputType,
  type GraphQLType,
  type InputValueDefinitionNode,
  type InterfaceTypeDefinitionNode,
  type NameNode,
  type ObjectTypeDefinitionNode,
  type TypeDefinitionNode,
  type TypeNode,
} from 'graphql';
import { memoize } from '../../../base/runtime/memoize.ts';
import type { Steps } from '../../../base/runtime/time-slices.ts';
import { rootTypeNames } from '../../compiler/built-in-names.ts';

/**
 * Like `extendSchema` for a generated document, but much smaller in memory. The result has its own root types, shares
 * every other type with `base`, and keeps no syntax tree. Callers must not change the shared types.
 *
 * It does not validate the document, which the push has done. `common` names the types that have the same definition in
 * every document, and refer only to types of `base`. They are built once.
 */
export function* extendSharing(
  base: GraphQLSchema,
  document: DocumentNode,
  common: ReadonlySet<string> = new Set(),
): Steps<GraphQLSchema> {
  if (refersToRoots(base)) return extendSchema(base, document, { assumeValid: true });
  const types = new Map(Object.entries(base.getTypeMap()));
  const builder = new Builder(types);
  const { definitions } = document;
  for (const node of definitions) {
    const isCommon = isTypeDefinitionNode(node) && common.has(node.name.value);
    const type = isCommon ? commonType(base, node) : builder.namedType(node);
    if (type) types.set(type.name, type);
  }
  for (const type of types.values()) {
    if ('getFields' in type) type.getFields();
    yield;
  }
  const directives = definitions.flatMap((node) => builder.directive(node) ?? []);
  const rootOf = (name: string) => assertObjectType(types.get(name));
  return new GraphQLSchema({
    ...base.toConfig(),
    query: rootOf('Query'),
    mutation: rootOf('Mutation'),
    subscription: rootOf('Subscription'),
    types: [...types.values()],
    directives: [...base.getDirectives(), ...directives],
    assumeValid: true,
  });
}

const commonTypesOf = memoize<GraphQLSchema, Map<string, GraphQLNamedType | undefined>>(
  () => new Map(),
);

/** It has its own builder, so that it keeps no tenant's types alive. */
function commonType(base: GraphQLSchema, node: TypeDefinitionNode): GraphQLNamedType | undefined {
  const types = commonTypesOf(base);
  const name = node.name.value;
  if (!types.has(name))
    types.set(name, new Builder(new Map(Object.entries(base.getTypeMap()))).namedType(node));
  return types.get(name);
}

/** Reports whether a type of an extended schema takes no memory of its own. */
export function isShared(base: GraphQLSchema, type: GraphQLNamedType): boolean {
  return base.getType(type.name) === type || commonTypesOf(base).get(type.name) === type;
}

/** An operator's type may refer to `Query`. Such a type cannot be shared, because the tenant has another `Query`. */
const refersToRoots = memoize((schema: GraphQLSchema) =>
  Object.values(schema.getTypeMap())
    .flatMap((type): readonly GraphQLNamedType[] => {
      if (isUnionType(type)) return type.getTypes();
      if (!isObjectType(type) && !isInterfaceType(type)) return [];
      return Object.values(type.getFields()).map((field) => getNamedType(field.type));
    })
    .some(({ name }) => rootTypeNames.includes(name)),
);

/** Fields are built lazily, once all types exist, so definitions can come in any order. */
class Builder {
  readonly #types: ReadonlyMap<string, GraphQLNamedType>;
  /** Wrappers such as `String!`, which would otherwise be allocated for each use. */
  readonly #nonNulls = new Map<GraphQLType, GraphQLType>();

  constructor(types: ReadonlyMap<string, GraphQLNamedType>) {
    this.#types = types;
  }

  namedType(node: DefinitionNode): GraphQLNamedType | undefined {
    switch (node.kind) {
      case Kind.DIRECTIVE_DEFINITION:
        return undefined;
      case Kind.SCALAR_TYPE_DEFINITION:
        return new GraphQLScalarType(labelOf(node));
      case Kind.ENUM_TYPE_DEFINITION:
        return new GraphQLEnumType({ ...labelOf(node), values: byName(node.values, enumValueOf) });
      case Kind.UNION_TYPE_DEFINITION: {
        const types = () => (node.types ?? []).map((one) => assertObjectType(this.#type(one)));
        return new GraphQLUnionType({ ...labelOf(node), types });
      }
      case Kind.INPUT_OBJECT_TYPE_DEFINITION:
        return new GraphQLInputObjectType({
          ...labelOf(node),
          fields: () => this.#inputs(node.fields),
          isOneOf: node.directives?.some(({ name }) => name.value === 'oneOf') === true,
        });
      case Kind.OBJECT_TYPE_DEFINITION:
        return new GraphQLObjectType(this.#withFields(node));
      case Kind.INTERFACE_TYPE_DEFINITION:
        return new GraphQLInterfaceType(this.#withFields(node));
      case Kind.OBJECT_TYPE_EXTENSION:
        return this.#extendRoot(node.name.value, node.fields);
      default:
        throw new Error(`a compiled schema has an unexpected ${node.kind}`);
    }
  }

  directive(node: DefinitionNode): GraphQLDirective | undefined {
    if (node.kind !== Kind.DIRECTIVE_DEFINITION) return undefined;
    const names = node.locations.map(({ value }) => value);
    const locations = Object.values(DirectiveLocation).filter((name) => names.includes(name));
    return new GraphQLDirective({
      ...labelOf(node),
      locations,
      args: this.#inputs(node.arguments),
    });
  }

  #withFields(node: ObjectTypeDefinitionNode | InterfaceTypeDefinitionNode) {
    const interfaces = node.interfaces?.length
      ? () => (node.interfaces ?? []).map((one) => assertInterfaceType(this.#type(one)))
      : [];
    return { ...labelOf(node), interfaces, fields: () => this.#fields(node.fields) };
  }

  #extendRoot(name: string, nodes: readonly FieldDefinitionNode[] | undefined): GraphQLObjectType {
    const root = assertObjectType(this.#types.get(name));
    // `toConfig` would build the fields of an earlier extension before their types exist.
    const fields = () => ({ ...root.toConfig().fields, ...this.#fields(nodes) });
    const { description, extensions } = root;
    const interfaces = () => root.getInterfaces();
    return new GraphQLObjectType({ name, description, extensions, interfaces, fields });
  }

  #fields(nodes: readonly FieldDefinitionNode[] | undefined) {
    return byName(nodes, (node) => ({
      description: node.description?.value,
      deprecationReason: deprecationOf(node),
      extensions: noExtensions,
      type: this.#type(node.type) as GraphQLOutputType,
      args: this.#inputs(node.arguments),
    }));
  }

  #inputs(nodes: readonly InputValueDefinitionNode[] | undefined) {
    return byName(nodes, (node) => {
      const type = this.#type(node.type) as GraphQLInputType;
      return {
        description: node.description?.value,
        deprecationReason: deprecationOf(node),
        extensions: noExtensions,
        type,
        defaultValue: valueFromAST(node.defaultValue, type),
      };
    });
  }

  #type(node: TypeNode): GraphQLType {
    if (node.kind === Kind.LIST_TYPE) return new GraphQLList(this.#type(node.type));
    if (node.kind === Kind.NON_NULL_TYPE) {
      const inner = this.#type(node.type);
      const wrapper = this.#nonNulls.get(inner) ?? new GraphQLNonNull(inner);
      this.#nonNulls.set(inner, wrapper);
      return wrapper;
    }
    const type = this.#types.get(node.name.value);
    if (!type) throw new Error(`a compiled schema uses the unknown type ${node.name.value}`);
    return type;
  }
}

function labelOf(node: { name: NameNode; description?: { value: string } | undefined }) {
  return { name: node.name.value, description: node.description?.value };
}

/** graphql-js would otherwise allocate an empty dictionary for every field and argument. */
const noExtensions = Object.freeze(Object.create(null) as Record<string, never>);

function deprecationOf(
  node: FieldDefinitionNode | InputValueDefinitionNode | EnumValueDefinitionNode,
): string | undefined {
  return getDirectiveValues(GraphQLDeprecatedDirective, node)?.['reason'] as string | undefined;
}

function enumValueOf(node: EnumValueDefinitionNode) {
  return {
    description: node.description?.value,
    extensions: noExtensions,
    deprecationReason: deprecationOf(node),
  };
}

function byName<Node extends { readonly name: NameNode }, Config>(
  nodes: readonly Node[] | undefined,
  build: (node: Node) => Config,
): Record<string, Config> {
  // A dictionary from the start, because each tenant's names would otherwise create new hidden classes.
  const configs = Object.create(null) as Record<string, Config>;
  for (const node of nodes ?? []) configs[node.name.value] = build(node);
  return configs;
}
