import { marked, phrase, StoreError, type Phrase } from '../../../base/errors.ts';
import { canonicalDecimal, isDecimal } from '../../../base/json/decimal.ts';
import { exactScalars, isDecimalType, isStoredForm } from '../exact-scalars.ts';
import type { ExactScalarName, Field, FieldType, RecordShape, ScalarName } from '../model.ts';
import { convert } from '../../../base/json/conversions.ts';
import { readingOf } from '../stored-forms.ts';

/** The first reason why a value does not fit its model. */
export interface Misfit {
  /** Such as `address.city` or `tags[2]`. Empty for the record itself. */
  readonly path: string;
  /** Completes a sentence that starts with the field. It describes the value, so it is not for every reader. */
  readonly problem: string;
}

export type Members = Readonly<Record<string, unknown>>;

/** A place in a record that holds one value. */
export interface Slot extends Pick<Field, 'type' | 'isRequired' | 'merge'> {
  readonly path: string;
}

export const intRange = { min: -(2 ** 31), max: 2 ** 31 - 1 } as const;

const isString = (value: unknown): value is string => typeof value === 'string';

const scalars: Record<ScalarName, readonly [expected: string, fits: (value: unknown) => boolean]> =
  {
    ID: ['an ID, as a string', isString],
    String: ['a string', isString],
    Int: [`an integer from ${intRange.min} to ${intRange.max}`, isInt],
    Float: ['a finite number', Number.isFinite],
    Boolean: ['true or false', (value) => typeof value === 'boolean'],
    DateTime: ['a UTC time with milliseconds, such as "2026-01-31T12:00:00.000Z"', isDateTime],
    JSON: ['a JSON value', () => true],
    Date: exact('Date'),
    Decimal: exact('Decimal'),
    BigInt: exact('BigInt'),
  };

function exact(name: ExactScalarName) {
  const expected = `a string that holds ${exactScalars[name].expected}`;
  return [expected, (value: unknown) => isStoredForm(name, value)] as const;
}

function isInt(value: unknown): boolean {
  return typeof value === 'number' && (value | 0) === value;
}

/** Only one spelling is accepted, because indexes compare the text. */
function isDateTime(value: unknown): boolean {
  return isString(value) && new Date(value).toJSON() === value;
}

export function isMembers(value: unknown): value is Members {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

/** Reads own members only, because a field may be named `constructor`. */
export function memberOf(members: Members, name: string): unknown {
  return Object.hasOwn(members, name) ? members[name] : undefined;
}

export function memberPath(parent: string, name: string): string {
  return parent === '' ? name : `${parent}.${name}`;
}

export function findValueMisfit(
  shape: RecordShape,
  slot: Slot,
  value: unknown,
): Misfit | undefined {
  const { type, path } = slot;
  if (value === null) return slot.isRequired ? { path, problem: 'must not be null' } : undefined;
  if (type.kind === 'object')
    return findObjectMisfit(shape, { fields: shape.objects[type.name] ?? [], path }, value);
  // A set compares its elements as text, so each value must have one spelling.
  if (slot.merge && isDecimalType(type) && isDecimal(value) && canonicalDecimal(value) !== value)
    return unexpected(path, 'without trailing zeros, because it is in a set', value);
  if (type.kind !== 'list') return findLeafMisfit(shape, { type, path }, value);
  if (!Array.isArray(value)) return unexpected(path, 'a list', value);
  for (const [index, item] of value.entries()) {
    const itemSlot = { ...slot, type: type.item, isRequired: type.isItemRequired };
    const misfit = findValueMisfit(shape, { ...itemSlot, path: `${path}[${index}]` }, item);
    if (misfit) return misfit;
  }
  return undefined;
}

function findLeafMisfit(
  shape: RecordShape,
  { type, path }: { type: Extract<FieldType, { kind: 'scalar' | 'enum' }>; path: string },
  value: unknown,
): Misfit | undefined {
  if (type.kind === 'scalar') {
    const [expected, fits] = scalars[type.name];
    return fits(convert(readingOf(type), value)) ? undefined : unexpected(path, expected, value);
  }
  const values = shape.enums[type.name] ?? [];
  if (isString(value) && values.includes(value)) return undefined;
  return unexpected(path, `one of ${listNames(values)}`, value);
}

export interface ObjectSlot {
  readonly fields: readonly Field[];
  readonly path: string;
}

export function findObjectMisfit(
  shape: RecordShape,
  slot: ObjectSlot,
  value: unknown,
): Misfit | undefined {
  const { fields, path } = slot;
  if (!isMembers(value)) return unexpected(path, 'an object', value);
  // A misspelled name also leaves a field missing, and is the more useful of the two to report.
  const unknown = Object.keys(value).find((name) => !fields.some((field) => field.name === name));
  if (unknown !== undefined) return unknownMember(slot, unknown);
  for (const field of fields) {
    const misfit = findMemberMisfit(shape, { field, parent: path }, memberOf(value, field.name));
    if (misfit) return misfit;
  }
  return undefined;
}

/** `value` is undefined for a missing member, which a default makes up for. */
export function findMemberMisfit(
  shape: RecordShape,
  { field, parent }: { field: Field; parent: string },
  value: unknown,
): Misfit | undefined {
  const path = memberPath(parent, field.name);
  if (value !== undefined) return findValueMisfit(shape, { ...field, path }, value);
  return mustBeStored(field) ? { path, problem: 'is required' } : undefined;
}

export function mustBeStored({ isRequired, defaultValue }: Field): boolean {
  return isRequired && defaultValue === undefined;
}

export function unknownMember({ fields, path }: ObjectSlot, name: string): Misfit {
  const problem =
    path === '' && name === 'id'
      ? "is the record's key, so it must be left out of the value"
      : `does not exist. The fields are ${listNames(fields.map((field) => field.name))}`;
  return { path: memberPath(path, truncate(name)), problem };
}

function unexpected(path: string, expected: string, value: unknown): Misfit {
  return { path, problem: `must be ${expected}; got ${describe(value)}` };
}

function describe(value: unknown): string {
  if (Array.isArray(value)) return 'a list';
  if (isMembers(value)) return 'an object';
  return isString(value) ? JSON.stringify(truncate(value)) : String(value);
}

const maxQuotedLength = 64;
const maxListedNames = 20;

function truncate(text: string): string {
  if (text.length <= maxQuotedLength) return text;
  return `${text.slice(0, maxQuotedLength).toWellFormed()}…`;
}

function listNames(names: readonly string[]): string {
  const listed = names.slice(0, maxListedNames).join(', ');
  return names.length > maxListedNames ? `${listed}, …` : listed;
}

export function describeMisfit({ path, problem }: Misfit): Phrase {
  return path === '' ? `the value ${problem}` : phrase`field "${marked('field', path)}" ${problem}`;
}

/** `field` is the path of the record's field, and `key` is set if the caller knows it. */
export function misfitError({ name }: RecordShape, misfit: Misfit, key?: string): StoreError {
  const message = phrase`The write does not fit model ${name}: ${describeMisfit(misfit)}.`;
  const details = { field: misfit.path === '' ? 'value' : misfit.path, keyspace: name };
  return new StoreError('BAD_USER_INPUT', message, { ...details, ...(key && { key }) });
}
