import { errorTable, type ErrorCode } from '../../../../base/errors.ts';
import { RawJson } from '../../../../base/json/raw.ts';
import { forEachLimited } from '../../../../base/runtime/limiter.ts';
import { newField, RejectedError, ConnectionError } from '../../client/graphql-client.ts';
import { FileError } from '../decode.ts';
import { excerpt, type Row } from '../row.ts';
import type { StoredState } from '../stored-keys.ts';
import type { Destination } from './destination.ts';
import type { Version } from './versions.ts';

/** One version to write. A retry after an unknown outcome must send identical arguments. */
export interface Write {
  readonly row: Row;
  readonly version: Version;
  /** The state that the import read. The write replaces it and nothing else. */
  readonly read: StoredState;
  readonly keepsExpiry: boolean;
  /** Set by a revert, so that a parent stops the cascade of its deletion instead of finishing it. */
  readonly keepsChildren?: boolean;
  readonly ttlSeconds: number | undefined;
  readonly idempotencyKey: string | undefined;
}

/** A retryable failure. */
export interface Failure {
  readonly status: 'failed';
  readonly reason: Error;
  readonly code: string | undefined;
  /** Whether the write may have been applied. */
  readonly isUncertain: boolean;
}

/** A failure that a retry cannot fix. `reason` is a `FileError` if the row is at fault. */
interface Refusal {
  readonly status: 'refused';
  readonly reason: Error;
  readonly isUncertain: boolean;
  /** Set for UNIQUE_VIOLATION, with as much as the gateway has reported. */
  readonly duplicate?: Duplicate;
}

export interface Duplicate {
  readonly index?: string;
  readonly existingKey?: string;
}

/** The result of one write. `metConcurrent` is true if the key also holds a version that the import had not read. */
export type Outcome =
  | { readonly status: 'written'; readonly metConcurrent: boolean }
  | { readonly status: 'changed' }
  | Failure
  | Refusal;

const putMany = (fields: string): string =>
  `mutation ($keyspace: String!, $items: [PutItem!]!, $timeoutMs: Int, $consistency: ConsistencyLevel, $session: SessionToken) {
  putMany(keyspace: $keyspace, items: $items, timeoutMs: $timeoutMs, consistency: $consistency, session: $session) {
    results { entry { current { ${fields} } } error { code message outcome } } } }`;

// Omit `keepExpiry` unless it is needed, because older gateways do not support it.
const compareAndSet = ({ keepsExpiry, keepsChildren }: Write): string =>
  `mutation ($keyspace: String!, $key: String!, $value: JSON, $context: CausalContext!, $ttlSeconds: Int, $idempotencyKey: String, $timeoutMs: Int, $session: SessionToken) {
  compareAndSet(keyspace: $keyspace, key: $key, value: $value, expect: { context: $context }, ttlSeconds: $ttlSeconds,
    idempotencyKey: $idempotencyKey, timeoutMs: $timeoutMs, session: $session${keepsExpiry ? ', keepExpiry: true' : ''}
    ${keepsChildren ? newField('keepChildren: true') : ''}) {
    applied } }`;

interface ItemResult {
  readonly entry: {
    readonly current: { readonly inConflict: boolean; readonly siblings?: readonly unknown[] };
  } | null;
  readonly error: {
    readonly code: string;
    readonly message: string;
    readonly outcome: string;
  } | null;
}

const timeoutMs = 10_000;
/** Compare-and-set has no batch form, so each batch sends this many requests concurrently. */
const maxConcurrentRequests = 16;

/**
 * Attempts each write once and returns the outcomes in order. The result is shorter than `writes` if a failure ended
 * the attempt early.
 */
export async function sendWrites(
  writes: readonly Write[],
  destination: Destination,
): Promise<readonly Outcome[]> {
  if (destination.mode !== 'compare-and-set') return putAll(writes, destination);
  const outcomes: Outcome[] = [];
  let hasFailed = false;
  await forEachLimited(writes.entries(), maxConcurrentRequests, async ([index, write]) => {
    if (hasFailed) return;
    outcomes[index] = await sendCompareAndSet(write, destination).catch((error: unknown) => {
      hasFailed = true;
      return toFailure(error, write);
    });
  });
  return outcomes;
}

function toArguments({ row, version, read, ttlSeconds, idempotencyKey }: Write): object {
  return {
    key: row.key,
    value: new RawJson(version.json),
    context: read.context,
    ttlSeconds,
    idempotencyKey,
  };
}

async function sendCompareAndSet(
  write: Write,
  { client, keyspace }: Destination,
): Promise<Outcome> {
  const variables = {
    keyspace,
    ...toArguments(write),
    timeoutMs,
    session: client.commonVariables()['session'],
  };
  const { compareAndSet: result } = await client.request<{
    compareAndSet: { applied: boolean };
  }>(compareAndSet(write), variables);
  return result.applied ? { status: 'written', metConcurrent: false } : { status: 'changed' };
}

async function putAll(
  writes: readonly Write[],
  destination: Destination,
): Promise<readonly Outcome[]> {
  const { client, keyspace, merges } = destination;
  const items = writes.map((write) => ({
    ...toArguments(write),
    ...(write.keepsExpiry && { keepExpiry: true }),
  }));
  let results: readonly ItemResult[];
  try {
    const query = putMany(merges ? 'inConflict siblings { deleted }' : 'inConflict');
    const variables = { keyspace, items, timeoutMs, ...client.commonVariables() };
    ({ results } = (
      await client.request<{ putMany: { results: ItemResult[] } }>(query, variables)
    ).putMany);
  } catch (error) {
    if (!isBadInput(error) || writes.length === 1)
      return writes.map((write) => toFailure(error, write));
    // The body is too large or one item is invalid. Halving the request fixes the first and finds the second.
    const half = Math.ceil(writes.length / 2);
    const first = await putAll(writes.slice(0, half), destination);
    if (first.some(({ status }) => status === 'refused')) return first;
    return [...first, ...(await putAll(writes.slice(half), destination))];
  }
  return writes.map((write, index) => toOutcome(write, results[index]));
}

function toOutcome({ row, read }: Write, result: ItemResult | undefined): Outcome {
  if (result?.entry) {
    const { inConflict, siblings = [] } = result.entry.current;
    const metConcurrent = inConflict
      ? row.versions.length === 1
      : siblings.length > Math.max(1, read.siblings.length);
    return { status: 'written', metConcurrent };
  }
  if (!result?.error)
    return refusal(new Error(`The gateway returned no result for line ${row.line}.`), true);
  const { code, message, outcome } = result.error;
  if (code === 'CONFLICT') return { status: 'changed' };
  if (code === 'UNIQUE_VIOLATION') return duplicateRefusal(row, {});
  const isUncertain = outcome === 'UNKNOWN';
  const canRetry = code !== 'BAD_USER_INPUT' && (isUncertain || isRetryable(code));
  if (!canRetry) return refusal(new FileError(row.line, `${message} (${code})`), isUncertain);
  return { status: 'failed', reason: new Error(`${message} (${code})`), code, isUncertain };
}

/** Classifies the error of a whole request. */
export function toFailure(error: unknown, { row }: Write): Failure | Refusal {
  if (error instanceof ConnectionError)
    return { status: 'failed', reason: error, code: undefined, isUncertain: error.mayHaveApplied };
  if (!(error instanceof RejectedError)) return refusal(error as Error, true);
  if (isBadInput(error) || forbidsKey(error, row))
    return refusal(new FileError(row.line, error.message));
  if (error.code === 'UNIQUE_VIOLATION')
    return duplicateRefusal(row, error.extensions as Duplicate);
  const isUncertain = error.mayHaveApplied;
  if (!isUncertain && !error.isRetryable) return refusal(error);
  return { status: 'failed', reason: error, code: error.code, isUncertain };
}

function refusal(reason: Error, isUncertain = false): Refusal {
  return { status: 'refused', reason, isUncertain };
}

/** Replaces the gateway's message, whose "Nothing was written" is true only of this row. */
function duplicateRefusal({ line, key }: Row, duplicate: Duplicate): Refusal {
  const { index, existingKey } = duplicate;
  const where = index === undefined ? 'a unique index' : `unique index "${index}"`;
  const other = existingKey === undefined ? 'another key' : `key ${excerpt(existingKey)}`;
  const reason = new FileError(
    line,
    `key ${excerpt(key)} has the same value as ${other} in ${where} (UNIQUE_VIOLATION). Other rows may have been written. Change one of the two values, and repeat the import.`,
  );
  return { ...refusal(reason), duplicate };
}

function isBadInput(error: unknown): boolean {
  return error instanceof RejectedError && error.code === 'BAD_USER_INPUT';
}

function forbidsKey({ code, extensions }: RejectedError, { key }: Row): boolean {
  return code === 'FORBIDDEN' && (extensions as { key?: string }).key === key;
}

function isRetryable(code: string): boolean {
  return Object.hasOwn(errorTable, code) && errorTable[code as ErrorCode].retry;
}
