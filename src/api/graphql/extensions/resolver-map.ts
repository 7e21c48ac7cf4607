import {
  GraphQLScalarType,
  isEnumType,
  isInputObjectType,
  isObjectType,
  isScalarType,
  type GraphQLNamedType,
  type GraphQLSchema,
} from 'graphql';
import { ruleOf } from '../field-rules.ts';
import { rootTypeNames } from '../../compiler/built-in-names.ts';
import { closest } from '../../compiler/problems.ts';
import type { Extensions } from './extensions.ts';

type Members = Record<string, unknown>;

interface Schemas {
  readonly builtIn: GraphQLSchema;
  readonly extended: GraphQLSchema;
  /** The types that a schema file must define. `extended` has placeholders for them. */
  readonly borrowed: ReadonlySet<string>;
}

/** Merges the operator's resolver maps. Throws unless every entry belongs to a custom type or field. */
export function readResolvers(
  resolvers: Extensions['resolvers'],
  schemas: Schemas,
): Record<string, object> {
  const merged: Record<string, object> = {};
  const entries = [resolvers ?? []].flat().flatMap((map) => entriesOf(map, 'resolvers'));
  for (const [name, value] of entries) {
    const type = findType(name, schemas);
    if (isScalarType(type)) {
      merged[name] = toScalar(type, value);
      continue;
    }
    const members = (merged[name] ??= {}) as Members;
    for (const [member, resolver] of entriesOf(value, `resolvers.${name}`)) {
      if (schemas.borrowed.has(name) && ['id', '__isTypeOf'].includes(member))
        throw new Error(`resolvers.${name}.${member} would change a model. Remove it.`);
      if (Object.hasOwn(members, member))
        throw new Error(`resolvers.${name}.${member} is defined twice. Remove one of them.`);
      checkMember(type, member, resolver);
      members[member] = resolver;
    }
  }
  return merged;
}

function entriesOf(value: unknown, label: string): [string, unknown][] {
  if (typeof value === 'object' && value !== null) return Object.entries(value);
  throw new Error(`${label} must be an object; got ${value === null ? 'null' : typeof value}.`);
}

function findType(name: string, { builtIn, extended, borrowed }: Schemas): GraphQLNamedType {
  const type = extended.getType(name);
  if (!type || (borrowed.has(name) && isScalarType(type))) {
    const own = Object.keys(extended.getTypeMap()).filter(
      (one) => one !== name && !builtIn.getType(one),
    );
    const similar = closest(name, own);
    const hint = similar === undefined ? '' : ` The closest name in typeDefs is ${similar}.`;
    throw new Error(
      `resolvers.${name} matches no type.${hint} Define ${name} in typeDefs. For a model, write "extend type ${name}" there.`,
    );
  }
  if (builtIn.getType(name) && !rootTypeNames.includes(name))
    throw new Error(`resolvers.${name} would change a built-in type. Remove it.`);
  return type;
}

/** Copies only the functions, because graphql rejects a type that another copy of graphql created. */
function toScalar(type: GraphQLScalarType, value: unknown): GraphQLScalarType {
  const source = Object(value) as Members;
  const functions = ['serialize', 'parseValue', 'parseLiteral'].flatMap((name) => {
    const method = source[name];
    return typeof method === 'function' ? [[name, method.bind(value) as unknown] as const] : [];
  });
  if (functions.length === 0)
    throw new Error(
      `resolvers.${type.name} must be a GraphQLScalarType, or an object with serialize and parseValue functions.`,
    );
  const { description, specifiedByURL } = source as Partial<GraphQLScalarType>;
  return new GraphQLScalarType({
    name: type.name,
    description: type.description ?? description,
    specifiedByURL: type.specifiedByURL ?? specifiedByURL,
    ...Object.fromEntries(functions),
  });
}

function checkMember(type: GraphQLNamedType, name: string, resolver: unknown): void {
  const label = `resolvers.${type.name}.${name}`;
  if (isEnumType(type)) {
    if (!type.getValue(name))
      throw new Error(`${label} matches no value of the enum ${type.name}.`);
  } else if (isInputObjectType(type)) {
    throw new Error(`${label} belongs to an input type, which cannot have resolvers.`);
  } else if (!isObjectType(type)) {
    if (name !== '__resolveType' || typeof resolver !== 'function')
      throw new Error(
        `${label} is invalid. An interface or union takes only a __resolveType function.`,
      );
  } else if (name === '__isTypeOf' && !rootTypeNames.includes(type.name)) {
    if (typeof resolver !== 'function') throw new Error(`${label} must be a function.`);
  } else if (!type.getFields()[name]) {
    throw new Error(`${label} matches no field. Define ${type.name}.${name} in typeDefs.`);
  } else checkFieldResolver(type.name, name, resolver);
}

function checkFieldResolver(type: string, field: string, resolver: unknown): void {
  const label = `resolvers.${type}.${field}`;
  if (rootTypeNames.includes(type) && ruleOf(type, field))
    throw new Error(`${label} would replace a built-in field. Add a field with another name.`);
  if (typeof resolver === 'function') return;
  const allowed = type === 'Subscription' ? ['subscribe', 'resolve'] : ['resolve'];
  const entries = typeof resolver === 'object' && resolver ? Object.entries(resolver) : [];
  const isValid = ([name, value]: [string, unknown]): boolean =>
    allowed.includes(name) && typeof value === 'function';
  if (entries.length > 0 && entries.every(isValid)) return;
  throw new Error(
    type === 'Subscription'
      ? `${label} must be an object with a subscribe function and, optionally, a resolve function.`
      : `${label} must be a function, or an object with only a resolve function.`,
  );
}
