import type { Cell } from '../../causality/cell.ts';
import { createLwwCell } from '../../causality/convergence.ts';
import { isFenced, isBeingResolved } from '../../causality/outcomes.ts';
import { uncertainName } from '../../causality/write-id.ts';
import { idempotencyMismatchError, type StoreError } from '../../errors.ts';
import { joinInto, type JoinOutcome } from '../../repair/join-into.ts';
import type { KeepResult } from '../../replica/replica.ts';
import type { Deps } from '../deps.ts';
import { quorumUnavailable, checkEnoughReplicas, sloppyNote, writeUncertain } from '../errors.ts';
import { heldStatesOf, type HeldStates } from '../find/agreement.ts';
import { Hinting } from '../hinting.ts';
import { mintOnAnyReplica } from './mint.ts';
import { isDisputed, withIdempotencyRecord, versionOf, type Change } from './change.ts';
import type { Minted } from './minted.ts';
import { retirementQuorum, type PlacedKey, type Plan, type Target } from '../plan.ts';
import { observeStamp, read } from '../read/read.ts';
import type { Receipt } from '../receipt.ts';
import { remainingGroups } from '../region-quorum.ts';
import { joinedCellsOf, outcomeOf, type Attempt } from '../attempt.ts';
import { scatter, type Round } from '../scatter.ts';
import { traced } from '../traced.ts';
import { withStaleCause, withKeyPlacement } from '../topology-retry.ts';
import { writeReceipt } from './write-receipt.ts';

export interface WriteResult {
  /** The cell on the minting replica right after the write. */
  readonly cell: Cell;
  readonly receipt: Receipt;
  /** Undefined for LWW writes. */
  readonly held?: HeldStates;
}

interface WriteRequest {
  readonly plan: Plan;
  readonly change: Change;
}

type LwwWriteResult = WriteResult & {
  /** The cell that beat this write, or `true` if the winner is unknown. */
  readonly superseded: boolean | Cell;
};

/**
 * The minimum timeout for forwarding, so that a short request timeout does not limit replication. A replica that is
 * silent for longer gets a hint, while the request continues to wait for it.
 */
const minForwardMs = 2_000;

/**
 * Writes a version in a keyspace that keeps siblings: mints its dot on one replica, then joins the resulting cell into
 * the other primaries. Waits for `plan.need` acknowledgments. A primary that misses the write gets a hint.
 *
 * Rejects with WRITE_UNCERTAIN, or with QUORUM_UNAVAILABLE, OVERLOADED or TOO_MANY_SIBLINGS if nothing was written.
 */
export function write(deps: Deps, key: PlacedKey, request: WriteRequest): Promise<WriteResult> {
  return traced(deps, { name: 'write', plan: request.plan }, () =>
    mintAndForward(deps, key, request),
  );
}

async function mintAndForward(
  deps: Deps,
  key: PlacedKey,
  request: WriteRequest,
): Promise<WriteResult> {
  const { plan, change } = request;
  const { placed, minted, attempts } = await withKeyPlacement(
    deps,
    { key, plan },
    async (placed, plan) => {
      checkEnoughReplicas(placed, plan, { verb: 'write', keyspace: key.keyspace });
      return { placed, ...(await mintOnAnyReplica(deps, placed, { plan, change })) };
    },
  );
  return withKeyPlacement(deps, { key: placed, plan }, (current, plan) =>
    // If the key has moved, the minting replica must acknowledge again under the new epoch.
    forward(deps, current, { plan, change, minted, attempts: current === placed ? attempts : [] }),
  );
}

/**
 * Forwards a minted version to the other primaries. `attempts` are the mint attempts; the successful one counts as an
 * acknowledgment.
 */
async function forward(
  deps: Deps,
  key: PlacedKey,
  request: WriteRequest & {
    readonly minted: Minted;
    readonly attempts: readonly Attempt<unknown>[];
  },
): Promise<WriteResult> {
  const { plan, change, minted, attempts } = request;
  const mintAttempt = attempts.find(({ status }) => status === 'OK');
  const mintedAt = mintAttempt?.target;
  const hinting = new Hinting(deps, key, {
    cell: minted.cell,
    mintedAt,
    countsUntilMs: plan.sloppy && plan.deadlineMs,
    groups: plan.groups,
  });
  hinting.markMaybeApplied();
  const others = key.targets.filter((target) => target !== mintedAt);
  // A minting fallback counts only through its hint, because only hints are handed over.
  const ownAcks = mintedAt?.role === 'primary' ? 1 : 0;
  const groups = plan.groups && remainingGroups(plan.groups, mintedAt ? [mintedAt.replica.id] : []);
  const minDeadlineMs = deps.clock.monotonicMs() + minForwardMs;
  const forwardUntilMs = Math.max(minDeadlineMs, plan.deadlineMs);
  const isLong = forwardUntilMs > minDeadlineMs;
  const round = await scatter(others, {
    clock: deps.clock,
    plan: { need: plan.need - ownAcks, deadlineMs: plan.deadlineMs, groups },
    initialCalls: others.length,
    call: (target) => {
      const sent = minted.forward(target.replica, key.ref, forwardUntilMs);
      const hinted = isLong ? hinting.hintIfSilent(target, sent, minForwardMs) : sent;
      return hinting.withSloppyTimeout(hinted, deps.mintMs);
    },
    accepts: (outcome: JoinOutcome) => isAcknowledgment(outcome, change),
    onMissed: hinting.onMissed,
  });
  deps.hints.track(round.settled);
  deps.metrics.quorums.inc({ kind: 'write', verdict: round.verdict });
  const first = mintAttempt && ownAcks > 0 ? [mintAttempt] : [];
  const primaryAttempts = inPreferenceOrder(key, [...first, ...round.attempts]);
  const all = [...primaryAttempts, ...hinting.fallbackAttempts];
  if (round.verdict !== 'met') {
    const error = writeUncertain(all, {
      verdict: round.verdict,
      required: plan.need,
      acknowledged: ownAcks + round.replies.length,
      writeId: change.writeId,
      keyspace: key.keyspace,
    });
    throw withStaleCause(error, all);
  }
  const joined = joinedCellsOf(round.replies);
  checkNotDisputed(change, [minted.cell, ...joined]);
  const cell = hasUnresolvedVersion(minted.cell, joined)
    ? await readResolvedCell(deps, key, { plan, change, attempts: all })
    : minted.cell;
  const held = heldStatesOf(key, plan, {
    cells: ownAcks > 0 ? [minted.cell, ...joined] : joined,
    holders: [...first, ...round.replies],
  });
  return { cell, held, receipt: writeReceipt(deps.clock, key, { plan, attempts: all }) };
}

/**
 * The ordinary version counts even if a promise blocked the cell's consensus state. A fenced write does not count,
 * because no read will return it.
 */
function isAcknowledgment(outcome: JoinOutcome, { writeId }: Change): boolean {
  return outcome.status === 'joined' ? !isFenced(outcome.cell, writeId) : outcome.appliedOrdinary;
}

/** Reports whether another replica knows of a possible fence on one of the minted cell's versions. */
function hasUnresolvedVersion({ siblings }: Cell, joined: readonly Cell[]): boolean {
  return joined.some((cell) =>
    siblings.some(({ writeId }) => isBeingResolved(cell, writeId) || isFenced(cell, writeId)),
  );
}

/**
 * Reads the cell back, which resolves any pending fence. The minted cell is unsafe to return: its context covers
 * versions that a fenced write hides, and the client's next write would replace them unseen.
 *
 * Rejects with WRITE_UNCERTAIN if the read fails.
 */
async function readResolvedCell(
  deps: Deps,
  key: PlacedKey,
  request: { plan: Plan; change: Change; attempts: readonly Attempt<unknown>[] },
): Promise<Cell> {
  const { plan, change, attempts } = request;
  try {
    return (await read(deps, key, { ...plan, writeBack: true })).cell;
  } catch {
    throw writeUncertain(attempts, {
      verdict: 'late',
      required: plan.need,
      acknowledged: plan.need,
      writeId: change.writeId,
      keyspace: key.keyspace,
    });
  }
}

/**
 * Detects two gateways that concurrently used one idempotency key with different arguments. Both wait for a majority,
 * so at least one finds the other's record on a shared replica.
 *
 * Throws BAD_USER_INPUT with outcome UNKNOWN, because the version has been stored.
 */
function checkNotDisputed(change: Change, cells: readonly Cell[]): void {
  if (cells.some((cell) => isDisputed(cell, change))) throw idempotencyMismatchError('UNKNOWN');
}

/**
 * Writes a version in an LWW keyspace, with one conditional upsert on every primary. A replica that holds a higher
 * stamp also acknowledges, because the write will lose everywhere. A primary that misses the write gets a hint.
 *
 * Rejects with QUORUM_UNAVAILABLE, OVERLOADED or WRITE_UNCERTAIN.
 */
export function writeLww(
  deps: Deps,
  key: PlacedKey,
  request: WriteRequest,
): Promise<LwwWriteResult> {
  return traced(deps, { name: 'write', plan: request.plan }, () =>
    stampAndStore(deps, key, request),
  );
}

async function stampAndStore(
  deps: Deps,
  key: PlacedKey,
  request: WriteRequest,
): Promise<LwwWriteResult> {
  // Stamp once, so that a retry after a topology change writes the same version.
  const cell = stampedCell(deps, request.change);
  return withKeyPlacement(deps, { key, plan: request.plan }, (placed, plan) =>
    storeLww(deps, placed, { plan, change: request.change, cell }),
  );
}

async function storeLww(
  deps: Deps,
  key: PlacedKey,
  { plan, change, cell }: WriteRequest & { readonly cell: Cell },
): Promise<LwwWriteResult> {
  checkEnoughReplicas(key, plan, { verb: 'write', keyspace: key.keyspace });
  const next = { cell, stamp: key.convergence.stampOf(cell) };
  const options = { deadlineMs: plan.deadlineMs };
  const hinting = new Hinting(deps, key, {
    cell,
    countsUntilMs: plan.sloppy && plan.deadlineMs,
    groups: plan.groups,
  });
  const deletionOptions = { majority: retirementQuorum(key), isTimed: true };
  const deletion = deps.deletions.track(key.ref, cell, deletionOptions);
  const store = async ({ replica }: Target): Promise<KeepResult & { cell?: Cell }> => {
    if (!cell.outcomes) {
      const result = await replica.keepNewest(key.ref, next, options);
      if (result.stored) deletion?.recordHolder(replica);
      return result;
    }
    const joined = await joinInto(replica, { ...key, cell }, options);
    deletion?.recordJoin(replica, joined);
    if (joined.status !== 'joined') return { stored: false };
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
  const losses = round.replies.filter(({ reply }) => reply?.stored === false);
  const winners = losses.flatMap(({ reply }) => reply?.by ?? []);
  for (const winner of winners) observeStamp(deps, winner);
  const areWinnersKnown = losses.length > 0 && winners.length === losses.length;
  return {
    cell,
    superseded: areWinnersKnown ? winners.reduce(key.convergence.join) : losses.length > 0,
    receipt: writeReceipt(deps.clock, key, {
      plan,
      attempts: [...round.attempts, ...hinting.fallbackAttempts],
    }),
  };
}

function isWriteOf({ siblings }: Cell, { writeId }: Change): boolean {
  return siblings[0]?.writeId === writeId;
}

/** Creates the cell with a stamp later than any that this gateway or the writer has seen. */
function stampedCell(deps: Deps, change: Change): Cell {
  const seenUs = Math.max(0, ...change.seen.context.values());
  // `max(tick, seen + 1)` would give the same stamp to two writes that saw one version from a faster clock.
  const counter = deps.hybridClock.stampAfter(seenUs);
  const version = versionOf(change, { dot: { actor: deps.gatewayId, counter }, nowUs: counter });
  return withIdempotencyRecord(createLwwCell(version), change, counter);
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
    const perReplica = attempts.map((attempt) => outcomeOf(attempt));
    const details = { required: plan.need, alive: 0, perReplica };
    const note = sloppyNote(key, plan.sloppy);
    return withStaleCause(quorumUnavailable({ verb: 'write', keyspace }, details, note), attempts);
  }
  const [version] = cell.siblings;
  const { dot, writeId } = version ?? { dot: { actor: '', counter: 0 }, writeId: '' };
  const error = writeUncertain(attempts, {
    verdict: round.verdict,
    required: plan.need,
    acknowledged: round.replies.length,
    // Include the stamp, which `resolveWrite` needs in order to fence the write.
    writeId: uncertainName(writeId, { atUs: dot.counter, gateway: dot.actor }),
    keyspace,
  });
  return withStaleCause(error, attempts);
}

function inPreferenceOrder(
  key: PlacedKey,
  attempts: readonly Attempt<unknown>[],
): readonly Attempt<unknown>[] {
  const positions = new Map<Target, number>(key.targets.map((target, index) => [target, index]));
  return [...attempts].sort(
    (a, b) => (positions.get(a.target) ?? 0) - (positions.get(b.target) ?? 0),
  );
}
