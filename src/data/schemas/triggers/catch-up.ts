import type { LogBatch } from '../follower/log-tails.ts';

export interface Moment {
  readonly nowMs: number;
  readonly monotonicMs: number;
}

/**
 * Finds moments up to which every replica's log has been read. A log is read in windows of one or more pages, and each
 * window ends where the log ended when it was opened. It does no I/O.
 */
export class CatchUp {
  #start: Moment | undefined;
  /** The logs that have opened a window since `#start`, each with true once such a window has ended. */
  readonly #hasEnded = new Map<string, boolean>();

  beforeRead(now: Moment): void {
    this.#start ??= now;
  }

  /** Returns a moment if this read has completed the last log up to it. */
  afterRead(logs: LogBatch['logs']): Moment | undefined {
    for (const { id, opensWindow, endsWindow } of logs)
      if (this.#hasEnded.get(id) === false || (opensWindow && !this.#hasEnded.has(id)))
        this.#hasEnded.set(id, endsWindow);
    if (!logs.every(({ id }) => this.#hasEnded.get(id))) return undefined;
    const start = this.#start;
    this.#start = undefined;
    this.#hasEnded.clear();
    return start;
  }
}
