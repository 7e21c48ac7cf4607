import { successorBallot, proposerOf, msBetweenBallots } from '../causality/ballot.ts';
import { isReservation } from './reservation.ts';

/**
 * The acceptor's rules as pure predicates (Rystsov, "CASPaxos: Replicated State Machines without logs", 2018;
 * docs/internals/consensus.md).
 *
 * The in-memory replica calls these functions. The Postgres replica implements the same rules in SQL, so change both
 * together.
 */

/**
 * A promise that is still waiting for its accept can be preempted only by a ballot more than this much later. This
 * stops dueling proposers from livelocking. Rejecting a prepare is always safe, and a proposer that crashes delays the
 * others only briefly.
 */
export const promiseGraceMs = 20;

/**
 * How long a proposer may use a promise that was piggybacked on an accept. A write can therefore be this much newer
 * than its ballot (see `verdictOf`).
 */
export const cachedPromiseTtlMs = 5_000;

/**
 * Reports whether a row may promise `ballot`. The ballot must exceed the current promise and must not preempt another
 * proposer's round within the grace period.
 *
 * A piggybacked promise (`successorBallot`) gets no grace period, because its proposer may never use it. Reserved
 * ballots are never promised to a proposer (see paxos/reservation).
 */
export function mayPromise(
  row: { readonly promised: number; readonly current: number },
  ballot: number,
): boolean {
  if (ballot <= row.promised) return false;
  if (isReservation(row.promised)) return msBetweenBallots(row.promised, ballot) > 0;
  const isIdle = row.promised <= row.current || row.promised === successorBallot(row.current);
  const isOwn = proposerOf(ballot) === proposerOf(row.promised);
  return isIdle || isOwn || msBetweenBallots(row.promised, ballot) > promiseGraceMs;
}

/**
 * Rule A: reports whether a row at ballot `current` may store a cell at ballot `next`.
 *
 * A cell that advances the ballot must not be below the promise. This is the Paxos accept condition, and it also
 * applies to repair, which could otherwise get a value chosen that the promise had excluded.
 */
export function mayAdvance(
  row: { readonly promised: number; readonly current: number },
  next: number,
): boolean {
  return next <= row.current || row.promised <= next;
}

/**
 * Returns a row's effective promise. Its replica may have forgotten earlier ones, by losing data or by deleting empty
 * rows, but none of those exceeded `floor`.
 */
export function withPromiseFloor(promised: number, floor: number): number {
  return Math.max(promised, floor);
}
