/** Clocks that are at most this far apart count as agreeing; a larger skew is reported. */
export const skewToleranceMs = 500;

/**
 * Bounds on a remote clock's offset: its wall time minus this process's monotonic time, in ms.
 * The remote clock is read at an unknown moment of a round trip, so a reading yields an interval.
 */
export interface OffsetBounds {
  readonly minMs: number;
  readonly maxMs: number;
}

/** The rate at which two healthy clocks can drift apart: 100 parts per million. */
const maxDrift = 1e-4;
/** The resolution of the system's wall clock. */
const resolutionMs = 1;

/**
 * Combines a new reading with the bounds known `elapsedMs` ago, so that a slow round trip loses no precision. Returns
 * undefined if they contradict each other: one of the clocks has stepped.
 */
export function narrowBounds(
  previous: OffsetBounds,
  reading: OffsetBounds,
  elapsedMs: number,
): OffsetBounds | undefined {
  const driftMs = elapsedMs * maxDrift;
  const minMs = Math.max(previous.minMs - driftMs, reading.minMs);
  const maxMs = Math.min(previous.maxMs + driftMs, reading.maxMs);
  return minMs <= maxMs ? { minMs, maxMs } : undefined;
}

/** Returns `currentMs` if the bounds allow it, so that noise does not move the estimate; otherwise their midpoint. */
export function estimateOffset({ minMs, maxMs }: OffsetBounds, currentMs: number): number {
  const isPossible = currentMs >= minMs - resolutionMs && currentMs <= maxMs + resolutionMs;
  return isPossible ? currentMs : (minMs + maxMs) / 2;
}

/**
 * Returns the median offset. For an even count, it picks the middle value nearer to `currentMs`, because the mean would
 * let one wrong clock out of two move the result.
 */
export function medianOffset(clocks: readonly OffsetBounds[], currentMs: number): number {
  const offsets = clocks.map((bounds) => estimateOffset(bounds, currentMs)).sort((a, b) => a - b);
  const lowerMs = offsets[(offsets.length - 1) >> 1] ?? currentMs;
  const upperMs = offsets[offsets.length >> 1] ?? currentMs;
  return currentMs - lowerMs <= upperMs - currentMs ? lowerMs : upperMs;
}

/** Returns true if the clock is certainly within the tolerance of `offsetMs`. */
export function agreesWith({ minMs, maxMs }: OffsetBounds, offsetMs: number): boolean {
  return minMs >= offsetMs - skewToleranceMs && maxMs <= offsetMs + skewToleranceMs;
}
