import type { Clock } from '../../../src/base/runtime/clock.ts';
import type { Schedule } from './schedule.ts';

/** 2026-01-01, the start time of every unskewed wall clock. */
const epochMs = 1_767_225_600_000;

/**
 * A simulated process with its own clock. After `kill`, its timers never fire and its sleeps never end, as after
 * `kill -9`.
 */
export class Process {
  readonly name: string;
  readonly clock: Clock;
  /** Offset of the wall clock. May change at any time, like an NTP step. */
  skewMs: number;
  /** Monotonic clock reading at the start of the run. It differs between processes. */
  readonly originMs: number;
  #alive = true;

  constructor(schedule: Schedule, options: { name: string; skewMs?: number; originMs?: number }) {
    this.name = options.name;
    this.skewMs = options.skewMs ?? 0;
    this.originMs = options.originMs ?? 0;
    const after = (delayMs: number, task: () => void): (() => void) =>
      schedule.after(delayMs, () => {
        if (this.#alive) task();
      });
    this.clock = {
      nowMs: () => epochMs + this.skewMs + schedule.skippedMs + schedule.nowMs,
      monotonicMs: () => this.originMs + schedule.nowMs,
      after,
      sleep: (delayMs) => new Promise((resolve) => after(delayMs, resolve)),
      endOfTick: (task) => void after(0, task),
    };
  }

  get alive(): boolean {
    return this.#alive;
  }

  kill(): void {
    this.#alive = false;
  }
}
