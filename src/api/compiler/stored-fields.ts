import { Kind, print, type NamedTypeNode, type TypeNode } from 'graphql';
import { exactScalars } from '../../data/models/exact-scalars.ts';
import { scalarNames, type Field, type FieldType } from '../../data/models/model.ts';
import { modelNames } from '../../data/models/names.ts';
import { readBounds, readCheck } from './checks.ts';
import type { Declarations, FieldDeclaration, ObjectDeclaration } from './declarations.ts';
import { findDirective, type Directive } from './directives.ts';
import { suggest, type Problems } from './problems.ts';
import { protectionDirectives, readProtection } from './protection.ts';
import { readCaseInsensitive, readSearchable } from './text-fields.ts';

export const relationDirectives = ['hasMany', 'belongsTo'];
const modelOnlyDirectives = [
  'index',
  'allow',
  'counter',
  'set',
  'unique',
  'searchable',
  ...relationDirectives,
];

export function isRelation({ directives }: FieldDeclaration): boolean {
  return directives.some(({ name }) => relationDirectives.includes(name));
}

export function namedTypeNode(node: TypeNode): NamedTypeNode {
  return node.kind === Kind.NAMED_TYPE ? node : namedTypeNode(node.type);
}

/** Resolves the types of an object's fields, and fills in `stored`. */
export function readStoredFields(
  object: ObjectDeclaration,
  declarations: Declarations,
  problems: Problems,
): void {
  if (object.model) checkModelFields(object, problems);
  else checkEmbedded(object, problems);
  for (const [name, declaration] of object.fields) {
    if (isRelation(declaration) || (object.model && name === 'id')) continue;
    const named = resolveNamed(namedTypeNode(declaration.node.type), declarations, problems);
    if (!named) continue;
    const plain = { name, ...wrap(declaration.node.type, named) };
    const merged = { ...plain, ...(object.model && readMerge(plain, declaration, problems)) };
    const field = {
      ...merged,
      ...(object.model && readProtection(merged, declaration, problems)),
      ...readBounds(merged, declaration, problems),
      ...readCheck(merged, declaration, problems),
      ...readCaseInsensitive(merged, declaration, problems),
      ...(object.model && readSearchable(merged, declaration, problems)),
    };
    object.stored.set(name, { ...declaration, field });
  }
}

const idHints: Readonly<Record<string, string>> = {
  allow: 'Move it to the type. A user who can read a record can always read its ID.',
  check: 'Remove it. Use @generated, or test id in an @allow rule.',
  searchable: 'Remove it, and add a field such as "title: String! @searchable".',
  caseInsensitive: 'Remove it, and add a field such as "name: String! @unique @caseInsensitive".',
};

function checkModelFields({ name, node, fields }: ObjectDeclaration, problems: Problems): void {
  const id = fields.get('id');
  if (!id) problems.add(node.name, `The model ${name} has no id.`, 'Add the field "id: ID!".');
  else if (print(id.node.type) !== 'ID!') {
    const message = `${name}.id must have the type ID!; got ${print(id.node.type)}.`;
    problems.add(id.node.type, message, 'Write "id: ID!".');
  }
  for (const directive of id?.directives ?? []) {
    if (directive.name === 'generated') continue;
    const hint =
      idHints[directive.name] ??
      'Remove it. An id is always unique, never changes, and is generated if it is left out.';
    problems.add(directive.node, `@${directive.name} cannot be used on id.`, hint);
  }
  if ([...fields].some(([key, field]) => key !== 'id' && !isRelation(field))) return;
  const hint = 'Add a field besides id and relations, such as "name: String".';
  problems.add(node.name, `The model ${name} stores no fields.`, hint);
}

function checkEmbedded({ name, directives, fields }: ObjectDeclaration, problems: Problems): void {
  const all = [...directives, ...[...fields.values()].flatMap((field) => field.directives)];
  for (const { name: used, node } of all) {
    if (!modelOnlyDirectives.includes(used) && !protectionDirectives.includes(used)) continue;
    const hint =
      used === 'immutable' || (used === 'allow' && !directives.some((one) => one.node === node))
        ? `Move it to the model's field that holds the ${name}.`
        : `Add @model to ${name}, or remove @${used}.`;
    problems.add(node, `@${used} can be used only in a model, and ${name} is not one.`, hint);
  }
}

function wrap(node: TypeNode, named: FieldType): Pick<Field, 'type' | 'isRequired'> {
  if (node.kind === Kind.NON_NULL_TYPE) return { ...wrap(node.type, named), isRequired: true };
  if (node.kind === Kind.NAMED_TYPE) return { type: named, isRequired: false };
  const { type: item, isRequired: isItemRequired } = wrap(node.type, named);
  return { type: { kind: 'list', item, isItemRequired }, isRequired: false };
}

function resolveNamed(
  node: NamedTypeNode,
  { objects, enums }: Declarations,
  problems: Problems,
): FieldType | undefined {
  const name = node.name.value;
  const scalar = scalarNames.find((candidate) => candidate === name);
  const isShadowed = (objects.has(name) || enums.has(name)) && Object.hasOwn(exactScalars, name);
  if (scalar && !isShadowed) return { kind: 'scalar', name: scalar };
  if (enums.has(name)) return { kind: 'enum', name };
  if (objects.get(name)?.model) {
    const id = `${modelNames(name).one}Id`;
    const hint = `Add a field "${id}: ID" and write @belongsTo(field: "${id}"), or write "${name}Connection! @hasMany(index: ...)".`;
    problems.add(node, `${name} is a model, so it cannot be stored inside a record.`, hint);
  } else if (objects.has(name)) return { kind: 'object', name };
  else if (objects.get(name.replace(/Connection$/, ''))?.model) {
    const message = `A field of type ${name} must be a relation.`;
    problems.add(node, message, 'Add @hasMany(index: "...").');
  } else {
    const fallback = `Declare it as a type or enum, or use one of: ${scalarNames.join(', ')}.`;
    const known = [...scalarNames, ...objects.keys(), ...enums.keys()];
    problems.add(node, `Unknown type ${name}.`, suggest(name, known, fallback));
  }
  return undefined;
}

const merges = {
  counter: {
    defaultValue: '0',
    hint: 'Use Int! or Float!.',
    accepts: (type: FieldType) => type.kind === 'scalar' && ['Int', 'Float'].includes(type.name),
  },
  set: {
    defaultValue: '[]',
    hint: 'Use a required list of required scalars or enum values, such as [String!]!. JSON is not allowed.',
    accepts: (type: FieldType) =>
      type.kind === 'list' &&
      type.isItemRequired &&
      (type.item.kind === 'enum' || (type.item.kind === 'scalar' && type.item.name !== 'JSON')),
  },
} as const;

export function mergeDirectives({ directives }: FieldDeclaration): readonly Directive[] {
  return Object.keys(merges).flatMap((name) => findDirective(directives, name) ?? []);
}

function readMerge(
  { type, isRequired }: Field,
  declaration: FieldDeclaration,
  problems: Problems,
): Pick<Field, 'merge' | 'defaultValue'> | undefined {
  let result: Pick<Field, 'merge' | 'defaultValue'> | undefined;
  for (const { name, node } of mergeDirectives(declaration)) {
    const merge = name === 'counter' ? 'counter' : 'set';
    const { accepts, hint, defaultValue } = merges[merge];
    const message = `@${merge} cannot be used on the type ${print(declaration.node.type)}.`;
    if (isRequired && accepts(type)) result = { merge, defaultValue };
    else problems.add(node, message, hint);
  }
  return result;
}
