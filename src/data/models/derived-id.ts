/** The IDs of a model with `@generated(from:)`. See "Upserts" in docs/internals/data-model.md. */
import { hash } from 'node:crypto';
import { StoreError } from '../../base/errors.ts';
import type { RecordShape } from './model.ts';
import { checkPartition, prefixOfRecord } from './partition.ts';
import { isMembers, memberOf } from './validation/misfit.ts';

/**
 * Returns undefined if the model has no derived IDs, or the record lacks one of their fields. IDs are stored, and
 * clients compute them too, so the formula must never change.
 */
export function derivedId(shape: RecordShape, json: string): string | undefined {
  if (!shape.derivedFrom) return undefined;
  const record: unknown = JSON.parse(json);
  if (!isMembers(record)) return undefined;
  const values = shape.derivedFrom.map((name) => memberOf(record, name) ?? null);
  if (values.includes(null)) return undefined;
  return prefixOfRecord(shape, json) + hash('sha256', JSON.stringify(values)).slice(0, 32);
}

/**
 * Returns BAD_USER_INPUT unless the key agrees with the fields that the model's IDs depend on. The error describes
 * `json`, so that must not be a stored value.
 */
export function checkId(shape: RecordShape, key: string, json: string): StoreError | undefined {
  const id = derivedId(shape, json);
  if (id === undefined) return checkPartition(shape, key, json);
  if (id === key) return undefined;
  const message = `The ID of this ${shape.name} must be "${id}", because it is derived from the fields in @generated(from:). Use that ID, or write the record without an ID.`;
  return new StoreError('BAD_USER_INPUT', message, { keyspace: shape.name, key, field: 'id' });
}
