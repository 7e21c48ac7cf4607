/** A burst starts with this many operations, because the cost of an operation shows only once it runs. */
const initialSize = 64;
/** A window that is less than half used loses this part per sample, so that an old burst does not admit a new one. */
const unusedDecay = 1 / 64;
/** Fewer operations would share too few replica calls, and throughput would fall. */
const minSize = 24;
/** Congestion must last this long before the window shrinks. One sample counts for half at most, as it may be a stall. */
const persistenceMs = 100;

export interface DelaySample {
  /** The time since the previous sample. */
  readonly elapsedMs: number;
  /** How long running operations wait for the event loop or for the replicas' connections. */
  readonly delayMs: number;
  /** The places that running operations take. See `TenantQueue.places`. */
  readonly running: number;
  /** Whether operations are waiting for the window. */
  readonly hasBacklog: boolean;
}

/**
 * Decides how many operations may run together, from the queueing delay that they cause. It shrinks while the delay is
 * above the target, and otherwise grows to fit the demand.
 *
 * Latency is not an input. Operations that wait for a distant or frozen replica delay nobody, so the window grows.
 */
export class OperationWindow {
  readonly #targetMs: number;
  #size = initialSize;
  /** Rises while the delay is above the target, and falls otherwise. */
  #congestedMs = 0;
  #isCongested = false;
  /** A decaying maximum. A busy event loop alternates between long and short ticks, and one short tick proves little. */
  #recentDelayMs = 0;

  constructor(targetMs: number) {
    this.#targetMs = targetMs;
  }

  get size(): number {
    return this.#size;
  }

  /** True if the delay has been above the target for a while, and has not been below it for as long since. */
  get isCongested(): boolean {
    return this.#isCongested && this.#congestedMs > 0;
  }

  observe({ elapsedMs, delayMs, running, hasBacklog }: DelaySample): void {
    const countedMs = Math.min(elapsedMs, persistenceMs / 2);
    const targetMs = this.#targetMs;
    this.#recentDelayMs = Math.max(delayMs, this.#recentDelayMs * 0.7);
    if (delayMs <= targetMs) {
      this.#congestedMs = Math.max(0, this.#congestedMs - countedMs);
      const step = this.#recentDelayMs < targetMs / 2 ? Math.ceil(this.#size / 8) : 1;
      if (hasBacklog && running >= this.#size) this.#size += step;
      else if (!hasBacklog && this.#size > Math.max(initialSize, 2 * running))
        this.#size -= Math.ceil(this.#size * unusedDecay);
      return;
    }
    this.#congestedMs += countedMs;
    this.#isCongested ||= this.#congestedMs >= persistenceMs;
    if (!this.#isCongested) return;
    const factor = Math.max(0.5, Math.min(0.9, Math.sqrt(targetMs / delayMs)));
    this.#size = Math.max(minSize, Math.min(this.#size, Math.floor(running * factor)));
  }

  /** Forgets past congestion. */
  reset(): void {
    this.#size = initialSize;
    this.#congestedMs = 0;
    this.#isCongested = false;
  }
}
