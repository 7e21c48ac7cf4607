import { Kind, print, type ASTNode } from 'graphql';
import { indexLimits } from '../../replication/indexing/definition.ts';
import type { FieldType, ModelIndex } from '../../data/models/model.ts';
import { uniqueIndexName } from '../../data/models/names.ts';
import { sharedArgumentNames } from './api/arguments.ts';
import type { ObjectDeclaration } from './declarations.ts';
import { findDirective, itemsOf, stringArgument, type Directive } from './directives.ts';
import { schemaLimits } from './limits.ts';
import { suggest, type Problems } from './problems.ts';
import { isRelation } from './stored-fields.ts';

interface Reference {
  readonly name: string;
  readonly node: ASTNode;
}

export interface DeclaredIndex extends ModelIndex {
  readonly node: ASTNode;
}

/** Returns a model's indexes, including invalid ones, so that a relation to one is not reported as well. */
export function readIndexes(
  object: ObjectDeclaration,
  problems: Problems,
): readonly DeclaredIndex[] {
  const indexes = new Map<string, DeclaredIndex>();
  const add = (
    { name, node }: Reference,
    fields: readonly Reference[],
    isUnique: boolean,
  ): void => {
    checkName({ name, node }, problems);
    checkFields(object, fields, problems);
    if (isUnique) checkUnique(object, fields, problems);
    if (indexes.has(name)) {
      const hint = 'Rename or remove one. @unique on a field "name" declares the index "byName".';
      problems.add(node, `${object.name} has two indexes named "${name}".`, hint);
      return;
    }
    if (indexes.size === indexLimits.perKeyspace) {
      const message = `${object.name} has too many indexes (limit ${indexLimits.perKeyspace}).`;
      problems.add(
        node,
        message,
        'Remove one. An index also serves queries on its leading fields.',
      );
    }
    indexes.set(name, { name, node, fields: fields.map((field) => field.name), isUnique });
  };
  for (const directive of object.directives.filter(({ name }) => name === 'index')) {
    const name = stringArgument(directive, 'name');
    const fields = listedFields(directive, problems);
    const isUnique = directive.args.get('unique')?.value === true;
    if (name) add({ name: name.value, node: name.node }, fields, isUnique);
  }
  for (const [name, { directives }] of object.fields) {
    const node = findDirective(directives, 'unique')?.node;
    if (node && object.stored.has(name))
      add({ name: uniqueIndexName(name), node }, [{ name, node }], true);
  }
  checkWordIndexes(object, indexLimits.perKeyspace - indexes.size, problems);
  return [...indexes.values()];
}

function checkWordIndexes(object: ObjectDeclaration, left: number, problems: Problems): void {
  const excess = [...object.stored.values()].filter(({ field }) => field.isSearchable)[left];
  if (!excess) return;
  const message = `${object.name} has too many indexes (limit ${indexLimits.perKeyspace}).`;
  problems.add(excess.node.name, message, 'Remove one. Each @searchable field has an index too.');
}

function listedFields({ args }: Directive, problems: Problems): readonly Reference[] {
  const list = args.get('fields')?.node;
  if (!list) return [];
  const items = itemsOf(list);
  if (items.length < 1 || items.length > indexLimits.fields) {
    const message = `An index must have 1 to ${indexLimits.fields} fields; got ${items.length}.`;
    problems.add(list, message, 'List the fields to filter by, and then the field to sort by.');
    return [];
  }
  return items.flatMap((node) => (node.kind === Kind.STRING ? { name: node.value, node } : []));
}

function checkName({ name, node }: Reference, problems: Problems): void {
  if (/^[A-Za-z]\w*$/.test(name) && name.length <= schemaLimits.nameLength) return;
  const hint = `Use a letter followed by letters, digits or "_", up to ${schemaLimits.nameLength} in all, such as "byBoard".`;
  problems.add(node, `Invalid index name ${JSON.stringify(name)}.`, hint);
}

function checkFields(
  object: ObjectDeclaration,
  fields: readonly Reference[],
  problems: Problems,
): void {
  const seen = new Set<string>();
  let lists = 0;
  for (const { name, node } of fields) {
    const problem = findFieldProblem(object, name);
    const isList = object.stored.get(name)?.field.type.kind === 'list';
    if (problem) problems.add(node, ...problem);
    else if (seen.has(name)) problems.add(node, `The index lists "${name}" twice.`, 'Remove one.');
    else if (isList && ++lists > 1)
      problems.add(node, 'An index can have only one list field.', 'Use one index for each list.');
    seen.add(name);
  }
}

function findFieldProblem(
  { name: model, fields, stored }: ObjectDeclaration,
  name: string,
): readonly [message: string, hint: string] | undefined {
  const declaration = fields.get(name);
  if (!declaration)
    return [`${model} has no field "${name}" to index.`, suggest(name, stored.keys())];
  const cannot = `${model}.${name} cannot be indexed`;
  if (name === 'id')
    return [`${cannot}.`, 'Remove it. Records with equal index values are already sorted by id.'];
  if (isRelation(declaration))
    return [`${cannot}, because it is a relation.`, 'Index the field that stores the ID.'];
  if (sharedArgumentNames.includes(name))
    return [`${cannot}, because generated fields have an argument "${name}".`, 'Rename the field.'];
  const type = stored.get(name)?.field.type;
  if (!type || isIndexable(type.kind === 'list' ? type.item : type)) return undefined;
  return [
    `${cannot}, because its type is ${print(declaration.node.type)}.`,
    'Index a scalar other than JSON, an enum, or a list of one of these.',
  ];
}

function isIndexable(type: FieldType): boolean {
  return type.kind === 'enum' || (type.kind === 'scalar' && type.name !== 'JSON');
}

function checkUnique(
  { stored }: ObjectDeclaration,
  fields: readonly Reference[],
  problems: Problems,
): void {
  for (const { name, node } of fields) {
    const field = stored.get(name)?.field;
    if (field?.merge === 'counter')
      problems.add(node, `The counter "${name}" cannot be unique.`, 'Remove @counter.');
    else if (
      fields.length === 1 &&
      field?.defaultValue !== undefined &&
      field.defaultValue !== '[]'
    ) {
      const hint = 'Remove @default. Only one record could have that value.';
      problems.add(node, `The unique field "${name}" cannot have a default.`, hint);
    }
  }
}
