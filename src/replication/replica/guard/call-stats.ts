import { LatencyHistogram, type Latencies } from '../../placement/latency-histogram.ts';
import { isFar, isSlow } from '../../placement/relative-latency.ts';

/** A group of calls with similar cost. */
export type CallType = 'read' | 'write' | 'scan' | 'sum' | 'count';

/** A replica with calls in flight and no response for this long is considered slow. */
export const silenceThresholdMs = 100;
/** The same for a replica in another region: more than two round trips of 300 ms. */
const remoteSilenceMs = 750;
const halfLifeMs = 2_000;

/** Latency statistics for one type of call from this gateway to one replica. */
export class CallStats {
  readonly #latency = new LatencyHistogram();
  #inFlight = 0;
  #calls = 0;
  /** The number of half-lives that had passed when `#calls` was counted. */
  #period = 0;
  #busySinceMs = 0;
  #lastResponseMs = -Infinity;
  #slow = false;
  #far = false;

  /** True if the replica is much slower than the others, or unresponsive. It is then queried last. */
  get slow(): boolean {
    return this.#slow;
  }

  /** True if other replicas are noticeably closer, although this one may be healthy. */
  get far(): boolean {
    return this.#far;
  }

  recordStart(atMs: number): void {
    if (this.#inFlight === 0) this.#busySinceMs = atMs;
    this.#inFlight += 1;
    this.#calls = this.recentCalls(atMs) + 1;
  }

  /** Returns the number of calls, in which each counts half as much after every two seconds. */
  recentCalls(atMs: number): number {
    const period = Math.floor(atMs / halfLifeMs);
    if (period > this.#period)
      [this.#calls, this.#period] = [this.#calls / 2 ** (period - this.#period), period];
    return this.#calls;
  }

  recordResponse(atMs: number, latencyMs: number): void {
    this.#lastResponseMs = atMs;
    this.recordTimeout(atMs, latencyMs);
  }

  /** Records `latencyMs` as a sample, although the real latency is higher. */
  recordTimeout(atMs: number, latencyMs: number): void {
    this.#inFlight -= 1;
    this.#latency.observe(latencyMs, atMs);
  }

  /** Records a failure other than a timeout, which gives no latency sample. */
  recordFailure(): void {
    this.#inFlight -= 1;
  }

  /** Returns how long calls have been in flight without any response, or 0 if none is in flight. */
  silentForMs(atMs: number): number {
    return this.#inFlight === 0 ? 0 : atMs - Math.max(this.#busySinceMs, this.#lastResponseMs);
  }

  /** Returns undefined with fewer than `minSamples` samples. */
  p95(atMs: number, minSamples: number): number | undefined {
    return this.#latency.p95(atMs, minSamples);
  }

  latencies(atMs: number): Latencies | undefined {
    return this.#latency.percentiles(atMs);
  }

  latestMedian(): number | undefined {
    return this.#latency.recentMedian();
  }

  /**
   * Updates `slow` and `far` by comparing with the best median latency of the other replicas. A replica in another
   * region is slow only in comparison with its own region, whose best median is `remote.bestMs`.
   */
  evaluate(
    atMs: number,
    bestOtherMs: number | undefined,
    remote?: { bestMs: number | undefined },
  ): void {
    const isSilent = this.silentForMs(atMs) >= (remote ? remoteSilenceMs : silenceThresholdMs);
    const ownMs = this.#latency.recentMedian();
    this.#slow = isSilent || isSlow(this.#slow, ownMs, remote ? remote.bestMs : bestOtherMs);
    this.#far = isFar(this.#far, ownMs, bestOtherMs);
  }

  /** Discards recent samples. Call it when the replica recovers from an outage. */
  reset(): void {
    this.#latency.clearRecent();
    this.#slow = false;
    this.#far = false;
  }
}
