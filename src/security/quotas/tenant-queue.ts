import { TokenBucket } from '../../base/runtime/token-bucket.ts';

/** An operation that waits for its turn. */
export interface Waiter {
  /** Starts the operation. Returns false if it no longer needs its turn. */
  readonly start: () => boolean;
}

interface Entry {
  /** Undefined once the entry has left the queue. */
  waiter: Waiter | undefined;
  next: Entry | undefined;
  readonly queuedMs: number;
  readonly startedBefore: number;
}

/** A queue must last this long before it refuses an arrival. A burst has arrived by then. */
const standingMs = 1_000;
/** The refusals that are sent immediately. See `RefusalPacer`. */
const promptRefusalRate = { perSecond: 200, burst: 200 } as const;

/** One tenant's waiting operations, in order of arrival. All times exclude the stalls of the process. */
export class TenantQueue {
  /** The tenant's operations that have started and not finished. */
  running = 0;
  /** The places in the window that each of them takes. It is 1 unless the tenant's recent values were large. */
  places = 1;
  readonly promptRefusals = new TokenBucket(promptRefusalRate, 0);
  /** The tenant's weight when it last began to wait. */
  weight = 1;
  /** Whether `WorkQueue` has it in its round. */
  isListed = false;
  /** When an arrival was last refused because of its own timeout, or any operation because of a flood. */
  refusedAtMs = -Infinity;
  #length = 0;
  #head: Entry | undefined;
  #tail: Entry | undefined;
  #started = 0;
  #nonEmptySinceMs = 0;
  /** A count that decays with a time constant of one second. */
  #recentStarts = 0;
  #lastStartMs = 0;

  get length(): number {
    return this.#length;
  }

  countStart(nowMs: number): void {
    this.running += 1;
    this.#recentStarts = this.startsPerSecond(nowMs) + 1;
    this.#lastStartMs = nowMs;
  }

  startsPerSecond(nowMs: number): number {
    return this.#recentStarts * Math.exp((this.#lastStartMs - nowMs) / 1_000);
  }

  /** Returns a function that removes the waiter. Call it only while the waiter is in the queue. */
  push(waiter: Waiter, nowMs: number): () => void {
    const entry: Entry = { waiter, next: undefined, queuedMs: nowMs, startedBefore: this.#started };
    if (this.#tail) this.#tail.next = entry;
    else [this.#head, this.#nonEmptySinceMs] = [entry, nowMs];
    this.#tail = entry;
    this.#length += 1;
    return () => this.#remove(entry);
  }

  /** Removes the oldest waiter, and returns whether it started. */
  startNext(): boolean {
    const entry = this.#head;
    const waiter = entry?.waiter;
    if (!waiter) return false;
    this.#remove(entry);
    this.#started += 1;
    return waiter.start();
  }

  /**
   * Returns true if the queue has lasted, and a new arrival would wait longer than `limitMs`. The estimate assumes that
   * the queue keeps moving as it has since its oldest waiter arrived.
   */
  wouldWaitOver(limitMs: number, nowMs: number): boolean {
    if (!this.#head || nowMs - this.#nonEmptySinceMs < standingMs) return false;
    const waitedMs = nowMs - this.#head.queuedMs;
    // A short wait says too little about the rate.
    if (waitedMs < limitMs / 4) return false;
    const started = Math.max(1, this.#started - this.#head.startedBefore);
    return (this.#length * waitedMs) / started > limitMs;
  }

  #remove(entry: Entry): void {
    entry.waiter = undefined;
    this.#length -= 1;
    while (this.#head && !this.#head.waiter) this.#head = this.#head.next;
    if (!this.#head) this.#tail = undefined;
  }
}
