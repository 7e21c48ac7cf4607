import type { Deps } from '../../coordinator/deps.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { policies } from '../policies.ts';
import { usesRegionFeatures } from './keyspace-regions.ts';
import type { KeyspaceSettings } from './keyspace.ts';
import { fenceOlderGateways } from './older-gateways.ts';

/** Locks out the gateways that predate regions if any of these valid settings needs that. */
export async function fenceForRegions(
  deps: Pick<Deps, 'clock'>,
  cluster: Pick<Cluster, 'members'>,
  settings: readonly Partial<KeyspaceSettings>[],
): Promise<void> {
  const action = 'store regions, LOCAL_QUORUM, EACH_QUORUM or a default staleness bound';
  if (settings.some(usesRegionFeatures)) await fenceOlderGateways(deps, cluster, action, 'regions');
}

/** Locks out the gateways that predate MERGE and LEADER if these settings use either. */
export async function fenceForModes(
  deps: Pick<Deps, 'clock'>,
  cluster: Pick<Cluster, 'members'>,
  { conflicts, replication }: Partial<KeyspaceSettings>,
): Promise<void> {
  if (conflicts && policies[conflicts].merges)
    await fenceOlderGateways(deps, cluster, 'create a keyspace with conflicts: MERGE');
  if (replication === 'LEADER')
    await fenceOlderGateways(deps, cluster, 'enable replication: LEADER');
}
