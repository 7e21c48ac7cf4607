import type { ReadinessDetails } from '../../api/gateway/health.ts';
import type { GuardedReplica } from '../../replication/replica/guard/guarded-replica.ts';
import type { Cluster } from '../../data/metadata/cluster/cluster.ts';

/** `missing`: not loaded yet. `expired`: the gateway has been cut off for longer than it may trust them. */
export type RecordStatus = 'current' | 'cutOff' | 'missing' | 'expired';

interface Sources {
  readonly cluster: Cluster;
  readonly mirrors: { readonly status: RecordStatus };
  /** Whether the configured tenants and keyspaces exist. */
  readonly isBootstrapped: () => boolean;
}

const recordProblems: Partial<Record<RecordStatus, string>> = {
  missing:
    'The tenants and keyspaces are not loaded: their replicas are unreachable, and this region has no snapshot of them.',
  expired:
    'This region has been cut off for longer than maxCutOffMinutes, so its credentials and rules have expired.',
};

/** Returns why the gateway is not ready, or undefined if it is. With regions, only its own region needs a majority. */
export function whyNotReady({ cluster, mirrors, isBootstrapped }: Sources): string | undefined {
  const { members, region, topology } = cluster;
  const local = region === undefined ? [] : members.filter((member) => member.region === region);
  if (!hasMajority(local.length > 0 ? local : members))
    return `No majority of ${local.length > 0 ? "this region's" : 'the'} replicas accepts writes.`;
  if (topology.epoch === 0)
    return 'The topology is not loaded. During a topology change, loading it needs a majority of all replicas.';
  const problem = recordProblems[mirrors.status];
  if (problem !== undefined) return problem;
  return isBootstrapped() ? undefined : 'The configured tenants and keyspaces do not exist yet.';
}

/** Returns the additional fields of `/readyz`. A healthy gateway has none, and neither has one without a region. */
export function readinessDetails(sources: Sources): ReadinessDetails {
  const { members, region } = sources.cluster;
  if (region === undefined) return {};
  const unreachableRegions = [...Map.groupBy(members, (member) => member.region)].flatMap(
    ([name, replicas]) => {
      const reachable = replicas.filter(isReachable);
      return name === undefined || reachable.length > replicas.length / 2 ? [] : [name];
    },
  );
  const reason = whyNotReady(sources);
  return {
    ...(reason !== undefined && { reason }),
    ...(unreachableRegions.length > 0 && { unreachableRegions }),
  };
}

/** A replica counts as UP before its first response, so this also requires that it has been connected. */
export function isReachable({ votes, incarnation }: GuardedReplica): boolean {
  return votes && incarnation !== undefined;
}

function hasMajority(replicas: readonly GuardedReplica[]): boolean {
  const available = replicas.filter((replica) => isReachable(replica) && replica.acceptsWrites);
  return available.length > replicas.length / 2;
}
