import type { Deps } from './deps.ts';
import type { Plan, Target } from './plan.ts';

const latencyMultiplier = 4;

const backgroundTimeoutMs = 5_000;

export function backgroundDeadline(deps: Pick<Deps, 'clock' | 'mintMs'>, target: Target): number {
  const nowMs = deps.clock.monotonicMs();
  return nowMs + replicaTimeoutMs(deps, target, { deadlineMs: nowMs + backgroundTimeoutMs });
}

/**
 * Returns how long to wait for a replica before trying an alternative. This is at least `mintMs`. A distant or busy
 * replica gets a multiple of its recent latency, up to half of the remaining time, so that another can still take over.
 */
export function replicaTimeoutMs(
  { clock, mintMs }: Pick<Deps, 'clock' | 'mintMs'>,
  { replica }: Target,
  { deadlineMs }: Pick<Plan, 'deadlineMs'>,
): number {
  const nowMs = clock.monotonicMs();
  const recentLatencyMs = Math.max(
    replica.latencyMs ?? 0,
    replica.statsFor('write').p95(nowMs, 1) ?? 0,
  );
  return Math.max(mintMs, Math.min(latencyMultiplier * recentLatencyMs, (deadlineMs - nowMs) / 2));
}
