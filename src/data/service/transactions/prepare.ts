import type { Cell } from '../../../replication/causality/cell.ts';
import type { PlacedKey } from '../../../replication/coordinator/plan.ts';
import type { Receipt } from '../../../replication/coordinator/receipt.ts';
import { StoreError } from '../../../base/errors.ts';
import { cellOf } from '../../../replication/transactions/committed-view.ts';
import { nextExpiryMs } from '../cache/sizes.ts';
import type { RequestTimes } from '../request/request-plan.ts';
import { withAllDeletions } from '../write/cascade-writes.ts';
import type { Attempt } from './attempt.ts';
import { majorityPlanFor, readChosen } from './chosen-cell.ts';
import { evaluateInOrder } from './in-order.ts';
import { untilGuardDecides, type LockedKey, type Participant } from './participant.ts';
import { resolveIntent } from './resolve-intent.ts';
import type { TransactionDeps } from './transaction-deps.ts';
import { withPauses } from '../../../base/runtime/pauses.ts';

/**
 * Returns the further keys that a transaction needs, given all that it has locked so far. It is called until it returns
 * none. If one of them fails its check, the transaction starts again. It must evaluate expiry at `nowMs`, which is the
 * same in all calls of one attempt.
 */
export type Dependents = (locked: readonly LockedKey[], nowMs: number) => readonly Participant[];

type Evaluated = readonly (LockedKey | undefined)[];

export type Prepared =
  | { readonly kind: 'locked'; readonly keys: readonly LockedKey[] }
  /** A participant failed its check. Those that were still waiting are undefined. */
  | { readonly kind: 'failed'; readonly keys: Evaluated }
  | { readonly kind: 'aborted' };

/**
 * Prepares the participants, and then their dependents. The record's Paxos prepare runs beside them. Throws the most
 * definite error of any key.
 *
 * The attempt's time is the moment at which it holds all participants. Each of them was evaluated a little earlier, so
 * the attempt is aborted if one has expired since it started.
 */
export async function prepareWaves(
  { coordinator: { clock }, records, rules }: TransactionDeps,
  attempt: Attempt,
  request: {
    participants: readonly Participant[];
    dependents?: Dependents | undefined;
    plan: RequestTimes;
  },
): Promise<Prepared> {
  const startedMs = clock.nowMs();
  records.prepareEarly(attempt.lock.intent.transaction, request.plan);
  let keys = valuesOf(await attempt.prepareAll(request.participants));
  if (keys.some((key) => key?.result.applied === false)) return { kind: 'failed', keys };
  const nowMs = clock.nowMs();
  if (rules.oneTime && keys.some((key) => key && nextExpiryMs(key.before, startedMs) <= nowMs))
    return { kind: 'aborted' };
  const locked: LockedKey[] = [];
  while (attempt.local.state === 'preparing') {
    locked.push(...keys.filter((key) => key !== undefined));
    const atMs = rules.oneTime ? nowMs : clock.nowMs();
    const finding = withPauses(clock, () => request.dependents?.(locked, atMs) ?? []);
    const wave = finding instanceof Promise ? await finding : finding;
    if (wave.length === 0) return { kind: 'locked', keys: locked };
    keys = valuesOf(await attempt.prepareAll(wave));
  }
  return { kind: 'aborted' };
}

const readOnly: Participant['operation'] = {
  decide: () => ({ kind: 'answer', result: { applied: true } }),
};

/** Evaluates the participants that a failed attempt did not reach, without locking or waiting. */
export async function evaluateUnlocked(
  deps: TransactionDeps,
  participants: readonly Participant[],
  { keys, plan }: { readonly keys: Evaluated; readonly plan: RequestTimes },
): Promise<readonly LockedKey[]> {
  const evaluate = async (participant: Participant): Promise<LockedKey> => {
    const { cell, receipt } = await readCommitted(deps, participant.key, plan);
    const deciding = withPauses(deps.coordinator.clock, () => participant.operation.decide(cell));
    const decision = deciding instanceof Promise ? await deciding : deciding;
    const after = decision.kind === 'write' ? cellOf(decision.draft) : cell;
    return { participant, result: decision.result, before: cell, after, receipt };
  };
  const evaluating = evaluateInOrder(
    participants,
    async (participant, position) =>
      keys[position] ?? untilGuardDecides(participant.guard, () => evaluate(participant)),
  );
  const evaluated = valuesOf(await Promise.allSettled(evaluating));
  // A write that was refused after an earlier check had failed is only read.
  const reading = participants.map(
    async (participant, position) =>
      evaluated[position] ?? evaluate({ ...participant, operation: readOnly }),
  );
  return valuesOf(await Promise.allSettled(reading));
}

/** Reads a key at LINEARIZABLE. */
export async function readCommitted(
  deps: TransactionDeps,
  key: PlacedKey,
  times: RequestTimes,
): Promise<{ readonly cell: Cell; readonly receipt: Receipt }> {
  const { cell, receipt } = await readChosen(deps.coordinator, key, times);
  const plan = majorityPlanFor(key, times);
  return { cell: await resolveIntent(deps, key, { cell, plan }), receipt };
}

/** The error depends on the order of the keys, not on which of them responded first. */
function valuesOf<T>(results: readonly PromiseSettledResult<T>[]): readonly T[] {
  const values: T[] = [];
  const errors: unknown[] = [];
  for (const result of results) {
    if (result.status === 'fulfilled') values.push(result.value);
    else errors.push(result.reason);
  }
  if (errors.length === 0) return values;
  throw withAllDeletions(errors.toSorted((a, b) => rankOf(a) - rankOf(b))[0], errors);
}

function rankOf(error: unknown): number {
  if (!(error instanceof StoreError)) return 0;
  if (error.code === 'FORBIDDEN') return 1;
  if (!error.retryable) return 2;
  return error.code === 'CONTENDED' ? 4 : 3;
}
