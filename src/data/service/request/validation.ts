import { badInput, marked, phrase, StoreError } from '../../../base/errors.ts';
import type { Edit } from '../../../replication/merging/edit.ts';
import { checkPointer } from '../../../replication/merging/path-checks.ts';
import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';
import { policies } from '../../metadata/policies.ts';
import type { UpdateArguments, WriteOptions } from '../store.ts';

/** Maximum number of keys or items in one request. */
export const maxBatchSize = 500;
const maxTtlSeconds = 10 * 365 * 86_400;
const maxIdempotencyKeyLength = 128;

export function checkValue(keyspace: Keyspace, value: string): string {
  const bytes = Buffer.byteLength(value);
  if (bytes <= keyspace.maxValueBytes) return value;
  const message = `Value is too large for keyspace "${keyspace.name}": ${bytes} bytes (limit ${keyspace.maxValueBytes}). Split it across several keys, or raise maxValueBytes.`;
  throw badInput(message, 'value', { limit: keyspace.maxValueBytes, value: bytes });
}

/** A typed mutation can also edit a plain value, by consensus, and may change nothing. */
export function checkEdits(
  keyspace: Keyspace,
  { key, changes, record }: Pick<UpdateArguments, 'key' | 'changes' | 'record'>,
): readonly Edit[] {
  const { merges, consensus } = policies[keyspace.conflicts];
  if (!(record ? consensus : merges)) {
    const message = `Partial updates require a keyspace with conflicts: MERGE, but "${keyspace.name}" uses ${keyspace.conflicts}. Use put to replace the whole value.`;
    throw badInput(message, 'keyspace', { value: keyspace.name });
  }
  if (changes.length === 0 && !record)
    throw badInput('Argument "changes" must not be empty.', 'changes');
  if (record && changes.length > maxBatchSize) throw tooManyChangesError(keyspace, key, changes);
  checkCount(changes.length, 'changes');
  for (const { path, min = -Infinity, max = Infinity } of changes) {
    checkPointer(path);
    if (min > max) throw badInput(`An increment's min ${min} is above its max ${max}.`, 'min');
  }
  return changes;
}

/** A typed mutation has no argument `changes`, so the error names the set that has most of them. */
function tooManyChangesError(
  { name }: Keyspace,
  key: string,
  changes: readonly Edit[],
): StoreError {
  const groups = [...Map.groupBy(changes, ({ path }) => path.slice(1))];
  const [path] = groups.reduce((most, next) => (next[1].length > most[1].length ? next : most));
  const message = phrase`The update has too many changes, most of them to field "${marked('field', path)}": ${changes.length} (limit ${maxBatchSize}). Each added or removed element counts as one. Split them across several updates.`;
  const fields = [{ path, message: `One update can make at most ${maxBatchSize} changes.` }];
  const details = {
    field: path,
    fields,
    keyspace: name,
    key,
    limit: maxBatchSize,
    value: changes.length,
  };
  return new StoreError('BAD_USER_INPUT', message, details);
}

export function checkCount(count: number, field: string): void {
  if (count <= maxBatchSize) return;
  throw badInput(
    `Argument "${field}" has too many items: ${count} (limit ${maxBatchSize}). Split them across several requests.`,
    field,
    { limit: maxBatchSize, value: count },
  );
}

/** The typed API has its own limit on the size of a batch. */
export function checkItems(items: readonly WriteOptions[]): void {
  if (!items[0]?.record) checkCount(items.length, 'items');
  for (const item of items) checkWriteOptions(item);
}

export function checkWriteOptions({ ttlSeconds, idempotencyKey }: WriteOptions): void {
  checkInteger('ttlSeconds', ttlSeconds, { min: 1, max: maxTtlSeconds });
  const length = idempotencyKey?.length;
  const limit = maxIdempotencyKeyLength;
  if (length === undefined || (length > 0 && length <= limit)) return;
  const message = `Argument "idempotencyKey" must be 1 to ${limit} characters long; got ${length}.`;
  throw badInput(message, 'idempotencyKey', { limit, value: length });
}

/** Returns the expiry of a version written now, in Unix milliseconds, or undefined if it never expires. */
export function expiryOf(
  keyspace: Keyspace,
  ttlSeconds: number | undefined,
  nowMs: number,
): number | undefined {
  const ttl = ttlSeconds ?? keyspace.defaultTtlSeconds;
  return ttl === undefined ? undefined : Math.ceil(nowMs + ttl * 1000);
}

/** Returns the page size and direction. A page of size 0 only reports whether more keys exist. */
export function checkPage(
  first: number | undefined,
  last: number | undefined,
): { limit: number; reverse: boolean } {
  if (first !== undefined && last !== undefined)
    throw badInput('Pass either "first" or "last", not both.', 'last');
  const field = last === undefined ? 'first' : 'last';
  const limit = checkInteger(field, first ?? last, { min: 0, max: 1_000 }) ?? 100;
  return { limit, reverse: last !== undefined };
}

export function checkInteger(
  field: string,
  value: number | null | undefined,
  { min, max }: { min: number; max: number },
): number | undefined {
  if (value === null || value === undefined) return undefined;
  if (Number.isInteger(value) && value >= min && value <= max) return value;
  const message = `Argument "${field}" must be an integer from ${min} to ${max}; got ${value}.`;
  throw badInput(message, field, { limit: value < min ? min : max, value });
}
