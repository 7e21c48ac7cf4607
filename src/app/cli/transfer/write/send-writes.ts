import { errorTable, type ErrorCode } from '../../../../base/errors.ts';
import { RawJson } from '../../../../base/json/raw.ts';
import { forEachLimited } from '../../../../base/runtime/limiter.ts';
import { newField, RejectedError, ConnectionError } from '../../client/graphql-client.ts';
import { FileError } from '../decode.ts';
import { excerpt, type Row } from '../row.ts';
import type { Destination } from '../import/destination.ts';
import type { Version } from '../import/versions.ts';

/** One version to write. A retry after an unknown outcome must send identical arguments. */
export interface Write {
  readonly destination: Destination;
  readonly row: Row;
  /** The JSON `null` deletes the key. */
  readonly version: Version;
  /** The state that was read. The write replaces it and nothing else. */
  readonly read: {
    readonly context: string;
    readonly stored: readonly Version[];
    readonly siblings: number;
  };
  /** Skips the checks of `mustExist`. The writes of one request must agree on it. */
  readonly allowsOrphans: boolean;
  readonly keepsExpiry: boolean;
  /** Set by a revert, so that a parent stops the cascade of its deletion instead of finishing it. */
  readonly keepsChildren?: boolean;
  readonly ttlSeconds?: number | undefined;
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
}

interface Duplicate {
  readonly key?: string;
  readonly index?: string;
  readonly existingKey?: string;
}

/** The result of one write. `metConcurrent` is true if the key also holds a version that the import had not read. */
export type Outcome =
  | { readonly status: 'written'; readonly metConcurrent: boolean }
  | { readonly status: 'changed' }
  | Failure
  | Refusal;

export const isDeletion = ({ version }: Write): boolean => version.json === 'null';

/** Older gateways lack this argument, and have no model with `references`. */
const orphanArgument = ({ allowsOrphans, destination: { shape, isUser } }: Write): string =>
  allowsOrphans && shape?.references && !isUser ? ', allowOrphans: true' : '';

const deleteKey = `mutation ($keyspace: String!, $key: String!, $context: CausalContext, $idempotencyKey: String, $consistency: ConsistencyLevel) {
  delete(keyspace: $keyspace, key: $key, context: $context, idempotencyKey: $idempotencyKey, consistency: $consistency) { writeId } }`;
const transact = `mutation ($checks: [TransactionCheck!], $writes: [TransactionWrite!], $idempotencyKey: String, $timeoutMs: Int) {
  transact(checks: $checks, writes: $writes, idempotencyKey: $idempotencyKey, timeoutMs: $timeoutMs) { applied } }`;

const putMany = (write: Write, fields: string): string =>
  `mutation ($keyspace: String!, $items: [PutItem!]!, $timeoutMs: Int, $consistency: ConsistencyLevel, $session: SessionToken) {
  putMany(keyspace: $keyspace, items: $items, timeoutMs: $timeoutMs, consistency: $consistency, session: $session${orphanArgument(write)}) {
    results { entry { current { ${fields} } } error { code message outcome } } } }`;

// Omit `keepExpiry` unless it is needed, because older gateways do not support it.
const compareAndSet = (write: Write): string =>
  `mutation ($keyspace: String!, $key: String!, $value: JSON, $context: CausalContext!, $ttlSeconds: Int, $idempotencyKey: String, $timeoutMs: Int, $session: SessionToken) {
  compareAndSet(keyspace: $keyspace, key: $key, value: $value, expect: { context: $context }, ttlSeconds: $ttlSeconds,
    idempotencyKey: $idempotencyKey, timeoutMs: $timeoutMs, session: $session${orphanArgument(write)}${write.keepsExpiry ? ', keepExpiry: true' : ''}
    ${write.keepsChildren ? newField('keepChildren: true') : ''}) {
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
export async function sendWrites(writes: readonly Write[]): Promise<readonly Outcome[]> {
  const [first] = writes;
  if (first && first.destination.mode !== 'compare-and-set' && !isDeletion(first))
    return putAll(writes, first);
  const outcomes: Outcome[] = [];
  let hasFailed = false;
  await forEachLimited(writes.entries(), maxConcurrentRequests, async ([index, write]) => {
    if (hasFailed) return;
    outcomes[index] = await sendOne(write).catch((error: unknown) => {
      hasFailed = true;
      return toFailure(error, write);
    });
  });
  return outcomes;
}

/** Attempts the writes as one transaction, which lets them exchange unique values and refer to each other. */
export async function sendTogether(writes: readonly Write[]): Promise<readonly Outcome[]> {
  const [first] = writes;
  if (!first) return [];
  const keyOf = ({ destination: { keyspace }, row: { key } }: Write) => ({ keyspace, key });
  const variables = {
    checks: writes.map((write) => ({ ...keyOf(write), expect: { context: write.read.context } })),
    writes: writes.map((write) => {
      const { version, ttlSeconds, keepsExpiry: keepExpiry } = write;
      if (isDeletion(write)) return { delete: keyOf(write) };
      return { put: { ...keyOf(write), value: new RawJson(version.json), ttlSeconds, keepExpiry } };
    }),
    idempotencyKey: first.idempotencyKey,
    timeoutMs,
  };
  const outcome = await first.destination.client
    .request<{ transact: { applied: boolean } }>(transact, variables)
    .then(
      (response) => toConditionalOutcome(response.transact.applied),
      (error: unknown) => {
        const { key } = ((error as RejectedError).extensions ?? {}) as Duplicate;
        return toFailure(error, writes.find(({ row }) => row.key === key) ?? first);
      },
    );
  return writes.map(() => outcome);
}

function toConditionalOutcome(isApplied: boolean): Outcome {
  return isApplied ? { status: 'written', metConcurrent: false } : { status: 'changed' };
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

/** Sends a compare-and-set, or a deletion that cannot be conditional. */
async function sendOne(write: Write): Promise<Outcome> {
  const { client, keyspace, mode } = write.destination;
  const variables = { keyspace, ...toArguments(write), timeoutMs, ...client.commonVariables() };
  const { compareAndSet: result } = await client.request<{ compareAndSet?: { applied: boolean } }>(
    mode === 'compare-and-set' ? compareAndSet(write) : deleteKey,
    variables,
  );
  return toConditionalOutcome(result?.applied ?? true);
}

async function putAll(writes: readonly Write[], sample: Write): Promise<readonly Outcome[]> {
  const { client, keyspace, merges } = sample.destination;
  const items = writes.map((write) => ({
    ...toArguments(write),
    ...(write.keepsExpiry && { keepExpiry: true }),
  }));
  let results: readonly ItemResult[];
  try {
    const query = putMany(sample, merges ? 'inConflict siblings { deleted }' : 'inConflict');
    const variables = { keyspace, items, timeoutMs, ...client.commonVariables() };
    ({ results } = (
      await client.request<{ putMany: { results: ItemResult[] } }>(query, variables)
    ).putMany);
  } catch (error) {
    if (!isBadInput(error) || writes.length === 1)
      return writes.map((write) => toFailure(error, write));
    // The body is too large or one item is invalid. Halving the request fixes the first and finds the second.
    const half = Math.ceil(writes.length / 2);
    const first = await putAll(writes.slice(0, half), sample);
    if (first.some(({ status }) => status === 'refused')) return first;
    return [...first, ...(await putAll(writes.slice(half), sample))];
  }
  return writes.map((write, index) => toOutcome(write, results[index]));
}

function toOutcome({ row, read }: Write, result: ItemResult | undefined): Outcome {
  if (result?.entry) {
    const { inConflict, siblings = [] } = result.entry.current;
    const metConcurrent = inConflict
      ? row.versions.length === 1
      : siblings.length > Math.max(1, read.siblings);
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
function toFailure(error: unknown, { row }: Write): Failure | Refusal {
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
    `key ${excerpt(key)} has the same value as ${other} in ${where} (UNIQUE_VIOLATION). Other rows may have been written. Change one of the two values, and repeat the command.`,
  );
  return refusal(reason);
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
