/** Relates the IDs of a model with `partitionBy` to its records. See docs/internals/data-model.md. */
import { marked, phrase, StoreError } from '../../base/errors.ts';
import { tokenOf } from '../../replication/placement/token.ts';
import type { RecordShape } from './model.ts';
import { isMembers, memberOf } from './validation/misfit.ts';

/**
 * Returns the start of the ID of every record whose partition field has this value. IDs are stored, and clients compute
 * them too, so the formula must never change; test/fixtures/generated-ids.json pins it.
 */
export function partitionPrefix(value: string): string {
  return `${tokenOf(value).toString(16).padStart(8, '0')}-`;
}

/** A new keyspace has one range for each pair of digits with which a prefix can start. */
export const partitionSplitKeys: readonly string[] = Array.from({ length: 255 }, (_, index) =>
  (index + 1).toString(16).padStart(2, '0'),
);

/** Returns the prefix of a record's ID. It is empty without `partitionBy`, and if the record lacks a valid value. */
export function prefixOfRecord({ partitionBy }: RecordShape, json: string): string {
  if (partitionBy === undefined) return '';
  const record: unknown = JSON.parse(json);
  const value = isMembers(record) ? memberOf(record, partitionBy) : undefined;
  return typeof value === 'string' ? partitionPrefix(value) : '';
}

/**
 * Returns BAD_USER_INPUT unless the key starts with the record's prefix. The error describes `json`, so that must not
 * be a stored value.
 */
export function checkPartition(
  shape: RecordShape,
  key: string,
  json: string,
): StoreError | undefined {
  const prefix = prefixOfRecord(shape, json);
  if (key.startsWith(prefix)) return undefined;
  const field = marked('field', shape.partitionBy ?? '');
  const message = phrase`The ID of this ${shape.name} must start with "${prefix}", the prefix for its value of "${field}". Use that prefix, or create the record without an ID. An existing record cannot move to another value.`;
  return new StoreError('BAD_USER_INPUT', message, {
    keyspace: shape.name,
    key,
    field: 'id',
    prefix,
  });
}

/**
 * Returns the prefix of an index query's records, if `equal` fixes the partition field, whose place in the index is
 * `at`.
 */
export function prefixOfEqual(at: number, equal: readonly string[] = []): string | undefined {
  const value: unknown = JSON.parse(equal[at] ?? 'null');
  return typeof value === 'string' ? partitionPrefix(value) : undefined;
}
