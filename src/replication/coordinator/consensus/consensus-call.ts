import { joinOutcomes, type Cell } from '../../causality/cell.ts';
import { StoreError } from '../../../base/errors.ts';
import type { ProposedOperation, PlannedRound } from '../../paxos/proposal.ts';
import type { ReadMeter } from '../../replica/read-meter.ts';
import type { Clock } from '../../../base/runtime/clock.ts';
import type { ConsensusResult } from '../agreement.ts';
import { writeUncertain } from '../errors.ts';
import type { PlacedKey, Plan } from '../plan.ts';
import type { Attempt } from '../attempt.ts';
import { writeReceipt } from '../write/write-receipt.ts';

/** An operation that is queued for a round. `writeId` is undefined for a read. */
export interface PendingOperation extends ProposedOperation {
  plan: Plan;
  readonly writeId: string | undefined;
  readonly above: number;
  /** The meter of the operation's request. The first operation of a round pays for it. */
  readonly meter: ReadMeter | undefined;
  readonly precedesWrite: (result: unknown) => boolean;
  readonly owner: object | undefined;
  readonly resolve: (result: ConsensusResult<unknown>) => void;
  readonly reject: (error: StoreError) => void;
  settled: boolean;
  wrote: boolean;
  /** True if `precedesWrite` holds for the operation's result. */
  willWrite: boolean;
  attempts: readonly Attempt<unknown>[];
  /** The replica error that failed the last round. Undefined if it lost to another proposer. */
  error: StoreError | undefined;
  rounds: number;
  cancelTimeout: () => void;
}

export function resolveAll(
  clock: Clock,
  key: PlacedKey,
  args: Pick<PlannedRound<PendingOperation>, 'group' | 'plan'> & {
    attempts: readonly Attempt<unknown>[];
    accepted?: readonly Cell[];
  },
): true {
  const { group, plan, attempts, accepted = [] } = args;
  group.forEach((pending, index) => {
    const cell = plan.after[index];
    if (pending.settled || !cell) return;
    pending.settled = true;
    pending.wrote = plan.wrote[index] === true;
    pending.willWrite = pending.precedesWrite(plan.results[index]);
    pending.cancelTimeout();
    pending.resolve({
      result: plan.results[index],
      cell: withOutcomesOf(cell, accepted),
      acceptedCells: accepted,
      receipt: writeReceipt(clock, key, { plan: pending.plan, attempts }),
    });
  });
  return true;
}

/** Adds outcome records that the acceptors held but the proposal did not. */
function withOutcomesOf(cell: Cell, accepted: readonly Cell[]): Cell {
  if (!accepted.some(({ outcomes }) => outcomes)) return cell;
  return accepted.reduce(
    (merged, acceptedCell) => ({
      ...merged,
      ...joinOutcomes(merged, acceptedCell, merged.context),
    }),
    cell,
  );
}

/**
 * Rejects an operation with WRITE_UNCERTAIN if it may have been written, otherwise with its last replica error or
 * CONTENDED.
 */
export function rejectOperation(key: PlacedKey, pending: PendingOperation): void {
  if (pending.settled) return;
  pending.settled = true;
  pending.cancelTimeout();
  if (pending.proposed && pending.writeId !== undefined) {
    const acknowledged = pending.attempts.filter(({ status }) => status === 'OK').length;
    const details = {
      verdict: 'late',
      required: pending.plan.need,
      acknowledged,
      writeId: pending.writeId,
      keyspace: key.keyspace,
    } as const;
    return pending.reject(writeUncertain(pending.attempts, details));
  }
  const contended = new StoreError(
    'CONTENDED',
    `The request for a key in keyspace "${key.keyspace}" won no consensus round in time, because of concurrent requests or replicas that did not respond. Nothing was written; retry it.`,
    { rounds: pending.rounds, retryAfterMs: 50 },
  );
  pending.reject(pending.error ?? contended);
}
