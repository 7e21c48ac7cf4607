import type { ClaimQuorum } from '../../../replication/coordinator/consensus/ballots.ts';
import type { KeyBounds } from '../../../replication/placement/key-bounds.ts';
import type { PlacedKey, Target } from '../../../replication/coordinator/plan.ts';
import { sharesOf } from '../../../replication/coordinator/range/fetch-shares.ts';
import type { PlacedRange } from '../../../replication/coordinator/range/placed-range.ts';
import {
  layoutIdOf,
  regionQuorumsOf,
  type RegionQuorums,
} from '../../../replication/coordinator/region-quorum.ts';
import { StoreError } from '../../../base/errors.ts';
import {
  allMembers,
  type Member,
  type Topology,
} from '../../../replication/placement/membership.ts';
import type { PartitionerName } from '../../../replication/placement/partitioner.ts';
import type { Placement } from '../../../replication/placement/placement.ts';
import { partitionerIn } from '../../../replication/placement/preference-list.ts';
import type { RepairKeyspace } from '../../../replication/repair/anti-entropy/repair-keyspace.ts';
import type { GuardedReplica } from '../../../replication/replica/guard/guarded-replica.ts';
import { claimQuorumOf } from './claim-quorum.ts';
import { buildClusterView, type ViewSources } from './cluster-view.ts';
import type { Keyspace } from '../keyspaces/keyspace.ts';
import { LeaderTable } from './leader-table.ts';
import { levels } from '../levels.ts';
import { PartitionTargets } from './partition-targets.ts';
import { placementsOf, type Placements } from './placements.ts';
import { convergenceOf } from '../policies.ts';
import { TopologyHistory } from './topology-history.ts';
import type { ClusterView } from './cluster-status.ts';

/** Maps keys to replicas, using the latest topology that this gateway knows. */
export class Cluster {
  readonly leaderTable: LeaderTable;
  readonly history: TopologyHistory;
  /** This gateway's region. */
  readonly region: string | undefined;
  #topology: Topology;
  #replicas: ReadonlyMap<string, GuardedReplica>;
  #placements: Placements;
  #adoptionListener: (before: Topology, after: Topology) => void = () => undefined;
  #refresh: () => Promise<unknown> = () => Promise.resolve();
  #accessListener: (keyspace: Keyspace, key: string) => void = () => undefined;
  readonly #systemKeyspaces: Keyspace[] = [];
  #partitionCache = new WeakMap<Placement, (PartitionTargets | undefined)[]>();
  /** Keyed by the identity of the partition array, which all ranges of a hashed keyspace share. */
  #ownersCache = new WeakMap<readonly number[], Owners>();
  #claimQuorum: ClaimQuorum | undefined;
  readonly #viewSources: ViewSources;

  constructor(
    topology: Topology,
    replicas: readonly GuardedReplica[],
    { region, zone, ...viewSources }: ViewSources & Pick<Member, 'region' | 'zone'> = {},
  ) {
    this.region = region;
    this.leaderTable = new LeaderTable(zone, () => this.#topology);
    this.#topology = topology;
    this.#placements = placementsOf(topology);
    this.history = new TopologyHistory(topology);
    this.#viewSources = viewSources;
    this.#replicas = new Map(replicas.map((replica) => [replica.id, replica]));
  }

  get topology(): Topology {
    return this.#topology;
  }

  /** Switches to `topology` unless it is older than the current one. An equal epoch is accepted as a correction. */
  adopt(topology: Topology): void {
    if (topology.epoch < this.#topology.epoch) return;
    const before = this.#topology;
    this.#topology = topology;
    this.#placements = placementsOf(topology);
    this.#claimQuorum = undefined;
    this.history.add(topology);
    this.#adoptionListener(before, topology);
  }

  /** Sets the listener for every change of the topology. */
  onAdopted(listener: (before: Topology, after: Topology) => void): void {
    this.#adoptionListener = listener;
  }

  /** Sets the listener for client accesses to RANGE-partitioned keyspaces. */
  onKeyAccess(listener: (keyspace: Keyspace, key: string) => void): void {
    this.#accessListener = listener;
  }

  /** Like `placeKey`, and also reports the access to the `onKeyAccess` listener. */
  placeClientKey(keyspace: Keyspace, key: string): PlacedKey {
    if (this.#placementOf(keyspace).splitKeys) this.#accessListener(keyspace, key);
    return this.placeKey(keyspace, key);
  }

  /** Sets the function that reloads the topology after a replica rejects the current epoch. It must not reject. */
  setRefresher(refresh: () => Promise<unknown>): void {
    this.#refresh = refresh;
  }

  /** Reloads the topology, if it can be read. */
  async refresh(): Promise<void> {
    await this.#refresh();
  }

  /** All connected replicas, including those that store no data. */
  get replicas(): readonly GuardedReplica[] {
    return [...this.#replicas.values()];
  }

  replica(id: string): GuardedReplica | undefined {
    return this.#replicas.get(id);
  }

  connect(replicas: readonly GuardedReplica[]): void {
    this.#replicas = new Map(replicas.map((replica) => [replica.id, replica]));
    this.#partitionCache = new WeakMap();
    this.#ownersCache = new WeakMap();
    this.#claimQuorum = undefined;
  }

  /** The number of members in this gateway's region that cannot serve reads. */
  get localOutages(): number {
    return this.members.filter((member) => !member.votes && !this.isRemote(member)).length;
  }

  /** Reports whether the replica is known to be in another region than this gateway. */
  isRemote({ region }: Pick<Member, 'region'>): boolean {
    return region !== undefined && this.region !== undefined && region !== this.region;
  }

  /** Returns whether the replica stores data. False for one that has been replaced and is only being cleared. */
  holdsData(id: string): boolean {
    const { move } = this.#topology;
    const holders = move?.stage === 'NEW' ? move.members : allMembers(this.#topology);
    return holders.some((member) => member.id === id);
  }

  /** IDs of the members that are missing from this gateway's configuration. */
  get unconfigured(): readonly string[] {
    const all = allMembers(this.#topology).map(({ id }) => id);
    return all.filter((id) => !this.#replicas.has(id));
  }

  /** Connected members, including those that a move is adding or removing. */
  get members(): readonly GuardedReplica[] {
    return allMembers(this.#topology).flatMap(({ id }) => this.#replicas.get(id) ?? []);
  }

  /** The connected members that a move is adding, until it has switched to them. */
  get joining(): readonly GuardedReplica[] {
    const { members, move } = this.#topology;
    if (move?.stage === 'NEW') return [];
    return this.members.filter(({ id }) => members.every((old) => old.id !== id));
  }

  /** The replicas that record proposer numbers. */
  get claimQuorum(): ClaimQuorum {
    const epoch = this.history.membersEpoch;
    return (this.#claimQuorum ??= claimQuorumOf({ ...this.#topology, epoch }, this.members));
  }

  /** Returns the keyspace's partitioner. While that changes, it is the old one until requests use only the new one. */
  partitionerOf({ tenant, storageName, partitioner }: Keyspace): PartitionerName {
    const { move } = this.#topology;
    const layout = move?.stage === 'NEW' ? move : this.#topology;
    return partitionerIn(layout, { id: `${tenant}/${storageName}`, partitioner });
  }

  /** `effectiveReplicationFactor` explains `maxFactor`, here and in `placeRange`. */
  placeKey(keyspace: Keyspace, key: string, maxFactor = Infinity): PlacedKey {
    const placement = this.#placementOf(keyspace);
    return this.#placeWith(keyspace, key, { placement, epoch: this.#topology.epoch, maxFactor });
  }

  #placeWith(
    keyspace: Keyspace,
    key: string,
    { placement, epoch, maxFactor }: { placement: Placement; epoch: number; maxFactor: number },
  ): PlacedKey {
    const replicationFactor = effectiveReplicationFactor(keyspace, placement, maxFactor);
    const { tenant, storageName } = keyspace;
    const partition = placement.partitionOf(key);
    const placed = this.#replicasOfPartition(placement, partition);
    const { fallbacks, regions } = placed;
    const takesTurns = placement.splitKeys && keyspace.replication !== 'LEADER';
    const targets = takesTurns ? placed.targetsFor(key) : placed.targets;
    return {
      // Keyspaces stored on all members hold the topology itself. They carry no epoch, so that a gateway with an
      // outdated topology can still read them.
      ref:
        keyspace.replicationFactor === Infinity
          ? { tenant, storageName, key }
          : { tenant, storageName, key, epoch },
      keyspace: keyspace.name,
      targets,
      fallbacks,
      regions,
      replicationFactor,
      convergence: convergenceOf(keyspace),
      epoch,
      isConsensusOnly: levels[keyspace.minimumWriteLevel].route === 'consensus',
      settingsVersion: keyspace.version,
      lead:
        keyspace.replication === 'LEADER'
          ? this.leaderTable.leadFor(placement, partition, targets, keyspace.leaderRegion)
          : undefined,
      relocate: async () => {
        if (epoch === this.#topology.epoch) await this.#refresh();
        return this.placeKey(keyspace, key, replicationFactor);
      },
    };
  }

  placeRange(keyspace: Keyspace, bounds: KeyBounds, maxFactor = Infinity): PlacedRange {
    if (this.#placementOf(keyspace).splitKeys) this.#accessListener(keyspace, bounds.from ?? '');
    return this.placeScan(keyspace, bounds, maxFactor);
  }

  /** Like `placeRange`, for a scan that says nothing about which keys are in demand. */
  placeScan(keyspace: Keyspace, bounds: KeyBounds = {}, maxFactor = Infinity): PlacedRange {
    const placement = this.#placementOf(keyspace);
    const replicationFactor = effectiveReplicationFactor(keyspace, placement, maxFactor);
    const { epoch } = this.#topology;
    return {
      tenant: keyspace.tenant,
      keyspace: keyspace.name,
      storageName: keyspace.storageName,
      ...bounds,
      convergence: convergenceOf(keyspace),
      epoch,
      replicationFactor,
      placement,
      splitKeys: placement.splitKeys,
      ...this.#ownersOf(placement, placement.partitionsOfRange(bounds.from, bounds.to)),
      primariesOf: (key) =>
        this.#replicasOfPartition(placement, placement.partitionOf(key)).primaries,
      // Use the range's epoch. With the current one, a late repair would pass the fences of the range's old replicas.
      placeKey: (key) => this.#placeWith(keyspace, key, { placement, epoch, maxFactor }),
      relocate: async () => {
        if (epoch === this.#topology.epoch) await this.#refresh();
        return this.placeScan(keyspace, bounds, replicationFactor);
      },
    };
  }

  /** System keyspaces are not in the directory, but need repair and moves like any other. */
  get systemKeyspaces(): readonly Keyspace[] {
    return this.#systemKeyspaces;
  }

  addSystemKeyspace(keyspace: Keyspace): void {
    if (this.#systemKeyspaces.every(({ name }) => name !== keyspace.name))
      this.#systemKeyspaces.push(keyspace);
  }

  repairView(keyspace: Keyspace): RepairKeyspace {
    const placement = this.#placementOf(keyspace, 'holding');
    return {
      tenant: keyspace.tenant,
      name: keyspace.name,
      storageName: keyspace.storageName,
      convergence: convergenceOf(keyspace),
      isKeptByOldReplicas: keyspace.isKeptByOldReplicas,
      partitioner: placement.partitioner,
      splitKeys: placement.splitKeys ?? placement.hashedSplitKeys ?? [],
      partitions: placement.partitions,
      epoch: this.#topology.epoch,
      partitionOf: (key) => placement.partitionOf(key),
      primariesOf: (partition) =>
        this.#replicasOfPartition(placement, partition).targets.map(({ replica }) => replica),
      regionLayouts: placement.regionLayouts,
      joiningReplicasOf: (partition) =>
        this.#replicasOfPartition(placement, partition)
          .targets.slice(placement.replicationFactor)
          .map(({ replica }) => replica),
    };
  }

  view(replicationFactor: number, atMs: number): ClusterView {
    return buildClusterView(this, { replicationFactor, atMs, ...this.#viewSources });
  }

  /** Unlike `placeKey`, the result also names replicas that this gateway's configuration lacks. */
  servingPlacement(keyspace: Keyspace): Placement {
    return this.#placementOf(keyspace);
  }

  leadersOf(keyspace: Keyspace): readonly string[] {
    return this.leaderTable.leadersOf(this.#placementOf(keyspace), keyspace.leaderRegion);
  }

  /** Throws QUORUM_UNAVAILABLE until this gateway has loaded the topology. */
  #placementOf(keyspace: Keyspace, purpose: keyof Placements = 'serving'): Placement {
    // The configuration may list replicas that are still empty, and reading them would wrongly report keys as absent.
    if (this.#topology.epoch === 0 && keyspace.replicationFactor !== Infinity)
      throw topologyNotLoadedError();
    return this.#placements[purpose](keyspace);
  }

  /** Returns the primaries of these partitions, and the distinct replica sets that they form. */
  #ownersOf(placement: Placement, partitions: readonly number[]): Owners {
    const cached = this.#ownersCache.get(partitions);
    if (cached) return cached;
    const groups = new Map<string, readonly string[]>();
    const targets = new Map<string, Target>();
    const regions = new Map<string, RegionQuorums>();
    for (const partition of partitions) {
      const placed = this.#replicasOfPartition(placement, partition);
      for (const target of placed.targets) targets.set(target.replica.id, target);
      const ids = placed.primaries.toSorted();
      groups.set(ids.join('\0'), ids);
      if (placed.regions) regions.set(layoutIdOf(placed.regions), placed.regions);
    }
    const inRegions = [...regions.values()].flatMap(({ each }) =>
      each.flatMap(({ replicas }) => replicas),
    );
    const owners = {
      abandoned: [...new Set(inRegions)].filter((id) => !targets.has(id)),
      targets: [...targets.values()],
      groups: [...groups.values()],
      shares: sharesOf(
        partitions.map((one) => this.#replicasOfPartition(placement, one).primaries),
      ),
      regions: [...regions.values()],
    };
    this.#ownersCache.set(partitions, owners);
    return owners;
  }

  #replicasOfPartition(placement: Placement, partition: number): PartitionTargets {
    let lists = this.#partitionCache.get(placement);
    if (!lists) this.#partitionCache.set(placement, (lists = []));
    const cached = lists[partition];
    if (cached) return cached;
    const all = placement.preferenceList(partition).flatMap(({ replica: id, role }): Target[] => {
      const replica = this.#replicas.get(id);
      if (!replica && role === 'primary') throw replicaNotConfiguredError(id);
      if (!replica) return [];
      return [this.isRemote(replica) ? { replica, role, isRemote: true } : { replica, role }];
    });
    const layouts = placement.regionLayouts?.(partition);
    const list = new PartitionTargets(all, layouts && regionQuorumsOf(layouts, this.region));
    lists[partition] = list;
    return list;
  }
}

/**
 * Returns the replication factor that quorums are counted against.
 *
 * A plan assumes the keyspace's factor, which may briefly differ from the topology's. Using the smaller one can only
 * require more responses, never too few. The same applies to a request that is retried after a move: `maxFactor` is the
 * factor that its plan assumed.
 */
function effectiveReplicationFactor(
  keyspace: Keyspace,
  placement: Placement,
  maxFactor: number,
): number {
  return Math.min(keyspace.replicationFactor, placement.replicationFactor, maxFactor);
}

function topologyNotLoadedError(): StoreError {
  return new StoreError(
    'QUORUM_UNAVAILABLE',
    'This gateway has not loaded the cluster topology yet, because too few replicas are reachable.',
  );
}

/** The replica cannot simply be skipped: a majority of the remaining ones might miss a write. */
function replicaNotConfiguredError(id: string): StoreError {
  return new StoreError(
    'QUORUM_UNAVAILABLE',
    `Replica "${id}" stores this key but is missing from this gateway's configuration. Add it under "replicas".`,
  );
}

type Owners = Pick<PlacedRange, 'targets' | 'groups' | 'shares' | 'regions' | 'abandoned'>;
