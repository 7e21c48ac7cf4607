import { intentOf } from '../../../replication/causality/cell.ts';
import { isSameAttempt } from '../../../replication/causality/intent.ts';
import type { Consensus } from '../../../replication/coordinator/agreement.ts';
import { withoutIntent } from '../../../replication/transactions/lock-changes.ts';
import type { KeyRef } from '../store.ts';
import type { WriterDeps } from '../write/by-consensus.ts';
import type { PrepareWriteDeps } from '../write/prepared-write.ts';
import type { Hold, Holds } from './holds.ts';
import type { Intents } from './intents.ts';
import type { TransactionScope, TransactionScopeDeps } from './transaction-scope.ts';

/** The consensus of `coordinator` must wait for intents. */
export interface TransactDeps extends TransactionScopeDeps, PrepareWriteDeps {
  readonly coordinator: WriterDeps;
  readonly intents: Intents;
  readonly holds: Holds;
}

/**
 * Runs `work` in the place of the ticket's hold, and then ends the hold. Its transactions get the hold's turn and age,
 * and its rounds replace the hold's intents. If there is no such hold, `work` runs like any other request.
 */
export async function withHold<D extends TransactDeps, Result>(
  deps: D,
  request: { scope: TransactionScope; keys: readonly KeyRef[]; ticket: string | undefined },
  work: (deps: D) => Promise<Result>,
): Promise<Result> {
  const { scope, ticket } = request;
  if (ticket === undefined) return work(deps);
  const keys = request.keys.map(({ keyspace, key }) =>
    deps.cluster.placeClientKey(scope.of(keyspace).keyspace, key),
  );
  const hold = await deps.holds.takeOver(scope.caller, ticket, { keys, plan: scope.resolved.plan });
  if (!hold) return work(deps);
  const consensus = ignoring(hold, deps.intents.coordinator.consensus);
  const intents: Intents = {
    ...deps.intents,
    coordinator: { ...deps.intents.coordinator, consensus },
    hold: { turn: hold.turn, startedUs: hold.intent.startedUs },
  };
  const coordinator = { ...deps.coordinator, unique: { ...deps.coordinator.unique, intents } };
  try {
    return await work({ ...deps, intents, coordinator });
  } finally {
    hold.end();
  }
}

/** Returns a consensus whose operations see the keys of the hold as unlocked. */
function ignoring({ intent }: Hold, consensus: Consensus): Consensus {
  return {
    prepareEarly: (key, plan) => consensus.prepareEarly(key, plan),
    run(key, request) {
      const { operation } = request;
      const decide: typeof operation.decide = (state, ballot) =>
        operation.decide(
          isSameAttempt(intentOf(state), intent) ? withoutIntent(state) : state,
          ballot,
        );
      return consensus.run(key, { ...request, operation: { ...operation, decide } });
    },
  };
}
