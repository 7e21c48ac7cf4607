import { historyIntervalMs } from '../../../base/runtime/request-history.ts';
import type { RequestContext } from '../request-context.ts';
import type { GatewayActivity } from '../resolver-types.generated.ts';
import { formatTime } from './timestamps.ts';

export async function activityOf({
  metrics,
  clock,
}: Pick<RequestContext, 'metrics' | 'clock'>): Promise<GatewayActivity> {
  const { processes, samples } = await metrics.history.read(clock.nowMs());
  return {
    processes,
    intervalSeconds: historyIntervalMs / 1_000,
    samples: samples.map(({ startMs, latencyP50Ms, latencyP99Ms, ...counts }) => ({
      ...counts,
      startedAt: formatTime(startMs),
      latencyP50Ms: latencyP50Ms ?? null,
      latencyP99Ms: latencyP99Ms ?? null,
    })),
  };
}
