const maxWindow = 16;
/** A slower response indicates queuing, so more concurrency would only cause timeouts. */
const slowResponseMs = 1_500;

/**
 * AIMD limit on the number of batches in flight. It grows by one per round of fast responses, shrinks by one per round
 * of slow ones, and halves when a request fails.
 *
 * Sources: Chiu and Jain, "Analysis of the Increase and Decrease Algorithms for Congestion Avoidance", 1989; for
 * latency as a signal, Brakmo and Peterson, "TCP Vegas: End to End Congestion Avoidance on a Global Internet", 1995.
 */
export class CongestionWindow {
  #size = 2;

  get size(): number {
    return Math.max(1, Math.floor(this.#size));
  }

  onSuccess(elapsedMs: number): void {
    const step = 1 / this.#size;
    this.#size += elapsedMs < slowResponseMs ? step : -step;
    this.#size = Math.max(1, Math.min(maxWindow, this.#size));
  }

  onRejected(): void {
    this.#size = Math.max(1, this.#size / 2);
  }
}
