import { emptyCell } from '../../causality/cell.ts';
import type { Convergence } from '../../causality/convergence.ts';
import type { ReplicaState } from '../../placement/failure-detector.ts';
import { refName, type CellRef } from '../../replica/cell-ref.ts';
import type { TombstoneStore } from '../../replica/digest-source.ts';
import type { Hint, HintStore } from '../../replica/hint-store.ts';
import { ReplicaError, type CellStore } from '../../replica/replica.ts';
import type { Metrics } from '../../../base/runtime/metrics.ts';
import { joinInto, type JoinOutcome } from '../join-into.ts';
import type { AbandonedPromises, RunRound } from '../abandoned-promises.ts';
import { untilDelivered } from './hint-settings.ts';

export interface HandoffReplica extends CellStore, HintStore, Pick<TombstoneStore, 'collect'> {
  readonly id: string;
  readonly state: ReplicaState;
}

export interface KeyLocation {
  /** Carries the epoch of this placement. If the key has moved since, delivery fails and the hint is retained. */
  readonly ref: CellRef;
  readonly convergence: Convergence;
  readonly primaries: readonly HandoffReplica[];
  /** See `RepairKeyspace`. */
  readonly isKeptByOldReplicas?: true | undefined;
  readonly settle: RunRound;
}

export interface DeliveryDeps {
  readonly metrics: Metrics;
  readonly abandonedPromises: AbandonedPromises;
  /** Resolves to undefined if the keyspace was dropped. Rejects if that cannot be determined. */
  readonly locate: (ref: CellRef) => Promise<KeyLocation | undefined>;
}

/** Hints claimed from one holder for one target. */
export interface HintBatch {
  readonly holder: HandoffReplica;
  readonly target: string;
  readonly hints: readonly Hint[];
  readonly deadlineMs: number;
}

export interface DeliveryResult {
  /** Hints that can now be removed. */
  readonly completed: readonly Hint[];
  /** True if a replica failed, so the caller should stop for now. */
  readonly hasFailed: boolean;
}

/** The outcome for one key's hints. Also the `result` label of the hints metric. */
type DeliveryOutcome = 'replayed' | 'rerouted' | 'obsolete' | 'refused' | 'failed';

/**
 * Merges claimed hints into their target. Delivery is idempotent and order does not matter.
 *
 * All hints for a key are combined into one merge. If the target is no longer a primary of the key, they go to every
 * current primary, since any of them may have replaced it.
 */
export async function deliverHints(deps: DeliveryDeps, batch: HintBatch): Promise<DeliveryResult> {
  const byKey = new Map<string, Hint[]>();
  for (const hint of batch.hints) {
    const name = refName(hint.ref);
    byKey.set(name, [...(byKey.get(name) ?? []), hint]);
  }
  const completed: Hint[] = [];
  let hasFailed = false;
  await Promise.all(
    [...byKey.values()].map(async (hints) => {
      const outcome = await deliverKey(deps, batch, hints).catch(
        (error: unknown): DeliveryOutcome => {
          hasFailed ||= !(error instanceof ReplicaError) || error.fault !== 'REFUSED';
          return 'failed';
        },
      );
      deps.metrics.hints.inc({ result: outcome }, hints.length);
      if (outcome !== 'refused' && outcome !== 'failed') completed.push(...hints);
    }),
  );
  return { completed, hasFailed };
}

async function deliverKey(
  { locate, abandonedPromises }: DeliveryDeps,
  { holder, target, deadlineMs }: HintBatch,
  hints: readonly Hint[],
): Promise<DeliveryOutcome> {
  const [first] = hints;
  const location = first && (await locate(first.ref));
  if (!location) return 'obsolete';
  const { ref, convergence, primaries, isKeptByOldReplicas, settle } = location;
  const original = primaries.filter(({ id }) => id === target);
  const recipients = original.length > 0 ? original : primaries;
  const cell = hints.reduce((state, hint) => convergence.join(state, hint.cell), emptyCell);
  const request = { ref, cell, convergence };
  const joinAll = async (): Promise<JoinOutcome | undefined> => {
    const all = recipients.map((recipient) => joinInto(recipient, request, { deadlineMs }));
    const joined = await Promise.all(all);
    return joined.find(({ status }) => status === 'refused') ?? joined[0];
  };
  const outcome = await joinAll();
  // The replica has promised a newer ballot (rule A); see `AbandonedPromises`. Hints that are still rejected are
  // retried when the claim expires.
  if (outcome?.status === 'refused') {
    const { promised } = outcome;
    const blocked = { name: refName(ref), promised, retry: joinAll, settle };
    if (!(await abandonedPromises.watch(blocked))) return 'refused';
  }
  if (!isKeptByOldReplicas && !primaries.some(({ id }) => id === holder.id)) {
    await handOverSloppyRow(holder, location, { hint: first, deadlineMs });
  }
  return original.length > 0 ? 'replayed' : 'rerouted';
}

/**
 * Clears the row that a sloppy write left on a holder that is not a primary of the key.
 *
 * Every primary must merge the row first. An unreachable primary gets a new hint instead, so a hint always points to
 * the row for as long as it exists.
 */
async function handOverSloppyRow(
  holder: HandoffReplica,
  { ref, convergence, primaries }: KeyLocation,
  options: { hint: Hint; deadlineMs: number },
): Promise<void> {
  const { hint, deadlineMs } = options;
  const { epoch } = hint;
  const { cell, digest } = await holder.read(ref, { deadlineMs });
  if (digest === 0n) return;
  const request = { ref, cell, convergence };
  const joined = await Promise.all(
    primaries.map((primary) =>
      joinInto(primary, request, { deadlineMs })
        .then(({ status }) => status === 'joined')
        .catch(() => false),
    ),
  );
  const missing = primaries.filter((_, index) => !joined[index]);
  if (missing.length === 0) {
    await holder.collect(ref, digest, { deadlineMs, isHandedOver: true });
    return;
  }
  const stamp = convergence.stampOf(cell);
  const newHint = { ref, cell, stamp, epoch, ttlMs: untilDelivered };
  await Promise.all(
    missing.map(({ id: target }) => holder.putHint({ ...newHint, target }, { deadlineMs })),
  );
}
