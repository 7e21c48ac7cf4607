import { intentOf } from '../../../replication/causality/cell.ts';
import { attemptName, isSameAttempt, type Intent } from '../../../replication/causality/intent.ts';
import type { PlacedKey } from '../../../replication/coordinator/plan.ts';
import { StoreError } from '../../../base/errors.ts';
import { backoffMs } from '../../../base/runtime/backoff.ts';
import { withDeadline } from '../../../base/runtime/deadline.ts';
import { finishIntent } from '../../../replication/transactions/operations.ts';
import { isOlder, patienceMs, type Contender } from '../../../replication/transactions/patience.ts';
import {
  abort,
  verdictOf,
  type TransactionVerdict,
} from '../../../replication/transactions/record.ts';
import type { RequestTimes } from '../request/request-plan.ts';
import { majorityPlanFor, readChosen } from './chosen-cell.ts';
import type { LocalAttempt } from './local-attempt.ts';
import type { TransactionDeps } from './transaction-deps.ts';

const pollBackoff = { initialMs: 4, maxMs: 100 } as const;

export interface FinishOptions {
  readonly plan: RequestTimes;
  /** Whether to abort the attempt if it is undecided. */
  readonly abort: boolean;
}

/** Applies or drops an intent, as its record says. Returns false if the attempt is undecided. */
export async function finishIfDecided(
  deps: TransactionDeps,
  key: PlacedKey,
  { intent, ...options }: FinishOptions & { readonly intent: Intent },
): Promise<boolean> {
  const verdict = await learnVerdict(deps, intent, options);
  if (!verdict) return false;
  const plan = majorityPlanFor(key, options.plan);
  await deps.coordinator.consensus.run(key, { plan, operation: finishIntent(intent, verdict) });
  return true;
}

/**
 * The verdict may be a false `aborted` if the record has been removed. That is harmless, because the attempt then has no
 * intent left to drop.
 */
export async function learnVerdict(
  { coordinator, records, localAttempts, rules }: TransactionDeps,
  intent: Omit<Intent, 'startedUs' | 'deadlineMs'>,
  { plan, abort: shouldAbort }: FinishOptions,
): Promise<TransactionVerdict | undefined> {
  const local = localAttempts.get(attemptName(intent));
  if (shouldAbort) local?.abort();
  if (local && local.state !== 'committing')
    return local.state === 'preparing' ? undefined : local.state;
  // A read comes first, because a round would compete with the gateway that is committing.
  const verdict = verdictOf(await records.read(intent.transaction, plan), intent);
  if (verdict || !shouldAbort) return verdict;
  if (!rules.recordAborts) return 'aborted';
  const proposal = { attempt: intent, nowMs: coordinator.clock.nowMs() };
  const record = await records.change(intent.transaction, {
    modify: (before) => abort(before, proposal),
    times: plan,
  });
  return verdictOf(record, intent);
}

export interface BlockedWrite extends Contender {
  readonly intent: Intent;
  readonly plan: RequestTimes;
  /** The writer's own attempt. The wait ends early if it is aborted. */
  readonly attempt?: LocalAttempt;
}

/**
 * Waits until an intent is decided, and aborts it once the writer's patience is over. The writer must then finish it as
 * the verdict says. Returns undefined if the intent is likely to be gone. Throws CONTENDED at the deadline.
 */
export async function waitForVerdict(
  deps: TransactionDeps,
  key: PlacedKey,
  blocked: BlockedWrite,
): Promise<TransactionVerdict | undefined> {
  const { clock, random, metrics } = deps.coordinator;
  const { intent, plan, attempt } = blocked;
  const abortAtMs = clock.monotonicMs() + patienceMs(blocked, intent, clock.nowMs());
  const untilMs = Math.min(abortAtMs, plan.deadlineMs);
  if (await waitForLocalHolder(deps, blocked, untilMs)) return undefined;
  for (let poll = 0; attempt?.state !== 'aborted'; poll += 1) {
    const nowMs = clock.monotonicMs();
    if (nowMs >= plan.deadlineMs) throw lockedError(key);
    const verdict = await learnVerdict(deps, intent, { plan, abort: nowMs >= abortAtMs });
    if (verdict) {
      metrics.intents.inc({ by: 'writer' });
      return verdict;
    }
    const leftMs = Math.max(1, untilMs - clock.monotonicMs());
    await clock.sleep(Math.min(leftMs, backoffMs(pollBackoff, poll, random)));
    if (clock.monotonicMs() >= plan.deadlineMs) throw lockedError(key);
    // An attempt that fails a check drops its intents without writing a record.
    const { cell } = await readChosen(deps.coordinator, key, plan);
    if (!isSameAttempt(intentOf(cell), intent)) break;
  }
  return undefined;
}

/** Returns true if the wait is over, and false if the holder runs elsewhere or is still there at `untilMs`. */
async function waitForLocalHolder(
  { coordinator, localAttempts }: TransactionDeps,
  blocked: BlockedWrite,
  untilMs: number,
): Promise<boolean> {
  const { intent, attempt } = blocked;
  const holder = localAttempts.get(attemptName(intent));
  if (!holder) return false;
  // The holder may be waiting for this transaction, and aborting it here costs no round.
  if (attempt && isOlder(blocked, intent)) holder.abort();
  const over = attempt ? Promise.race([holder.released, attempt.aborted]) : holder.released;
  const isOver = over.then(() => true);
  return (await withDeadline(coordinator.clock, isOver, untilMs)) === true;
}

export function lockedError({ keyspace }: Pick<PlacedKey, 'keyspace'>): StoreError {
  return new StoreError(
    'CONTENDED',
    `Too much contention on a key in keyspace "${keyspace}": other transactions held it until the request timed out. Nothing was written; retry it.`,
    { retryAfterMs: 50 },
  );
}
