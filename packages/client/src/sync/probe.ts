import { backoffMs, withJitter } from '../backoff.ts';
import { scheduleRetry } from '../network.ts';

type Backoff = Parameters<typeof backoffMs>[1];

/** Holds the reads that reached no gateway, and retries one at a time. They take turns, because one may always fail. */
export class Probe {
  readonly #backoff: Backoff;
  readonly #waiting = new Set<() => void>();
  #attempts = 0;
  #cancel: (() => void) | undefined;

  constructor(backoff: Backoff) {
    this.#backoff = backoff;
  }

  /** Calls `resume` when it is this read's turn. Returns a function that cancels the call. */
  wait(resume: () => void): () => void {
    this.#waiting.add(resume);
    this.#setTimer();
    return () => {
      this.#waiting.delete(resume);
      this.#setTimer();
    };
  }

  /** Ends the outage. */
  resumeAll(): void {
    this.#attempts = 0;
    this.#resume([...this.#waiting]);
  }

  #resume(reads: readonly (() => void)[]): void {
    for (const resume of reads) {
      this.#waiting.delete(resume);
      resume();
    }
    this.#setTimer();
  }

  #setTimer(): void {
    if (this.#waiting.size === 0) {
      this.#cancel?.();
      this.#cancel = undefined;
      return;
    }
    this.#cancel ??= scheduleRetry(withJitter(backoffMs(this.#attempts++, this.#backoff)), () => {
      this.#cancel = undefined;
      this.#resume([...this.#waiting].slice(0, 1));
    });
  }
}
