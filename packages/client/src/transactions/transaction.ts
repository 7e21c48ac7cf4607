import type { ApolloClient } from '@apollo/client';
import { backoffMs } from '../backoff.ts';
import { hasCode } from '../errors.ts';
import type { EntryKey } from '../keys/documents.ts';
import { Attempt, type Transaction } from './attempt.ts';
import { commit } from './commit.ts';
import { Connection, unlessAborted, type RequestOptions } from './connection.ts';
import { ContentionError } from './errors.ts';
import { ReadSet } from './read-set.ts';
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

/** The callback's result, or the keys that make another attempt necessary. */
type Outcome<Result> = { readonly result: Result } | { readonly changed: readonly EntryKey[] };

const minDelayMs = 10;
const maxDelayMs = 5_000;

/**
 * Runs `callback` as a strictly serializable transaction and returns its result. If a key that it read changes before
 * the commit, the callback runs again, so it must have no other effects. It never runs again after a commit that may
 * have been applied.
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
  let likelyKeys: readonly EntryKey[] = [];
  for (let attempts = 1; ; attempts++) {
    const startedAt = Date.now();
    const attempt = new Attempt(new ReadSet(connection, likelyKeys));
    const outcome = await runAttempt(connection, attempt, callback);
    if ('result' in outcome) return outcome.result;
    // A rival needs about as long as this attempt did, so the delay adapts to the network and the load.
    const firstMs = Math.max(minDelayMs, 4 * (Date.now() - startedAt));
    const delayMs = Math.random() * backoffMs(attempts - 1, { firstMs, maxMs: maxDelayMs });
    if (attempts >= maxAttempts || !connection.hasTimeFor(delayMs))
      throw new ContentionError(attempts, outcome.changed);
    await connection.sleep(delayMs);
    likelyKeys = attempt.reads.keys;
  }
}

async function runAttempt<Result>(
  connection: Connection,
  attempt: Attempt,
  callback: Callback<Result>,
): Promise<Outcome<Result>> {
  const [run] = await unlessAborted(Promise.allSettled([attempt.run(callback)]), connection.signal);
  try {
    const changed = await finish(connection, attempt, run.status === 'fulfilled');
    if (changed) return { changed };
  } catch (error) {
    if (hasCode(error, 'CONTENDED')) return { changed: [] };
    throw error;
  }
  if (run.status === 'rejected') throw run.reason;
  return { result: run.value };
}

/**
 * Commits the writes, or validates the reads if there is nothing to commit: a result or an error that came from
 * inconsistent reads must not reach the caller. Returns the keys that changed, or undefined if the attempt stands.
 */
async function finish(
  connection: Connection,
  { reads, writes: { writes } }: Attempt,
  hasReturned: boolean,
): Promise<readonly EntryKey[] | undefined> {
  if (reads.error) throw reads.error;
  if (!hasReturned || writes.length === 0) {
    const stale = await reads.findStale();
    return stale.length > 0 ? stale : undefined;
  }
  const payload = await commit(connection, completeRequest({ checks: reads.checks, writes }));
  if (payload.applied) return undefined;
  reads.rejectRoundedReads(payload);
  return payload.failed.map(keyOf);
}
