/** The part of the extensions that refers to the types of a schema file, and so is added to each tenant's own API. */
import {
  getNamedType,
  isInputObjectType,
  isInterfaceType,
  isObjectType,
  isTypeDefinitionNode,
  isTypeExtensionNode,
  isUnionType,
  Kind,
  parse,
  visit,
  type DefinitionNode,
  type DocumentNode,
  type GraphQLNamedType,
  type GraphQLObjectType,
  type GraphQLSchema,
} from 'graphql';
import { isBuiltInName, rootTypeNames } from '../../../compiler/built-in-names.ts';
import type { Field } from '../../field-rules.ts';

export interface ModelPart {
  /** The names that neither the gateway nor the extensions define. */
  readonly borrowed: ReadonlySet<string>;
  /** The extensions' own types that lead to a borrowed one, by name. They refer to placeholders for those. */
  readonly types: ReadonlyMap<string, GraphQLNamedType>;
  /** The fields that are added to models, and the root fields that lead to a borrowed type. They are not adapted yet. */
  readonly fields: readonly AddedField[];
  /** The names of the models that have a trigger. */
  readonly triggers: readonly string[];
}

export interface AddedField {
  readonly owner: string;
  readonly field: Field;
}

/** The key of the part in the `extensions` of the gateway's schema, which survive when a plugin copies it. */
export const modelPartKey = 'quorateModelPart';

export function modelPartOf({ extensions }: GraphQLSchema): ModelPart | undefined {
  return extensions[modelPartKey] as ModelPart | undefined;
}

/**
 * Returns a definition for each borrowed type, so that the extensions can be validated without a schema file. A scalar
 * fits wherever a type is only named. Throws if a definition would change anything but a model.
 */
export function placeholdersFor(document: DocumentNode, builtIn: GraphQLSchema): DocumentNode {
  const own = new Set(document.definitions.filter(isTypeDefinitionNode).map(nameOf));
  // Validation reports any other unknown name.
  const isBorrowed = (name: string) =>
    /^[A-Z]/.test(name) && !own.has(name) && !builtIn.getType(name);
  const objects = new Set<string>();
  const named = new Set<string>();
  for (const node of document.definitions) {
    if (node.kind === Kind.DIRECTIVE_DEFINITION) continue;
    if (isTypeExtensionNode(node) && isBorrowed(nameOf(node))) objects.add(checkExtendsModel(node));
    if ('types' in node) for (const member of node.types ?? []) objects.add(nameOf(member));
    visit(node, {
      NamedType: (one, _key, _parent, path) => {
        if (!path.includes('interfaces')) named.add(nameOf(one));
      },
    });
  }
  const texts = [...new Set([...objects, ...named])]
    .filter(isBorrowed)
    .map((name) => (objects.has(name) ? `type ${name} { id: ID! }` : `scalar ${name}`));
  return texts.length > 0 ? parse(texts.join('\n')) : { kind: Kind.DOCUMENT, definitions: [] };
}

function checkExtendsModel(node: DefinitionNode & { readonly name: { value: string } }): string {
  const name = nameOf(node);
  if (node.kind === Kind.OBJECT_TYPE_EXTENSION && !node.interfaces?.length) return name;
  throw new Error(
    `typeDefs does not define ${name}, so it must be a model. An extension can only add fields to a model, as in "extend type ${name} { url: String }".`,
  );
}

function nameOf({ name }: { readonly name: { readonly value: string } }): string {
  return name.value;
}

/** `schema` has all the extensions, and the placeholders of the `borrowed` names. */
export function findModelPart(
  schema: GraphQLSchema,
  { borrowed, triggers }: Pick<ModelPart, 'borrowed' | 'triggers'>,
): ModelPart {
  const types = new Map<string, GraphQLNamedType>();
  const leadsToBorrowed = ({ name }: GraphQLNamedType) => borrowed.has(name) || types.has(name);
  const others = Object.values(schema.getTypeMap()).filter(
    ({ name }) => !borrowed.has(name) && !rootTypeNames.includes(name),
  );
  for (let size = -1; size !== types.size;) {
    size = types.size;
    for (const type of others)
      if (referencesOf(type).some(leadsToBorrowed)) types.set(type.name, type);
  }
  const fieldsOf = (name: string) => {
    const type = schema.getType(name);
    const own = isObjectType(type)
      ? Object.values((type as GraphQLObjectType<unknown, unknown>).getFields())
      : [];
    return own.map((field) => ({ owner: name, field }));
  };
  const fields = [
    ...[...borrowed].flatMap(fieldsOf).filter(({ field }) => field.name !== 'id'),
    ...rootTypeNames.flatMap(fieldsOf).filter(({ field }) => typesOf(field).some(leadsToBorrowed)),
  ];
  return { borrowed, types, fields, triggers };
}

/** Returns the type of a field's result, and then those of its arguments. */
export function typesOf({ type, args }: Pick<Field, 'type' | 'args'>): readonly GraphQLNamedType[] {
  return [getNamedType(type), ...args.map((arg) => getNamedType(arg.type))];
}

export function referencesOf(type: GraphQLNamedType): readonly GraphQLNamedType[] {
  if (isUnionType(type)) return type.getTypes();
  if (isInputObjectType(type))
    return Object.values(type.getFields()).map((field) => getNamedType(field.type));
  if (!isObjectType(type) && !isInterfaceType(type)) return [];
  return [...type.getInterfaces(), ...Object.values(type.getFields()).flatMap(typesOf)];
}

/** Returns the names of the built-in types that the part refers to. */
export function builtInTypesOf(part: ModelPart | undefined): readonly string[] {
  const used = [
    ...(part?.fields ?? []).flatMap(({ field }) => typesOf(field)),
    ...[...(part?.types.values() ?? [])].flatMap(referencesOf),
  ];
  return used.map(({ name }) => name).filter(isBuiltInName);
}

/** Returns the definitions that the gateway's own schema has. */
export function withoutModelPart(document: DocumentNode, part: ModelPart): DocumentNode {
  const definitions = document.definitions.flatMap((node): DefinitionNode | [] => {
    if (!isTypeDefinitionNode(node) && !isTypeExtensionNode(node)) return node;
    const name = nameOf(node);
    if (part.borrowed.has(name) || part.types.has(name)) return [];
    if (node.kind !== Kind.OBJECT_TYPE_EXTENSION) return node;
    const fields = (node.fields ?? []).filter((field) => !hasField(part, name, nameOf(field)));
    return { ...node, fields };
  });
  return { ...document, definitions };
}

export function hasField({ fields }: ModelPart, type: string, name: string): boolean {
  return fields.some(({ owner, field }) => owner === type && field.name === name);
}
