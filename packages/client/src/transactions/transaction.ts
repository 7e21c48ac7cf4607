import type { ApolloClient } from '@apollo/client';
import { backoffMs } from '../backoff.ts';
import { hasCode } from '../errors.ts';
import type { EntryKey } from '../keys/documents.ts';
import { Attempt, type Transaction } from './attempt.ts';
import { commit } from './commit.ts';
import { Connection, unlessAborted, type RequestOptions } from './connection.ts';
import type { TransactRequest } from './documents.ts';
import { ContentionError } from './errors.ts';
import { ReadSet, type Conflict } from './read-set.ts';
import { Reader, statesOf, type States } from './reader.ts';
import { completeRequest, keyOf } from './transact.ts';

export interface TransactionOptions extends RequestOptions {
  /**
   * The maximum number of times that the callback runs.
   *
   * @default Only `timeoutMs` limits the attempts.
   */
  readonly maxAttempts?: number | undefined;
}

type Callback<Result> = (tx: Transaction) => Result | Promise<Result>;

/** The callback's result, or the reason for another attempt. */
type Outcome<Result> = { readonly result: Result } | Conflict;

interface Run {
  readonly connection: Connection;
  readonly reader: Reader;
}

/** After this many failed attempts, the gateway is asked to hold the keys. */
const optimisticAttempts = 2;
/** The life of a hold. A slower callback would only make others wait. */
const holdMs = 1_000;
/** The codes with which a gateway rejects what a callback wrote. */
const rejections = ['BAD_USER_INPUT', 'FORBIDDEN', 'NOT_FOUND', 'UNIQUE_VIOLATION'];
const minDelayMs = 10;
const maxDelayMs = 5_000;

/**
 * Runs `callback` as a strictly serializable transaction and returns its result. If a key that it read changes before
 * the commit, the callback runs again, so it must have no other effects. It never runs again after a commit that may
 * have been applied. After two conflicts, it waits for its turn at the keys, so busy keys cannot starve it.
 *
 * Throws `UnknownOutcomeError` if the writes may have been applied. After any other error, they were not.
 *
 * @example
 * await transaction(client, async (tx) => {
 *   const [ada = 0, bob = 0] = await tx.getMany<number>('accounts', ['ada', 'bob']);
 *   if (ada < 30) throw new Error('Insufficient funds.');
 *   tx.put('accounts', 'ada', ada - 30);
 *   tx.put('accounts', 'bob', bob + 30);
 * });
 */
export async function transaction<Result>(
  client: ApolloClient,
  callback: (tx: Transaction) => Result | Promise<Result>,
  { maxAttempts = Infinity, ...options }: TransactionOptions = {},
): Promise<Result> {
  if (!(maxAttempts >= 1))
    throw new RangeError(`maxAttempts must be 1 or more; got ${maxAttempts}.`);
  const connection = await Connection.open(client, options);
  const reader = new Reader(connection);
  try {
    return await runAttempts({ connection, reader }, callback, maxAttempts);
  } finally {
    reader.release();
  }
}

async function runAttempts<Result>(
  run: Run,
  callback: Callback<Result>,
  maxAttempts: number,
): Promise<Result> {
  const { connection, reader } = run;
  let likelyKeys: readonly EntryKey[] = [];
  let known: States | undefined;
  let wasRefused = false;
  for (let attempts = 1; ; attempts++) {
    const startedAt = Date.now();
    const attempt = new Attempt(new ReadSet(reader, likelyKeys, known));
    const outcome = await runAttempt(run, attempt, callback);
    if ('result' in outcome) return outcome.result;
    reader.release();
    // A read that failed has left no keys.
    if (attempt.reads.keys.length > 0) likelyKeys = attempt.reads.keys;
    known = attempts < optimisticAttempts ? outcome.latest : undefined;
    const asksForHold = attempts >= optimisticAttempts && canUseHold(attempt, likelyKeys);
    const isImmediate = known !== undefined || (asksForHold && !wasRefused);
    const delayMs = isImmediate ? 0 : delayAfter(attempts, Date.now() - startedAt);
    if (attempts >= maxAttempts || !connection.hasTimeFor(delayMs))
      throw new ContentionError(attempts, outcome.changed);
    if (!isImmediate) await connection.sleep(delayMs);
    if (!asksForHold) continue;
    known = await reader.hold(likelyKeys);
    wasRefused = reader.ticket === undefined;
    if (!known && !connection.hasTimeFor(0)) throw new ContentionError(attempts, outcome.changed);
  }
}

function canUseHold({ callbackMs }: Attempt, keys: readonly EntryKey[]): boolean {
  return keys.length > 0 && callbackMs < holdMs;
}

/** For retries without a hold. A rival needs about as long as the attempt did, so the delay adapts to network and load. */
function delayAfter(attempts: number, attemptMs: number): number {
  const firstMs = Math.max(minDelayMs, 4 * attemptMs);
  return Math.random() * backoffMs(attempts - 1, { firstMs, maxMs: maxDelayMs });
}

async function runAttempt<Result>(
  run: Run,
  attempt: Attempt,
  callback: Callback<Result>,
): Promise<Outcome<Result>> {
  const { signal } = run.connection;
  const [ended] = await unlessAborted(Promise.allSettled([attempt.run(callback)]), signal);
  try {
    const conflict = await finish(run, attempt, ended.status === 'fulfilled');
    if (conflict) return conflict;
  } catch (error) {
    if (hasCode(error, 'CONTENDED')) return { changed: [] };
    throw error;
  }
  if (ended.status === 'rejected') throw ended.reason;
  return { result: ended.value };
}

/**
 * Commits the writes, or validates the reads if there is nothing to commit: a result or an error that came from
 * inconsistent reads must not reach the caller. Returns undefined if the attempt stands.
 */
async function finish(
  run: Run,
  { reads, writes: { writes } }: Attempt,
  hasReturned: boolean,
): Promise<Conflict | undefined> {
  if (reads.error) throw reads.error;
  if (!hasReturned || writes.length === 0) return reads.findStale();
  const request = completeRequest({ checks: reads.checks, writes });
  try {
    return await tryCommit(run, reads, request);
  } catch (error) {
    const isRejected = rejections.some((code) => hasCode(error, code));
    if (!isRejected || reads.isOneMoment || request.checks.length < 2) throw error;
    // Inconsistent reads may have caused it. Sending the checks under the same idempotency key also rules out a copy of
    // the commit, which a snapshot would not.
    const conflict = await tryCommit(run, reads, { ...request, writes: [] }).catch(() => undefined);
    if (conflict) return conflict;
    throw error;
  }
}

async function tryCommit(
  { connection, reader }: Run,
  reads: ReadSet,
  request: Required<TransactRequest>,
): Promise<Conflict | undefined> {
  const response = await commit(connection, request, reader.ticket);
  reader.markCommitted();
  const payload = (response.exact ?? response.data).transact;
  if (payload.applied) return undefined;
  reads.rejectRoundedReads(payload);
  const latest = statesOf(response, ({ transact }) => transact.entries, false);
  return { changed: payload.failed.map(keyOf), latest };
}
