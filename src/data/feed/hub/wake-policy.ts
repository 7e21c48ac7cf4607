export interface TailRead {
  readonly atMs: number;
  /** Whether anything was logged since the previous read. */
  readonly logAdvanced: boolean;
  /** Whether a subscription follows any of those changes. */
  readonly foundChanges: boolean;
}

/** The tail switches to polling after this many consecutive irrelevant reads within `irrelevantWindowMs`. */
const maxIrrelevantReads = 12;
const irrelevantWindowMs = 1_000;
/** The tail listens again when reads of an unchanged log outnumber the others by this many. */
const maxIdleReads = 12;
/** It also listens again when relevant reads outnumber the others by this many, to avoid polling every 3 ms. */
const maxRelevantReads = 8;
/** How long polling continues after listening resumes, until every writer knows that it must notify again. */
const handoverMs = 500;
/** Polling ends after this long in any case, because a tail that polls cannot see that the writes have become fewer. */
const maxPollingMs = 10_000;
/** Beyond this many writes within `irrelevantWindowMs`, polling costs less than their notifications. */
const maxIgnoredWrites = 400;

/**
 * Decides whether a tail listens for NOTIFY or polls. Under a flood of writes to keys that no subscription follows,
 * notifications cost the replica and its writers three times as much as a read every 25 ms.
 */
export class WakePolicy {
  #isPolling = false;
  #irrelevantReads = 0;
  #sinceMs = 0;
  #idleReads = 0;
  #relevantReads = 0;
  #handoverUntilMs: number | undefined;
  #ignored = { sinceMs: -Infinity, writes: 0 };

  /** True while the tail cannot rely on notifications. */
  get mustPoll(): boolean {
    return this.#isPolling || this.#handoverUntilMs !== undefined;
  }

  /** Counts a notification of irrelevant writes. Returns false in a flood, so that the tail reads and starts to poll. */
  mayIgnore(atMs: number, writes: number): boolean {
    if (atMs - this.#ignored.sinceMs > irrelevantWindowMs)
      this.#ignored = { sinceMs: atMs, writes: 0 };
    this.#ignored.writes += writes;
    return this.#ignored.writes <= maxIgnoredWrites;
  }

  /** Returns true to start listening, false to stop, and undefined for no change. */
  onRead(read: TailRead): boolean | undefined {
    return this.#isPolling ? this.#whilePolling(read) : this.#whileListening(read);
  }

  #whileListening({ atMs, logAdvanced, foundChanges }: TailRead): boolean | undefined {
    if (atMs >= (this.#handoverUntilMs ?? Infinity)) this.#handoverUntilMs = undefined;
    this.#irrelevantReads = logAdvanced && !foundChanges ? this.#irrelevantReads + 1 : 0;
    if (this.#irrelevantReads === 1) this.#sinceMs = atMs;
    if (this.#irrelevantReads < maxIrrelevantReads) return undefined;
    this.#irrelevantReads = 0;
    if (atMs - this.#sinceMs > irrelevantWindowMs) return undefined;
    this.#isPolling = true;
    this.#idleReads = this.#relevantReads = 0;
    this.#handoverUntilMs = undefined;
    return false;
  }

  #whilePolling({ atMs, logAdvanced, foundChanges }: TailRead): boolean | undefined {
    this.#idleReads = Math.max(0, this.#idleReads + (logAdvanced ? -1 : 1));
    this.#relevantReads = Math.max(0, this.#relevantReads + (foundChanges ? 1 : -1));
    const isFlooded = this.#idleReads < maxIdleReads && this.#relevantReads < maxRelevantReads;
    if (isFlooded && atMs - this.#sinceMs < maxPollingMs) return undefined;
    this.#isPolling = false;
    this.#handoverUntilMs = atMs + handoverMs;
    return true;
  }
}
