import { textOf } from '../../../../base/errors.ts';
import type { Field, FieldType, RecordShape } from '../../../../data/models/model.ts';
import { findFieldErrors } from '../../../../data/models/validation/field-checker.ts';
import {
  describeMisfit,
  findObjectMisfit,
  isMembers,
} from '../../../../data/models/validation/misfit.ts';
import type { RecordCheck } from '../../../../data/service/records/stored-data.ts';
import { readingOf } from '../../../../data/models/stored-forms.ts';
import { declaredTypeAt } from '../../../../data/models/declared-members.ts';

const hint =
  'Update or delete these records first. To add a required field, give it a @default, or add it as optional and fill it in. Add @immutable, @createdBy or @createdAt only after it is filled in.';

/** Checks a stored value. Members that are not fields are accepted, because removing a field leaves its data. */
export function findStoredMisfit(shape: RecordShape, value: unknown): ReturnType<RecordCheck> {
  const { fields } = shape;
  const misfit = findObjectMisfit(shape, { fields, path: '' }, onlyFields(shape, fields, value));
  if (misfit)
    return { message: `${textOf(describeMisfit(misfit))}.`, hint: hintFor(shape, misfit.path) };
  const [failed] = findFieldErrors(shape, value);
  if (!failed) return undefined;
  if (fields.some(({ name, isSearchable }) => isSearchable && name === failed.path))
    return {
      message: `field "${failed.path}" fails a limit: ${failed.message}`,
      hint: 'Update or delete these records first, or change the directives of the field.',
    };
  return {
    message: `field "${failed.path}" fails its @check or its bounds: ${failed.message}`,
    hint: 'Update or delete these records first, or relax the limit.',
  };
}

/** The records can be updated only with values that the old type accepts. */
function hintFor(shape: RecordShape, path: string): string {
  const type = declaredTypeAt(shape, path.match(/\w+/g) ?? []);
  if (type && readingOf(type) === 'date')
    return 'A Date has no time of day. First update these records to midnight in UTC, such as "2026-01-31T00:00:00Z". To keep the times, add a Date field with another name.';
  return `${hint} If the old type allows no value that fits, add a field with another name, and copy the values to it.`;
}

function onlyFields(shape: RecordShape, fields: readonly Field[], value: unknown): unknown {
  if (!isMembers(value)) return value;
  const present = fields.filter(({ name }) => Object.hasOwn(value, name));
  return Object.fromEntries(
    present.map(({ name, type }) => [name, prune(shape, type, value[name])]),
  );
}

function prune(shape: RecordShape, type: FieldType, value: unknown): unknown {
  if (type.kind === 'object') return onlyFields(shape, shape.objects[type.name] ?? [], value);
  if (type.kind !== 'list' || !Array.isArray(value)) return value;
  return value.map((item) => prune(shape, type.item, item));
}
