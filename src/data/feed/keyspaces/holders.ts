import { memoize } from '../../../base/runtime/memoize.ts';
import type { Placement } from '../../../replication/placement/placement.ts';
import type { RegionLayout } from '../../../replication/placement/regions.ts';
import type { ChangeSource } from '../../../replication/replica/change-source.ts';
import { unlessRejected } from '../../metadata/cluster/placements.ts';
import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';
import { listedKeys, type Selector } from '../selector.ts';

export interface HolderDeps {
  /** Returns one source for each current replica. */
  readonly sources: () => readonly ChangeSource[];
  /** Returns the placement that requests use. Default: every source holds every key. */
  readonly placementOf?: (keyspace: Keyspace) => Placement;
  /** Reports whether a replica is in another region than this gateway. Default: false. */
  readonly isRemote?: (replica: string) => boolean;
}

/** The primaries of some partitions. */
interface Owners {
  readonly replicas: readonly string[];
  /** Each partition's primaries, without repetitions. */
  readonly groups: readonly (readonly string[])[];
  /** Each partition's primaries by region, without repetitions. Empty if the keyspace has no regions. */
  readonly layouts: readonly (readonly RegionLayout[])[];
}

export interface HolderChange {
  readonly added: readonly string[];
  readonly dropped: readonly string[];
}

/**
 * The replicas that hold the keys of one subscription, which reads only their logs. They include a replica that is down
 * or missing from this gateway's configuration, so that the subscription's cursor keeps its place in that log.
 *
 * At ONE, they also include former holders until the subscription has read their logs. Copied rows are not logged, so a
 * write from before a move is in no other log.
 */
export class Holders {
  readonly #deps: HolderDeps;
  readonly #selector: Selector;
  #placement: Placement | undefined;
  #owners: Owners;
  #isLocal = false;
  #former: readonly string[] = [];
  #replicas: readonly string[];

  /** Throws QUORUM_UNAVAILABLE if this gateway's topology cannot place the keyspace. */
  constructor(deps: HolderDeps, keyspace: Keyspace, selector: Selector) {
    this.#deps = deps;
    this.#selector = selector;
    this.#placement = deps.placementOf?.(keyspace);
    this.#owners = this.#findOwners();
    this.#replicas = this.#owners.replicas;
  }

  get replicas(): readonly string[] {
    return this.#replicas;
  }

  get groups(): Owners['groups'] {
    return this.#owners.groups;
  }

  get layouts(): Owners['layouts'] {
    return this.#owners.layouts;
  }

  /** Returns the primaries of any key of the keyspace. */
  of(key: string): readonly string[] {
    const placement = this.#placement;
    return placement ? primariesOf(placement)(placement.partitionOf(key)) : this.#replicas;
  }

  /** Leaves out the replicas of other regions from now on. */
  stayLocal(): void {
    this.#isLocal = true;
    this.#replicas = this.#inScope();
  }

  get former(): readonly string[] {
    return this.#former;
  }

  /** Adds those of `replicas` that hold none of the keys as former holders. */
  keep(replicas: Iterable<string>): void {
    const others = new Set([...this.#former, ...replicas]);
    this.#former = [...others].filter((id) => !this.#owners.replicas.includes(id));
    this.#replicas = this.#inScope();
  }

  /** Drops a former holder. */
  release(replica: string): HolderChange {
    this.#former = this.#former.filter((id) => id !== replica);
    this.#replicas = this.#inScope();
    return { added: [], dropped: [replica] };
  }

  /**
   * Follows the current topology. Nothing changes if that cannot place the keyspace, because its record is ahead or it
   * has been dropped. With `keepsFormer`, it drops no replica.
   */
  update(keyspace: Keyspace, keepsFormer: boolean): HolderChange {
    const before = this.#replicas;
    this.#placement = unlessRejected(() => this.#deps.placementOf?.(keyspace)) ?? this.#placement;
    this.#owners = this.#findOwners();
    this.keep(keepsFormer ? before : []);
    const after = this.#replicas;
    if (after === before) return { added: [], dropped: [] };
    return {
      added: after.filter((id) => !before.includes(id)),
      dropped: before.filter((id) => !after.includes(id)),
    };
  }

  #inScope(): readonly string[] {
    const { replicas: current } = this.#owners;
    const replicas = this.#former.length > 0 ? [...current, ...this.#former] : current;
    return this.#isLocal ? replicas.filter((id) => !this.#deps.isRemote?.(id)) : replicas;
  }

  #findOwners(): Owners {
    const placement = this.#placement;
    if (!placement) {
      const replicas = this.#deps.sources().map(({ id }) => id);
      return { replicas, groups: [replicas], layouts: [] };
    }
    const keys = listedKeys(this.#selector);
    if (keys) return ownersOf(placement, new Set(keys.map((key) => placement.partitionOf(key))));
    const partitions = placement.partitionsOfRange(this.#selector.from, this.#selector.to);
    const cache = ownersOfRanges(placement);
    const owners = cache.get(partitions) ?? ownersOf(placement, partitions);
    cache.set(partitions, owners);
    return owners;
  }
}

/** Keyed by the identity of the partition array, which equal ranges share. */
const ownersOfRanges = memoize((_: Placement) => new WeakMap<readonly number[], Owners>());

const primariesOf = memoize((placement: Placement) => {
  const lists: (readonly string[] | undefined)[] = [];
  return (partition: number): readonly string[] =>
    (lists[partition] ??= placement
      .preferenceList(partition)
      .flatMap(({ replica, role }) => (role === 'primary' ? [replica] : [])));
});

function ownersOf(placement: Placement, partitions: Iterable<number>): Owners {
  const groups = new Map<string, readonly string[]>();
  const layouts = new Map<string, readonly RegionLayout[]>();
  for (const partition of partitions) {
    const primaries = primariesOf(placement)(partition);
    groups.set(primaries.toSorted().join(), primaries);
    const byRegion = placement.regionLayouts?.(partition);
    if (byRegion) layouts.set(JSON.stringify(byRegion), byRegion);
  }
  const replicas = [...new Set([...groups.values()].flat())].sort();
  return { replicas, groups: [...groups.values()], layouts: [...layouts.values()] };
}
