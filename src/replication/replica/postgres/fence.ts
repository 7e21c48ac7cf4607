import type { Clock } from '../../../base/runtime/clock.ts';
import { ReplicaError } from '../replica.ts';
import { missingIdentityError } from './calls/cell-calls.ts';
import type { PostgresIdentity } from './postgres-identity.ts';
import { raisePromiseFloor } from './statements/empty-row-statements.ts';
import {
  excludeLegacy,
  raiseEpoch,
  remainingWriters,
  currentWriters,
} from './statements/identity-statements.ts';
import type { Statement } from './statements/statements.ts';

const pollIntervalMs = 20;
/** Polling stops when less than this remains before the deadline. */
const minPollBudgetMs = 100;

interface FenceOptions {
  readonly deadlineMs: number;
  readonly clock: Clock;
  readonly identityStore: Pick<PostgresIdentity, 'run'>;
}

/** Implements `TopologyFence.raiseFence`. */
export async function raiseFence(epoch: number, options: FenceOptions): Promise<void> {
  if ((await run(raiseEpoch, [epoch], options)).length === 0) throw missingIdentityError();
  await waitForEarlierWriters(options);
  // Epoch 1 is the configured placement, which legacy gateways also use.
  if (epoch > 1 && Number((await run(excludeLegacy, [], options))[0]?.[0]) > 0)
    throw legacyGatewayError();
}

/** Implements `EmptyRowStore.raisePromiseFloor`. */
export async function raiseFloor(ballot: number, options: FenceOptions): Promise<void> {
  await run(raisePromiseFloor, [ballot], options);
  await waitForEarlierWriters(options);
}

/**
 * Waits for every transaction that is writing now. Call it after a new epoch, floor or index catalog has been committed: a
 * statement that checked the old one may wait for a row lock and commit much later.
 *
 * It polls on the identity connection, so it blocks neither reads nor writes.
 */
export async function waitForEarlierWriters(options: FenceOptions): Promise<void> {
  const { deadlineMs, clock } = options;
  let writers = await run(currentWriters, [], options);
  while (writers.length > 0) {
    await clock.sleep(pollIntervalMs);
    if (clock.monotonicMs() + minPollBudgetMs > deadlineMs) throw stillWritingError(writers.length);
    writers = await run(remainingWriters, [writers.map(([transaction]) => transaction)], options);
  }
}

/** Marks every statement as a write, because the fence may already be raised when one fails. */
function run(statement: Statement, values: readonly unknown[], options: FenceOptions) {
  return options.identityStore.run({ statement, writes: true }, values, options.deadlineMs);
}

function legacyGatewayError(): ReplicaError {
  const reason =
    'a gateway of an earlier version is connected and cannot follow topology changes; stop or upgrade that gateway';
  return new ReplicaError('REFUSED', reason, true);
}

/** Uses REFUSED instead of TIMEOUT, because the replica did respond. The fence stays raised. */
function stillWritingError(count: number): ReplicaError {
  const reason = `timed out waiting for write transactions that started before the fence was raised (${count} still open)`;
  return new ReplicaError('REFUSED', reason, true);
}
