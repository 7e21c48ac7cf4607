import type { Deps } from '../../../replication/coordinator/deps.ts';
import type { KeyQueues, Turn } from '../../../replication/transactions/key-queues.ts';
import type { TransactionRules } from '../../../replication/transactions/rules.ts';
import type { LocalAttempt } from './local-attempt.ts';
import type { TransactionRecords } from './transaction-records.ts';

export interface TransactionSettings {
  readonly rules: TransactionRules;
  /**
   * Whether to remove the record of an acknowledged transaction without an idempotency key as soon as it has finished.
   * Off by default, because it costs a round, and the tombstone is kept as long as an expired record.
   */
  readonly removesRecords: boolean;
  /** No record is purged sooner than this after it was written. */
  readonly minRecordLifeMs: number;
}

export interface TransactionDeps extends TransactionSettings {
  readonly coordinator: Deps;
  readonly records: TransactionRecords;
  readonly queues: KeyQueues;
  /** The attempts that this gateway is running or finishing, by `attemptName`. */
  readonly localAttempts: Map<string, LocalAttempt>;
  /** Set for one request, which has taken over a hold. Its transactions keep the hold's turn and age. */
  readonly hold?: { readonly turn: Turn; readonly startedUs: number };
}
