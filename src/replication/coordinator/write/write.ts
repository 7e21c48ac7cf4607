import type { Cell } from '../../causality/cell.ts';
import { isFenced, isBeingResolved, isResolvedAsNever } from '../../causality/outcomes.ts';
import { idempotencyMismatchError } from '../../../base/errors.ts';
import type { JoinOutcome } from '../../repair/join-into.ts';
import type { Deps } from '../deps.ts';
import { checkEnoughReplicas, writeUncertain } from '../errors.ts';
import { heldStatesOf, type HeldStates } from '../find/agreement.ts';
import { Hinting } from '../hinting.ts';
import { mintOnAnyReplica } from './mint.ts';
import { isDisputed, type Change } from './change.ts';
import type { Minted } from './minted.ts';
import type { PlacedKey, Plan, Target } from '../plan.ts';
import { read } from '../read/read.ts';
import type { Receipt } from '../receipt.ts';
import { remainingGroups } from '../region-quorum.ts';
import { joinedCellsOf, type Attempt } from '../attempt.ts';
import { scatter } from '../scatter.ts';
import { traced } from '../traced.ts';
import { withStaleCause, withKeyPlacement } from '../topology-retry.ts';
import { shortageOf, writeReceipt } from './write-receipt.ts';

export interface ReplicatedWrite {
  /** The cell on the minting replica right after the write. */
  readonly cell: Cell;
  readonly receipt: Receipt;
  /** Undefined for LWW writes. */
  readonly held?: HeldStates;
}

export interface WriteRequest {
  readonly plan: Plan;
  readonly change: Change;
}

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
export function write(deps: Deps, key: PlacedKey, request: WriteRequest): Promise<ReplicatedWrite> {
  return traced(deps, { name: 'write', plan: request.plan }, () =>
    mintAndForward(deps, key, request),
  );
}

async function mintAndForward(
  deps: Deps,
  key: PlacedKey,
  request: WriteRequest,
): Promise<ReplicatedWrite> {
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
): Promise<ReplicatedWrite> {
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
  const all = inPreferenceOrder(key, [...first, ...round.attempts], hinting.fallbackAttempts);
  if (round.verdict !== 'met') {
    const error = writeUncertain(all, {
      verdict: round.verdict,
      ...shortageOf(plan, [...first, ...round.replies]),
      writeId: change.writeId,
      keyspace: key.keyspace,
    });
    throw withStaleCause(error, all);
  }
  const joined = joinedCellsOf(round.replies);
  checkNotDisputed(change, [minted.cell, ...joined]);
  const cell = hasUnresolvedVersion(minted.cell, groups ? [minted.cell, ...joined] : joined)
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
 * Rejects with WRITE_UNCERTAIN if the read fails, or if it finds this write fenced.
 */
async function readResolvedCell(
  deps: Deps,
  key: PlacedKey,
  request: { plan: Plan; change: Change; attempts: readonly Attempt<unknown>[] },
): Promise<Cell> {
  const { plan, change, attempts } = request;
  const found = await read(deps, key, { ...plan, writeBack: true }).catch(() => undefined);
  if (found && !isResolvedAsNever(found.cell, change.writeId)) return found.cell;
  throw writeUncertain(attempts, {
    verdict: 'late',
    required: plan.need,
    acknowledged: plan.need,
    writeId: change.writeId,
    keyspace: key.keyspace,
  });
}

/**
 * Detects two gateways that concurrently used one idempotency key with different arguments. If their majorities
 * overlap, at least one finds the other's record on a shared replica.
 *
 * Throws BAD_USER_INPUT with outcome UNKNOWN, because the version has been stored.
 */
export function checkNotDisputed(change: Change, cells: readonly Cell[]): void {
  if (cells.some((cell) => isDisputed(cell, change))) throw idempotencyMismatchError('UNKNOWN');
}

function inPreferenceOrder(
  key: PlacedKey,
  primaries: readonly Attempt<unknown>[],
  fallbacks: readonly Attempt<unknown>[],
): readonly Attempt<unknown>[] {
  const positions = new Map<Target, number>(key.targets.map((target, index) => [target, index]));
  return primaries
    .toSorted((a, b) => (positions.get(a.target) ?? 0) - (positions.get(b.target) ?? 0))
    .concat(fallbacks);
}
