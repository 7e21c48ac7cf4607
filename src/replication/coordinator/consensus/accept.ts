import type { Cell } from '../../causality/cell.ts';
import { digestOf } from '../../causality/cell-codec.ts';
import type { Convergence } from '../../causality/convergence.ts';
import type { HintWriter } from '../../repair/hints/hint-writer.ts';
import type { DeletionMarker } from '../../repair/retirement/deletion-marker.ts';
import { joinInto, type JoinOutcome, type JoinRequest } from '../../repair/join-into.ts';
import { ReplicaError, type StoredCell } from '../../replica/replica.ts';
import type { Clock } from '../../../base/runtime/clock.ts';
import { Hinting } from '../hinting.ts';
import { retirementQuorum, type PlacedKey, type Plan, type Target } from '../plan.ts';
import { isJoined, type Attempt } from '../attempt.ts';
import { scatter, type Round } from '../scatter.ts';

/** The cell that a replica is believed to hold. `by` is the incarnation that promised, if any. */
export interface AcceptorState {
  readonly stored: Pick<StoredCell, 'cell' | 'digest'>;
  readonly by: string | undefined;
}

export interface AcceptRequest {
  readonly cell: Cell;
  readonly ballot: number;
  readonly stateOfReplica: (replica: string) => AcceptorState | undefined;
  /** True if the promises predate this request. They are then valid only for rows that have not changed. */
  readonly usesCachedPromise: boolean;
  /** The proposer's next ballot, to be promised along with the accept. */
  readonly nextBallot: number | undefined;
  /** See `SwapRequest.decidedFor`. */
  readonly decidedFor?: number | undefined;
  /** The leader's accept, if it has already happened. */
  readonly first?: Attempt<JoinOutcome> | undefined;
}

export interface AcceptResult {
  readonly round: Round<JoinOutcome>;
  /**
   * The incarnations that promised the next ballot and hold exactly `cell`, by replica ID. Updated by late responses.
   */
  readonly promised: ReadonlyMap<string, string>;
}

/** How long a round waits for the other replicas after a rejection. One of them may be frozen. */
export const rejectionGraceMs = 100;

/** Runs the Paxos accept phase on all replicas of a key. A replica that misses it gets a hint. */
export async function accept(
  deps: {
    readonly clock: Clock;
    readonly hints: HintWriter;
    readonly deletions: DeletionMarker;
  },
  key: PlacedKey,
  args: AcceptRequest & { readonly plan: Pick<Plan, 'need' | 'deadlineMs'> },
): Promise<AcceptResult> {
  const { cell, plan, nextBallot, first, decidedFor } = args;
  const hinting = new Hinting(deps, key, { cell, needsConfirmation: true });
  const promised = new Map<string, string>();
  const deletion = deps.deletions.track(key.ref, cell, { majority: retirementQuorum(key) });
  const convergence = withMemoizedJoin(key.convergence, cell);
  if (first?.reply) {
    hinting.markMaybeApplied();
    deletion?.recordJoin(first.target.replica, first.reply);
  }
  const call = ({ replica }: Target): Promise<JoinOutcome> => {
    const acceptor = args.stateOfReplica(replica.id);
    const by = replica.votes ? (acceptor?.by ?? replica.incarnation) : undefined;
    const exact = args.usesCachedPromise && acceptor?.by !== undefined;
    const vote =
      by === undefined ? undefined : { by, ballot: args.ballot, promises: nextBallot, exact };
    const guess = acceptor?.stored;
    const request = { ref: key.ref, convergence, cell, guess, accept: vote, decidedFor };
    const joining = hinting.watch(sendAccept(replica, request, plan), isJoined);
    if (!deletion && nextBallot === undefined) return joining;
    return joining.then((outcome) => {
      deletion?.recordJoin(replica, outcome);
      if (nextBallot !== undefined && by !== undefined && hasSwapped(outcome, cell))
        promised.set(replica.id, by);
      return outcome;
    });
  };
  const round = await scatter(key.targets, {
    clock: deps.clock,
    plan,
    initialCalls: key.targets.length,
    first,
    rejectionGraceMs,
    call,
    accepts: isJoined,
    onMissed: hinting.onMissed,
  });
  deps.hints.track(round.settled);
  return { round, promised };
}

/** A piggybacked promise is made only by an actual swap, and applies only to the cell that it stored. */
function hasSwapped(outcome: JoinOutcome, cell: Cell): boolean {
  return outcome.status === 'joined' && outcome.wrote && digestOf(outcome.cell) === digestOf(cell);
}

/** A non-voting replica receives the cell as an ordinary join, which does not count as an accept. */
function sendAccept(
  replica: Target['replica'],
  request: JoinRequest,
  options: Pick<Plan, 'deadlineMs'>,
): Promise<JoinOutcome> {
  const joining = joinInto(replica, request, options);
  if (request.accept) return joining;
  return joining.then(() => Promise.reject(new ReplicaError('REFUSED', replica.reason, true)));
}

/**
 * Joins the proposal only once for replicas that hold the same cell. They then share one result object, along with its
 * memoized encoding and digest.
 */
function withMemoizedJoin(convergence: Convergence, proposed: Cell): Convergence {
  let last: { readonly stored: Cell; readonly joined: Cell } | undefined;
  const join = (stored: Cell, cell: Cell): Cell => {
    // A replica that rejects the consensus state is sent only the ordinary part.
    if (cell !== proposed) return convergence.join(stored, cell);
    if (last?.stored !== stored) last = { stored, joined: convergence.join(stored, cell) };
    return last.joined;
  };
  return { ...convergence, join };
}
