import { ballotOf, type Cell } from '../../causality/cell.ts';
import type { PendingOperation } from './consensus-call.ts';
import { timeSliceMs, TimeSlices } from './time-slices.ts';

/** A CAS is held for at most this long, and at most a quarter of its timeout. */
const maxHoldMs = 500;
/** Every `rounds` rounds, `rejected` clients learn the current value, so that one of them can write next. */
const handover = { rounds: 6, rejected: 2 } as const;
const maxRejected = 64;
/**
 * In a long queue, only this many operations at each end are considered: the oldest, and those most likely to know the
 * latest value.
 */
const scanWindow = 64;
/** The number of writes for which the scheduler does not wait for the writer to return. */
const skipWriterFor = { initially: 2, afterNoShow: 8 } as const;

/** The next round waits for `ms`, or until `expectedCount` operations are queued. */
export interface RoundDelay {
  readonly ms: number;
  readonly expectedCount: number;
  /** If set, the delay also ends when an operation is due. */
  readonly isOtherGatewaysSlice?: boolean;
}

type Item = Pick<PendingOperation, 'operation' | 'plan' | 'wrote'>;

interface FinishedRound {
  readonly group: readonly Item[];
  readonly waiting: readonly Item[];
  /** The cell after the round. */
  readonly latest: Cell;
  readonly nowMs: number;
  /** How long the round's clients may take to send their next request. */
  readonly returnMs: number;
}

/** Reports whether more than one of the operations is a conditional write. */
export function isContended(all: readonly Item[]): boolean {
  return all.filter(({ operation }) => operation.expects).length > 1;
}

/** Returns the time until which a delay may hold an operation. */
export function holdUntilMs(item: Item, { isOtherGatewaysSlice }: RoundDelay): number {
  if (!item.operation.expects) return -Infinity;
  return isOtherGatewaysSlice ? dueMs(item) : Infinity;
}

function dueMs(item: Item): number {
  return item.plan.startMs + holdLimitMs(item);
}

function holdLimitMs({ plan: { startMs, deadlineMs } }: Item): number {
  return Math.min(maxHoldMs, (deadlineMs - startMs) / 4);
}

/**
 * Schedules CAS operations on a contended key that has a leader (docs/internals/consensus.md).
 *
 * Only one of the clients that expect a value can succeed, and rejecting all the others at once just makes them retry.
 * Each round therefore takes one operation whose condition holds. Some rounds also take the oldest ones, which fail and
 * learn the new value.
 *
 * This is a heuristic with no effect on safety: every operation is still evaluated in a round.
 */
export class ContentionScheduler {
  readonly #timeSlices = new TimeSlices();
  #latest: Cell;
  /** The number of operations that the next round rejects before they are due. It grows while the key is unchanged. */
  #rejectCount = 1;
  #singleClientRounds = 0;
  /** The queue length once all clients of the last round have returned. */
  #expectedCount = 0;
  /** The number of writes until the scheduler waits for the writer again. */
  #writesUntilAwait: number = skipWriterFor.initially;
  #awaitsWriter = false;

  constructor(latest: Cell) {
    this.#latest = latest;
  }

  /** Selects the operations for the next round. `random` is in [0, 1). */
  nextGroup<T extends Item>(waiting: readonly T[], args: { nowMs: number; random: number }): T[] {
    const isLong = waiting.length > 2 * scanWindow;
    const ends = isLong
      ? [...waiting.slice(0, scanWindow), ...waiting.slice(-scanWindow)]
      : waiting;
    const conditional = ends.filter(({ operation }) => operation.expects);
    const eligible = conditional.filter(({ operation }) => operation.expects?.(this.#latest));
    const writer = eligible[Math.floor(args.random * eligible.length)];
    const haveAllReturned = waiting.length >= this.#expectedCount;
    if (this.#awaitsWriter && !haveAllReturned) this.#writesUntilAwait = skipWriterFor.afterNoShow;
    // If the writer may not return, at least one other client must learn the value.
    const minRejected = writer && haveAllReturned ? 0 : 1;
    // After a round without a write, the next one may be a whole time slice away.
    const dueByMs = args.nowMs + (writer ? 0 : timeSliceMs);
    const rejected = conditional
      .filter((item) => item !== writer)
      .filter(
        (item, index) => index < Math.max(this.#rejectCount, minRejected) || dueMs(item) <= dueByMs,
      );
    const others = ends.filter(({ operation }) => !operation.expects);
    return [...(writer ? [writer] : []), ...others, ...rejected];
  }

  delayAfter(round: FinishedRound): RoundDelay | undefined {
    const { group, waiting, latest, returnMs } = round;
    const hasChanged = ballotOf(latest) !== ballotOf(this.#latest);
    const wrote = group.some((item) => item.wrote);
    const conditionalCount = group.filter(({ operation }) => operation.expects).length;
    this.#latest = latest;
    this.#expectedCount = conditionalCount + waiting.length;
    this.#singleClientRounds = conditionalCount === 1 ? this.#singleClientRounds + 1 : 0;
    if (!hasChanged) this.#rejectCount = Math.min(maxRejected, 4 * Math.max(1, this.#rejectCount));
    else
      this.#rejectCount = this.#singleClientRounds + 1 >= handover.rounds ? handover.rejected : 0;
    this.#awaitsWriter = wrote && this.#writesUntilAwait === 0;
    if (wrote && !this.#awaitsWriter) this.#writesUntilAwait -= 1;
    const sliceDelay = this.#timeSliceDelay(round, { wrote, hasChanged });
    if (conditionalCount === 0) return undefined;
    return (
      sliceDelay ?? {
        ms: returnMs,
        expectedCount: this.#expectedCount - Number(wrote && !this.#awaitsWriter),
      }
    );
  }

  /** Returns a delay that leaves the key to other gateways, if one is due. */
  #timeSliceDelay(
    round: FinishedRound,
    { wrote, hasChanged }: Record<'wrote' | 'hasChanged', boolean>,
  ): RoundDelay | undefined {
    const { group, waiting, latest, returnMs } = round;
    const ms = wrote
      ? this.#timeSlices.delayAfterWrite(latest, round)
      : this.#timeSlices.delayAfterRejection(latest, hasChanged);
    if (ms === 0 || group.some((item) => holdLimitMs(item) < returnMs)) return undefined;
    if (!wrote && waiting.some(({ operation }) => operation.expects?.(latest))) return undefined;
    // An additional client ends the delay, because it may know the current value.
    return { ms, expectedCount: this.#expectedCount + 1, isOtherGatewaysSlice: !wrote };
  }
}
