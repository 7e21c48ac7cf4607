/**
 * A user could measure a hidden field by growing another one until the record is too large. So for a USER's writes, the
 * public fields have half of the size limit, and each private field has an equal share of the other half.
 */
import { marked, phrase, StoreError, type Phrase } from '../../../base/errors.ts';
import { memberTexts } from '../../../base/json/source.ts';
import { declaredRecord } from '../../models/declared-members.ts';
import { privateFieldsOf, publicShapeOf } from '../../models/field-rules.ts';
import type { RecordShape } from '../../models/model.ts';

/** Throws BAD_USER_INPUT if a part of the record grows beyond its share. */
export function checkShares(
  shape: RecordShape,
  { before, after, limit }: { before: string | null; after: string; limit: number },
): void {
  const names = privateFieldsOf(shape);
  const half = Math.floor(limit / 2);
  const share = Math.floor(half / names.length);
  if (names.length === 0 || Buffer.byteLength(after) <= share) return;
  const [old, sizes] = [sizesOf(shape, before ?? '{}'), sizesOf(shape, after)];
  for (const [at, size] of sizes.entries()) {
    const field = names[at - 1];
    const max = field === undefined ? half : share;
    if (size <= Math.max(max, old[at] ?? 0)) continue;
    const subject = field ? phrase`Private field "${marked('field', field)}"` : 'The public fields';
    throw tooLarge(subject, max, field);
  }
  // Another role has exceeded a share. The usual error would give the record's size.
  if (sizes.reduce((a, b) => a + b) > limit) throw tooLarge('The record', limit);
}

/** Returns the size of the public fields, followed by that of each private one with its name. */
function sizesOf(shape: RecordShape, json: string): readonly number[] {
  const members = memberTexts(declaredRecord(shape, json));
  const parts = privateFieldsOf(shape).map((name) =>
    members.has(name) ? `,"${name}":${members.get(name)}` : '',
  );
  return [declaredRecord(publicShapeOf(shape), json), ...parts].map((text) =>
    Buffer.byteLength(text),
  );
}

function tooLarge(subject: Phrase, limit: number, field = 'value'): StoreError {
  const message = phrase`${subject} would be too large (limit ${limit} bytes for a USER, in a model with private fields). Store less, or raise maxValueBytes.`;
  return new StoreError('BAD_USER_INPUT', message, { field, limit });
}
