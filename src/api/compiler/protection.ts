/** Reads the directives that limit who sets a model's field, and when. */
import { print } from 'graphql';
import { namedTypeOf } from '../../data/models/field-types.ts';
import type { Field } from '../../data/models/model.ts';
import type { Declarations, FieldDeclaration, ObjectDeclaration } from './declarations.ts';
import { findDirective, type Directive } from './directives.ts';
import type { Problems } from './problems.ts';

const setters = ['createdBy', 'createdAt', 'updatedAt'] as const;

export const protectionDirectives: readonly string[] = ['generated', 'immutable', ...setters];

const setterTypes = {
  createdBy: ['ID', 'String'],
  createdAt: ['DateTime'],
  updatedAt: ['DateTime'],
};

const setByGateway = 'The gateway sets this field.';
const neverChanges = 'An immutable field never changes.';
const sameTime = 'Two records can be written at the same time.';

/** For each directive, those that cannot share a field with it, and why. */
const exclusions: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  immutable: {
    default: 'A later push could change the default, and with it the value of older records.',
    counter: neverChanges,
    set: neverChanges,
    updatedAt: neverChanges,
  },
  createdBy: { default: setByGateway, check: setByGateway },
  createdAt: { default: setByGateway, unique: sameTime },
  updatedAt: { default: setByGateway, unique: sameTime },
};

export function readProtection(
  { type }: Field,
  { directives, node }: FieldDeclaration,
  problems: Problems,
): Pick<Field, 'isImmutable' | 'setTo'> {
  const generated = findDirective(directives, 'generated');
  if (generated) {
    const hint = 'Move it to id. For a time, use @createdAt or @updatedAt.';
    problems.add(generated.node, '@generated can be used only on id.', hint);
  }
  const [first, ...others] = directives.filter(({ name }) => Object.hasOwn(setterTypes, name));
  const setTo = setters.find((name) => name === first?.name);
  if (first && setTo) {
    for (const other of others) reportPair(other, first, 'Keep only one.', problems);
    if (type.kind !== 'scalar' || !setterTypes[setTo].includes(type.name)) {
      const message = `@${setTo} cannot be used on the type ${print(node.type)}.`;
      problems.add(first.node, message, `Use ${setterTypes[setTo].join('! or ')}!.`);
    }
  }
  for (const directive of directives)
    for (const [name, reason] of Object.entries(exclusions[directive.name] ?? {})) {
      const other = findDirective(directives, name);
      if (other) reportPair(other, directive, `Remove one. ${reason}`, problems);
    }
  const isImmutable = findDirective(directives, 'immutable') ?? (setTo && setTo !== 'updatedAt');
  return { ...(isImmutable ? { isImmutable: true } : {}), ...(setTo && { setTo }) };
}

function reportPair(at: Directive, other: Directive, hint: string, problems: Problems): void {
  problems.add(at.node, `@${at.name} cannot be combined with @${other.name}.`, hint);
}

/** A default inside an immutable value could change it, as a default of the field itself could. */
export function checkImmutableValues(
  model: ObjectDeclaration,
  { objects }: Declarations,
  problems: Problems,
): void {
  const findDefault = (outer: Field): string | undefined => {
    const types = new Set([namedTypeOf(outer.type).name]);
    for (const type of types)
      for (const { field, directives } of objects.get(type)?.stored.values() ?? []) {
        if (findDirective(directives, 'default')) return `${type}.${field.name}`;
        types.add(namedTypeOf(field.type).name);
      }
    return undefined;
  };
  for (const { field, directives } of model.stored.values()) {
    const directive = findDirective(directives, 'immutable');
    const path = directive && findDefault(field);
    if (!path) continue;
    const message = `@immutable cannot be used on a value that contains a default, as ${path} has.`;
    problems.add(directive.node, message, `Remove @default from ${path}, or remove @immutable.`);
  }
}
