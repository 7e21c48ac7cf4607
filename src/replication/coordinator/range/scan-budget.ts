import type { Clock } from '../../../base/runtime/clock.ts';
import type { Plan } from '../plan.ts';

/** The number of keys that are merged and repaired per batch. */
export const decideBatchSize = 250;
/** A page ends early after skipping this many keys. */
const maxSkippedKeys = 5_000;
/** After this fraction of its timeout, a page ends once it has skipped `decideBatchSize` keys, to avoid timing out. */
const softDeadlineRatio = 0.6;

/** Reports whether a scan should return a short page, after passing `skipped` keys that do not belong on it. */
export function shouldEndEarly(
  { startMs, deadlineMs }: Plan,
  clock: Clock,
  skipped: number,
): boolean {
  const isLate = clock.monotonicMs() - startMs >= (deadlineMs - startMs) * softDeadlineRatio;
  return skipped >= (isLate ? decideBatchSize : maxSkippedKeys);
}
