import type { BatcherOptions } from './batcher-options.ts';
import type { PendingCall } from './call-kind.ts';

/** Reports how long a batch that has just completed waited for its connection. Admission control reads the result. */
export function reportBacklog(
  batch: readonly PendingCall[],
  sentMs: number,
  { clock, metrics, replica }: BatcherOptions,
): void {
  const nowMs = clock.monotonicMs();
  const waitedMs = batch.reduce((min, { queuedMs }) => Math.min(min, sentMs - queuedMs), Infinity);
  metrics.replicaBacklog.observe(replica, { waitedMs, roundTripMs: nowMs - sentMs }, nowMs);
}
