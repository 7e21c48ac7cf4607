import type { Clock } from './clock.ts';

/**
 * Limits the short tasks that start in one tick of the event loop, so that a burst of thousands cannot block it. The
 * excess waits in one queue per flow, and the flows take turns.
 */
export class Turns<Flow> {
  readonly #clock: Pick<Clock, 'endOfTick'>;
  readonly #perTick: number;
  readonly #waiting = new Map<Flow, (() => void)[]>();
  #taken = 0;

  constructor(clock: Pick<Clock, 'endOfTick'>, perTick: number) {
    this.#clock = clock;
    this.#perTick = perTick;
  }

  /** Returns a promise only if the task must wait. The tasks of one flow start in order. */
  take(flow: Flow): Promise<void> | undefined {
    if (this.#taken < this.#perTick) return void this.#count();
    const queue = this.#waiting.get(flow) ?? [];
    this.#waiting.set(flow, queue);
    return new Promise((resume) => queue.push(resume));
  }

  #count(): void {
    if (this.#taken++ === 0) this.#clock.endOfTick(() => this.#restart());
  }

  #restart(): void {
    this.#taken = 0;
    // A flow that is added again comes last, in this loop and in the next tick.
    for (const [flow, queue] of this.#waiting) {
      if (this.#taken === this.#perTick) return;
      this.#count();
      queue.shift()?.();
      this.#waiting.delete(flow);
      if (queue.length > 0) this.#waiting.set(flow, queue);
    }
  }
}
