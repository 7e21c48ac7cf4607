import { ballotOf, type Cell } from '../../causality/cell.ts';
import { lineOf } from '../../paxos/lineage.ts';
import type { Waiting } from './consensus-call.ts';
import { spellMs, Spells } from './spells.ts';

/** A compare-and-set waits for its turn so long at most, and for a quarter of its time. */
const heldMaxMs = 500;
/** Every so many rounds, so many clients are told the value, and may take the writer's place. */
const relay = { rounds: 6, told: 2 } as const;
const toldMax = 64;

/** The next round waits so long, unless so many operations want the key sooner. */
export interface Pause {
  readonly ms: number;
  readonly crowd: number;
}

type Item = Pick<Waiting, 'operation' | 'plan' | 'wrote'>;

/** A round that is over. */
interface Played {
  readonly group: readonly Item[];
  /** Those that it has left waiting. */
  readonly waiting: readonly Item[];
  /** What it has left of the key. */
  readonly latest: Cell;
  readonly nowMs: number;
  /** How long the clients that it has answered may take to come back. */
  readonly returnMs: number;
}

/** Whether several writes with a condition want the key. */
export function isContested(all: readonly Item[]): boolean {
  return all.filter(({ operation }) => operation.expects).length > 1;
}

/** Until when an operation may be held back. One without a condition never is. */
export function dueMs({ operation, plan: { startMs, deadlineMs } }: Item): number {
  return operation.expects ? startMs + Math.min(heldMaxMs, (deadlineMs - startMs) / 4) : -Infinity;
}

/**
 * Whose turn it is at a contested key with a leader (docs/design/leaders.md). Of many clients that expect one value
 * only one can write, and to refuse all others at once only has them ask again. So a round takes one whose condition
 * holds, and now and then those that have waited longest, which learn the new value.
 *
 * All of it is guesswork that decides nothing: each operation is decided in its round, on what that round finds.
 */
export class Turns {
  readonly #spells = new Spells();
  #latest: Cell;
  /** How many the next round refuses before they are due: more with each round in which the key rests. */
  #told = 1;
  /** Rounds in a row that have answered one client only. */
  #untold = 0;
  /** How many wait once all that were answered are back. */
  #crowd = 0;

  constructor(latest: Cell) {
    this.#latest = latest;
  }

  /** The operations of the next round. `dice`: 0 to 1. */
  next<One extends Item>(waiting: readonly One[], at: { nowMs: number; dice: number }): One[] {
    const conditional = waiting.filter(({ operation }) => operation.expects);
    const hopeful = conditional.filter(({ operation }) => operation.expects?.(this.#latest));
    const writer = hopeful[Math.floor(at.dice * hopeful.length)];
    // Where the writer may not come back, another client must know the value.
    const least = writer && waiting.length >= this.#crowd ? 0 : 1;
    // The round after one that writes nothing may be a spell away.
    const byMs = at.nowMs + (writer ? 0 : spellMs);
    const told = conditional
      .filter((one) => one !== writer)
      .filter((one, place) => place < Math.max(this.#told, least) || dueMs(one) <= byMs);
    const others = waiting.filter(({ operation }) => !operation.expects);
    return [...(writer ? [writer] : []), ...others, ...told];
  }

  /** Undefined where the next round need not wait. */
  after(round: Played): Pause | undefined {
    const { group, waiting, latest, returnMs } = round;
    const before = ballotOf(this.#latest);
    const versions = lineOf(latest).filter((ballot) => ballot > before).length;
    const wrote = group.some((one) => one.wrote);
    const answered = group.filter(({ operation }) => operation.expects).length;
    this.#latest = latest;
    this.#crowd = answered + waiting.length;
    this.#untold = answered === 1 ? this.#untold + 1 : 0;
    if (!wrote && versions === 0) this.#told = Math.min(toldMax, 4 * Math.max(1, this.#told));
    else this.#told = this.#untold + 1 >= relay.rounds ? relay.told : 0;
    const ms = wrote ? this.#spells.wrote(latest, round) : this.#spells.found(latest, versions);
    if (answered === 0) return undefined;
    const mayWrite = !wrote && waiting.some(({ operation }) => operation.expects?.(latest));
    if (ms === 0 || mayWrite) return { ms: returnMs, crowd: this.#crowd };
    // One more than were here is a client from elsewhere, and may know the value.
    return { ms, crowd: this.#crowd + 1 };
  }
}
