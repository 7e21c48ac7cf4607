import type { StoredParts } from './stored-parts.ts';

/** One run of a transaction. A transaction that is aborted runs again as a new attempt. */
export interface TransactionAttempt {
  /** The ID of the transaction, and the key of its record. */
  readonly transaction: string;
  /** In µs since 1970. Orders the attempts of a transaction. */
  readonly attemptUs: number;
  /** The ID of the gateway that runs the attempt. Only that gateway can commit it. */
  readonly gateway: string;
}

/** The version that replaces the key's value if the attempt commits. The fields are those of a `Sibling`. */
export interface PreparedVersion {
  readonly writeId: string;
  readonly writtenAtUs: number;
  readonly value: string | null;
  readonly expiresAtMs?: number;
  readonly expirySetAtUs?: number;
  readonly parts?: StoredParts;
  readonly deletesNothing?: true;
  /** Set if a `transact` of one key runs as a transaction, whose ID is not the one that its client gets. */
  readonly transaction?: string;
}

/** The outcome of a write that has an idempotency key. */
export interface WriteOutcome {
  readonly id: string;
  readonly fingerprint: string;
  readonly applied: boolean;
  readonly overwritten?: number;
}

/**
 * A transaction's lock on a key. It is stored on the consensus version, whose value stays the committed one, so code
 * that ignores intents never shows an uncommitted value (docs/internals/transactions.md). It is plain JSON.
 */
export interface Intent extends TransactionAttempt {
  /** The start of the first attempt, in µs since 1970. Of two transactions in conflict, the older one wins. */
  readonly startedUs: number;
  /** The time after which the request can no longer commit, in ms since 1970. */
  readonly deadlineMs: number;
  /** Absent if the transaction only checks the key. */
  readonly write?: {
    readonly version: PreparedVersion;
    /** The ordinary versions that the write replaces, as the entries of a version vector. */
    readonly past: readonly (readonly [actor: string, counter: number])[];
    readonly outcome?: WriteOutcome;
  };
}

export function attemptName({ transaction, attemptUs, gateway }: TransactionAttempt): string {
  return `${transaction}-${attemptUs}-${gateway}`;
}

export function isSameAttempt(a: TransactionAttempt | undefined, b: TransactionAttempt): boolean {
  return a?.attemptUs === b.attemptUs && a.gateway === b.gateway && a.transaction === b.transaction;
}
