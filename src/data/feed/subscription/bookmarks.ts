import type { Cancel, Clock } from '../../../base/runtime/clock.ts';

/** A bookmark is late by at most one slot. */
const slotsPerPeriod = 300;

/**
 * Schedules the bookmarks of all subscriptions on one timer. Bookmarks that are due in the same slot are sent together,
 * so writes to one socket are batched. With a timer each, 10,000 subscriptions would wake an idle gateway hundreds of
 * times per second.
 */
export class BookmarkScheduler {
  readonly #clock: Clock;
  readonly #periodMs: number;
  /** Tasks by slot number, counted from the clock's origin. */
  readonly #due = new Map<number, Set<() => void>>();
  #timer: Cancel | undefined;
  #timerSlot = 0;

  constructor(clock: Clock, periodMs: number) {
    this.#clock = clock;
    this.#periodMs = periodMs;
  }

  /** Runs `task` once, one period from now. */
  schedule(task: () => void): Cancel {
    const slot = this.#slotAt(this.#clock.monotonicMs() + this.#periodMs) + 1;
    const due = this.#due.get(slot) ?? new Set();
    this.#due.set(slot, due.add(task));
    this.#armTimer();
    return () => {
      if (due.delete(task) && due.size === 0 && this.#due.get(slot) === due) this.#dropSlot(slot);
    };
  }

  #dropSlot(slot: number): void {
    this.#due.delete(slot);
    if (slot !== this.#timerSlot) return;
    this.#timer?.();
    this.#timer = undefined;
    this.#armTimer();
  }

  #armTimer(): void {
    const [next] = this.#due.keys(); // The period is constant, so slots are inserted in order.
    if (this.#timer || next === undefined) return;
    this.#timerSlot = next;
    const delayMs = (next * this.#periodMs) / slotsPerPeriod - this.#clock.monotonicMs();
    this.#timer = this.#clock.after(Math.max(0, delayMs), () => {
      this.#timer = undefined;
      const due = this.#due.get(next) ?? [];
      this.#due.delete(next);
      for (const task of due) task();
      this.#armTimer();
    });
  }

  #slotAt(timeMs: number): number {
    return Math.floor((timeMs * slotsPerPeriod) / this.#periodMs);
  }
}
