import { ballotOf, type Cell } from '../../causality/cell.ts';
import type { Waiting } from './consensus-call.ts';
import { spellMs, Spells } from './spells.ts';

/** A compare-and-set waits for its turn so long at most, and for a quarter of its time. */
const heldMaxMs = 500;
/** Every so many rounds, so many clients are told the value, and may take the writer's place. */
const relay = { rounds: 6, told: 2 } as const;
const toldMax = 64;
/** Of a long line so many are looked at, at each end: the longest waiting, and those that know the latest value. */
const endMax = 64;
/** For so many writes the writer is not waited for: at first, and after one that did not come back. */
const unawaited = { atFirst: 2, afterOne: 8 } as const;

/** The next round waits so long, unless so many operations want the key sooner. */
export interface Pause {
  readonly ms: number;
  readonly crowd: number;
  /** It is another gateway's spell, and ends when an operation is due. */
  readonly sitsOut?: boolean;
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

/** Until when a pause may hold this operation back. */
export function heldUntilMs(one: Item, { sitsOut }: Pause): number {
  if (!one.operation.expects) return -Infinity;
  return sitsOut ? dueMs(one) : Infinity;
}

function dueMs(one: Item): number {
  return one.plan.startMs + heldMs(one);
}

function heldMs({ plan: { startMs, deadlineMs } }: Item): number {
  return Math.min(heldMaxMs, (deadlineMs - startMs) / 4);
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
  /** Writes until the writer is waited for again. */
  #unawaited: number = unawaited.atFirst;
  #awaitsWriter = false;

  constructor(latest: Cell) {
    this.#latest = latest;
  }

  /** The operations of the next round. `dice`: 0 to 1. */
  next<One extends Item>(waiting: readonly One[], at: { nowMs: number; dice: number }): One[] {
    const isLong = waiting.length > 2 * endMax;
    const ends = isLong ? [...waiting.slice(0, endMax), ...waiting.slice(-endMax)] : waiting;
    const conditional = ends.filter(({ operation }) => operation.expects);
    const hopeful = conditional.filter(({ operation }) => operation.expects?.(this.#latest));
    const writer = hopeful[Math.floor(at.dice * hopeful.length)];
    const areBack = waiting.length >= this.#crowd;
    if (this.#awaitsWriter && !areBack) this.#unawaited = unawaited.afterOne;
    // Where the writer may not come back, another client must know the value.
    const least = writer && areBack ? 0 : 1;
    // The round after one that writes nothing may be a spell away.
    const byMs = at.nowMs + (writer ? 0 : spellMs);
    const told = conditional
      .filter((one) => one !== writer)
      .filter((one, place) => place < Math.max(this.#told, least) || dueMs(one) <= byMs);
    const others = ends.filter(({ operation }) => !operation.expects);
    return [...(writer ? [writer] : []), ...others, ...told];
  }

  /** Undefined where the next round need not wait. */
  after(round: Played): Pause | undefined {
    const { group, waiting, latest, returnMs } = round;
    const hasChanged = ballotOf(latest) !== ballotOf(this.#latest);
    const wrote = group.some((one) => one.wrote);
    const answered = group.filter(({ operation }) => operation.expects).length;
    this.#latest = latest;
    this.#crowd = answered + waiting.length;
    this.#untold = answered === 1 ? this.#untold + 1 : 0;
    if (!hasChanged) this.#told = Math.min(toldMax, 4 * Math.max(1, this.#told));
    else this.#told = this.#untold + 1 >= relay.rounds ? relay.told : 0;
    this.#awaitsWriter = wrote && this.#unawaited === 0;
    if (wrote && !this.#awaitsWriter) this.#unawaited -= 1;
    const spell = this.#forSpell(round, { wrote, hasChanged });
    if (answered === 0) return undefined;
    return spell ?? { ms: returnMs, crowd: this.#crowd - Number(wrote && !this.#awaitsWriter) };
  }

  /** A pause that leaves the key to other gateways. */
  #forSpell(
    round: Played,
    { wrote, hasChanged }: Record<'wrote' | 'hasChanged', boolean>,
  ): Pause | undefined {
    const { group, waiting, latest, returnMs } = round;
    const ms = wrote ? this.#spells.wrote(latest, round) : this.#spells.found(latest, hasChanged);
    if (ms === 0 || group.some((one) => heldMs(one) < returnMs)) return undefined;
    if (!wrote && waiting.some(({ operation }) => operation.expects?.(latest))) return undefined;
    // One more than were here is a client from elsewhere, and may know the value.
    return { ms, crowd: this.#crowd + 1, sitsOut: !wrote };
  }
}
