export interface EventLoop {
  monotonicMs(): number;
  /** The total time for which the loop has waited for input. */
  idleMs(): number;
  /** Runs `task` when the loop has next read its sockets. It neither wakes the loop nor keeps the process alive. */
  afterReading(task: () => void): void;
}

/** A shorter delay counts as none, so that no timeout ends early in a process that keeps up. */
const minDelayMs = 50;
/** Limits the error of an estimate, as after the process was frozen. */
export const maxInputDelayMs = 1_000;
/** After this long without an estimate, the loop is no longer watched. */
const watchMs = 10_000;

/**
 * Estimates how long a message waited in its socket because the event loop was busy.
 *
 * The kernel does not say when it arrived. This assumes that it did so when the loop last finished reading its sockets,
 * unless the loop has been idle since then. The error is less than one tick.
 */
export class InputDelay {
  readonly #loop: EventLoop;
  #lastRead: { readonly atMs: number; readonly idleMs: number } | undefined;
  #watchUntilMs: number | undefined;

  constructor(loop: EventLoop) {
    this.#loop = loop;
  }

  /** Call it in the tick that has read the message. */
  estimateMs(): number {
    const nowMs = this.#loop.monotonicMs();
    if (this.#watchUntilMs === undefined) this.#loop.afterReading(this.#onRead);
    this.#watchUntilMs = nowMs + watchMs;
    const { atMs = nowMs, idleMs } = this.#lastRead ?? {};
    if (nowMs - atMs < minDelayMs || this.#loop.idleMs() !== idleMs) return 0;
    return Math.min(nowMs - atMs, maxInputDelayMs);
  }

  readonly #onRead = (): void => {
    const atMs = this.#loop.monotonicMs();
    if (atMs < (this.#watchUntilMs ?? 0)) {
      this.#lastRead = { atMs, idleMs: this.#loop.idleMs() };
      this.#loop.afterReading(this.#onRead);
    } else this.#lastRead = this.#watchUntilMs = undefined;
  };
}
