import type { RecordShape } from '../model.ts';
import { findFieldErrors } from './field-checker.ts';
import { invalidFieldsError } from './field-errors.ts';
import { findObjectMisfit, memberOf, misfitError, type Members, type Misfit } from './misfit.ts';

/** Returns why a whole record does not fit its model, or undefined if it fits. `json` must be valid JSON. */
export function findRecordMisfit(shape: RecordShape, json: string): Misfit | undefined {
  return findParsedMisfit(shape, JSON.parse(json));
}

function findParsedMisfit(shape: RecordShape, record: unknown): Misfit | undefined {
  const misfit = findObjectMisfit(shape, { fields: shape.fields, path: '' }, record);
  if (misfit) return misfit;
  const missing = shape.queriedDefaults?.find(
    (name) => memberOf(record as Members, name) === undefined,
  );
  return missing === undefined ? undefined : unstoredDefault(missing);
}

export function unstoredDefault(path: string): Misfit {
  const problem =
    'must be given a value, because an index or a rule reads it and cannot see its default';
  return { path, problem };
}

/**
 * Throws BAD_USER_INPUT, with the path of the field in `details.field`, unless the record fits its model and passes its
 * checks. `json` must be valid JSON.
 */
export function checkRecord(shape: RecordShape, json: string, key?: string): void {
  const record: unknown = JSON.parse(json);
  const misfit = findParsedMisfit(shape, record);
  if (misfit) throw misfitError(shape, misfit, key);
  const errors = findFieldErrors(shape, record);
  if (errors.length > 0) throw invalidFieldsError(shape, errors, key);
}
