import { registerOf } from '../../../replication/causality/cell.ts';
import { hasPendingResolution } from '../../../replication/causality/outcomes.ts';
import { majority } from '../../../replication/placement/quorum.ts';
import type { Cluster } from '../../metadata/cluster/cluster.ts';
import { isMoving } from '../../metadata/cluster/placements.ts';
import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';
import type { Entry } from '../store.ts';

/**
 * Returns the number of replicas that overlaps with every global majority, if the gateway's region has that many
 * although it has no majority. That is the case for two regions of equal size.
 */
export function localOverlap(
  keyspace: Keyspace,
  cluster: Pick<Cluster, 'region' | 'topology' | 'localOutages'>,
): number | undefined {
  const { regions, replicationFactor, replication, minimumReadLevel } = keyspace;
  const copies = regions?.find(({ region }) => region === cluster.region)?.copies;
  const quorum = majority(replicationFactor);
  if (copies !== replicationFactor - quorum + 1 || copies >= quorum) return undefined;
  if (replication === 'LEADER' || minimumReadLevel !== 'ONE') return undefined;
  return isMoving(cluster.topology, keyspace) || cluster.localOutages > 0 ? undefined : copies;
}

/**
 * Reports whether a deletion at QUORUM can rely on an entry from `localOverlap` replicas. It cannot if it would skip a
 * key whose tombstone may exist in only one region, or if only a majority knows whether a version counts.
 */
export function isDecidedByOverlap({ cell, live }: Entry): boolean {
  if (registerOf(cell) || hasPendingResolution(cell)) return false;
  return live.length > 0 || cell.context.size === 0;
}
