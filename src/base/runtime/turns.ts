import type { Clock } from './clock.ts';

/** Waiters in one queue per flow. The flows take turns. */
export class FlowQueues<Flow> {
  readonly #queues = new Map<Flow, (() => void)[]>();
  #size = 0;

  get size(): number {
    return this.#size;
  }

  wait(flow: Flow): Promise<void> {
    return new Promise((resume) => this.push(flow, resume));
  }

  push(flow: Flow, resume: () => void): void {
    const queue = this.#queues.get(flow) ?? [];
    this.#queues.set(flow, queue);
    this.#size += 1;
    queue.push(resume);
  }

  /** Returns false if nothing waits. */
  resumeNext(): boolean {
    for (const [flow, queue] of this.#queues) {
      this.#size -= 1;
      queue.shift()?.();
      this.#queues.delete(flow);
      if (queue.length > 0) this.#queues.set(flow, queue);
      return true;
    }
    return false;
  }
}

/** Limits the short tasks that start in one tick of the event loop, so that a burst of thousands cannot block it. */
export class Turns<Flow> {
  readonly #clock: Pick<Clock, 'endOfTick'>;
  readonly #perTick: number;
  readonly #waiting = new FlowQueues<Flow>();
  #taken = 0;

  constructor(clock: Pick<Clock, 'endOfTick'>, perTick: number) {
    this.#clock = clock;
    this.#perTick = perTick;
  }

  /** Returns a promise only if the task must wait. The tasks of one flow start in order. */
  take(flow: Flow): Promise<void> | undefined {
    if (this.#taken >= this.#perTick) return this.#waiting.wait(flow);
    this.#count();
    return undefined;
  }

  #count(): void {
    if (this.#taken++ === 0) this.#clock.endOfTick(() => this.#restart());
  }

  #restart(): void {
    this.#taken = 0;
    while (this.#taken < this.#perTick && this.#waiting.resumeNext()) this.#count();
  }
}
