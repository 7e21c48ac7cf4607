import type { Edit } from '../../../replication/merging/edit.ts';
import { namesIn } from '../../../base/json/pointer.ts';
import { isDecimalType } from '../exact-scalars.ts';
import type { Field, FieldType, RecordShape } from '../model.ts';
import { limitsItems } from '../protected-fields.ts';
import { findRecordMisfit, unstoredDefault } from './check-record.ts';
import { FieldChecker, hasChecks } from './field-checker.ts';
import { invalidFieldsError } from './field-errors.ts';
import {
  findValueMisfit,
  memberPath,
  misfitError,
  mustBeStored,
  unknownMember,
  type Misfit,
  type ObjectSlot,
  type Slot,
} from './misfit.ts';

/**
 * Throws BAD_USER_INPUT if an edit could turn a record that fits its model into one that does not, or writes a value
 * that fails a check. It needs no stored record, so its errors reveal none. The paths must be valid JSON Pointers.
 */
export function checkEdits(shape: RecordShape, edits: readonly Edit[], key?: string): void {
  for (const edit of edits) {
    const misfit =
      edit.path === ''
        ? findRootMisfit(shape, edit)
        : findEditMisfit(shape, { fields: shape.fields, path: '' }, edit, namesIn(edit.path));
    if (misfit) throw misfitError(shape, misfit, key);
  }
  if (!hasChecks(shape)) return;
  const checker = new FieldChecker(shape.objects);
  for (const edit of edits) checkWrittenValue(shape, edit, checker);
  if (checker.errors.length > 0) throw invalidFieldsError(shape, checker.errors, key);
}

/** A merge picks among the written strings and numbers, so a record passes if each of those does. `recordSchema` counts a set. */
function checkWrittenValue(shape: RecordShape, edit: Edit, checker: FieldChecker): void {
  if (edit.kind !== 'set' && edit.kind !== 'add') return;
  const value: unknown = JSON.parse(edit.value);
  const names = namesIn(edit.path);
  if (names.length === 0) checker.checkMembers(shape.fields, '', value);
  const field = fieldAt(shape, shape.fields, names);
  if (!field) return;
  const { type } = field;
  const path = names.join('.');
  const isElement = edit.kind === 'add' && type.kind === 'list';
  checker.checkValue(
    field,
    isElement ? { type: type.item, path: `${path}[]` } : { type, path },
    value,
  );
}

/** Returns undefined for the record itself, and for a path into a JSON value. */
export function fieldAt(
  shape: RecordShape,
  fields: readonly Field[],
  [name, ...rest]: readonly string[],
): Field | undefined {
  const field = fields.find((candidate) => candidate.name === name);
  if (!field || rest.length === 0) return field;
  const { type } = field;
  return type.kind === 'object' ? fieldAt(shape, shape.objects[type.name] ?? [], rest) : undefined;
}

type FieldSlot = Slot & Pick<Field, 'check'>;

function findRootMisfit(shape: RecordShape, { kind, value }: Edit): Misfit | undefined {
  if (kind === 'set') return findRecordMisfit(shape, value);
  return { path: '', problem: `is an object, so "${kind}" needs the path of a field` };
}

function findEditMisfit(
  shape: RecordShape,
  parent: ObjectSlot,
  edit: Edit,
  [name = '', ...rest]: readonly string[],
): Misfit | undefined {
  const field = parent.fields.find((candidate) => candidate.name === name);
  // Records retain the members of removed fields, and `unset` is how to clean them up.
  if (!field) return edit.kind === 'unset' ? undefined : unknownMember(parent, name);
  const { type } = field;
  const path = memberPath(parent.path, name);
  if (rest.length === 0) return findTargetMisfit(shape, { ...field, path }, edit);
  if (isScalar(type, 'JSON')) return undefined;
  if (type.kind !== 'object') return { path, problem: 'has no members. Change the field itself' };
  const fields = shape.objects[type.name] ?? [];
  if (canLeavePartialObject(field, fields))
    return { path, problem: 'may be absent and has required fields, so "set" the whole object' };
  return findEditMisfit(shape, { fields, path }, edit, rest);
}

/** A change inside an object recreates it with only that member, even if the object is removed concurrently. */
function canLeavePartialObject(field: Field, members: readonly Field[]): boolean {
  return !mustBeStored(field) && members.some(mustBeStored);
}

function findTargetMisfit(shape: RecordShape, slot: FieldSlot, edit: Edit): Misfit | undefined {
  const { type, path } = slot;
  const { kind } = edit;
  if (kind === 'unset' && shape.queriedDefaults?.includes(path)) return unstoredDefault(path);
  if (kind === 'unset')
    return slot.isRequired ? { path, problem: 'is required, so it cannot be removed' } : undefined;
  const value: unknown = JSON.parse(edit.value);
  if (kind === 'set') return findValueMisfit(shape, slot, value);
  if (isScalar(type, 'JSON')) return undefined;
  if (kind === 'increment') return findIncrementMisfit(slot, value);
  if (type.kind !== 'list') return { path, problem: `is not a list, so "${kind}" does not apply` };
  if (limitsItems(slot) && !slot.merge) return { path, problem: uncheckedLength };
  // An element that no longer fits must still be removable.
  if (kind === 'remove') return undefined;
  const item = { ...slot, type: type.item, isRequired: type.isItemRequired, path: `${path}[]` };
  return findValueMisfit(shape, item, value);
}

const uncheckedLength =
  'has a limit on its length that concurrent changes could break. Use "set", or declare it with @set';

const uncheckedSum =
  'has a @check that concurrent increments could break. Use "set", or declare it with @counter(min, max)';

function findIncrementMisfit(
  { type, path, check }: FieldSlot,
  amount: unknown,
): Misfit | undefined {
  if (isDecimalType(type))
    return { path, problem: 'is a BigInt or a Decimal, so "increment" does not apply. Use "set"' };
  if (!isScalar(type, 'Int') && !isScalar(type, 'Float'))
    return { path, problem: 'is not a number, so "increment" does not apply' };
  if (check) return { path, problem: uncheckedSum };
  if (isScalar(type, 'Float') || Number.isInteger(amount)) return undefined;
  return { path, problem: `is an Int, so it cannot be incremented by ${String(amount)}` };
}

function isScalar(type: FieldType, name: string): boolean {
  return type.kind === 'scalar' && type.name === name;
}
