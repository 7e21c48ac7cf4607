import type {
  ChangeSession,
  LogStart,
  RecentQuery,
  RecentChanges,
} from '../../../replication/replica/change-source.ts';
import type { Clock } from '../../../base/runtime/clock.ts';
import type { ReplicaProgress } from './replica-progress.ts';
import { keyAfter } from '../../../replication/placement/key-bounds.ts';
import { clockSlackUs, newestTimeUs } from '../dedup/newest.ts';
import type { SeenKeys } from '../dedup/seen-keys.ts';
import type { FeedMemory } from '../feed-memory.ts';
import type { Selector } from '../selector.ts';
import type { SubscriptionLimits } from '../subscription/contract.ts';

export interface LogContext {
  readonly replica: string;
  readonly progress: ReplicaProgress;
  readonly session: ChangeSession;
  /** Reads recent changes, batched with other subscriptions' queries. */
  readonly readRecent: (query: RecentQuery) => Promise<RecentChanges>;
  readonly selector: Selector;
  readonly seen: SeenKeys;
  readonly memory?: FeedMemory | undefined;
  readonly clock: Clock;
  readonly limits: SubscriptionLimits;
  /** See `ProgressTracker.createdAtMs`. */
  readonly createdAtMs: number;
  /** See `FeedCursor.horizonUs`. */
  readonly horizonUs: () => number;
}

/** Returns the age of the subscription's resume point in this log. */
export function lookbackMs({
  progress: { resumePoint },
  clock,
  createdAtMs,
  limits,
}: LogContext): number {
  const sinceMs = 'sinceMs' in resumePoint ? resumePoint.sinceMs - limits.skewMs : createdAtMs;
  return Math.max(0, clock.nowMs() - sinceMs);
}

/** Returns the position to resume from. For a known position, only a later read can detect that the log was trimmed. */
export async function findStart(context: LogContext): Promise<LogStart> {
  const { session, progress } = context;
  if ('sinceMs' in progress.resumePoint) return session.since(lookbackMs(context));
  return { position: progress.resumePoint, isComplete: true };
}

/**
 * Loads the changes just before the resume point into `seen` without emitting them, so that equal or older reports from
 * other replicas are dropped.
 *
 * Changes at or before the horizon are skipped, because the subscriber may have seen more of those keys than the logs
 * show. Reports of them trigger a lookup instead.
 */
export async function warmUp(context: LogContext): Promise<void> {
  const { replica, progress, readRecent, selector, seen, clock, limits } = context;
  const ageMs = lookbackMs(context);
  const { position } = await findStart(context);
  const results = await Promise.all(
    rangesOf(selector).map((range) =>
      readRecent({ position, range, ageMs: ageMs + limits.warmUpWindowMs }),
    ),
  );
  if (progress.isWarmedUp) return;
  // Anything older than the retention period may have been trimmed.
  const backMs = Math.min(ageMs + limits.warmUpWindowMs, limits.retentionMs);
  const horizonUs = context.horizonUs();
  for (const { changes, complete } of results) {
    const [oldest] = changes;
    const cutAtUs = oldest ? newestTimeUs(oldest.cell) : clock.nowMs() * 1000;
    const fromUs = complete ? (clock.nowMs() - backMs) * 1000 : cutAtUs;
    seen.raiseHorizon(Math.max(fromUs + clockSlackUs, horizonUs));
  }
  for (const { key, cell, expired, isLock } of results.flatMap(({ changes }) => changes)) {
    if (!expired && newestTimeUs(cell) <= horizonUs) continue;
    seen.offer(replica, key, { cell, expired, isLock, isWarmUp: true });
  }
  progress.isWarmedUp = true;
}

/** A list is queried key by key. Those queries share log scans, and skip the keys in between. */
function rangesOf(selector: Selector): readonly RecentQuery['range'][] {
  const { tenant, storageName, keys } = selector;
  return (
    keys?.map((key) => ({ tenant, storageName, key, from: key, to: keyAfter(key) })) ?? [selector]
  );
}
