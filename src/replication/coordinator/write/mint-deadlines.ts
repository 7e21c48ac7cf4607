import type { Clock } from '../../../base/runtime/clock.ts';

/** The change may not take effect after `applyByMs`. The caller stops waiting at `deadlineMs`. */
export interface MintDeadlines {
  applyByMs: number;
  readonly deadlineMs: number;
  /** While the caller keeps this set, `applyByMs` is postponed by the time that the change waits for a merge. */
  mayPostpone?: boolean;
  /** Set during such a wait. No swap has the change, and none follows if the caller clears `mayPostpone`. */
  isMerging?: boolean;
}

/** Excludes a merge from the time that changes give their replica, or a large document could never be written. */
export class Postponement {
  readonly #clock: Clock;
  /** The time that each change had left. Undefined once the wait has ended. */
  #leftMs: Map<MintDeadlines, number> | undefined = new Map();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  add(deadlines: MintDeadlines): void {
    if (!this.#leftMs || !deadlines.mayPostpone || deadlines.isMerging) return;
    this.#leftMs.set(deadlines, deadlines.applyByMs - this.#clock.monotonicMs());
    Object.assign(deadlines, { applyByMs: deadlines.deadlineMs, isMerging: true });
  }

  end(): void {
    const nowMs = this.#clock.monotonicMs();
    for (const [deadlines, leftMs] of this.#leftMs ?? []) {
      const applyByMs = Math.min(
        deadlines.mayPostpone ? nowMs + leftMs : nowMs,
        deadlines.deadlineMs,
      );
      Object.assign(deadlines, { applyByMs, isMerging: false });
    }
    this.#leftMs = undefined;
  }
}
