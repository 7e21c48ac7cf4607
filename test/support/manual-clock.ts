import type { Cancel, Clock } from '../../src/base/runtime/clock.ts';

interface Timer {
  readonly atMs: number;
  readonly task: () => void;
}

/** A manual clock. Promises run between timers, as they would in real time. */
export class ManualClock implements Clock {
  /** Offset of the wall clock. */
  skewMs = 0;
  #nowMs = 1_000;
  readonly #timers = new Set<Timer>();
  #fired = 0;

  nowMs(): number {
    return 1_700_000_000_000 + this.#nowMs + this.skewMs;
  }

  /** Returns a view of this clock whose wall time is `byMs` ahead. */
  ahead(byMs: number): Clock {
    return {
      nowMs: () => this.nowMs() + byMs,
      monotonicMs: () => this.monotonicMs(),
      after: (delayMs, task) => this.after(delayMs, task),
      sleep: (delayMs) => this.sleep(delayMs),
      endOfTick: (task) => this.endOfTick(task),
    };
  }

  monotonicMs(): number {
    return this.#nowMs;
  }

  after(delayMs: number, task: () => void): Cancel {
    const timer = { atMs: this.#nowMs + Math.max(0, delayMs), task };
    this.#timers.add(timer);
    return () => void this.#timers.delete(timer);
  }

  sleep(delayMs: number): Promise<void> {
    return new Promise((resolve) => this.after(delayMs, resolve));
  }

  endOfTick(task: () => void): void {
    setImmediate(task);
  }

  /** Number of pending timers. */
  get timers(): number {
    return this.#timers.size;
  }

  /** Number of timers that have fired. */
  get fired(): number {
    return this.#fired;
  }

  /** Advances synchronously. Promises run only afterward. */
  pass(forMs: number): void {
    const untilMs = this.#nowMs + forMs;
    while (this.#fireNext(untilMs));
    this.#nowMs = untilMs;
  }

  /** Advances timer by timer, running promises in between. */
  async advance(forMs: number): Promise<void> {
    const untilMs = this.#nowMs + forMs;
    await drained();
    while (this.#fireNext(untilMs)) await drained();
    this.#nowMs = untilMs;
  }

  /** Advances until `work` settles. Throws if that exceeds the time limit. */
  async settled<T>(work: Promise<T>, maxMs = 60_000): Promise<T> {
    const seen = { settled: false };
    const mark = (): void => void (seen.settled = true);
    work.then(mark, mark);
    const untilMs = this.#nowMs + maxMs;
    await drained();
    while (!seen.settled) {
      if (!this.#fireNext(untilMs)) throw new Error(`not settled after ${maxMs} ms`);
      await drained();
    }
    return work;
  }

  #fireNext(untilMs: number): boolean {
    // The set iterates in order of creation, so the oldest timer wins a tie.
    let next: Timer | undefined;
    for (const timer of this.#timers) if (!next || timer.atMs < next.atMs) next = timer;
    if (!next || next.atMs > untilMs) return false;
    this.#timers.delete(next);
    this.#fired += 1;
    this.#nowMs = Math.max(this.#nowMs, next.atMs);
    next.task();
    return true;
  }
}

/** Waits for pending promises and immediates. */
export async function drained(): Promise<void> {
  for (let turn = 0; turn < 4; turn += 1) await new Promise((resume) => setImmediate(resume));
}
