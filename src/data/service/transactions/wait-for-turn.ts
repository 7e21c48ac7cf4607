import { withDeadline } from '../../../base/runtime/deadline.ts';
import type { Turn } from '../../../replication/transactions/key-queues.ts';
import { attemptLeaseMs } from '../../../replication/transactions/patience.ts';
import type { RequestTimes } from '../request/request-plan.ts';
import type { LockedKey, Participant } from './participant.ts';
import { evaluateUnlocked } from './prepare.ts';
import type { TransactionDeps } from './transaction-deps.ts';

/** Checks that keep holding, such as "the key exists", are not worth a read after every commit. */
const maxEarlyChecks = 3;

/**
 * Waits until the gateway's earlier transactions on these keys are decided, or none of them has moved for a second.
 *
 * On a busy key, most checks are outdated before their turn comes. They are therefore evaluated by plain reads while
 * the transaction waits. If one fails, this returns the evaluated keys, and the transaction needs no lock.
 */
export async function waitForTurn(
  deps: TransactionDeps,
  turn: Turn,
  { participants, plan }: { participants: readonly Participant[]; plan: RequestTimes },
): Promise<readonly LockedKey[] | undefined> {
  const { clock } = deps.coordinator;
  let checksLeft = participants.some(({ hasCheck }) => hasCheck) ? maxEarlyChecks : 0;
  for (let checkedAfter = -1; ;) {
    if (checksLeft > 0 && checkedAfter < turn.commitsSeen) {
      checksLeft -= 1;
      checkedAfter = turn.commitsSeen;
      const evaluated = await evaluateUnlocked(deps, participants, { keys: [], plan });
      if (evaluated.some(({ result }) => !result.applied)) return evaluated;
      continue;
    }
    if (turn.isFirst) return undefined;
    const hasChanged = turn.changed().then(() => true);
    const untilMs = Math.min(clock.monotonicMs() + attemptLeaseMs, plan.deadlineMs);
    if (!(await withDeadline(clock, hasChanged, untilMs))) return undefined;
  }
}
