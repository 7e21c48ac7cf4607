import {
  GraphQLError,
  isTypeDefinitionNode,
  isTypeExtensionNode,
  isCompositeType,
  isObjectType,
  Kind,
  parse,
  visit,
  type DefinitionNode,
  type DocumentNode,
  type GraphQLSchema,
  type ObjectTypeExtensionNode,
} from 'graphql';
import { rootTypeNames } from '../../compiler/built-in-names.ts';
import type { Extensions } from './extensions.ts';

/** Parses `typeDefs` into one document, and throws unless it only adds to the built-in schema. */
export function readTypeDefs(
  typeDefs: Extensions['typeDefs'],
  builtIn: GraphQLSchema,
): DocumentNode {
  const parts: readonly unknown[] = Array.isArray(typeDefs) ? typeDefs : [typeDefs ?? ''];
  const definitions = parts
    .flatMap((part, index) =>
      parsePart(part, Array.isArray(typeDefs) ? `typeDefs[${index}]` : 'typeDefs'),
    )
    .map(asRootExtension);
  for (const definition of definitions) {
    checkDefinition(definition, builtIn);
    checkReferences(definition, builtIn);
  }
  return { kind: Kind.DOCUMENT, definitions };
}

/** A `DocumentNode` is plain data, so it can come from any copy of graphql. */
function parsePart(part: unknown, label: string): readonly DefinitionNode[] {
  if (typeof part !== 'string') {
    const document = part as Partial<DocumentNode> | null | undefined;
    if (document?.kind === Kind.DOCUMENT && document.definitions) return document.definitions;
    throw new Error(`${label} must be a string of GraphQL type definitions or a DocumentNode.`);
  }
  try {
    return part.trim() === '' ? [] : parse(part).definitions;
  } catch (error) {
    const location = error instanceof GraphQLError ? error.locations?.[0] : undefined;
    if (!location) throw error;
    const position = `${label}, line ${location.line}, column ${location.column}`;
    throw new Error(`${position}: ${(error as Error).message}`, { cause: error });
  }
}

/** Reads `type Query` as `extend type Query`. */
function asRootExtension(definition: DefinitionNode): DefinitionNode {
  if (definition.kind !== Kind.OBJECT_TYPE_DEFINITION) return definition;
  if (!rootTypeNames.includes(definition.name.value)) return definition;
  return { ...definition, kind: Kind.OBJECT_TYPE_EXTENSION };
}

function checkDefinition(definition: DefinitionNode, builtIn: GraphQLSchema): void {
  if (definition.kind === Kind.DIRECTIVE_DEFINITION) {
    const name = definition.name.value;
    if (name === 'access' || builtIn.getDirective(name))
      throw new Error(`Directive @${name} is built in. Remove your definition, or rename it.`);
  } else if (isTypeDefinitionNode(definition)) {
    const name = definition.name.value;
    if (builtIn.getType(name))
      throw new Error(`Type ${name} is built in. Remove your definition, or rename it.`);
  } else if (isTypeExtensionNode(definition)) {
    const name = definition.name.value;
    if (definition.kind === Kind.OBJECT_TYPE_EXTENSION && rootTypeNames.includes(name))
      checkRootExtension(definition, builtIn);
    else if (builtIn.getType(name))
      throw new Error(
        `Type ${name} is built in and cannot be extended. Add fields to Query, Mutation, Subscription, a model or your own types. A model of this name is App${name} here.`,
      );
  } else
    throw new Error(
      `typeDefs can contain only types and directives; got a definition of kind ${definition.kind}.`,
    );
}

function checkRootExtension(
  { name, fields = [], interfaces = [] }: ObjectTypeExtensionNode,
  builtIn: GraphQLSchema,
): void {
  const root = builtIn.getType(name.value);
  const taken = fields.find((field) => isObjectType(root) && field.name.value in root.getFields());
  if (taken) throw new Error(`Field ${name.value}.${taken.name.value} is built in. Rename yours.`);
  if (interfaces[0])
    throw new Error(
      `Type ${name.value} cannot implement the interface ${interfaces[0].name.value}.`,
    );
}

/** The resolvers of other built-in types expect internal objects, and rely on their root field's authorization. */
function checkReferences(definition: DefinitionNode, builtIn: GraphQLSchema): void {
  const owner = (definition as { readonly name?: { readonly value: string } }).name?.value;
  visit(definition, {
    NamedType({ name: { value: name } }) {
      if (name === 'Receipt' || !isCompositeType(builtIn.getType(name))) return;
      throw new Error(
        `Type ${owner} uses the built-in type ${name}. Custom types can use only the built-in scalars, enums and inputs, and Receipt. Define your own type instead. A model of this name is App${name} here.`,
      );
    },
  });
}
