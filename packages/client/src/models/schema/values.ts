import { membersOf, type Field, type FieldType, type Model, type Values } from './catalog.ts';
import { isDecimalType, normalizeDecimal, trimDecimal } from './decimal.ts';
import { toCurrentLeaf } from './stored-forms.ts';

/** Converts an input to the value that a gateway would return for it. */
export function coerce(model: Model, type: FieldType, input: unknown): unknown {
  if (input === undefined || input === null) return null;
  if (type.kind === 'list')
    return (Array.isArray(input) ? input : [input]).map((item) => coerce(model, type.item, item));
  if (type.kind === 'object') {
    const fields = model.shape.objects[type.name] ?? [];
    return { __typename: type.name, ...withDefaults(model, fields, membersOf(input)) };
  }
  return coerceLeaf(type, input);
}

function coerceLeaf(type: Exclude<FieldType, { kind: 'list' }>, input: unknown): unknown {
  if (isDecimalType(type))
    return type.name === 'BigInt' ? trimDecimal(normalizeDecimal(input)) : normalizeDecimal(input);
  if (type.name === 'ID' && typeof input === 'number') return String(input);
  const isTime = type.name === 'DateTime' || type.formerTypes?.includes('DateTime');
  return toCurrentLeaf(type, isTime ? normalizeDateTime(input) : input);
}

/** Converts the elements of a `@set`, which stores decimals without trailing zeros. */
export function coerceElements(model: Model, type: FieldType, input: unknown): unknown[] {
  const elements = (coerce(model, type, input) ?? []) as unknown[];
  return isDecimalType(type) ? elements.map(trimDecimal) : elements;
}

const dateTime =
  /^(\d{4}-\d\d-\d\d)T(\d\d:\d\d)(:\d\d)?(?:\.(\d{1,9}))?(?:Z|([+-]\d\d)(?::?(\d\d))?)$/i;

/** A gateway accepts spellings that `Date` does not, such as the offset `+02`. */
function normalizeDateTime(input: unknown): unknown {
  const parts = typeof input === 'string' ? dateTime.exec(input) : null;
  const [, day, time, seconds = ':00', fraction = '', hours = '+00', minutes = '00'] = parts ?? [];
  const milliseconds = fraction.slice(0, 3).padEnd(3, '0');
  const standard = parts && `${day}T${time}${seconds}.${milliseconds}${hours}:${minutes}`;
  const date = new Date(standard ?? (input as string));
  return Number.isNaN(date.getTime()) ? input : date.toISOString();
}

/** Returns an input that has the value of each renamed field under all of its names. */
export function underAllNames(fields: readonly Field[], input: Values): Values {
  const aliases = fields.flatMap(({ name, aliasOf }) => (aliasOf ? [{ name, aliasOf }] : []));
  if (aliases.length === 0) return input;
  const all = { ...input };
  for (const { name, aliasOf } of aliases)
    if (input[name] !== undefined) all[aliasOf] = input[name];
  for (const { name, aliasOf } of aliases) if (all[aliasOf] !== undefined) all[name] = all[aliasOf];
  return all;
}

/** Returns a value for every field of a new record or an embedded object. */
export function withDefaults(model: Model, fields: readonly Field[], members: Values): Values {
  const input = underAllNames(fields, members);
  return Object.fromEntries(
    fields.map(({ name, type, isRequired, defaultValue, newDefault = defaultValue, merge }) => {
      const given = Object.hasOwn(input, name) ? input[name] : undefined;
      const isMissing = given === undefined || (isRequired && given === null);
      const value: unknown = isMissing && newDefault !== undefined ? JSON.parse(newDefault) : given;
      if (merge === 'set') return [name, [...new Set(coerceElements(model, type, value))]];
      return [name, coerce(model, type, value)];
    }),
  );
}
