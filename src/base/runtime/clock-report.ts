import { skewToleranceMs } from './clock-median.ts';
import type { ClockSkews } from './cluster-clock.ts';
import type { Log } from './log.ts';
import type { Metrics } from './metrics.ts';

/** Returns a function that exports clock skews as metrics, and logs when one crosses the tolerance. */
export function createSkewReporter(log: Log, metrics: Metrics): (skews: ClockSkews) => void {
  /** Replica ids, and undefined for this gateway. */
  const skewed = new Set<string | undefined>();
  const logChange = (skewMs: number, replica?: string): void => {
    const subject = replica === undefined ? "this gateway's clock" : "the replica's clock";
    const fields = { replica, skewMs, limitMs: skewToleranceMs };
    if (Math.abs(skewMs) > skewToleranceMs && !skewed.has(replica)) {
      skewed.add(replica);
      log.warn(
        fields,
        `${subject} differs from the median of the replicas' clocks; expiry and write timestamps use the median. Check time synchronization (NTP) on that host`,
      );
    }
    // The lower threshold keeps a skew near the limit from flooding the log.
    if (Math.abs(skewMs) <= skewToleranceMs / 2 && skewed.delete(replica))
      log.info(fields, `${subject} agrees with the median of the replicas' clocks again`);
  };
  return ({ gatewayMs, replicas }) => {
    if (gatewayMs === undefined) return;
    metrics.clockSkew.set(gatewayMs / 1_000);
    logChange(gatewayMs);
    metrics.replicaClockSkew.reset();
    for (const [replica, skewMs] of replicas) {
      metrics.replicaClockSkew.set({ replica }, skewMs / 1_000);
      logChange(skewMs, replica);
    }
  };
}
