import {
  ballotOf,
  registerOf,
  visibleVersions,
  type Cell,
} from '../../../src/replication/causality/cell.ts';

interface Round {
  /** Values returned with the round's promises. */
  readonly read: Set<number>;
  /** The proposal, which is the first cell sent with this ballot. */
  proposed?: Cell;
  /** Replicas that stored a cell with this ballot. */
  readonly at: Set<string>;
}

/**
 * Tracks which values consensus rounds replaced. A LINEARIZABLE write replaces every version in its promises without
 * telling its client, so this class observes the network. A proposal that was fenced unseen replaces nothing.
 */
export class Rounds {
  readonly #majority: number;
  readonly #rounds = new Map<number, Round>();

  constructor(replicas: number) {
    this.#majority = Math.floor(replicas / 2) + 1;
  }

  /** Returns values that a proposal read and omitted, if the proposal was chosen or its own value is in `replaced`. */
  superseded(replaced: ReadonlySet<number>): ReadonlySet<number> {
    const counting = new Set<number>();
    for (const [ballot, { at, proposed }] of this.#rounds) {
      const register = proposed && registerOf(proposed);
      if (register && replaced.has(Number(register.value ?? NaN))) counting.add(ballot);
      if (at.size < this.#majority || !proposed) continue;
      for (const item of [ballot, ...(register?.lineage ?? [])]) counting.add(item);
    }
    return new Set([...counting].flatMap((ballot) => leftOut(this.#rounds.get(ballot))));
  }

  /** Records a promise and the cell it returned. */
  promised(ballot: number, cell: Cell): void {
    const { read } = this.#round(ballot);
    for (const { value } of cell.siblings) if (value !== null) read.add(Number(value));
  }

  sent(cell: Cell): void {
    this.#round(ballotOf(cell)).proposed ??= cell;
  }

  stored(replica: string, cell: Cell): void {
    this.#round(ballotOf(cell)).at.add(replica);
  }

  #round(ballot: number): Round {
    const known = this.#rounds.get(ballot);
    if (known) return known;
    const round: Round = { read: new Set(), at: new Set() };
    this.#rounds.set(ballot, round);
    return round;
  }
}

function leftOut(round: Round | undefined): readonly number[] {
  if (!round?.proposed) return [];
  const kept = new Set(visibleVersions(round.proposed).map(({ value }) => Number(value ?? NaN)));
  return [...round.read].filter((value) => !kept.has(value));
}
