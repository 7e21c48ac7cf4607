import { phrase } from '../../base/errors.ts';
import { ClusterError, createReplicaSpecs, dataDirOption, type LocalReplica } from './cluster.ts';
import type { ClusterRecord } from './data-directory.ts';
import { openDelayProxy, type DelayOptions, type DelayProxy } from './delay-proxy.ts';
import { maxLocalReplicas, selectReplicas, type ReplicaSelection } from './replica-selection.ts';

export const replicasPerRegion = 3;
export const maxLocalRegions = Math.floor(maxLocalReplicas / replicasPerRegion);

/** Returns the regions of these replicas in order of appearance. */
export function regionsOf(
  replicas: readonly { readonly region?: string | undefined }[],
): readonly string[] {
  return [...new Set(replicas.flatMap(({ region }) => region ?? []))];
}

/** Chooses three replicas per region. Throws if the cluster in `directory` has other regions, in any order, or none. */
export function selectRegionReplicas(
  regions: readonly string[],
  { record, directory }: { readonly record: ClusterRecord | undefined; readonly directory: string },
): ReplicaSelection {
  if (record === undefined) {
    const replicas = createReplicaSpecs(regions.length * replicasPerRegion).map((spec, index) => ({
      ...spec,
      region: regions[Math.floor(index / replicasPerRegion)],
    }));
    return { replicas, members: replicas.map(({ id }) => id), initialMembers: undefined };
  }
  const stored = regionsOf(record.replicas);
  if (stored.toSorted().join() === regions.toSorted().join())
    return selectReplicas(record, undefined, undefined);
  const layout = stored.length === 0 ? 'no regions' : `the regions ${stored.join()}`;
  throw new ClusterError(
    phrase`The cluster in ${directory} has ${layout}, but --regions ${regions.join()} was requested. Omit --regions, or choose another ${dataDirOption}.`,
  );
}

/** A cluster's replicas as seen from one region. */
export interface RegionView {
  /** The URLs of replicas in other regions lead through delay proxies. */
  readonly replicas: readonly LocalReplica[];
  close(): Promise<void>;
}

/** Puts the replicas outside `region` behind delay proxies. Opens none if `roundTripMs` is 0. */
export async function viewFromRegion(
  replicas: readonly LocalReplica[],
  { region, ...delay }: DelayOptions & { readonly region: string | undefined },
): Promise<RegionView> {
  const proxies = new Map<string, DelayProxy>();
  const close = async (): Promise<void> => {
    await Promise.all([...proxies.values()].map((proxy) => proxy.close()));
  };
  try {
    for (const replica of replicas) {
      if (replica.region !== region && delay.roundTripMs > 0)
        proxies.set(replica.id, await openDelayProxy(replica.url, delay));
    }
  } catch (error) {
    await close();
    throw error;
  }
  return {
    replicas: replicas.map((replica) => ({
      ...replica,
      url: proxies.get(replica.id)?.url ?? replica.url,
    })),
    close,
  };
}
