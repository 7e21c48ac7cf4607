import type { PartitionLeader, Target } from '../../../replication/coordinator/plan.ts';
import {
  initialLeadership,
  leadersOf,
  type Leadership,
} from '../../../replication/placement/leaders.ts';
import { allMembers, type Topology } from '../../../replication/placement/membership.ts';
import type { Placement } from '../../../replication/placement/placement.ts';

/** Maps partitions to their leaders, as of the last election that this gateway has seen. */
export class LeaderTable {
  /** Becomes true on first use of a LEADER keyspace. Until then this gateway does not monitor leaders. */
  isInUse = false;
  readonly #zone: string | undefined;
  #leadership = initialLeadership;
  /** Both caches have one entry per preferred region, because keyspaces with different ones share a placement. */
  #leaders = new WeakMap<Placement, Map<string | undefined, readonly string[]>>();
  /** Keyed by a partition's array of primaries, which keeps its identity until the replicas or the epoch change. */
  #leads = new WeakMap<readonly Target[], Map<string | undefined, PartitionLeader>>();
  readonly #topology: () => Topology;

  /** `zone` is this gateway's zone. */
  constructor(zone: string | undefined, topology: () => Topology) {
    this.#topology = topology;
    this.#zone = zone;
  }

  adopt(leadership: Leadership): void {
    this.#leadership = leadership;
    this.#leaders = new WeakMap();
    this.#leads = new WeakMap();
  }

  /** Returns the ID of each partition's leader, indexed by partition. */
  leadersOf(placement: Placement, region?: string): readonly string[] {
    this.isInUse = true;
    const byRegion = this.#leaders.get(placement) ?? new Map<typeof region, readonly string[]>();
    const leaders =
      byRegion.get(region) ?? leadersOf(placement, this.#leadership, this.#membersOf(region));
    this.#leaders.set(placement, byRegion.set(region, leaders));
    return leaders;
  }

  termIn({ epoch }: { readonly epoch: number }): number {
    return epoch + this.#leadership.elections;
  }

  leadFor(
    placement: Placement,
    partition: number,
    primaries: readonly Target[],
    region?: string,
  ): PartitionLeader {
    const byRegion = this.#leads.get(primaries) ?? new Map<typeof region, PartitionLeader>();
    const cached = byRegion.get(region);
    if (cached) return cached;
    const id = this.leadersOf(placement, region)[partition];
    const leader = primaries.find(({ replica }) => replica.id === id);
    if (!leader) throw new Error('the leader of a partition must be one of its primaries');
    const followers = primaries.filter((target) => target !== leader);
    const lead = {
      leader,
      term: this.termIn(placement),
      nearestFirst: this.#byDistance([...followers, leader]),
      leaderFirst: [leader, ...this.#byDistance(followers)],
    };
    this.#leads.set(primaries, byRegion.set(region, lead));
    return lead;
  }

  #membersOf(region: string | undefined): ReadonlySet<string> | undefined {
    if (region === undefined) return undefined;
    const members = allMembers(this.#topology()).filter((member) => member.region === region);
    return new Set(members.map(({ id }) => id));
  }

  /** Sorts by region and then by zone. Regions may reuse each other's zone names. */
  #byDistance(targets: readonly Target[]): readonly Target[] {
    const distance = ({ replica, isRemote }: Target): number => {
      if (isRemote) return 2;
      return this.#zone === undefined || replica.zone === this.#zone ? 0 : 1;
    };
    return targets.toSorted((a, b) => distance(a) - distance(b));
  }
}
