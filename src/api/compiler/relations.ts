import { print } from 'graphql';
import { namedTypeOf, printFieldType } from '../../data/models/field-types.ts';
import type { ModelIndex, Reference, Relation } from '../../data/models/model.ts';
import { typeNames } from '../../data/models/names.ts';
import type { DeclaredModel, FieldDeclaration, ObjectDeclaration } from './declarations.ts';
import { findDirective, stringArgument, type Directive } from './directives.ts';
import { suggest, type Problems } from './problems.ts';
import { namedTypeNode, relationDirectives } from './stored-fields.ts';

interface Deps {
  readonly models: ReadonlyMap<string, ObjectDeclaration>;
  /** By model. */
  readonly indexes: ReadonlyMap<string, readonly ModelIndex[]>;
  readonly problems: Problems;
}

interface RelationField extends FieldDeclaration {
  readonly owner: ObjectDeclaration;
  readonly directive: Directive;
}

export function readRelations(owner: ObjectDeclaration, deps: Deps): readonly Relation[] {
  return [...owner.fields].flatMap(([name, field]) => {
    const directive = field.directives.find((used) => relationDirectives.includes(used.name));
    if (!directive || name === 'id') return [];
    for (const other of field.directives) {
      if (other === directive || ['deprecated', 'renamed'].includes(other.name)) continue;
      const message = `@${other.name} cannot be combined with @${directive.name}.`;
      deps.problems.add(other.node, message, 'Remove it. A relation is not stored.');
    }
    const read = directive.name === 'hasMany' ? readHasMany : readBelongsTo;
    return read({ ...field, owner, directive }, deps) ?? [];
  });
}

/** Returns the model's relations that have `mustExist`. */
export function readReferences(
  { model, declaration }: DeclaredModel,
  problems: Problems,
): readonly Reference[] {
  const references: Reference[] = [];
  for (const relation of model.relations) {
    const directives = declaration.fields.get(relation.name)?.directives ?? [];
    const argument = findDirective(directives, 'belongsTo')?.args.get('mustExist');
    if (argument?.value !== true || relation.kind !== 'belongsTo') continue;
    const { field, model: parent } = relation;
    if (references.some((other) => other.field === field)) {
      const message = `${model.name}.${relation.name} cannot have mustExist, because another relation on "${field}" has it.`;
      problems.add(argument.node, message, 'Keep only one.');
    } else references.push({ field, parent });
  }
  return references;
}

function readBelongsTo(relation: RelationField, { models, problems }: Deps): Relation | undefined {
  const { node, owner, directive } = relation;
  const model = namedTypeNode(node.type).name.value;
  if (!models.has(model)) {
    const message = `@belongsTo needs the type of a model; got ${print(node.type)}.`;
    problems.add(node.type, message, suggest(model, models.keys()));
    return undefined;
  }
  const argument = stringArgument(directive, 'field');
  if (!argument) return undefined;
  const field = owner.stored.get(argument.value)?.field;
  if (!field) {
    const fallback =
      'Add a field of type ID that stores the ID of the other record, and name it here.';
    const message = `${owner.name} has no stored field "${argument.value}".`;
    problems.add(argument.node, message, suggest(argument.value, owner.stored.keys(), fallback));
    return undefined;
  }
  const idType = printFieldType(field);
  const expected =
    field.type.kind === 'list'
      ? [`[${model}]!`, `[${model}]`, `[${model}!]!`]
      : [model, `${model}!`];
  const isRequired = print(node.type).includes(`${model}!`);
  if (!['ID', '[ID]'].includes(idType.replaceAll('!', ''))) {
    const message = `${owner.name}.${field.name} must hold an ID or a list of IDs; its type is ${idType}.`;
    problems.add(argument.node, message, 'Change its type to ID, ID! or [ID!]!.');
  } else if (!expected.includes(print(node.type))) {
    const message = `A relation through a field of type ${idType} cannot have the type ${print(node.type)}.`;
    const hint = `Write ${expected[0] ?? model} to get null for a deleted or hidden record, or ${expected.at(-1) ?? model} to ${field.type.kind === 'list' ? 'leave it out' : 'get an error'}.`;
    problems.add(node.type, message, hint);
  } else if (isRequired && !idType.includes('ID!')) {
    const message = `A required relation needs a required ID; ${owner.name}.${field.name} has the type ${idType}.`;
    const hint = `Change it to ${idType.replace('ID', 'ID!')}, or write ${expected[0] ?? model} here.`;
    problems.add(node.type, message, hint);
  }
  const name = node.name.value;
  return { kind: 'belongsTo', name, model, field: field.name, ...(isRequired && { isRequired }) };
}

function readHasMany(relation: RelationField, deps: Deps): Relation | undefined {
  const { node } = relation;
  const named = namedTypeNode(node.type).name.value;
  const target = deps.models.get(named.replace(/Connection$/, '')) ?? deps.models.get(named);
  const connection = target && typeNames(target.name).connection;
  if (print(node.type).replace(/!$/, '') !== connection) {
    const all = [...deps.models.keys()].map((name) => typeNames(name).connection);
    const hint = connection ? `Write ${connection}!.` : suggest(named, all);
    const message = `@hasMany needs the connection type of a model; got ${print(node.type)}.`;
    deps.problems.add(node.type, message, hint);
  }
  const index = target && findIndex(relation, target, deps);
  return index && { kind: 'hasMany', name: node.name.value, model: target.name, index: index.name };
}

function findIndex(
  { owner, directive }: RelationField,
  target: ObjectDeclaration,
  { indexes, problems }: Deps,
): ModelIndex | undefined {
  const argument = stringArgument(directive, 'index');
  if (!argument) return undefined;
  const all = indexes.get(target.name) ?? [];
  const index = all.find(({ name }) => name === argument.value);
  const start = `the field that holds the ID of the ${owner.name}`;
  if (!index) {
    const fallback = `Add an @index with this name to ${target.name}, starting with ${start}.`;
    const hint = suggest(
      argument.value,
      all.map(({ name }) => name),
      fallback,
    );
    problems.add(argument.node, `${target.name} has no index "${argument.value}".`, hint);
    return undefined;
  }
  const first = target.stored.get(index.fields[0] ?? '')?.field;
  if (!first) return undefined;
  const owners = modelsReferencedBy(target, first.name);
  const subject = `The index "${index.name}" starts with ${target.name}.${first.name}`;
  const hint = `Use an index that starts with ${start}.`;
  if (namedTypeOf(first.type).name !== 'ID')
    problems.add(argument.node, `${subject}, which is not an ID.`, hint);
  else if (owners.length > 0 && !owners.includes(owner.name))
    problems.add(argument.node, `${subject}, which refers to ${owners.join(' or ')}.`, hint);
  return index;
}

/** Returns the models of the `@belongsTo` relations that go through a field. */
function modelsReferencedBy({ fields }: ObjectDeclaration, field: string): readonly string[] {
  return [...fields.values()]
    .filter(({ directives }) => directives.some(({ args }) => args.get('field')?.value === field))
    .map(({ node }) => namedTypeNode(node.type).name.value);
}
