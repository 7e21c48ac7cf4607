import {
  addLatency,
  createLatencyBuckets,
  latencyAtRank,
  type LatencyBuckets,
} from './latency-buckets.ts';

const sliceMs = 60_000;
const sliceCount = 5;

interface Slice extends LatencyBuckets {
  readonly minute: number;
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
    addLatency(slice, latencyMs);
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
      ...createLatencyBuckets(),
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
