/** Describes each changed field and rule of a model, before and after, for the people who review a push. */
import { apiShapeOf, memberName } from '../../../../data/models/aliases.ts';
import { printFieldType } from '../../../../data/models/field-types.ts';
import type { Field, Model } from '../../../../data/models/model.ts';
import { typeNameOf } from '../../../../data/models/names.ts';
import { creationDefault, toCurrentForm } from '../../../../data/models/stored-forms.ts';
import { operations, type Operation, type Rule } from '../../../../data/rules/rule.ts';

/** A field or an enum, with its declaration. */
interface Part {
  readonly label: string;
  readonly text: string;
}

export function describeFieldChanges(before: Model, after: Model): readonly string[] {
  const [old, parts] = [partsOf(before), partsOf(after)];
  return [
    ...[...parts].flatMap(([key, { label, text }]) => {
      const previous = old.get(key)?.text;
      if (previous === undefined) return `Add ${label} as \`${text}\`.`;
      return previous === text ? [] : `Change ${label} from \`${previous}\` to \`${text}\`.`;
    }),
    ...[...old].flatMap(([key, { label, text }]) =>
      parts.has(key) ? [] : `Remove ${label}, which was \`${text}\`.`,
    ),
  ];
}

/** The keys are stored names, so a renamed field keeps its key. */
function partsOf(model: Model): ReadonlyMap<string, Part> {
  const name = typeNameOf(model);
  const { fields, objects, enums } = apiShapeOf(model);
  const fieldParts = (all: readonly Field[], type?: string) =>
    current(all).map((field): [string, Part] => {
      const label = type ? `field ${type}.${field.name} in ${name}` : `field ${name}.${field.name}`;
      const mustExist =
        !type && model.shape.references?.some((one) => one.field === memberName(field));
      const text = printField(model, field) + (mustExist ? ' @belongsTo(mustExist: true)' : '');
      return [`${type ?? ''}.${memberName(field)}`, { label, text }];
    });
  return new Map([
    ['.id', { label: `field ${name}.id`, text: printId(model) }],
    ...fieldParts(fields),
    ...Object.entries(objects).flatMap(([type, all]) => fieldParts(all, type)),
    ...Object.entries(enums).map(([type, values]): [string, Part] => [
      type,
      { label: `enum ${type} in ${name}`, text: values.join(' ') },
    ]),
  ]);
}

function current(fields: readonly Field[]): readonly Field[] {
  return fields.filter(({ aliasOf }) => aliasOf === undefined);
}

function printId({ shape: { isGenerated, derivedFrom } }: Model): string {
  return isGenerated ? `ID! ${directive('generated', { from: derivedFrom })}` : 'ID!';
}

function printField({ shape }: Model, field: Field): string {
  const { merge, bounds, setTo, isImmutable, check, isCaseInsensitive, ignoresAccents } = field;
  const initial = merge ? undefined : creationDefault(field);
  const { exact, ...limits } = check ?? {};
  return [
    printFieldType(field),
    initial !== undefined && `@default(value: ${toCurrentForm(shape, initial, field.type)})`,
    merge && directive(merge, bounds),
    setTo ? directive(setTo) : isImmutable && directive('immutable'),
    check && directive('check', { ...limits, ...exact }),
    isCaseInsensitive && directive('caseInsensitive', { ignoreAccents: ignoresAccents }),
    field.isSearchable && directive('searchable'),
  ]
    .filter(Boolean)
    .join(' ');
}

function directive(name: string, args: object = {}): string {
  const given = Object.entries(args).flatMap(([key, value]) =>
    value === undefined ? [] : `${key}: ${JSON.stringify(value)}`,
  );
  return given.length > 0 ? `@${name}(${given.sort().join(', ')})` : `@${name}`;
}

export function describeRuleChanges(before: Model, after: Model): readonly string[] {
  const name = typeNameOf(after);
  const compare = (subject: string, print: (model: Model, operation: Operation) => string) => {
    const changeOf = (operation: Operation): string | undefined => {
      const [from, to] = [print(before, operation), print(after, operation)];
      return from === to ? undefined : `from ${from} to ${to}`;
    };
    // Operations with the same change share a line.
    return [...Map.groupBy(operations, changeOf)].flatMap(([change, covered]) =>
      change === undefined ? [] : `Change who may ${covered.join(', ')} ${subject} ${change}.`,
    );
  };
  const fields = current(apiShapeOf(after).fields);
  const names = new Map(fields.map((field) => [memberName(field), field.name]));
  const conditionsOf = (rules: readonly Rule[], operation: Operation) =>
    rules
      .filter(({ allow }) => allow.includes(operation))
      .map(({ when = 'true' }) => `\`${withCurrentNames(when, names)}\``);
  return [
    ...compare(name, ({ rules }, operation) => {
      const conditions = conditionsOf(rules, operation);
      const note = conditions.includes('`true`') ? ' (everyone, also visitors)' : '';
      return conditions.join(' or ') + note || 'no user';
    }),
    ...fields.flatMap((field) =>
      compare(`${name}.${field.name}`, ({ shape: { fieldRules = [] } }, operation) => {
        const rules = fieldRules.filter((rule) => rule.field === memberName(field));
        return (
          conditionsOf(rules, operation).join(' or ') || "any user that the model's rules allow"
        );
      }),
    ),
  ];
}

/** Matches a string, which must stay as it is, or a reference to the record's ID or to one of its fields. */
const references = /(["'])(?:\\.|(?!\1).)*\1|(?<![.\w])(?:key\b|(value|newValue)\.(\w+))/g;

/** A stored condition has `key` for `id`, and the first name of each field. */
function withCurrentNames(condition: string, names: ReadonlyMap<string, string>): string {
  return condition
    .trim()
    .replace(/\s*\n\s*/g, ' ')
    .replace(references, (text, quote?: string, record?: string, member: string = '') => {
      if (quote) return text;
      return record ? `${record}.${names.get(member) ?? member}` : 'id';
    });
}
