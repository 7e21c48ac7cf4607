import type { Deps } from '../coordinator/deps.ts';
import type { Member } from '../placement/membership.ts';
import type { Cluster } from '../service/cluster/cluster.ts';
import { fenceOlderGateways } from '../service/keyspaces/older-gateways.ts';

/** Call it before storing these members. An older gateway would drop their regions when it rewrites the record. */
export async function fenceForMembers(
  deps: Pick<Deps, 'clock'>,
  cluster: Cluster,
  members: readonly Member[],
): Promise<void> {
  if (members.some(({ region }) => region !== undefined))
    await fenceOlderGateways(deps, cluster, 'store the regions of the replicas', 'regions');
}
