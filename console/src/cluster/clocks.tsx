import { skewToleranceMs } from '../../../src/base/runtime/clock-median.ts';
import type { ClusterQuery } from '../api/operations.generated.ts';
import { formatDuration } from '../ui/format.ts';

const exceedsTolerance = (skewMs: number | null): skewMs is number =>
  skewMs !== null && Math.abs(skewMs) > skewToleranceMs;

/** Shows a clock's offset from the median of the replicas' clocks. */
export function Skew({ ms }: { readonly ms: number | null }) {
  if (ms === null) return <>–</>;
  const text = Math.abs(ms) < 1 ? '0 ms' : `${ms > 0 ? '+' : '−'}${formatDuration(Math.abs(ms))}`;
  return <span class={exceedsTolerance(ms) ? 'state warn' : undefined}>{text}</span>;
}

export function ClockWarning({ clockSkewMs, replicas }: ClusterQuery['cluster']) {
  const sentences = [{ id: 'this gateway', clockSkewMs }, ...replicas].flatMap(
    ({ id, clockSkewMs: ms }) =>
      exceedsTolerance(ms)
        ? `The clock of ${id} is ${formatDuration(Math.abs(ms))} ${ms > 0 ? 'ahead of' : 'behind'} the replicas' median.`
        : [],
  );
  if (sentences.length === 0) return null;
  return (
    <p class="caution" role="alert">
      {sentences.join(' ')} The tolerance is {formatDuration(skewToleranceMs)}. Check time
      synchronization (NTP): expiry and last-write-wins order depend on most replicas having the
      correct time.
    </p>
  );
}
