import { defaultPlacement } from '../../../replication/placement/default-placement.ts';
import { allMembers, type Topology } from '../../../replication/placement/membership.ts';
import { partitionsByMember } from '../../../replication/placement/preference-list.ts';
import type { GuardedReplica } from '../../../replication/replica/guard/guarded-replica.ts';
import type { ClockSkews } from '../../../base/runtime/cluster-clock.ts';
import type { ClusterView, ReplicaView } from './cluster-status.ts';

/**
 * Builds the operator's view of the cluster. Partition counts assume a hashed keyspace with `replicationFactor`,
 * in every region if there are any.
 * Latencies cover about 30 seconds before `atMs`.
 */
export function buildClusterView(
  { topology, replicas }: { topology: Topology; replicas: readonly GuardedReplica[] },
  {
    replicationFactor,
    atMs,
    hintsFor = () => ({ openHints: 0, lagMs: 0 }),
    clockSkews,
  }: ViewSources & { replicationFactor: number; atMs: number },
): ClusterView {
  const owned = partitionsByMember(defaultPlacement(topology, replicationFactor));
  const members = new Map(allMembers(topology).map((member) => [member.id, member]));
  const skews = clockSkews?.();
  return {
    epoch: topology.epoch,
    clockSkewMs: skews?.gatewayMs,
    partitions: topology.partitions,
    replicas: replicas.map((replica) => ({
      id: replica.id,
      region: (members.get(replica.id) ?? replica).region,
      zone: replica.zone,
      state: replica.state,
      incarnation: replica.incarnation ?? '',
      isMember: members.has(replica.id),
      ownedPartitions: owned.get(replica.id)?.held.length ?? 0,
      heldPartitions: owned.get(replica.id)?.held ?? [],
      arrivingPartitions: owned.get(replica.id)?.arriving ?? [],
      ...hintsFor(replica.id, atMs),
      reason: replica.reason === '' ? undefined : replica.reason,
      slow: replica.statsFor('read').slow || replica.statsFor('write').slow,
      readLatencyMs: replica.latencyMs,
      ...latenciesOf(replica, atMs),
      clockSkewMs: skews?.replicas.get(replica.id),
      warnings: replica.identityStore.latest?.warnings ?? [],
    })),
  };
}

/** Statistics that other components of the gateway contribute to the view. */
export interface ViewSources {
  /** Returns the hint backlog that other replicas store for `replica`. */
  readonly hintsFor?: (replica: string, atMs: number) => Pick<ReplicaView, 'openHints' | 'lagMs'>;
  readonly clockSkews?: () => ClockSkews;
}

function latenciesOf(
  replica: GuardedReplica,
  atMs: number,
): Pick<ReplicaView, 'readLatencyP50Ms' | 'readLatencyP99Ms'> {
  const stats = replica.statsFor('read').latencies(atMs);
  return { readLatencyP50Ms: stats?.p50, readLatencyP99Ms: stats?.p99 };
}
