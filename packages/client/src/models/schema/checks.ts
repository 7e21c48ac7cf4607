/**
 * Predicts the failed checks of a write, with a gateway's messages. Whatever it cannot decide passes. Both sides must
 * pass the cases in `test/fixtures/checks.json`.
 */
import type { GraphQLFormattedError } from 'graphql';
import {
  keyspaceOf,
  membersOf,
  type Field,
  type FieldCheck,
  type FieldType,
  type Model,
  type Values,
} from './catalog.ts';
import { decimalKey, isDecimalType } from './decimal.ts';
import { matchesPattern } from './pattern.ts';
import { coerce, coerceElements, underAllNames } from './values.ts';

interface FieldError {
  readonly path: string;
  readonly message: string;
}

interface Slot {
  readonly field: Field;
  readonly type: FieldType;
  readonly path: string;
}

const maxDescribed = 10;

const punctuate = (text: string): string => text.replace(/[^.!?]$/, '$&.');

/** Returns the error with which a gateway would refuse this input, if the checks show one. */
export function checkInput(
  model: Model,
  kind: 'create' | 'update',
  input: Values,
): GraphQLFormattedError | undefined {
  const declared = model.shape.fields;
  const fields =
    kind === 'create' ? checkMembers(model, declared, '', input) : checkUpdate(model, input);
  if (fields.length === 0) return undefined;
  const problems = fields
    .slice(0, maxDescribed)
    .map(({ path, message }) => `Field "${path}": ${punctuate(message)}`);
  if (fields.length > maxDescribed) problems.push(`And ${fields.length - maxDescribed} more.`);
  const details = { field: fields[0]?.path, fields, keyspace: keyspaceOf(model) };
  return {
    message: `The write does not fit model ${details.keyspace}. ${problems.join(' ')}`,
    extensions: { ...details, code: 'BAD_USER_INPUT', outcome: 'NONE', retryable: false },
  };
}

/** The sum of a counter and the size of a set depend on the stored record, so they are not checked. */
function checkUpdate(model: Model, input: Values): FieldError[] {
  return model.shape.fields.flatMap((field) => {
    const { name, type, merge, isImmutable } = field;
    if (isImmutable || merge === 'counter' || !Object.hasOwn(input, name)) return [];
    if (!merge || type.kind !== 'list')
      return checkValue(model, { field, type, path: name }, input[name]);
    const added = (coerce(model, type, membersOf(input[name])['add']) ?? []) as unknown[];
    return added
      .flatMap((item) => checkValue(model, { field, type: type.item, path: `${name}[]` }, item))
      .filter(({ message }, at, all) => message !== all[at - 1]?.message);
  });
}

function checkMembers(model: Model, fields: readonly Field[], prefix: string, values: Values) {
  const given = underAllNames(fields, values);
  return fields.flatMap((field) => {
    const { name, type, aliasOf, merge, defaultValue = '[]' } = field;
    const slot = { field, type, path: prefix + name };
    if (Object.hasOwn(values, name)) return checkValue(model, slot, values[name]);
    // A set's implied default is the only one that can fail its check.
    const isDefault = merge === 'set' && !aliasOf && given[name] === undefined;
    return isDefault ? checkValue(model, slot, JSON.parse(defaultValue)) : [];
  });
}

function checkValue(model: Model, { field, type, path }: Slot, value: unknown): FieldError[] {
  if (value === null || value === undefined) return [];
  if (type.kind === 'object')
    return checkMembers(model, model.shape.objects[type.name] ?? [], `${path}.`, membersOf(value));
  const check: FieldCheck = field.check ?? field.bounds ?? {};
  const report = (problem?: string) =>
    problem ? [{ path, message: check.message ?? problem }] : [];
  if (type.kind !== 'list') return report(checkScalar(check, type, coerce(model, type, value)));
  const items: unknown[] = Array.isArray(value) ? value : [value];
  const size = field.merge ? new Set(coerceElements(model, type, items)).size : items.length;
  return [
    ...(type === field.type ? report(checkSize(size, check.minItems, check.maxItems, 'item')) : []),
    ...items.flatMap((item, at) =>
      checkValue(model, { field, type: type.item, path: `${path}[${at}]` }, item),
    ),
  ];
}

function checkScalar(check: FieldCheck, type: FieldType, value: unknown): string | undefined {
  if (typeof value === 'number') return checkBounds(check, value, Number);
  if (typeof value !== 'string') return undefined;
  if (check.exact && /^\d{4}-\d\d-\d\d$/.test(value))
    return checkBounds(check.exact, value, String);
  if (!isDecimalType(type)) return checkText(check, value);
  if (!/^-?\d+(\.\d+)?$/.test(value)) return undefined;
  return checkBounds(check.exact ?? {}, value, (one) => decimalKey(one) ?? '');
}

function checkBounds<Value extends string | number>(
  { min, max }: { readonly min?: Value; readonly max?: Value },
  value: Value,
  keyOf: (value: Value) => Value,
): string | undefined {
  if (min !== undefined && keyOf(value) < keyOf(min)) return `Must be at least ${min}.`;
  return max !== undefined && keyOf(value) > keyOf(max) ? `Must be at most ${max}.` : undefined;
}

function checkText({ minLength, maxLength, pattern }: FieldCheck, text: string) {
  if (minLength === 1 && text === '') return 'Must not be empty.';
  const hasLimit = minLength !== undefined || maxLength !== undefined;
  const problem = hasLimit && checkSize(Array.from(text).length, minLength, maxLength, 'character');
  if (problem) return problem;
  const isMismatch = pattern !== undefined && matchesPattern(pattern, text) === false;
  return isMismatch ? `Must match the pattern ${pattern}.` : undefined;
}

function checkSize(size: number, min: number | undefined, max: number | undefined, unit: string) {
  const counted = (count: number) => `${count} ${unit}${count === 1 ? '' : 's'}`;
  if (min !== undefined && size < min) return `Must have at least ${counted(min)}.`;
  return max !== undefined && size > max ? `Must have at most ${counted(max)}.` : undefined;
}
