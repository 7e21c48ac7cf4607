/** Latency percentiles in ms. */
export interface Latencies {
  readonly p50: number;
  readonly p95: number;
  readonly p99: number;
}

/** Keeps the relative error of a percentile within 5%. */
const bucketsPerDoubling = 8;
const minLatencyMs = 0.05;
/** The last bucket starts at about 100 s, beyond any call's timeout. */
const bucketCount = 21 * bucketsPerDoubling;
/** A sample's weight halves in this time. */
const halfLifeMs = 10_000;
const decayIntervalMs = 250;
/** The cached p95 is recomputed when the sample count has grown by this factor. */
const p95RefreshFactor = 1.05;
/** The window of `recentMedian`. Odd, so that the median is a sample. */
const maxRecentSamples = 15;
const minRecentSamples = 5;

/**
 * Tracks recent latency in constant space: a log-scale histogram with exponential decay, plus the median of the last
 * few samples, which reacts to changes quickly. The caller supplies the time.
 *
 * The buckets follow Masson et al., "DDSketch", VLDB 2019, section 2. The decay is a stepwise form of forward decay
 * (Cormode et al., ICDE 2009).
 */
export class LatencyHistogram {
  readonly #weights = new Float64Array(bucketCount);
  readonly #recent: number[] = [];
  #median: number | undefined;
  #next = 0;
  #total = 0;
  #decayedAtMs = -Infinity;
  /** The p95 is read far more often than it changes. */
  #cachedP95: { readonly p95: number; readonly total: number } | undefined;

  observe(latencyMs: number, atMs: number): void {
    this.#decay(atMs);
    const bucket = bucketOf(latencyMs);
    this.#weights[bucket] = (this.#weights[bucket] ?? 0) + 1;
    this.#total += 1;
    this.#recent[this.#next] = latencyMs;
    this.#next = (this.#next + 1) % maxRecentSamples;
    this.#median = undefined;
  }

  /** Returns the number of samples, weighted by age. */
  sampleCount(atMs: number): number {
    this.#decay(atMs);
    return this.#total;
  }

  percentiles(atMs: number, minSamples = 1): Latencies | undefined {
    if (this.sampleCount(atMs) < minSamples) return undefined;
    return { p50: this.#quantile(0.5), p95: this.#quantile(0.95), p99: this.#quantile(0.99) };
  }

  p95(atMs: number, minSamples: number): number | undefined {
    const total = this.sampleCount(atMs);
    if (total < minSamples) return undefined;
    if (!this.#cachedP95 || total > this.#cachedP95.total * p95RefreshFactor)
      this.#cachedP95 = { p95: this.#quantile(0.95), total };
    return this.#cachedP95.p95;
  }

  recentMedian(): number | undefined {
    if (this.#recent.length < minRecentSamples) return undefined;
    this.#median ??= this.#recent.toSorted((a, b) => a - b)[this.#recent.length >> 1];
    return this.#median;
  }

  /** Discards the recent samples, which are meaningless after an outage. */
  clearRecent(): void {
    this.#recent.length = 0;
    this.#next = 0;
    this.#median = undefined;
  }

  #quantile(quantile: number): number {
    let remaining = quantile * this.#total;
    let last = 0;
    for (const [bucket, weight] of this.#weights.entries()) {
      if (weight === 0) continue;
      last = bucket;
      remaining -= weight;
      if (remaining <= 1e-9 * this.#total) break;
    }
    return middleOf(last);
  }

  #decay(atMs: number): void {
    const sinceMs = atMs - this.#decayedAtMs;
    if (sinceMs < decayIntervalMs) return;
    this.#decayedAtMs = atMs;
    this.#cachedP95 = undefined;
    if (this.#total === 0) return;
    const factor = 2 ** (-sinceMs / halfLifeMs);
    this.#total = 0;
    for (const [bucket, weight] of this.#weights.entries()) {
      // Round tiny weights to zero, or old samples would never disappear.
      const decayed = weight * factor < 1e-3 ? 0 : weight * factor;
      this.#weights[bucket] = decayed;
      this.#total += decayed;
    }
  }
}

function bucketOf(ms: number): number {
  const bucket = Math.floor(
    Math.log2(Math.max(ms, minLatencyMs) / minLatencyMs) * bucketsPerDoubling,
  );
  return Math.min(bucket, bucketCount - 1);
}

/** Returns the geometric midpoint of a bucket. */
function middleOf(bucket: number): number {
  return minLatencyMs * 2 ** ((bucket + 0.5) / bucketsPerDoubling);
}
