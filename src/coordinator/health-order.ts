import type { EvaluatedType } from '../replica/guard/traffic.ts';
import type { Target } from './plan.ts';

/**
 * Sorts replicas by health, and puts those that are slow for this kind of call or at capacity later. For reads, near
 * replicas precede far ones. Replicas in other regions follow the local ones in the same state. The sort is stable.
 */
export function sortByHealth(
  targets: readonly Target[],
  kind: EvaluatedType = 'write',
): readonly Target[] {
  const rankOf = ({ replica, isRemote }: Target): number => {
    if (isRemote) return ranks[replica.state] + 1.5;
    const { slow, far } = replica.statsFor(kind);
    if (slow || replica.isFull) return ranks[replica.state] + 1;
    return ranks[replica.state] + (far && kind === 'read' ? 0.5 : 0);
  };
  if (targets.every((target) => rankOf(target) === 0)) return targets;
  return targets.toSorted((a, b) => rankOf(a) - rankOf(b));
}

const ranks = { UP: 0, SUSPECT: 2, REPAIRING: 4, DOWN: 6 } as const;
