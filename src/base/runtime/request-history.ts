import {
  addLatency,
  createLatencyBuckets,
  latencyAtRank,
  type LatencyBuckets,
} from './latency-buckets.ts';

export const historyIntervalMs = 5_000;
/** Ten minutes, in about 100 KB. */
export const historyLength = 120;

export type ErrorSource = 'server' | 'client';

/** The requests that one process finished in one interval. It is plain data, so workers can exchange it. */
export interface HistorySlice extends LatencyBuckets {
  /** The number of intervals since the Unix epoch. */
  readonly index: number;
  requests: number;
  serverErrors: number;
  clientErrors: number;
}

export interface HistorySample {
  /** The start of the interval, in wall time. */
  readonly startMs: number;
  readonly requests: number;
  readonly serverErrors: number;
  readonly clientErrors: number;
  /** Covers the successful requests. Undefined if there were none. */
  readonly latencyP50Ms: number | undefined;
  readonly latencyP99Ms: number | undefined;
}

/** Returns the slices of each worker process, or undefined if they could not be gathered in time. */
export type GatherSlices = () => Promise<readonly (readonly HistorySlice[])[] | undefined>;

/**
 * The recent data requests of a gateway. Each request updates the slice of its interval, so there is no timer, and an
 * idle gateway does no work. Times are wall times, which lets the slices of several workers line up.
 */
export class RequestHistory {
  /** A ring buffer. It has one extra slot for the interval that is still open. */
  readonly #slices = new Array<HistorySlice | undefined>(historyLength + 1).fill(undefined);
  #gather: GatherSlices | undefined;

  get slices(): readonly HistorySlice[] {
    return this.#slices.filter((slice) => slice !== undefined);
  }

  /** Makes `read` cover all worker processes. */
  shareWith(gather: GatherSlices): void {
    this.#gather = gather;
  }

  addSuccess(latencyMs: number, nowMs: number): void {
    const slice = this.#sliceAt(nowMs);
    slice.requests += 1;
    addLatency(slice, latencyMs);
  }

  addError(source: ErrorSource, nowMs: number): void {
    const slice = this.#sliceAt(nowMs);
    slice.requests += 1;
    if (source === 'server') slice.serverErrors += 1;
    else slice.clientErrors += 1;
  }

  /** Returns the intervals that ended before `nowMs`, oldest first, and the number of processes that they cover. */
  async read(nowMs: number): Promise<{ processes: number; samples: readonly HistorySample[] }> {
    const processes = (await this.#gather?.()) ?? [this.slices];
    const byIndex = Map.groupBy(processes.flat(), ({ index }) => index);
    const first = Math.floor(nowMs / historyIntervalMs) - historyLength;
    const samples = Array.from({ length: historyLength }, (_, offset) =>
      sampleOf(first + offset, byIndex.get(first + offset) ?? []),
    );
    return { processes: processes.length, samples };
  }

  #sliceAt(nowMs: number): HistorySlice {
    const index = Math.floor(nowMs / historyIntervalMs);
    const slot = index % this.#slices.length;
    const current = this.#slices[slot];
    if (current?.index === index) return current;
    const slice = {
      ...createLatencyBuckets(),
      index,
      requests: 0,
      serverErrors: 0,
      clientErrors: 0,
    };
    this.#slices[slot] = slice;
    return slice;
  }
}

function sampleOf(index: number, slices: readonly HistorySlice[]): HistorySample {
  const sum = (name: 'requests' | 'serverErrors' | 'clientErrors'): number =>
    slices.reduce((total, slice) => total + slice[name], 0);
  const counts = {
    requests: sum('requests'),
    serverErrors: sum('serverErrors'),
    clientErrors: sum('clientErrors'),
  };
  const successes = counts.requests - counts.serverErrors - counts.clientErrors;
  const percentile = (fraction: number): number | undefined =>
    successes === 0 ? undefined : latencyAtRank(slices, Math.ceil(successes * fraction));
  return {
    startMs: index * historyIntervalMs,
    ...counts,
    latencyP50Ms: percentile(0.5),
    latencyP99Ms: percentile(0.99),
  };
}
