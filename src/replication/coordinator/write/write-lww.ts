import type { Cell } from '../../causality/cell.ts';
import { digestOf } from '../../causality/cell-codec.ts';
import { createLwwCell } from '../../causality/convergence.ts';
import { isFenced } from '../../causality/outcomes.ts';
import { uncertainName } from '../../causality/write-id.ts';
import type { StoreError } from '../../../base/errors.ts';
import { mayStillWin } from '../../repair/join-into.ts';
import { joinInTurn, waitForTurn } from '../../repair/join-queue.ts';
import type { KeepResult } from '../../replica/replica.ts';
import { outcomeOf } from '../attempt.ts';
import type { Deps } from '../deps.ts';
import {
  quorumUnavailable,
  checkEnoughReplicas,
  listFenceError,
  sloppyNote,
  writeUncertain,
} from '../errors.ts';
import { Hinting } from '../hinting.ts';
import { retirementQuorum, type PlacedKey, type Plan, type Target } from '../plan.ts';
import { observeStamp } from '../read/read.ts';
import { scatter, type Round } from '../scatter.ts';
import { withStaleCause, withKeyPlacement } from '../topology-retry.ts';
import { traced } from '../traced.ts';
import { withIdempotencyRecord, versionOf, type Change } from './change.ts';
import { finalizerOf } from './final-ranks.ts';
import { checkNotDisputed, type WriteRequest, type ReplicatedWrite } from './write.ts';
import { shortageOf, writeReceipt } from './write-receipt.ts';

interface LwwRequest extends WriteRequest {
  /** The cell that the replicas probably hold. It saves a round trip if the write has an idempotency key. */
  readonly expected?: Cell | undefined;
  /** An earlier result of `stampFor`. */
  readonly stampUs?: number | undefined;
}

type LwwWriteResult = ReplicatedWrite & {
  /** The cell that beat this write, or `true` if the winner is unknown. */
  readonly superseded: boolean | Cell;
};

/**
 * Writes a version in an LWW keyspace, with one conditional upsert on every primary. A replica that holds a higher
 * stamp also acknowledges, because the write will lose everywhere. A primary that misses the write gets a hint.
 *
 * Rejects with QUORUM_UNAVAILABLE, OVERLOADED or WRITE_UNCERTAIN.
 */
export function writeLww(deps: Deps, key: PlacedKey, request: LwwRequest): Promise<LwwWriteResult> {
  return traced(deps, { name: 'write', plan: request.plan }, () =>
    stampAndStore(deps, key, request),
  );
}

async function stampAndStore(
  deps: Deps,
  key: PlacedKey,
  request: LwwRequest,
): Promise<LwwWriteResult> {
  // Stamp once, so that a retry after a topology change writes the same version.
  const cell = stampedCell(deps, request.change, request.stampUs);
  return withKeyPlacement(deps, { key, plan: request.plan }, (placed, plan) =>
    storeLww(deps, placed, { ...request, plan, cell }),
  );
}

async function storeLww(
  deps: Deps,
  key: PlacedKey,
  { plan, change, cell, expected }: LwwRequest & { readonly cell: Cell },
): Promise<LwwWriteResult> {
  checkEnoughReplicas(key, plan, { verb: 'write', keyspace: key.keyspace });
  const next = { cell, stamp: key.convergence.stampOf(cell) };
  const options = { deadlineMs: plan.deadlineMs, listsCheckedFor: change.listsCheckedFor };
  const hinting = new Hinting(deps, key, {
    cell,
    countsUntilMs: plan.sloppy && plan.deadlineMs,
    groups: plan.groups,
  });
  const deletionOptions = { majority: retirementQuorum(key), isTimed: true };
  const deletion = deps.deletions.track(key.ref, cell, deletionOptions);
  const guess = expected?.context.size ? { cell: expected, digest: digestOf(expected) } : undefined;
  const finalize = change.isProvisional && finalizerOf(deps, key, change.writeId);
  const store = async ({ replica }: Target): Promise<KeepResult & { cell?: Cell }> => {
    if (!cell.outcomes) {
      const waiting = waitForTurn(replica, { ref: key.ref, cell }, options);
      if (waiting) await waiting;
      const result = await replica.keepNewest(key.ref, next, options);
      if (result.stored) deletion?.recordHolder(replica);
      if (!mayStillWin(key.convergence, result)) return result;
    }
    const request = { ...key, cell, guess, swaps: true } as const;
    const joined = await joinInTurn(deps.clock, replica, request, options);
    deletion?.recordJoin(replica, joined);
    if (joined.status !== 'joined') return { stored: false };
    if (finalize) finalize(replica.id, joined.cell);
    return { stored: isWriteOf(joined.cell, change), cell: joined.cell };
  };
  const round = await scatter(key.targets, {
    clock: deps.clock,
    plan,
    initialCalls: key.targets.length,
    call: (target) =>
      hinting.withSloppyTimeout(
        hinting.watch(store(target), () => true),
        deps.mintMs,
      ),
    // A region's majority must either log the write before its fence or reject it; see `resolveLww`.
    accepts: ({ cell: held }) => !(change.isRegional && held && isFenced(held, change.writeId)),
    onMissed: hinting.onMissed,
  });
  deps.hints.track(round.settled);
  deps.metrics.quorums.inc({ kind: 'write', verdict: round.verdict });
  if (round.verdict !== 'met') throw lwwWriteError(key, { plan, cell }, { round, hinting });
  if (change.retryable)
    checkNotDisputed(
      change,
      round.replies.flatMap(({ reply }) => reply?.cell ?? []),
    );
  return {
    cell,
    superseded: supersededBy(deps, key, round),
    receipt: writeReceipt(deps.clock, key, {
      plan,
      attempts: [...round.attempts, ...hinting.fallbackAttempts],
    }),
  };
}

function supersededBy(deps: Deps, key: PlacedKey, round: Round<KeepResult>): boolean | Cell {
  const losses = round.replies.filter(({ reply }) => reply?.stored === false);
  const winners = losses.flatMap(({ reply }) => reply?.by ?? []);
  for (const winner of winners) observeStamp(deps, winner);
  const areWinnersKnown = losses.length > 0 && winners.length === losses.length;
  return areWinnersKnown ? winners.reduce(key.convergence.join) : losses.length > 0;
}

function isWriteOf({ siblings }: Cell, { writeId }: Change): boolean {
  return siblings[0]?.writeId === writeId;
}

/** Returns a stamp later than any that this gateway or the writer has seen. */
export function stampFor({ hybridClock }: Deps, { seen }: Change): number {
  // `max(tick, seen + 1)` would give the same stamp to two writes that saw one version from a faster clock.
  return hybridClock.stampAfter(Math.max(0, ...seen.context.values()));
}

function stampedCell(deps: Deps, change: Change, counter = stampFor(deps, change)): Cell {
  const version = versionOf(change, { dot: { actor: deps.gatewayId, counter }, nowUs: counter });
  if (!change.isProvisional) return withIdempotencyRecord(createLwwCell(version), change, counter);
  const cell = createLwwCell({ ...version, isProvisional: true });
  return withIdempotencyRecord(cell, change, counter, [deps.gatewayId, counter]);
}

function lwwWriteError(
  key: PlacedKey,
  { plan, cell }: { plan: Plan; cell: Cell },
  { round, hinting }: { round: Round<KeepResult>; hinting: Hinting },
): StoreError {
  const { keyspace } = key;
  const attempts = [...round.attempts, ...hinting.fallbackAttempts];
  // A hint that may have been stored also makes the outcome unknown.
  const isUnapplied = attempts.every(
    ({ status, error }) => status === 'NOT_ASKED' || error?.maybeApplied === false,
  );
  if (isUnapplied) {
    const refusal = listFenceError(keyspace, attempts);
    if (refusal) return refusal;
    const perReplica = attempts.map((attempt) => outcomeOf(attempt));
    const details = { required: plan.need, alive: 0, perReplica };
    const note = sloppyNote(key, plan.sloppy);
    return withStaleCause(quorumUnavailable({ verb: 'write', keyspace }, details, note), attempts);
  }
  const [version] = cell.siblings;
  const { dot, writeId } = version ?? { dot: { actor: '', counter: 0 }, writeId: '' };
  const error = writeUncertain(attempts, {
    verdict: round.verdict,
    ...shortageOf(plan, round.replies),
    // Include the stamp, which `resolveWrite` needs in order to fence the write.
    writeId: uncertainName(writeId, { atUs: dot.counter, gateway: dot.actor }),
    keyspace,
  });
  return withStaleCause(error, attempts);
}
