import { withArticle } from '../../../base/runtime/plural.ts';
import { namedTypeOf } from '../../../data/models/field-types.ts';
import type { Field, Model, Relation } from '../../../data/models/model.ts';
import {
  counterInputName,
  setInputName,
  typeNameOf,
  typeNames,
} from '../../../data/models/names.ts';
import type { DeclaredModel, StoredField } from '../declarations.ts';
import { filterArguments, pageArguments, relationLevel } from './arguments.ts';
import {
  membersOf,
  deprecationOf,
  describe,
  inputField,
  inputType,
  outputField,
} from './declared-types.ts';
import { andAliases, generated, member, printType, type Member } from './sdl.ts';
import { formerNames } from '../stored-names.ts';

/** Prints a model's own type, the type of its concurrent versions, and its inputs. */
export function printRecordTypes(
  { model, declaration }: DeclaredModel,
  models: ReadonlyMap<string, Model>,
): readonly string[] {
  const name = typeNameOf(model);
  const types = typeNames(name, generated);
  const stored = [...declaration.stored.values()];
  const fields = [...declaration.fields].flatMap(([fieldName, { node, directives }]) => {
    const field = declaration.stored.get(fieldName);
    if (field) return membersOf([field], outputField);
    const relation = model.relations.find((candidate) => candidate.name === fieldName);
    const plain = relation
      ? relationField(relation, model, models)
      : member('id', 'ID!', 'The ID of the record, which is its key.');
    const description = describe(node, plain.description);
    const current = { ...plain, description, deprecation: deprecationOf(directives) };
    return andAliases(current, formerNames({ node, directives }));
  });
  const changeable = stored.filter(({ field }) => isChangeable(field));
  const idNote = model.shape.isGenerated
    ? ' A USER must leave it out. Other roles may give it.'
    : '';
  const prefixNote = model.shape.partitionBy
    ? ' It starts with a hash of the partition field.'
    : '';
  const updateInput = printType(
    `input ${types.updateInput}`,
    'The fields to change. A field that is left out keeps its value, and null clears an optional field.',
    membersOf(changeable, updateField),
  );
  return [
    printType(`type ${name}`, describe(declaration.node, `A record of the ${name} model.`), [
      ...fields,
      member('_meta', `${types.meta}!`, 'The revision, timestamps and conflicts of the record.'),
    ]),
    printType(
      `type ${types.version}`,
      `One concurrent version of ${withArticle(name)} record.`,
      membersOf(stored, outputField),
    ),
    printType(`input ${types.createInput}`, `The fields of a new ${name} record.`, [
      member(
        'id',
        'ID',
        `The ID of the new record. Default: a generated ID.${prefixNote}${idNote}`,
      ),
      ...membersOf(stored, inputField),
    ]),
    ...(changeable.length > 0 ? [updateInput] : []),
  ];
}

/** Returns whether the field is in the update input. A model without such a field has no update mutation. */
export function isChangeable({ isImmutable, setTo }: Field): boolean {
  return !isImmutable && !setTo;
}

/** Returns the input type that changes a counter or a set, or undefined for any other field. */
export function mergeInputName({ merge, type }: Field): string | undefined {
  if (!merge) return undefined;
  return generated((merge === 'counter' ? counterInputName : setInputName)(namedTypeOf(type).name));
}

function updateField(stored: StoredField): Member {
  const type = mergeInputName(stored.field) ?? inputType(stored.field, false);
  return { ...outputField(stored), type };
}

function relationField(
  relation: Relation,
  owner: Model,
  models: ReadonlyMap<string, Model>,
): Member {
  const { name } = relation;
  const target = models.get(relation.model);
  if (!target) throw new Error(`The relation ${owner.name}.${name} has no model.`);
  const model = typeNameOf(target);
  if (relation.kind === 'belongsTo') {
    const ids = owner.shape.fields.find((field) => field.name === relation.field);
    const type = relation.isRequired ? `${model}!` : model;
    const absent = relation.isRequired ? '. Fails with NOT_FOUND' : ', or null';
    const description = `The ${model} for each ID in \`${relation.field}\`${absent} if it is missing or hidden.`;
    const field =
      ids?.type.kind === 'list'
        ? member(name, `[${type}]!`, description)
        : member(name, type, description.replace('each ID', 'the ID'));
    return { ...field, args: [relationLevel] };
  }
  const index = target.indexes.find((candidate) => candidate.name === relation.index);
  if (!index) throw new Error(`The relation ${owner.name}.${name} has no index.`);
  const description = `The ${model} records that refer to this record, in the order of the index \`${index.name}\`.`;
  return {
    ...member(name, `${typeNames(model, generated).connection}!`, description),
    args: [...filterArguments(target, index, 1), ...pageArguments, relationLevel],
  };
}
