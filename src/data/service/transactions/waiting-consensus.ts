import { registerOf, type Cell } from '../../../replication/causality/cell.ts';
import type { Intent } from '../../../replication/causality/intent.ts';
import type { Consensus } from '../../../replication/coordinator/agreement.ts';
import type { PlacedKey, Plan } from '../../../replication/coordinator/plan.ts';
import type { Operation } from '../../../replication/paxos/proposer.ts';
import { finishIntent } from '../../../replication/transactions/operations.ts';
import { majorityPlanFor } from './chosen-cell.ts';
import { waitForVerdict } from './clear-intent.ts';
import type { TransactionDeps } from './transaction-deps.ts';

/** The outcome of an operation that cannot run yet, because of a transaction. */
export interface Wait {
  readonly kind: 'wait';
  /** Undefined if the operation only has to wait for the next round. */
  readonly intent: Intent | undefined;
}

export function findLock(state: Cell, ballot: number | undefined): Wait | undefined {
  const register = registerOf(state);
  if (register?.intent) return { kind: 'wait', intent: register.intent };
  // Only the last write of a round is stored. Readers have seen this one already, so the change log must have it.
  const isJustCommitted = register?.transaction !== undefined && register.dot.counter === ballot;
  return isJustCommitted ? { kind: 'wait', intent: undefined } : undefined;
}

/** Throws CONTENDED at the deadline. */
export async function waitForLock(
  deps: TransactionDeps,
  key: PlacedKey,
  { intent, plan }: Wait & { readonly plan: Plan },
): Promise<void> {
  if (!intent) return;
  const { clock, consensus } = deps.coordinator;
  const startedUs = (clock.nowMs() - (clock.monotonicMs() - plan.startMs)) * 1_000;
  const verdict = await waitForVerdict(deps, key, { intent, plan, startedUs });
  if (!verdict) return;
  // The write cannot share this round, because it would replace the finished value before that is logged.
  const operation = finishIntent(intent, verdict);
  await consensus.run(key, { plan: majorityPlanFor(key, plan), operation });
}

/** Returns a `Consensus` whose operations never see an intent: they wait for it, and then run again. */
export function waitingForIntents(deps: TransactionDeps): Consensus {
  return {
    prepareEarly: (key, plan) => deps.coordinator.consensus.prepareEarly(key, plan),
    async run(key, { precedesWrite: _, ...request }) {
      const unlocked = { ...request, operation: unlessLocked(request.operation) };
      for (;;) {
        const round = await deps.coordinator.consensus.run(key, unlocked);
        if (round.result.kind === 'ran') return { ...round, result: round.result.value };
        await waitForLock(deps, key, { ...round.result, plan: request.plan });
      }
    },
  };
}

function unlessLocked<Result>({
  decide,
  expects,
  outcomeFor,
  settlementFor,
}: Operation<Result>): Operation<Wait | { readonly kind: 'ran'; readonly value: Result }> {
  return {
    decide(state, ballot) {
      const lock = findLock(state, ballot);
      if (lock) return { kind: 'answer', result: lock };
      const decision = decide(state, ballot);
      return { ...decision, result: { kind: 'ran', value: decision.result } };
    },
    expects,
    outcomeFor: (result) => (result.kind === 'ran' ? outcomeFor?.(result.value) : undefined),
    settlementFor: (result) => (result.kind === 'ran' ? settlementFor?.(result.value) : undefined),
  };
}
