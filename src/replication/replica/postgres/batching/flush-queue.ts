import type { Clock } from '../../../../base/runtime/clock.ts';

type QueueClock = Pick<Clock, 'endOfTick' | 'monotonicMs'>;

/** One flush runs in every tick, however long it takes. */
const budgetMs = 10;

/**
 * Runs the flushes of all batchers at the end of the tick, in order, and leaves to the next tick those that exceed its
 * budget. That also limits the results that later ticks have to handle. See docs/internals/replica-calls.md#batching.
 *
 * It is separate from the time slices of long work, or one large list would delay every statement.
 */
class FlushQueue {
  readonly #clock: QueueClock;
  readonly #waiting: (() => void)[] = [];
  #isScheduled = false;

  constructor(clock: QueueClock) {
    this.#clock = clock;
  }

  add(flush: () => void): void {
    this.#waiting.push(flush);
    this.#schedule();
  }

  #schedule(): void {
    if (this.#isScheduled || this.#waiting.length === 0) return;
    this.#isScheduled = true;
    this.#clock.endOfTick(this.#run);
  }

  readonly #run = (): void => {
    const untilMs = this.#clock.monotonicMs() + budgetMs;
    this.#isScheduled = false;
    for (let left = this.#waiting.length; left > 0; left -= 1) {
      this.#waiting.shift()?.();
      if (this.#clock.monotonicMs() >= untilMs) break;
    }
    this.#schedule();
  };
}

const queues = new WeakMap<QueueClock, FlushQueue>();

/** Runs `flush` at the end of this tick, or of a later one if the gateway is slow. */
export function flushInTurn(clock: QueueClock, flush: () => void): void {
  let queue = queues.get(clock);
  if (!queue) queues.set(clock, (queue = new FlushQueue(clock)));
  queue.add(flush);
}
