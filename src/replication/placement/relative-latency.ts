/** A latency threshold relative to the fastest other replica. Both conditions must hold. */
interface Threshold {
  readonly factor: number;
  readonly plusMs: number;
}

/** Separate thresholds prevent flapping, which would make gateways mint on different replicas. */
interface Hysteresis {
  readonly enter: Threshold;
  readonly exit: Threshold;
}

/** A slow replica is tried last. */
const slow: Hysteresis = { enter: { factor: 5, plusMs: 20 }, exit: { factor: 2.5, plusMs: 10 } };
/** A far replica, such as one in another region, is tried after nearer ones for reads. */
const far: Hysteresis = { enter: { factor: 3, plusMs: 3 }, exit: { factor: 2, plusMs: 1.5 } };

/**
 * Reports whether a replica is slow, given its recent median latency and the lowest median among the others. If all
 * replicas are equally slow, none is flagged.
 */
export function isSlow(wasFlagged: boolean, ownMs?: number, bestOtherMs?: number): boolean {
  return exceedsThreshold(slow, wasFlagged, { ownMs, bestOtherMs });
}

export function isFar(wasFlagged: boolean, ownMs?: number, bestOtherMs?: number): boolean {
  return exceedsThreshold(far, wasFlagged, { ownMs, bestOtherMs });
}

function exceedsThreshold(
  { enter, exit }: Hysteresis,
  wasFlagged: boolean,
  { ownMs, bestOtherMs }: { ownMs: number | undefined; bestOtherMs: number | undefined },
): boolean {
  if (ownMs === undefined || bestOtherMs === undefined) return false;
  const { factor, plusMs } = wasFlagged ? exit : enter;
  return ownMs > bestOtherMs * factor && ownMs > bestOtherMs + plusMs;
}
