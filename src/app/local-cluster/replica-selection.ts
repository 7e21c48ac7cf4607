import { createReplicaSpecs, type ReplicaSpec } from './cluster.ts';
import type { ClusterRecord } from './data-directory.ts';

export const maxLocalReplicas = 16;

export interface ReplicaSelection {
  /** Every replica to start, including those that are being removed. */
  readonly replicas: readonly ReplicaSpec[];
  /** IDs of the replicas that will hold the data once any move has finished. */
  readonly members: readonly string[];
  /** IDs of the replicas that held the data before new ones were added. Undefined for a new cluster. */
  readonly initialMembers: readonly string[] | undefined;
}

/** Chooses the replicas of a local cluster. An undefined `count` or `zones` falls back to the stored record. */
export function selectReplicas(
  record: ClusterRecord | undefined,
  count: number | undefined,
  zones: readonly string[] | undefined,
): ReplicaSelection {
  const stored = record?.replicas ?? [];
  const staying = stored.filter(({ isLeaving }) => !isLeaving);
  const targetCount = count ?? (staying.length || 3);
  const all = createReplicaSpecs(Math.max(targetCount, stored.length), zones ?? zonesOf(stored));
  const replicas = all.map(({ id, zone }, index): ReplicaSpec => {
    const previous = zones ? undefined : stored.find((replica) => replica.id === id);
    const region = previous?.region;
    const spec = { id, ...(region && { region }), zone: previous ? previous.zone : zone };
    return index < targetCount ? spec : { ...spec, isLeaving: true };
  });
  const initialMembers = record && stored.filter(({ isNew }) => !isNew).map(({ id }) => id);
  const members = all.slice(0, targetCount).map(({ id }) => id);
  return { replicas, members, initialMembers };
}

/** Until the data has moved, the factor is limited by the previous number of replicas. */
export function defaultReplicationFactor({
  members,
  initialMembers = members,
}: ReplicaSelection): number {
  return Math.min(3, members.length, initialMembers.length);
}

/** Returns the zones in use, so that added replicas are spread over the same ones. */
function zonesOf(stored: readonly { readonly zone?: string | undefined }[]): readonly string[] {
  return [...new Set(stored.flatMap(({ zone }) => zone ?? []))];
}
