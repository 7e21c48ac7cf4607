const sliceMs = 60_000;
const sliceCount = 5;

/** Buckets grow by 9%, from 0.01 ms to about 80 s, so a percentile is within 5% of the true value. */
const minLatencyMs = 0.01;
const bucketsPerDoubling = 8;
const bucketCount = 23 * bucketsPerDoubling;

interface Slice {
  readonly minute: number;
  readonly latencies: Uint32Array;
  minMs: number;
  maxMs: number;
  requests: number;
  comparedReads: number;
  staleReads: number;
}

export interface ActivitySummary {
  readonly requests: number;
  readonly latencyP50Ms: number;
  readonly latencyP99Ms: number;
  readonly comparedReads: number;
  readonly staleReads: number;
}

/** Counts the requests of the current minute and the four before it, in at most 4 KB. Times are monotonic. */
export class RecentActivity {
  #slices: readonly Slice[] = [];

  addRequest(latencyMs: number, nowMs: number): void {
    const slice = this.#sliceAt(nowMs);
    const doublings = Math.log2(Math.max(1, latencyMs / minLatencyMs));
    const bucket = Math.min(bucketCount - 1, Math.floor(doublings * bucketsPerDoubling));
    slice.latencies[bucket] = (slice.latencies[bucket] ?? 0) + 1;
    slice.minMs = Math.min(slice.minMs, latencyMs);
    slice.maxMs = Math.max(slice.maxMs, latencyMs);
    slice.requests += 1;
  }

  addComparison(isStale: boolean, nowMs: number): void {
    const slice = this.#sliceAt(nowMs);
    slice.comparedReads += 1;
    if (isStale) slice.staleReads += 1;
  }

  /** Returns undefined if there was no recent request. */
  summarize(nowMs: number): ActivitySummary | undefined {
    const slices = this.#recentSlices(nowMs);
    const requests = sum(slices, (slice) => slice.requests);
    if (requests === 0) return undefined;
    return {
      requests,
      latencyP50Ms: latencyAtRank(slices, Math.ceil(requests * 0.5)),
      latencyP99Ms: latencyAtRank(slices, Math.ceil(requests * 0.99)),
      comparedReads: sum(slices, (slice) => slice.comparedReads),
      staleReads: sum(slices, (slice) => slice.staleReads),
    };
  }

  #recentSlices(nowMs: number): readonly Slice[] {
    return this.#slices.filter(({ minute }) => minute > Math.floor(nowMs / sliceMs) - sliceCount);
  }

  #sliceAt(nowMs: number): Slice {
    const minute = Math.floor(nowMs / sliceMs);
    const [newest] = this.#slices;
    if (newest?.minute === minute) return newest;
    const slice = {
      minute,
      latencies: new Uint32Array(bucketCount),
      minMs: Infinity,
      maxMs: 0,
      requests: 0,
      comparedReads: 0,
      staleReads: 0,
    };
    this.#slices = [slice, ...this.#recentSlices(nowMs)];
    return slice;
  }
}

function sum(slices: readonly Slice[], count: (slice: Slice) => number): number {
  return slices.reduce((total, slice) => total + count(slice), 0);
}

/** Returns the middle of the bucket with the `rank`th fastest request, but never a value outside the measured range. */
function latencyAtRank(slices: readonly Slice[], rank: number): number {
  let bucket = 0;
  for (let seen = 0; bucket < bucketCount; bucket += 1) {
    for (const { latencies } of slices) seen += latencies[bucket] ?? 0;
    if (seen >= rank) break;
  }
  const middleMs = minLatencyMs * 2 ** ((bucket + 0.5) / bucketsPerDoubling);
  const minMs = Math.min(...slices.map((slice) => slice.minMs));
  const maxMs = Math.max(...slices.map((slice) => slice.maxMs));
  return Number(Math.min(maxMs, Math.max(minMs, middleMs)).toPrecision(3));
}
