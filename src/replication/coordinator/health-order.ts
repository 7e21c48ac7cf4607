import type { EvaluatedType } from '../replica/guard/traffic.ts';
import type { Target } from './plan.ts';

/**
 * Sorts replicas by health, and puts those that are slow for this kind of call or at capacity later. For reads, near
 * replicas precede far ones. Replicas in other regions follow the local ones in the same state, and for reads the
 * nearest region comes first. The sort is stable.
 */
export function sortByHealth(
  targets: readonly Target[],
  kind: EvaluatedType = 'write',
): readonly Target[] {
  if (targets.every((target) => rankOf(target, kind) === 0)) return targets;
  return targets.toSorted((a, b) => rankOf(a, kind) - rankOf(b, kind));
}

/** A replica is clearly busier than another above this multiple of its pages, plus a few that chance explains. */
const busier = { factor: 1.05, pages: 3 };

/** Moves the replica that was recently asked for the most pages to the end, if a healthy one is clearly less busy. */
export function withBusiestLast(targets: readonly Target[], nowMs: number): readonly Target[] {
  const healthy = targets.filter((target) => rankOf(target, 'read') === 0);
  const pages = healthy.map(
    ({ replica }) =>
      replica.statsFor('scan').recentCalls(nowMs) + replica.statsFor('sum').recentCalls(nowMs),
  );
  const most = Math.max(...pages);
  const busiest = healthy[pages.indexOf(most)];
  if (!busiest || most <= busier.factor * Math.min(...pages) + busier.pages) return targets;
  return [...targets.filter((target) => target !== busiest), busiest];
}

function rankOf({ replica, isRemote }: Target, kind: EvaluatedType): number {
  if (isRemote) return ranks[replica.state] + 1.5 + (kind === 'write' ? 0 : remoteRank(replica));
  const { slow, far } = replica.statsFor(kind);
  if (slow || replica.isFull) return ranks[replica.state] + 1;
  return ranks[replica.state] + (far && kind === 'read' ? 0.5 : 0);
}

/** Latencies within one step rank equally, so that jitter does not reorder the replicas of a region. */
const latencyStepMs = 25;

/** Returns a value from 0 to 0.4. */
function remoteRank({ latencyMs = 0, isFull }: Target['replica']): number {
  return isFull ? 0.4 : Math.min(0.39, Math.round(latencyMs / latencyStepMs) / 100);
}

const ranks = { UP: 0, SUSPECT: 2, REPAIRING: 4, DOWN: 6 } as const;
