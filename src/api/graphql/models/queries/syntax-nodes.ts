import {
  Kind,
  type EnumTypeDefinitionNode,
  type FieldDefinitionNode,
  type InputObjectTypeDefinitionNode,
  type InputValueDefinitionNode,
  type ListTypeNode,
  type NamedTypeNode,
  type ObjectTypeDefinitionNode,
  type ScalarTypeDefinitionNode,
  type TypeNode,
} from 'graphql';
import type { Member } from '../../../compiler/api/sdl.ts';

// Builds syntax trees directly, which takes a fraction of the time of printing and parsing SDL.

const nameNode = (value: string) => ({ kind: Kind.NAME, value }) as const;
const textNode = (value: string) => ({ kind: Kind.STRING, value }) as const;

function label(name: string, description: string, deprecation?: string) {
  const named = { name: nameNode(name), description: textNode(description) };
  if (deprecation === undefined) return named;
  const reason = {
    kind: Kind.ARGUMENT,
    name: nameNode('reason'),
    value: textNode(deprecation),
  } as const;
  const directive = {
    kind: Kind.DIRECTIVE,
    name: nameNode('deprecated'),
    arguments: [reason],
  } as const;
  return { ...named, directives: [directive] };
}

export function typeNode(text: string): TypeNode {
  if (!text.endsWith('!')) return nullableNode(text);
  return { kind: Kind.NON_NULL_TYPE, type: nullableNode(text.slice(0, -1)) };
}

function nullableNode(text: string): NamedTypeNode | ListTypeNode {
  if (text.startsWith('[')) return { kind: Kind.LIST_TYPE, type: typeNode(text.slice(1, -1)) };
  return { kind: Kind.NAMED_TYPE, name: nameNode(text) };
}

export function inputValueNode({
  name,
  type = '',
  description,
  deprecation,
}: Member): InputValueDefinitionNode {
  return {
    kind: Kind.INPUT_VALUE_DEFINITION,
    ...label(name, description, deprecation),
    type: typeNode(type),
  };
}

export function fieldNode({
  name,
  type = '',
  description,
  deprecation,
  args = [],
}: Member): FieldDefinitionNode {
  return {
    kind: Kind.FIELD_DEFINITION,
    ...label(name, description, deprecation),
    type: typeNode(type),
    arguments: args.map(inputValueNode),
  };
}

export function objectNode(
  name: string,
  description: string,
  members: readonly Member[],
): ObjectTypeDefinitionNode {
  const fields = members.map(fieldNode);
  return { kind: Kind.OBJECT_TYPE_DEFINITION, ...label(name, description), fields };
}

export function inputNode(
  name: string,
  description: string,
  members: readonly Member[],
): InputObjectTypeDefinitionNode {
  const fields = members.map(inputValueNode);
  return { kind: Kind.INPUT_OBJECT_TYPE_DEFINITION, ...label(name, description), fields };
}

export function enumNode(
  name: string,
  description: string,
  members: readonly Member[],
): EnumTypeDefinitionNode {
  const values = members.map(
    (value) =>
      ({
        kind: Kind.ENUM_VALUE_DEFINITION,
        ...label(value.name, value.description, value.deprecation),
      }) as const,
  );
  return { kind: Kind.ENUM_TYPE_DEFINITION, ...label(name, description), values };
}

export function scalarNode(name: string, description: string): ScalarTypeDefinitionNode {
  return { kind: Kind.SCALAR_TYPE_DEFINITION, ...label(name, description) };
}
