import { ballotTimeUs, proposerOf } from '../../causality/ballot.ts';
import { ballotOf, type Cell } from '../../causality/cell.ts';
import { lineageOf } from '../../paxos/lineage.ts';
import { reservationOf } from '../../paxos/reservation.ts';

export const timeSliceMs = 200;
/** This many consecutive writes by one gateway mean that it is starving the others. Below that, racing is faster. */
const streakLength = 8;
/** After a yield that no other gateway used, the next one is postponed by this multiple of its duration. */
const yieldCooldownFactor = 30;

interface TimeSlice {
  readonly endsMs: number;
  /** The number of the proposer that wrote in the slice. */
  readonly holder: number;
  /** The time left after that write; 0 if the write ended the slice. */
  readonly remainingMs: number;
}

/**
 * Shares a contended key between gateways in time slices, instead of racing for every write
 * (docs/internals/consensus.md). Gateways exchange no messages for this. Slices are derived from the key's ballots,
 * which all gateways read identically regardless of clock skew.
 */
export class TimeSlices {
  #hasYielded = false;
  #nextYieldMs = 0;
  /** The last slice that this gateway waited out. Cleared when it writes. */
  #skippedSlice: TimeSlice | undefined;

  /**
   * Returns how long to yield after a write. At the end of a slice, this is long enough for another gateway's clients
   * to arrive; otherwise it is 0.
   */
  delayAfterWrite(latest: Cell, { nowMs, returnMs }: { nowMs: number; returnMs: number }): number {
    this.#skippedSlice = undefined;
    this.#hasYielded =
      timeSliceOf(latest).remainingMs === 0 && nowMs >= this.#nextYieldMs && isStreak(latest);
    if (!this.#hasYielded) return 0;
    this.#nextYieldMs = nowMs + yieldCooldownFactor * returnMs;
    return returnMs;
  }

  /**
   * Returns how long to wait after a round that wrote nothing. `hasChanged` is true if the key changed since the
   * previous round.
   */
  delayAfterRejection(latest: Cell, hasChanged: boolean): number {
    const wasTaken = this.#hasYielded && hasChanged;
    this.#hasYielded = false;
    if (wasTaken) this.#nextYieldMs = 0;
    else if (!hasChanged || !isStreak(latest)) return 0;
    const slice = timeSliceOf(latest);
    // The holder did not yield. A gateway with a single client never does, so race it.
    if (slice.holder === this.#skippedSlice?.holder && slice.endsMs !== this.#skippedSlice.endsMs)
      return 0;
    this.#skippedSlice = slice;
    return slice.remainingMs;
  }
}

function isStreak(cell: Cell): boolean {
  const proposers = lineageOf(cell).slice(0, streakLength).map(proposerOf);
  return (
    proposers.length === streakLength && proposers.every((proposer) => proposer === proposers[0])
  );
}

/** Returns the slice in which the previous version was written. A reserved ballot carries the time of that write. */
function timeSliceOf(cell: Cell): TimeSlice {
  const ballot = ballotOf(cell);
  const beforeMs = ballotTimeUs(ballot) / 1_000;
  const endsMs = beforeMs - (beforeMs % timeSliceMs) + timeSliceMs;
  const reservation = reservationOf(cell);
  const writtenMs = reservation ? ballotTimeUs(reservation.ballot) / 1_000 : endsMs;
  return { endsMs, holder: proposerOf(ballot), remainingMs: Math.max(0, endsMs - writtenMs) };
}
