import { DEFAULT_DEPRECATION_REASON, type StringValueNode } from 'graphql';
import { printFieldType } from '../../../data/models/field-types.ts';
import type { Bounds, Field, FieldCheck } from '../../../data/models/model.ts';
import { inputName } from '../../../data/models/names.ts';
import { isBounded } from '../../../data/models/protected-fields.ts';
import { characters, items } from '../../../data/models/validation/field-checker.ts';
import type { EnumDeclaration, ObjectDeclaration, StoredField } from '../declarations.ts';
import { findDirective, stringArgument, type Directive } from '../directives.ts';
import { andAliases, generated, printType, type Member } from './sdl.ts';
import { formerNames } from '../stored-names.ts';

/** Returns the description from the file, or `fallback` if there is none. */
export function describe(
  node: { readonly description?: StringValueNode | undefined },
  fallback: string,
): string {
  const text = node.description?.value ?? '';
  return text.trim() === '' ? fallback : text;
}

export function deprecationOf(directives: readonly Directive[]): string | undefined {
  const directive = findDirective(directives, 'deprecated');
  return directive && (stringArgument(directive, 'reason')?.value ?? DEFAULT_DEPRECATION_REASON);
}

export function outputField({ field, node, directives }: StoredField): Member {
  return {
    name: field.name,
    type: printFieldType(field),
    description: [
      describe(node, `The \`${field.name}\` ${field.merge ?? 'field'}.`),
      ...notesOn(field),
    ].join(' '),
    deprecation: deprecationOf(directives),
  };
}

const setterNotes = {
  createdBy: 'The gateway sets it to the `sub` of the user who creates the record.',
  createdAt: 'The gateway sets it to the time at which the record is created.',
  updatedAt: 'The gateway sets it to the time of each write.',
} as const;

/** Returns a sentence for each directive that limits the field's value. */
function notesOn(field: Field): readonly string[] {
  const { type, setTo, isImmutable, check, bounds } = field;
  const { minLength, maxLength, pattern, minItems, maxItems }: FieldCheck = check ?? {};
  const { min, max }: Bounds<number | string> = check?.exact ?? check ?? bounds ?? {};
  const limits = [
    describeRange('be', min, max, String),
    describeRange('have', minLength, maxLength, characters),
    pattern === undefined ? undefined : `match \`${pattern}\``,
  ].filter((limit) => limit !== undefined);
  const subject = type.kind === 'list' ? 'Each element' : 'It';
  const length = describeRange('have', minItems, maxItems, items);
  return [
    setTo && setterNotes[setTo],
    isImmutable && 'It never changes.',
    length && `It must ${length}.`,
    limits.length > 0 ? `${subject} must ${limits.join(' and ')}.` : undefined,
    isBounded(field) ? 'Changing it needs a majority.' : undefined,
  ].filter((note) => note !== undefined);
}

function describeRange<Limit extends number | string>(
  verb: string,
  min: Limit | undefined,
  max: Limit | undefined,
  format: (limit: Limit) => string,
): string | undefined {
  if (max === undefined) return min === undefined ? undefined : `${verb} at least ${format(min)}`;
  return `${verb} ${min === undefined ? 'at most' : `from ${min} to`} ${format(max)}`;
}

export function inputType({ type }: Field, isRequired: boolean): string {
  return printFieldType({ type, isRequired }, ({ kind, name }) =>
    kind === 'object' ? generated(inputName(name)) : name,
  );
}

/** Returns the field as it is given in a new record or in an embedded value. */
export function inputField(stored: StoredField): Member {
  const { name, description, deprecation } = outputField(stored);
  const { defaultValue, setTo } = stored.field;
  // Either name can supply a required value, so the store checks that one does.
  const hasAliases = formerNames(stored).length > 0;
  const isRequired = stored.field.isRequired && defaultValue === undefined && !setTo && !hasAliases;
  const needsAuthor = setTo === 'createdBy' && stored.field.isRequired;
  const notes = [
    defaultValue === undefined ? undefined : `Default: \`${defaultValue}\`.`,
    setTo && `A USER must leave it out. Other roles ${needsAuthor ? 'must' : 'may'} give it.`,
  ].filter((note) => note !== undefined);
  return {
    name,
    type: inputType(stored.field, isRequired),
    description: [description, ...notes].join(' '),
    // GraphQL forbids deprecating an input field that clients must send.
    deprecation: isRequired ? undefined : deprecation,
  };
}

/** Returns a member for each field and each of its aliases. */
export function membersOf(
  fields: readonly StoredField[],
  toMember: (field: StoredField) => Member,
): readonly Member[] {
  return fields.flatMap((field) => andAliases(toMember(field), formerNames(field)));
}

export function printEmbedded({ name, node, stored }: ObjectDeclaration): readonly string[] {
  const fields = [...stored.values()];
  const description = describe(node, 'A value that is stored inside a record.');
  return [
    printType(`type ${name}`, description, membersOf(fields, outputField)),
    printType(
      `input ${generated(inputName(name))}`,
      `A complete ${name} value.`,
      membersOf(fields, inputField),
    ),
  ];
}

export function printEnum({ name, node, values }: EnumDeclaration): string {
  const members = (node.values ?? []).flatMap((value) => {
    const directives = values.get(value.name.value) ?? [];
    const current = {
      name: value.name.value,
      description: describe(value, `The value \`${value.name.value}\`.`),
      deprecation: deprecationOf(directives),
    };
    // Of the names for one stored value, graphql-js serializes the last.
    return andAliases(current, formerNames({ node: value, directives })).toReversed();
  });
  return printType(`enum ${name}`, describe(node, `The values of ${name}.`), members);
}
