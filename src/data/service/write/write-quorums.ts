import { writeBackPlan, type PlacedKey, type Plan } from '../../../replication/coordinator/plan.ts';
import { satisfiesGroups } from '../../../replication/coordinator/region-quorum.ts';
import { majority } from '../../../replication/placement/quorum.ts';

/** Reports whether the plan waits only for the gateway's region. Without regions, LOCAL_QUORUM equals QUORUM. */
export function isLocal(key: PlacedKey, plan: Plan): boolean {
  return plan.staysLocal === true && key.regions !== undefined;
}

/** Reports whether the plan waits for a majority of all the key's replicas. */
export function isGlobal(key: PlacedKey, plan: Plan): boolean {
  return !isLocal(key, plan) && plan.need >= majority(key.replicationFactor);
}

/** Raises the plan to a majority of all the key's replicas. Its regional conditions still apply. */
export function globalMajority(key: PlacedKey, plan: Plan): Plan {
  return writeBackPlan(plan, majority(key.replicationFactor));
}

export function localMajority(plan: Plan): Plan {
  return { ...plan, scope: 'local', staysLocal: true, writeBack: true };
}

/**
 * Raises a local level to a majority of the gateway's region, and any other to a global majority. A plan for one
 * replica also gets the global majority if its region has none available.
 */
export function nearestMajority(key: PlacedKey, plan: Plan): Plan {
  const canStayLocal =
    isLocal(key, plan) || (plan.need === 1 && !plan.scope && hasLocalMajority(key));
  return canStayLocal ? localMajority(plan) : globalMajority(key, plan);
}

export function hasLocalMajority({ regions, targets }: PlacedKey): boolean {
  const votes = (id: string): boolean =>
    targets.some(({ replica }) => replica.id === id && replica.votes);
  return regions?.local !== undefined && satisfiesGroups(regions.local, votes);
}
