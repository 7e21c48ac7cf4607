import type { TransactionAttempt } from '../../../replication/causality/intent.ts';
import type { TransactionWriteName } from '../../../replication/causality/write-id.ts';
import type { Resolution } from '../../../replication/coordinator/unknown-outcome/resolve.ts';
import { StoreError } from '../../../base/errors.ts';
import { fence, verdictOf, wasApplied } from '../../../replication/transactions/record.ts';
import type { RequestTimes } from '../request/request-plan.ts';
import type { TransactionDeps } from './transaction-deps.ts';

const lookupMs = 2_000;

/**
 * Determines whether a transaction committed. If it has not, it never will, and its retries are refused.
 *
 * Throws WRITE_UNCERTAIN if its record may have been purged, and the errors of consensus.
 */
export async function resolveTransaction(
  { coordinator, records, minRecordLifeMs }: TransactionDeps,
  attempt: TransactionWriteName,
  times: RequestTimes,
): Promise<Resolution> {
  const proposal = { attempt, fingerprint: attempt.fingerprint, nowMs: coordinator.clock.nowMs() };
  const record = await records.change(attempt.transaction, {
    modify: (before) => fence(before, proposal),
    times,
  });
  if (wasApplied(record, proposal)) return 'APPLIED';
  // A record that was created this late may have replaced one that held the commit.
  if (record.createdAtMs < attempt.attemptUs / 1_000 + minRecordLifeMs) return 'NEVER';
  throw new StoreError(
    'WRITE_UNCERTAIN',
    'Cannot determine the outcome: the transaction is too old, and its record has been removed. Read its keys instead.',
  );
}

/** Reports whether an attempt has committed so far. Returns undefined if its record is unreadable, or may be gone. */
export async function hasCommitted(
  { coordinator: { clock }, records, minRecordLifeMs, removesRecords }: TransactionDeps,
  attempt: TransactionAttempt,
): Promise<boolean | undefined> {
  const startMs = clock.monotonicMs();
  const times = { startMs, deadlineMs: startMs + lookupMs };
  try {
    const record = await records.read(attempt.transaction, times);
    if (verdictOf(record, attempt) === 'committed') return true;
    const ageMs = (record?.createdAtMs ?? clock.nowMs()) - attempt.attemptUs / 1_000;
    return removesRecords || ageMs >= minRecordLifeMs ? undefined : false;
  } catch (error) {
    if (error instanceof StoreError) return undefined;
    throw error;
  }
}
