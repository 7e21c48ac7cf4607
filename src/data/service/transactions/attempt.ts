import { intentOf } from '../../../replication/causality/cell.ts';
import { attemptName, isSameAttempt } from '../../../replication/causality/intent.ts';
import type { PlacedKey } from '../../../replication/coordinator/plan.ts';
import { refName } from '../../../replication/replica/cell-ref.ts';
import { committedView } from '../../../replication/transactions/committed-view.ts';
import {
  finishIntent,
  prepareIntent,
  type Lock,
} from '../../../replication/transactions/operations.ts';
import type { RequestTimes } from '../request/request-plan.ts';
import { majorityPlanFor } from './chosen-cell.ts';
import { learnVerdict, waitForVerdict } from './clear-intent.ts';
import { evaluateInOrder } from './in-order.ts';
import { LocalAttempt } from './local-attempt.ts';
import { untilGuardDecides, type LockedKey, type Participant } from './participant.ts';
import type { TransactionDeps } from './transaction-deps.ts';

/** The time for finishing intents after the response. What remains is left to writers and the sweeper. */
const releaseTimeoutMs = 2_000;
/** Limits the work for an attempt that then fails. Further keys prepare when they are locked. */
const maxEarlyPrepares = 500;

/** Places and finishes the intents of one attempt. The caller must end it with `release`. */
export class Attempt {
  readonly local = new LocalAttempt();
  readonly lock: Lock;
  readonly #deps: TransactionDeps;
  readonly #plan: RequestTimes;
  /** The keys that hold an intent of this attempt, or may after a failed round. */
  readonly #held = new Set<PlacedKey>();
  /** The keys whose Paxos prepare was started early, by `refName`. */
  readonly #preparedEarly = new Set<string>();
  #isReleasing = false;

  constructor(deps: TransactionDeps, lock: Lock, plan: RequestTimes) {
    this.#deps = deps;
    this.lock = lock;
    this.#plan = plan;
    deps.localAttempts.set(attemptName(lock.intent), this.local);
  }

  /**
   * Prepares the keys concurrently. The first failed check or error aborts the attempt, and a key that is then still
   * waiting for another transaction yields undefined.
   */
  prepareAll(
    participants: readonly Participant[],
  ): Promise<PromiseSettledResult<LockedKey | undefined>[]> {
    const evaluations = evaluateInOrder(participants, (participant) =>
      untilGuardDecides(participant.guard, () => this.#prepare(participant)),
    );
    const preparing = evaluations.map(async (evaluation) => {
      let locked: LockedKey | undefined;
      try {
        locked = await evaluation;
        return locked;
      } finally {
        if (!locked?.result.applied) this.local.abort();
      }
    });
    return Promise.allSettled(preparing);
  }

  async #prepare(participant: Participant): Promise<LockedKey | undefined> {
    const { coordinator, rules } = this.#deps;
    const { key } = participant;
    const plan = majorityPlanFor(key, this.#plan);
    let operation = prepareIntent(this.#withEarlyPrepares(participant), this.lock, rules);
    do {
      this.#held.add(key);
      const { result, cell, receipt } = await coordinator.consensus.run(key, { plan, operation });
      if (!isSameAttempt(intentOf(cell), this.lock.intent)) this.#held.delete(key);
      if (result.kind === 'evaluated') {
        const after = committedView(cell);
        return { participant, result: result.result, before: cell, after, receipt };
      }
      const { startedUs, transaction } = this.lock.intent;
      const blocked = { intent: result.intent, plan, startedUs, transaction, attempt: this.local };
      const verdict = await waitForVerdict(this.#deps, key, blocked);
      if (!verdict) continue;
      // The finished value stays beside the new intent, so one round can store both.
      const first = finishIntent(result.intent, rules.finishFirst ? verdict : 'aborted');
      operation = { ...operation, first };
    } while (this.local.state === 'preparing');
    return undefined;
  }

  /** Prepares the next keys only for a draft, which means that the access rules have allowed the write. */
  #withEarlyPrepares({ operation, nextKeys }: Participant): Participant['operation'] {
    if (!nextKeys) return operation;
    return {
      decide: (state) => {
        const decision = operation.decide(state);
        if (decision.kind === 'write' && this.local.state === 'preparing')
          for (const key of nextKeys(state, decision.draft)) this.#prepareEarly(key);
        return decision;
      },
    };
  }

  #prepareEarly(key: PlacedKey): void {
    const name = refName(key.ref);
    if (this.#preparedEarly.has(name) || this.#preparedEarly.size >= maxEarlyPrepares) return;
    this.#preparedEarly.add(name);
    this.#deps.coordinator.consensus.prepareEarly(key, majorityPlanFor(key, this.#plan));
  }

  /**
   * Finishes the intents in the background, after aborting the attempt if it is undecided. With `removesRecord`, the
   * record is then removed if all of them are gone.
   */
  release({ removesRecord = false } = {}): void {
    if (this.#isReleasing) return;
    this.#isReleasing = true;
    const { localAttempts, coordinator } = this.#deps;
    const { intent } = this.lock;
    this.local.abort();
    void this.#finishAll(removesRecord)
      .catch((error: unknown) =>
        coordinator.log.debug(
          { err: error, transaction: intent.transaction },
          'left the intents of a transaction to the sweeper',
        ),
      )
      .finally(() => {
        localAttempts.delete(attemptName(intent));
        this.local.markReleased();
      });
  }

  async #finishAll(removesRecord: boolean): Promise<void> {
    const { coordinator, records } = this.#deps;
    const { intent } = this.lock;
    const { state } = this.local;
    const startMs = coordinator.clock.monotonicMs();
    const times = { startMs, deadlineMs: startMs + releaseTimeoutMs };
    // Without an `await` on the usual path, the rounds are queued before the client's next request for these keys.
    const verdict =
      state === 'committed' || state === 'aborted'
        ? state
        : await learnVerdict(this.#deps, intent, { plan: times, abort: true });
    if (!verdict) return;
    const operation = finishIntent(intent, verdict);
    const finishing = [...this.#held].map((key) =>
      coordinator.consensus.run(key, { plan: majorityPlanFor(key, times), operation }),
    );
    await Promise.allSettled(finishing);
    await Promise.all(finishing);
    if (removesRecord) await records.change(intent.transaction, { modify: () => undefined, times });
  }
}
