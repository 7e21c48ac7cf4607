const hourMs = 3_600_000;
const steps = 12;
const stepMs = hourMs / steps;

interface RangePeaks {
  readonly sinceMs: number;
  recordedMs: number;
  /** Peak load in each five-minute step of the last hour, by step number. */
  readonly peaks: Map<number, number>;
}

/** Tracks each range's peak load over the last hour, as observed by this gateway. */
export class PeakLoads {
  readonly #ranges = new Map<string, RangePeaks>();

  /** Records a measurement and returns the peak, or undefined until the range has been observed for an hour. */
  record(range: string, perSecond: number, nowMs: number): number | undefined {
    const previous = this.#ranges.get(range);
    // Start over after a gap, such as when another gateway held the lease.
    const isContinuous = previous && nowMs - previous.recordedMs < stepMs;
    const entry: RangePeaks = isContinuous
      ? previous
      : { sinceMs: nowMs, recordedMs: nowMs, peaks: new Map() };
    this.#ranges.set(range, entry);
    entry.recordedMs = nowMs;
    const step = Math.floor(nowMs / stepMs);
    entry.peaks.set(step, Math.max(perSecond, entry.peaks.get(step) ?? 0));
    for (const old of entry.peaks.keys()) if (old < step - steps) entry.peaks.delete(old);
    if (nowMs - entry.sinceMs < hourMs) return undefined;
    return Math.max(...entry.peaks.values());
  }

  evictBefore(atMs: number): void {
    for (const [range, { recordedMs }] of this.#ranges)
      if (recordedMs < atMs) this.#ranges.delete(range);
  }
}
