import {
  DirectiveLocation,
  Kind,
  type DefinitionNode,
  type DocumentNode,
  type EnumTypeDefinitionNode,
  type NameNode,
  type ObjectTypeDefinitionNode,
} from 'graphql';
import { exactScalarNames } from '../../data/models/model.ts';
import type {
  Declarations,
  EnumDeclaration,
  FieldDeclaration,
  ObjectDeclaration,
} from './declarations.ts';
import { findDirective, readDirectives, type Directive } from './directives.ts';
import { schemaLimits } from './limits.ts';
import type { Problems } from './problems.ts';
import { NamedConditions } from './named-conditions.ts';

const rootTypes = ['Query', 'Mutation', 'Subscription'];
const generatedHint = 'Remove it. Queries, mutations and subscriptions are generated from models.';

/** Collects the file's types, and checks their names and directives. */
export function readDeclarations(document: DocumentNode, problems: Problems): Declarations {
  const objects = new Map<string, ObjectDeclaration>();
  const enums = new Map<string, EnumDeclaration>();
  const conditions: Directive[] = [];
  for (const node of document.definitions) {
    if (node.kind === Kind.SCHEMA_EXTENSION) {
      const [root] = node.operationTypes ?? [];
      if (root) problems.add(root, 'A schema cannot name its root types.', generatedHint);
      conditions.push(...readDirectives(node, DirectiveLocation.SCHEMA, problems));
      continue;
    }
    if (node.kind !== Kind.OBJECT_TYPE_DEFINITION && node.kind !== Kind.ENUM_TYPE_DEFINITION) {
      checkOtherDefinition(node, problems);
      continue;
    }
    const name = node.name.value;
    if (rootTypes.includes(name))
      problems.add(node.name, `A schema cannot declare the type ${name}.`, generatedHint);
    else if (objects.has(name) || enums.has(name))
      problems.add(node.name, `The type ${name} is declared twice.`, 'Rename or remove one.');
    else if (node.kind === Kind.ENUM_TYPE_DEFINITION) enums.set(name, readEnum(node, problems));
    else objects.set(name, readObject(node, problems));
  }
  return { objects, enums, conditions: new NamedConditions(conditions, problems) };
}

const declarableScalars = ['DateTime', 'JSON', ...exactScalarNames];

const unsupported: Partial<Record<Kind, readonly [subject: string, hint: string]>> = {
  ScalarTypeDefinition: [
    'Custom scalars',
    `Use String, ${declarableScalars.join(', ')} or an enum.`,
  ],
  InterfaceTypeDefinition: ['Interfaces', 'Repeat the fields in each type.'],
  UnionTypeDefinition: ['Unions', 'Use a type with one optional field for each case, or JSON.'],
  InputObjectTypeDefinition: ['Input types', 'Remove it. Inputs are generated from models.'],
  DirectiveDefinition: [
    'Directive definitions',
    'Remove it. Point your editor at directives.graphql in the quorate package instead.',
  ],
  SchemaDefinition: ['Schema definitions', generatedHint],
  OperationDefinition: ['Operations', 'Move it to a file of your client.'],
  FragmentDefinition: ['Fragments', 'Move it to a file of your client.'],
};

function checkOtherDefinition(node: DefinitionNode, problems: Problems): void {
  // Editors and other tools ask for these declarations.
  if (node.kind === Kind.SCALAR_TYPE_DEFINITION && declarableScalars.includes(node.name.value)) {
    readDirectives(node, DirectiveLocation.SCALAR, problems);
    return;
  }
  const [subject, hint] = unsupported[node.kind] ?? ['Extensions', 'Declare each type only once.'];
  problems.add(node, `${subject} are not supported in a schema of models.`, hint);
}

function readObject(node: ObjectTypeDefinitionNode, problems: Problems): ObjectDeclaration {
  const name = node.name.value;
  checkTypeName(node.name, problems);
  if (node.interfaces?.[0])
    problems.add(node.interfaces[0], `${name} cannot implement an interface.`, 'Remove it.');
  const directives = readDirectives(node, DirectiveLocation.OBJECT, problems);
  const fields = new Map<string, FieldDeclaration>();
  for (const field of node.fields ?? []) {
    const path = `${name}.${field.name.value}`;
    checkMemberName(field.name, problems);
    if (field.arguments?.[0]) {
      const hint = 'Remove them. The arguments of relations are generated.';
      problems.add(field.arguments[0], `${path} cannot have arguments.`, hint);
    }
    const onField = readDirectives(field, DirectiveLocation.FIELD_DEFINITION, problems);
    if (fields.has(field.name.value))
      problems.add(field.name, `${path} is declared twice.`, 'Rename or remove one.');
    else fields.set(field.name.value, { node: field, directives: onField });
  }
  const model = findDirective(directives, 'model');
  if (!model && fields.size === 0)
    problems.add(node.name, `${name} has no fields.`, 'Add a field, or remove the type.');
  return { name, node, directives, model, fields, stored: new Map() };
}

function readEnum(node: EnumTypeDefinitionNode, problems: Problems): EnumDeclaration {
  const name = node.name.value;
  checkTypeName(node.name, problems);
  readDirectives(node, DirectiveLocation.ENUM, problems);
  const values = new Map<string, readonly Directive[]>();
  for (const value of node.values ?? []) {
    checkMemberName(value.name, problems);
    if (values.has(value.name.value))
      problems.add(value.name, `${name}.${value.name.value} is declared twice.`, 'Remove one.');
    values.set(value.name.value, readDirectives(value, DirectiveLocation.ENUM_VALUE, problems));
  }
  if (values.size === 0)
    problems.add(node.name, `${name} has no values.`, 'Add a value, or remove the enum.');
  return { name, node, values };
}

function checkTypeName(node: NameNode, problems: Problems): void {
  checkLength(node, problems);
  if (/^[A-Z]/.test(node.value)) return;
  const message = `The type name "${node.value}" must start with a capital letter.`;
  problems.add(node, message, 'Use a name such as Task.');
}

/** Every JavaScript object appears to have these members, so a missing field would look like a present one. */
export function isInheritedName(name: string): boolean {
  return name in Object.prototype || name === 'toJSON';
}

function checkMemberName(node: NameNode, problems: Problems): void {
  checkLength(node, problems);
  const message = `The name "${node.value}" is reserved.`;
  if (node.value.startsWith('_'))
    problems.add(node, message, 'Start the name with a letter. Generated fields start with "_".');
  else if (isInheritedName(node.value))
    problems.add(node, message, 'Choose another name. Every JavaScript object has this member.');
}

function checkLength(node: NameNode, problems: Problems): void {
  const { length } = node.value;
  if (length <= schemaLimits.nameLength) return;
  const message = `The name is too long: ${length} characters (limit ${schemaLimits.nameLength}).`;
  problems.add(node, message, 'Shorten it.');
}
