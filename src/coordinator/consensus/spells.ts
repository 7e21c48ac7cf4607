import { ballotTimeUs, proposerOf } from '../../causality/ballot.ts';
import { ballotOf, type Cell } from '../../causality/cell.ts';
import { lineOf } from '../../paxos/lineage.ts';
import { reservationOf } from '../../paxos/reservation.ts';

export const spellMs = 200;
/** A gateway that has written so many versions in a row keeps others out. Short of that, racing is the quicker way. */
const streak = 8;
/** A gateway that has given way in vain goes on for so many times as long, before it does so again. */
const inVainFactor = 30;

interface Spell {
  readonly endsMs: number;
  /** The proposer that has written in it. */
  readonly holder: number;
  /** What that write has left of it; 0 for the write that ends it. */
  readonly restMs: number;
}

/**
 * Gateways whose clients crowd one key have it for a spell each, and do not race for every write
 * (docs/design/leaders.md). They tell each other nothing: spells are measured in the times of the key's own ballots,
 * which all gateways read alike, whatever their clocks say.
 */
export class Spells {
  #hasGivenWay = false;
  #givesWayFromMs = 0;
  /** The last one that this gateway has sat out, unless it has written since. */
  #satOut: Spell | undefined;

  /** How long to give way after this write: at the end of a spell, until the clients of another gateway can have come. */
  wrote(latest: Cell, { nowMs, returnMs }: { nowMs: number; returnMs: number }): number {
    this.#satOut = undefined;
    this.#hasGivenWay =
      spellOf(latest).restMs === 0 && nowMs >= this.#givesWayFromMs && isStreak(latest);
    if (!this.#hasGivenWay) return 0;
    this.#givesWayFromMs = nowMs + inVainFactor * returnMs;
    return returnMs;
  }

  /** How long to sit out after a round that has written nothing. `hasChanged`: since the round before. */
  found(latest: Cell, hasChanged: boolean): number {
    const wasTaken = this.#hasGivenWay && hasChanged;
    this.#hasGivenWay = false;
    if (wasTaken) this.#givesWayFromMs = 0;
    else if (!hasChanged || !isStreak(latest)) return 0;
    const spell = spellOf(latest);
    // A gateway with a single client does not give way, and can only be overtaken.
    if (spell.holder === this.#satOut?.holder && spell.endsMs !== this.#satOut.endsMs) return 0;
    this.#satOut = spell;
    return spell.restMs;
  }
}

function isStreak(cell: Cell): boolean {
  const proposers = lineOf(cell).slice(0, streak).map(proposerOf);
  return proposers.length === streak && proposers.every((one) => one === proposers[0]);
}

/** The spell in which the version before this one was written: a reserved ballot has the time of that write. */
function spellOf(cell: Cell): Spell {
  const ballot = ballotOf(cell);
  const beforeMs = ballotTimeUs(ballot) / 1_000;
  const endsMs = beforeMs - (beforeMs % spellMs) + spellMs;
  const reservation = reservationOf(cell);
  const writtenMs = reservation ? ballotTimeUs(reservation.ballot) / 1_000 : endsMs;
  return { endsMs, holder: proposerOf(ballot), restMs: Math.max(0, endsMs - writtenMs) };
}
