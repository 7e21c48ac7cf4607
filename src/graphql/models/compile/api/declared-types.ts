import { DEFAULT_DEPRECATION_REASON, type StringValueNode } from 'graphql';
import { printFieldType } from '../../../../models/field-types.ts';
import type { Field } from '../../../../models/model.ts';
import { inputName } from '../../../../models/names.ts';
import type { EnumDeclaration, ObjectDeclaration, StoredField } from '../declarations.ts';
import { findDirective, stringArgument, type Directive } from '../directives.ts';
import { printType, type Member } from './sdl.ts';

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
    description: describe(node, `The \`${field.name}\` ${field.merge ?? 'field'}.`),
    deprecation: deprecationOf(directives),
  };
}

export function inputType({ type }: Field, isRequired: boolean): string {
  return printFieldType({ type, isRequired }, ({ kind, name }) =>
    kind === 'object' ? inputName(name) : name,
  );
}

/** Returns the field as it is given in a new record or in an embedded value. */
export function inputField(stored: StoredField): Member {
  const { name, description, deprecation } = outputField(stored);
  const { defaultValue } = stored.field;
  const isRequired = stored.field.isRequired && defaultValue === undefined && !stored.field.setTo;
  return {
    name,
    type: inputType(stored.field, isRequired),
    description:
      defaultValue === undefined ? description : `${description} Default: \`${defaultValue}\`.`,
    // GraphQL forbids deprecating an input field that clients must send.
    deprecation: isRequired ? undefined : deprecation,
  };
}

export function printEmbedded({ name, node, stored }: ObjectDeclaration): readonly string[] {
  const fields = [...stored.values()];
  const description = describe(node, 'A value that is stored inside a record.');
  return [
    printType(`type ${name}`, description, fields.map(outputField)),
    printType(`input ${inputName(name)}`, `A complete ${name} value.`, fields.map(inputField)),
  ];
}

export function printEnum({ name, node, values }: EnumDeclaration): string {
  const members = (node.values ?? []).map((value) => ({
    name: value.name.value,
    description: describe(value, `The value \`${value.name.value}\`.`),
    deprecation: deprecationOf(values.get(value.name.value) ?? []),
  }));
  return printType(`enum ${name}`, describe(node, `The values of ${name}.`), members);
}
