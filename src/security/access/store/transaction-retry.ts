import { requestTimes } from '../../../data/service/request/request-plan.ts';
import { transactionIdFor } from '../../../data/service/transactions/transaction-id.ts';
import type { TransactionKey } from '../../../data/service/transactions/transaction-keys.ts';
import { fingerprintOf } from '../../../data/service/transactions/transaction-step.ts';
import { outcomeOf } from '../../../replication/transactions/record.ts';
import { wasApplied } from './authorize-write.ts';
import type { KeyspaceRequests } from './keyspace-requests.ts';

/**
 * Returns whether this user has already run exactly this transaction. Its retry must get the first outcome even if it
 * ended the user's access. The arguments are compared, or any used idempotency key would give access to the locks of
 * denied keys.
 */
export async function isTransactionRetry(
  requests: KeyspaceRequests,
  keys: readonly TransactionKey[],
  idempotencyKey: string | undefined,
): Promise<boolean> {
  const [first, second] = keys;
  if (idempotencyKey === undefined || !first) return false;
  const request = requests.of(first.keyspace);
  // A transaction of one key has no record.
  if (!second) return wasApplied(request, first.key, idempotencyKey);
  const { deps, caller, nowMs } = request;
  const call = request.remaining({ caller, options: {} });
  const times = requestTimes(call, deps.coordinator.clock, deps.timeouts);
  const id = transactionIdFor(caller.tenant, idempotencyKey);
  const record = await deps.transactionRecords.read(id, times);
  const steps = keys.map(({ keyspace }) => requests.of(keyspace));
  return (record && outcomeOf(record, nowMs))?.fingerprint === fingerprintOf(keys, steps);
}
