import {
  defaultFieldResolver,
  getNamedType,
  GraphQLInterfaceType,
  GraphQLList,
  GraphQLNonNull,
  GraphQLObjectType,
  GraphQLSchema,
  GraphQLUnionType,
  isCompositeType,
  isInputObjectType,
  isInterfaceType,
  isIntrospectionType,
  isListType,
  isNonNullType,
  isObjectType,
  isUnionType,
  type GraphQLCompositeType,
  type GraphQLFieldConfigMap,
  type GraphQLNamedType,
  type GraphQLOutputType,
  type GraphQLType,
} from 'graphql';
import { finish, type Steps } from '../../base/runtime/time-slices.ts';
import type { Role } from '../../security/tenancy/principal.ts';
import { canSelect, ruleOfField, type Field } from './field-rules.ts';
import { rootTypeNames } from '../compiler/built-in-names.ts';

type TypeWithFields = GraphQLObjectType | GraphQLInterfaceType;
type Hidden = ReadonlySet<Field | GraphQLNamedType>;

/**
 * Copies a schema without the fields that a role cannot use and the types that become unreachable. The copy calls the
 * original's resolvers, so it runs whatever a plugin has wrapped them in.
 */
export function createRoleSchema(schema: GraphQLSchema, role: Role): GraphQLSchema {
  return finish(buildRoleSchema(schema, role));
}

export function* buildRoleSchema(schema: GraphQLSchema, role: Role): Steps<GraphQLSchema> {
  const hidden = findHidden(schema, role);
  yield;
  const reachable = findReachable(schema, role, hidden);
  const copies = new Map<GraphQLNamedType, GraphQLNamedType>();
  for (const type of Object.values(schema.getTypeMap()))
    if (reachable.has(type))
      copies.set(type, isCompositeType(type) ? copyType(type, copies, hidden) : type);
  for (const copy of copies.values()) {
    if ('getFields' in copy) copy.getFields();
    yield;
  }
  const copyOf = (root: GraphQLObjectType | null | undefined) =>
    root && (copies.get(root) as GraphQLObjectType | undefined);
  const config = schema.toConfig();
  return new GraphQLSchema({
    ...config,
    query: copyOf(config.query),
    mutation: copyOf(config.mutation),
    subscription: copyOf(config.subscription),
    types: [...copies.values()],
    assumeValid: false,
  });
}

/** Finds the fields that the role cannot select, and everything that would be invalid without them. */
function findHidden(schema: GraphQLSchema, role: Role): Hidden {
  const hidden = new Set<Field | GraphQLNamedType>();
  const isFieldHidden = (type: TypeWithFields, field: Field): boolean => {
    if (hidden.has(getNamedType(field.type))) return true;
    if (isInterfaceType(type)) {
      const { objects, interfaces } = schema.getImplementations(type);
      return [...objects, ...interfaces].some(
        (other) => !hidden.has(other) && hidden.has(other.getFields()[field.name] ?? field),
      );
    }
    const rule = ruleOfField(type.name, field);
    return rule ? !canSelect(role, rule) : rootTypeNames.includes(type.name);
  };
  const hideIn = (type: GraphQLCompositeType): void => {
    if (!isUnionType(type))
      for (const field of fieldsOf(type)) if (isFieldHidden(type, field)) hidden.add(field);
    const members = isUnionType(type) ? type.getTypes() : fieldsOf(type);
    if (members.every((member) => hidden.has(member))) hidden.add(type);
  };
  const types = Object.values(schema.getTypeMap()).filter(isCompositeType);
  // Hiding a type hides the fields that return it, which can leave another type empty.
  for (let size = -1; size !== hidden.size;) {
    size = hidden.size;
    types.forEach(hideIn);
  }
  return hidden;
}

function findReachable(schema: GraphQLSchema, role: Role, hidden: Hidden): Set<GraphQLNamedType> {
  const reachable = new Set<GraphQLNamedType>();
  const referencesOf = (type: GraphQLNamedType): readonly GraphQLType[] => {
    if (isUnionType(type)) return type.getTypes();
    if (isInputObjectType(type)) return Object.values(type.getFields()).map((field) => field.type);
    if (!isObjectType(type) && !isInterfaceType(type)) return [];
    const fields = fieldsOf(type).filter((field) => !hidden.has(field));
    const implementations = isInterfaceType(type) ? schema.getPossibleTypes(type) : [];
    return [
      ...fields.flatMap((field) => [field, ...field.args].map((member) => member.type)),
      ...type.getInterfaces(),
      // `node` returns no tenant to a USER.
      ...implementations.filter(({ name }) => role !== 'USER' || name !== 'Tenant'),
    ];
  };
  const reach = (reference: GraphQLType | null | undefined): void => {
    const type = getNamedType(reference);
    if (!type || reachable.has(type) || hidden.has(type) || isIntrospectionType(type)) return;
    reachable.add(type);
    referencesOf(type).forEach(reach);
  };
  [schema.getQueryType(), schema.getMutationType(), schema.getSubscriptionType()].forEach(reach);
  for (const { args } of schema.getDirectives()) for (const { type } of args) reach(type);
  return reachable;
}

/** Reads `copies` lazily, so it may still be incomplete. Input and leaf types need no copy. */
function copyType(
  type: GraphQLCompositeType,
  copies: ReadonlyMap<GraphQLNamedType, GraphQLNamedType>,
  hidden: Hidden,
): GraphQLNamedType {
  const copiesOf = <T extends GraphQLNamedType>(types: readonly T[]): T[] =>
    types.flatMap((member) => (copies.get(member) as T | undefined) ?? []);
  if (isUnionType(type))
    return new GraphQLUnionType({ ...type.toConfig(), types: () => copiesOf(type.getTypes()) });
  const relink = (reference: GraphQLType): GraphQLType => {
    if (isNonNullType(reference)) return new GraphQLNonNull(relink(reference.ofType));
    if (isListType(reference)) return new GraphQLList(relink(reference.ofType));
    return copies.get(reference) ?? reference;
  };
  const fields = (): GraphQLFieldConfigMap<unknown, unknown> => {
    const configs: GraphQLFieldConfigMap<unknown, unknown> = {};
    for (const [name, config] of Object.entries(type.toConfig().fields)) {
      const field = type.getFields()[name];
      if (!field || hidden.has(field)) continue;
      configs[name] = {
        ...config,
        type: relink(field.type) as GraphQLOutputType,
        // Look the resolver up on each call, because a plugin can wrap it in place later.
        resolve: (...args) => (field.resolve ?? defaultFieldResolver)(...args),
      };
    }
    return configs;
  };
  const members = { fields, interfaces: () => copiesOf(type.getInterfaces()) };
  return isObjectType(type)
    ? new GraphQLObjectType({ ...type.toConfig(), ...members })
    : new GraphQLInterfaceType({ ...type.toConfig(), ...members });
}

function fieldsOf(type: TypeWithFields): readonly Field[] {
  return Object.values(type.getFields());
}
