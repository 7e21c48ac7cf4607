import { StoreError } from '../../../base/errors.ts';

export interface RecordRef {
  /** The name of the model. */
  readonly keyspace: string;
  readonly key: string;
}

export function recordName({ keyspace, key }: RecordRef): string {
  return `${keyspace} ${JSON.stringify(key.length > 64 ? `${key.slice(0, 64).toWellFormed()}…` : key)}`;
}

/** Also stands for a record that the access rules hide. */
export function notFoundError(
  ref: RecordRef,
  advice = 'Check the ID, and that you may read it.',
): StoreError {
  return new StoreError('NOT_FOUND', `${recordName(ref)} does not exist. ${advice}`, { ...ref });
}

export function existsError(ref: RecordRef): StoreError {
  const message = `${recordName(ref)} already exists. Update or upsert it, or create the record with another ID.`;
  return new StoreError('CONFLICT', message, { ...ref });
}

export function changedError(ref: RecordRef): StoreError {
  const message = `${recordName(ref)} has changed since its context was read. Read it again and pass the new context.`;
  return new StoreError('CONFLICT', message, { ...ref });
}

export function inConflictError(ref: RecordRef): StoreError {
  const message = `${recordName(ref)} has concurrent versions, and an update would replace them all. Read _meta { conflicts context }, and pass that context with the values to keep.`;
  return new StoreError('CONFLICT', message, { ...ref });
}
