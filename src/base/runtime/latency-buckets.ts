/** Buckets grow by 9%, from 0.01 ms to about 80 s, so a percentile is within 5% of the true value. */
const minLatencyMs = 0.01;
const bucketsPerDoubling = 8;
const bucketCount = 23 * bucketsPerDoubling;

/** The latencies of the requests of one time slice, in under 1 KB. */
export interface LatencyBuckets {
  readonly latencies: Uint32Array;
  minMs: number;
  maxMs: number;
}

export function createLatencyBuckets(): LatencyBuckets {
  return { latencies: new Uint32Array(bucketCount), minMs: Infinity, maxMs: 0 };
}

export function addLatency(buckets: LatencyBuckets, latencyMs: number): void {
  const doublings = Math.log2(Math.max(1, latencyMs / minLatencyMs));
  const bucket = Math.min(bucketCount - 1, Math.floor(doublings * bucketsPerDoubling));
  buckets.latencies[bucket] = (buckets.latencies[bucket] ?? 0) + 1;
  buckets.minMs = Math.min(buckets.minMs, latencyMs);
  buckets.maxMs = Math.max(buckets.maxMs, latencyMs);
}

/** Returns the middle of the bucket with the `rank`th fastest request, but never a value outside the measured range. */
export function latencyAtRank(slices: readonly LatencyBuckets[], rank: number): number {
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
