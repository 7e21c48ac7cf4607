import { ballotOf, ordinaryPart, type Cell } from '../causality/cell.ts';
import { digestOf } from '../causality/cell-codec.ts';
import type { Convergence } from '../causality/convergence.ts';
import { hasCandidates } from '../causality/provisional.ts';
import { reservationOf } from '../paxos/reservation.ts';
import {
  absentCell,
  ReplicaError,
  type CallOptions,
  type CellRef,
  type CellStore,
  type KeepResult,
  type StoredCell,
  type SwapRequest,
} from '../replica/replica.ts';
import { assertNotTrimmed } from '../causality/trimmed-cell.ts';

/**
 * - `joined`: the replica now holds at least `cell`.
 * - `refused`: the replica has promised a newer ballot (rule A), so the consensus value is not acknowledged. If
 *   `appliedOrdinary` is true, the cell's non-consensus versions were stored anyway.
 */
export type JoinOutcome =
  | {
      readonly status: 'joined';
      readonly cell: Cell;
      readonly wrote: boolean;
      /** See `JoinRequest.retiresAs`. */
      readonly retired?: boolean;
      /** The row's promised ballot, if known. */
      readonly promised?: number | undefined;
    }
  | {
      readonly status: 'refused';
      readonly promised: number;
      readonly appliedOrdinary: boolean;
    };

export interface JoinRequest {
  readonly ref: CellRef;
  readonly cell: Cell;
  readonly convergence: Convergence;
  /** The cell that the replica is assumed to hold. A wrong guess costs a round trip but never loses a version. */
  readonly guess?: Pick<StoredCell, 'cell' | 'digest'> | undefined;
  /**
   * Makes the join a Paxos accept. Unlike an ordinary join, it is rejected if the replica has moved past the ballot or
   * is not the incarnation that promised.
   */
  readonly accept?: Accept | undefined;
  /**
   * The digest of `cell`, if it is dead and this replica would complete a majority that holds it. A result with this
   * digest is retired in the same swap. See `Retirement`.
   */
  readonly retiresAs?: bigint | undefined;
  /** See `SwapRequest.decidedFor`. */
  readonly decidedFor?: number | undefined;
  /** Skips the blind upsert of an LWW cell. */
  readonly swaps?: true;
}

export interface Accept {
  readonly ballot: number;
  readonly by: string;
  /** The proposer's next ballot, to be promised in the same swap. */
  readonly promises?: number | undefined;
  /** Reject if the row differs from `guess`, unless it already holds this accept. */
  readonly exact?: boolean | undefined;
}

/** Only a backstop against an endless loop. On a hot key, the deadline normally ends the retries first. */
const maxAttempts = 100;

/**
 * Merges `cell` into one replica: joins it with the stored cell and writes the result with compare-and-swap.
 *
 * Write forwarding, read repair, hints and anti-entropy all go through this function, so none of them can overwrite a
 * version that it has not seen.
 */
export async function joinInto(
  store: CellStore,
  request: JoinRequest,
  options: CallOptions,
): Promise<JoinOutcome> {
  const { ref, cell, convergence } = request;
  assertNotTrimmed(cell);
  if (cell.context.size === 0) return { status: 'joined', cell, wrote: false };
  if (isBlind(request)) {
    const result = await store.keepNewest(ref, { cell, stamp: convergence.stampOf(cell) }, options);
    if (!mayStillWin(convergence, result)) return { status: 'joined', cell, wrote: result.stored };
  }
  return joinBySwap(store, request, options);
}

/** Reports whether the join starts with a blind upsert. That cannot merge a cell's outcomes with the stored ones. */
export function isBlind({ cell, convergence, swaps }: JoinRequest): boolean {
  const hasStamp = convergence.isLww && cell.siblings.length > 0;
  return hasStamp && !cell.outcomes && !swaps && !hasCandidates(cell);
}

/** Reports whether `cell` adds nothing to `stored`. Any join drops expired records, so that does not count. */
export function holds({ join }: Convergence, stored: Cell, cell: Cell): boolean {
  return digestOf(join(stored, cell)) === digestOf(join(stored, stored));
}

/** Reports whether a version that lost a blind upsert must be merged anyway, because the winner may be provisional. */
export function mayStillWin(
  { mayBeProvisional }: Convergence,
  { stored, by }: KeepResult,
): boolean {
  return mayBeProvisional === true && !stored && !by;
}

async function joinBySwap(
  store: CellStore,
  request: JoinRequest,
  options: CallOptions,
): Promise<JoinOutcome> {
  const { ref, cell, convergence, accept, guess = absentCell } = request;
  let observed: StoredCell | undefined;
  for (let attempt = 0; attempt < maxAttempts; attempt += 1) {
    const assumed = observed ?? guess;
    const blockingBallot = findBlockingBallot(request, assumed.cell, observed);
    if (blockingBallot)
      return { status: 'refused', promised: blockingBallot, appliedOrdinary: false };
    const next = convergence.join(assumed.cell, cell);
    if (
      observed &&
      (digestOf(next) === observed.digest || isHeldAnyway(request, observed, attempt))
    )
      return { status: 'joined', cell: next, wrote: false, promised: observed.promised };
    const swap = buildSwap(request, assumed, next);
    const result = await store.swap(ref, swap, options);
    if (result.status === 'swapped')
      return {
        status: 'joined',
        cell: next,
        wrote: true,
        retired: swap.retires === true,
        promised: swap.promises,
      };
    if (result.status === 'promised' && ballotOf(next) > ballotOf(result.current.cell)) {
      const { promised } = result;
      if (accept !== undefined) return { status: 'refused', promised, appliedOrdinary: false };
      const ordinaryRequest = { ...request, cell: ordinaryPart(cell), guess: result.current };
      await joinInto(store, ordinaryRequest, options);
      return { status: 'refused', promised, appliedOrdinary: true };
    }
    observed = result.current;
  }
  throw new ReplicaError(
    'REFUSED',
    `too much contention: the key changed during each of ${maxAttempts} merge attempts`,
    false,
  );
}

/**
 * A blind upsert leaves a digest that ignores the row's outcomes. A join tries to correct it, but gives up if the row
 * keeps changing, provided that it has nothing else to add.
 */
function isHeldAnyway(request: JoinRequest, observed: StoredCell, failedSwaps: number): boolean {
  const { cell, convergence, accept } = request;
  return failedSwaps > 1 && convergence.isLww && !accept && holds(convergence, observed.cell, cell);
}

function buildSwap(
  { convergence, accept, retiresAs, decidedFor }: JoinRequest,
  assumed: Pick<StoredCell, 'cell' | 'digest'>,
  next: Cell,
): SwapRequest {
  // A version's reservation must be promised with it, whichever path delivers the version.
  const reservation = ballotOf(next) > ballotOf(assumed.cell) ? reservationOf(next) : undefined;
  return {
    expected: assumed.digest,
    previous: assumed.cell,
    next,
    stamp: convergence.stampOf(next),
    retires: digestOf(next) === retiresAs,
    acceptedBy: accept?.by,
    promises: reservation?.ballot ?? accept?.promises,
    decidedFor,
  };
}

/** Returns the ballot that blocks this accept, if any. `observed` is undefined until the replica has responded. */
function findBlockingBallot(
  { accept, cell }: JoinRequest,
  assumed: Cell,
  observed: StoredCell | undefined,
): number | undefined {
  if (!accept) return undefined;
  const ballot = ballotOf(assumed);
  if (ballot > accept.ballot) return ballot;
  if (!observed) return undefined;
  // An earlier owner of our proposer number may have left a different version under the same reserved ballot.
  if (ballot === accept.ballot)
    return reservationOf(assumed)?.ballot === reservationOf(cell)?.ballot ? undefined : ballot;
  if (observed.promised > accept.ballot) return observed.promised;
  return accept.exact ? accept.ballot : undefined;
}
