import { ballotTimeUs, nextBallot, proposerOf } from '../causality/ballot.ts';
import { registerOf, type Cell, type Reservation } from '../causality/cell.ts';

/**
 * Ballot reservations, which let a key with a leader skip the prepare phase (docs/internals/consensus.md).
 *
 * Each version reserves the ballots of one millisecond for its successor and names a leader. A replica that stores the
 * version promises the lowest of those ballots, and `mayPromise` then rejects every prepare among them. Once a majority
 * holds the version, all reserved ballots are therefore prepared, for any gateway.
 *
 * The leader accepts only one of them: the accepted version reserves later ballots, so rule A rejects the rest.
 */

export type LeaderTerm = Omit<Reservation, 'ballot'>;

/** Returns the reservation of the cell's consensus version, if it is still ahead of that version. */
export function reservationOf(cell: Cell): Reservation | undefined {
  const register = registerOf(cell);
  // A leaderless round may have re-tagged the version past its reservation.
  return register?.reserves && register.reserves.ballot > register.dot.counter
    ? register.reserves
    : undefined;
}

/** The shortest grace period. A promise floor that follows the deletion of empty rows is at least this old. */
const maxReservationAgeMs = 15 * 60_000;

/** Reports whether a promise floor may have passed the reservation. A prepare then takes no longer than using it would. */
export function isOutdated({ ballot }: Reservation, nowMs: number): boolean {
  return ballotTimeUs(ballot) / 1_000 < nowMs - maxReservationAgeMs;
}

/** Reports whether a promise comes from a reservation rather than from a proposer. */
export function isReservation(promised: number): boolean {
  return promised > 0 && proposerOf(promised) === 0;
}

/** Reports whether the row's promise is still the reservation of its own version. */
export function holdsReservation(row: {
  readonly cell: Cell;
  readonly promised?: number | undefined;
}): boolean {
  return row.promised !== undefined && row.promised === reservationOf(row.cell)?.ballot;
}

/** Returns the stored leader if its term is later than the local one, so a key's term never decreases. */
export function latestLeaderTerm(state: Cell, local: LeaderTerm): LeaderTerm {
  const stored = reservationOf(state);
  return stored && stored.term > local.term ? stored : local;
}

export function reserve(
  { leader, term }: LeaderTerm,
  args: { ballot: number; nowMs: number },
): Reservation {
  return { ballot: nextBallot(args.ballot, { number: 0, nowMs: args.nowMs }), leader, term };
}

/** Returns a proposer's own ballot within a reservation. Distinct ballots let a lineage show whose write was chosen. */
export function reservedBallotFor({ ballot }: Reservation, proposer: number): number {
  return ballot + proposer;
}
