import type { EntryKey } from '../keys/documents.ts';
import { labelOf, type TransactRequest } from './documents.ts';

/** Indicates that a transaction ran out of attempts or time because others kept writing its keys. It wrote nothing. */
export class ContentionError extends Error {
  override readonly name = 'ContentionError';
  readonly code = 'CONTENDED';
  readonly outcome = 'NONE';
  /** The number of times that the callback ran. */
  readonly attempts: number;
  /** The keys that changed during the last attempt. Empty if the gateway did not name them. */
  readonly keys: readonly EntryKey[];

  constructor(attempts: number, keys: readonly EntryKey[]) {
    const changed = keys[0] ? labelOf(keys[0]) : 'its keys';
    super(
      `The transaction gave up after ${attempts} ${attempts === 1 ? 'attempt' : 'attempts'}, because other clients kept writing ${changed}. Nothing was written. Try again, or raise timeoutMs or maxAttempts.`,
    );
    this.attempts = attempts;
    this.keys = keys;
  }
}

/** The arguments of `resolveWrite`. */
export interface UncertainWrite extends EntryKey {
  readonly writeId: string;
}

/** Indicates that a commit was sent, and that the client could not learn whether it was applied. */
export class UnknownOutcomeError extends Error {
  override readonly name = 'UnknownOutcomeError';
  readonly code = 'WRITE_UNCERTAIN';
  readonly outcome = 'UNKNOWN';
  /** The commit and its idempotency key. Pass it to `transact` within 10 minutes of the first attempt. */
  readonly request: Required<TransactRequest>;
  /** The arguments for `resolveWrite`. Undefined if no gateway responded with them. */
  readonly write: UncertainWrite | undefined;

  constructor(request: Required<TransactRequest>, write: UncertainWrite | undefined, cause: Error) {
    const alternative = write ? ', or pass error.write to resolveWrite' : '';
    super(
      `The transaction may or may not have been applied, so do not run it again. To learn the outcome, call transact(client, error.request) within 10 minutes of the first attempt${alternative}. Last error: ${cause.message}`,
      { cause },
    );
    this.request = request;
    this.write = write;
  }
}
