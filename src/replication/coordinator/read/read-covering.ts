import { emptyCell, type Cell } from '../../causality/cell.ts';
import { digestOf } from '../../causality/cell-codec.ts';
import { cannot, StoreError } from '../../../base/errors.ts';
import { joinInTurn } from '../../repair/join-queue.ts';
import { converge } from '../../repair/read-repair.ts';
import type { StoredCell } from '../../replica/replica.ts';
import type { Deps } from '../deps.ts';
import { readError } from '../errors.ts';
import type { PlacedKey, Plan } from '../plan.ts';
import { copiesOf, type ReadResult } from './read.ts';
import { readReceipt } from './read-receipt.ts';
import { finishRound } from '../finish-round.ts';
import { isJoined, outcomeOf } from '../attempt.ts';
import { scatter, type Round } from '../scatter.ts';
import { traced } from '../traced.ts';
import { withStaleCause, withKeyPlacement } from '../topology-retry.ts';

const retryDelayMs = 10;

/**
 * Polls a key's replicas until their joined state satisfies `covers`, typically a session's earlier reads and writes.
 * With `writeBack`, the result is on `plan.need` replicas when this returns.
 *
 * `found` is a cell that was read earlier. It is joined into the result, because the requirement may derive from it. If
 * all primaries have nothing for the key, the required write was a deletion that has since been purged, which counts as
 * covered.
 *
 * Rejects with SESSION_UNSATISFIED at the deadline, or like `replicateCell`.
 */
export function readCovering(
  deps: Deps,
  key: PlacedKey,
  args: CoveringRequest,
): Promise<ReadResult> {
  return traced(deps, { name: 'read covering', plan: args.plan }, () =>
    withKeyPlacement(deps, { key, plan: args.plan }, (current, plan) =>
      pollReplicas(deps, current, { ...args, plan }),
    ),
  );
}

interface CoveringRequest {
  readonly plan: Plan;
  readonly covers: (cell: Cell) => boolean;
  readonly found?: Cell | undefined;
  /**
   * Returns how many empty responses prove that the key is absent; by default, all. Called after each response, because
   * it can depend on which replicas responded.
   */
  readonly absenceQuorum?: () => number;
  /** If true, reads only the replicas in this region, and only once. */
  readonly isLocalOnly?: boolean;
}

async function pollReplicas(
  deps: Deps,
  key: PlacedKey,
  args: CoveringRequest,
): Promise<ReadResult> {
  const { plan, covers, found = emptyCell, absenceQuorum = () => key.targets.length } = args;
  const isCovered = (replies: readonly StoredCell[]): boolean => {
    const cell = replies.reduce((state, reply) => key.convergence.join(state, reply.cell), found);
    return covers(cell) || (replies.length >= absenceQuorum() && cell.context.size === 0);
  };
  const targets = args.isLocalOnly ? key.targets.filter(({ isRemote }) => !isRemote) : key.targets;
  for (;;) {
    const round = await scatter(targets, {
      clock: deps.clock,
      plan: { need: targets.length + 1, deadlineMs: plan.deadlineMs },
      initialCalls: targets.length,
      call: ({ replica }) => replica.read(key.ref, plan),
      enough: isCovered,
    });
    const replies = round.replies.flatMap(({ reply }) => (reply ? [reply] : []));
    if (isCovered(replies)) {
      const replied = converge(copiesOf(round.replies), key.convergence);
      const cell = key.convergence.join(found, replied.cell);
      if (plan.writeBack) await replicateCell(deps, key, { plan, cell });
      deps.repair.schedule(
        { ...key, settle: (above) => finishRound(deps, key, { above }) },
        round.settled.then(copiesOf),
      );
      const result = { plan, round, cell, digest: digestOf(cell), repaired: new Set<string>() };
      return { cell, receipt: readReceipt(deps, key, result) };
    }
    const error = withStaleCause(sessionUnsatisfied(key, round), round.attempts);
    const isOutOfTime = plan.deadlineMs - deps.clock.monotonicMs() <= retryDelayMs;
    if (isOutOfTime || args.isLocalOnly || error.cause !== undefined) throw error;
    await deps.clock.sleep(retryDelayMs);
  }
}

/** Joins a cell into `plan.need` replicas. Rejects with READ_TIMEOUT or QUORUM_UNAVAILABLE. */
export function replicateCell(
  deps: Deps,
  key: PlacedKey,
  { plan, cell }: { plan: Plan; cell: Cell },
): Promise<void> {
  return withKeyPlacement(deps, { key, plan }, (current, currentPlan) =>
    replicateOnce(deps, current, { plan: currentPlan, cell }),
  );
}

async function replicateOnce(
  deps: Deps,
  key: PlacedKey,
  { plan, cell }: { plan: Plan; cell: Cell },
): Promise<void> {
  const round = await scatter(key.targets, {
    clock: deps.clock,
    plan,
    initialCalls: key.targets.length,
    call: ({ replica }) => joinInTurn(deps.clock, replica, { ...key, cell }, plan),
    accepts: isJoined,
  });
  if (round.verdict !== 'met')
    throw readError(round, plan, { verb: 'read', keyspace: key.keyspace });
}

function sessionUnsatisfied(key: PlacedKey, round: Round<StoredCell>): StoreError {
  return new StoreError(
    'SESSION_UNSATISFIED',
    cannot(
      'read from',
      key.keyspace,
      'no reachable replica has the version that this session has already seen. Retry later, or read without the session token.',
    ),
    {
      behind: round.attempts.map((attempt) =>
        outcomeOf(attempt, attempt.status === 'OK' ? 'STALE' : attempt.status),
      ),
    },
  );
}
