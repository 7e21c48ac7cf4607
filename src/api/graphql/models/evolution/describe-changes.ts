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
  const rulesOf = ({ shape }: Model, field: Field) =>
    (shape.fieldRules ?? []).filter((rule) => rule.field === memberName(field));
  return [
    ...compareRules(name, [before.rules, after.rules], 'no user'),
    ...current(apiShapeOf(after).fields).flatMap((field) =>
      compareRules(
        `${name}.${field.name}`,
        [rulesOf(before, field), rulesOf(after, field)],
        "whoever the model's rules allow",
      ),
    ),
  ];
}

/** Operations with the same change share a line. `withoutRule` says who may act if no rule covers an operation. */
function compareRules(
  subject: string,
  versions: readonly [before: readonly Rule[], after: readonly Rule[]],
  withoutRule: string,
): readonly string[] {
  const changeOf = (operation: Operation): string | undefined => {
    const [from, to] = versions.map((rules) => printConditions(rules, operation) ?? withoutRule);
    return from === to ? undefined : `from ${from} to ${to}`;
  };
  return [...Map.groupBy(operations, changeOf)].flatMap(([change, covered]) =>
    change === undefined ? [] : `Change who may ${covered.join(', ')} ${subject} ${change}.`,
  );
}

function printConditions(rules: readonly Rule[], operation: Operation): string | undefined {
  const conditions = rules
    .filter(({ allow }) => allow.includes(operation))
    .map(({ when = 'true' }) => when.trim().replace(/\s*\n\s*/g, ' '));
  if (conditions.length === 0) return undefined;
  const text = conditions.map((one) => `\`${one}\``).join(' or ');
  return conditions.includes('true') ? `${text} (everyone, also visitors)` : text;
}
