import { jointPlacement } from './joint-placement.ts';
import { rangesOfSplitKeys, type KeyRange } from './key-range.ts';
import type { Copies, Member, Topology } from './membership.ts';
import { partitioners, type PartitionerName } from './partitioner.ts';
import type { Placement, PreferenceEntry } from './placement.ts';
import { majority } from './quorum.ts';
import {
  regionSizes,
  totalCopies,
  type CopyCounts,
  type RegionCopies,
  type RegionLayout,
} from './regions.ts';

export type { Placement, PreferenceEntry };

/** The keyspace settings that determine placement. */
export interface PlacementRules {
  /** The initial partitioner; see `partitionerIn`. */
  readonly partitioner: PartitionerName;
  /** The keyspace's key in `Topology.copies` and `Topology.ranges`. If absent, no override applies. */
  readonly id?: string | undefined;
  readonly replicationFactor: number;
  /** If set, it determines the primaries instead of `replicationFactor`. */
  readonly regions?: readonly RegionCopies[] | undefined;
  /** Marks a system keyspace. Its factor is capped at the number of members, and its copies span the regions. */
  readonly allowsFewerReplicas?: true | undefined;
  /** RANGE only: the initial split keys, in any order. */
  readonly splitKeys?: readonly string[] | undefined;
  /** RANGE only: places the initial ranges by the name in `tenant`, and not only by their keys. */
  readonly hasHome?: true | undefined;
  readonly tenant?: string | undefined;
}

/** Returns a keyspace's partitioner in one layout of the cluster. */
export function partitionerIn(
  { ranges }: Pick<Topology, 'ranges'>,
  { id = '', partitioner }: Pick<PlacementRules, 'id' | 'partitioner'>,
): PartitionerName {
  const changed = ranges?.[id];
  if (!changed) return partitioner;
  return changed.length === 0 ? 'CONSISTENT_HASH' : 'RANGE';
}

/** Returns a keyspace's ranges in one layout of the cluster; none if its keys are hashed. */
export function rangesOf(
  { ranges }: Pick<Topology, 'ranges'>,
  { id = '', partitioner, splitKeys = [], hasHome, tenant }: PlacementRules,
): readonly KeyRange[] {
  const changed = ranges?.[id];
  if (changed || partitioner !== 'RANGE') return changed ?? [];
  return rangesOfSplitKeys(splitKeys, hasHome && tenant);
}

/** Hashed keyspaces differ only in replication factor, so thousands of tenants share a few placements. */
const hashedPlacements = new WeakMap<Topology, Map<string, Placement>>();

/**
 * Places every partition of a keyspace on the members of a topology. Throws RangeError if the replication factor
 * exceeds the number of members, so validate user input first.
 *
 * - Each partition has N distinct primaries, and no zone is used twice while another is unused. The order of the
 *   members does not matter.
 * - With CONSISTENT_HASH and RANGE, a joining member displaces at most one primary per partition, and a leaving member
 *   affects only its own partitions. No key moves between members that stay.
 * - With CONSISTENT_HASH, 256 partitions, N = 3 and 3 to 12 members without zones, a member is a primary for 0.55 to
 *   1.5 times its fair share, and first for 0.2 to 2.1 times. Evening out this random spread would move keys between
 *   members that stay.
 */
export function createPlacement(topology: Topology, rules: PlacementRules): Placement {
  const { copies, move } = topology;
  const partitioner = partitionerIn(topology, rules);
  if (partitioner === 'RANGE' || partitionerIn(move ?? topology, rules) === 'RANGE')
    return computePlacement(topology, rules);
  const cache = hashedPlacements.get(topology) ?? new Map<string, Placement>();
  hashedPlacements.set(topology, cache);
  const counts = [copies, ...(move ? [move.copies] : [])].map((overrides) =>
    copyCountsIn(overrides, rules),
  );
  const name = `${partitioner}/${JSON.stringify(counts)}/${rules.allowsFewerReplicas}`;
  const placement = cache.get(name) ?? computePlacement(topology, rules);
  cache.set(name, placement);
  return placement;
}

function computePlacement(topology: Topology, rules: PlacementRules): Placement {
  const { move } = topology;
  if (!move) return placementOn(topology, rules);
  const { members, copies, ranges } = move;
  const next = placementOn({ ...topology, members, copies, ranges }, rules);
  return move.stage === 'NEW' ? next : jointPlacement(placementOn(topology, rules), next);
}

/** Prefers the topology's value, because the keyspace's own record may be from an older or newer epoch. */
function copyCountsIn(
  copies: Copies | undefined,
  { id = '', replicationFactor, regions }: PlacementRules,
): CopyCounts {
  return copies?.[id] ?? regions ?? replicationFactor;
}

function placementOn(topology: Topology, rules: PlacementRules): Placement {
  const memberCount = topology.members.length;
  const counts = copyCountsIn(topology.copies, rules);
  const wanted = totalCopies(counts);
  const replicationFactor = rules.allowsFewerReplicas ? Math.min(wanted, memberCount) : wanted;
  if (
    !Number.isInteger(replicationFactor) ||
    replicationFactor < 1 ||
    replicationFactor > memberCount
  ) {
    throw new RangeError(
      `The replication factor must be an integer from 1 to ${memberCount} (the number of replicas); got ${replicationFactor}.`,
    );
  }
  const partitioner = partitionerIn(topology, rules);
  const layout = partitioners[partitioner](topology, rangesOf(topology, rules));
  const regions = typeof counts === 'number' ? undefined : counts;
  const spansRegions = rules.allowsFewerReplicas && replicationFactor < memberCount;
  const listOf = spansRegions ? spanningListOf : listWithCopies;
  const lists = layout.orders.map((order) => listOf(order, regions ?? replicationFactor));
  return {
    epoch: topology.epoch,
    partitioner,
    partitions: lists.length,
    replicationFactor,
    partitionOf: layout.partitionOf,
    partitionsOfRange: layout.partitionsOfRange,
    splitKeys: layout.splitKeys,
    regionLayouts: regions && ((partition) => [layoutOf(lists[partition] ?? [], regions)]),
    preferenceList: (partition) => {
      const list = lists[partition];
      if (!list)
        throw new RangeError(`Partition ${partition} is out of range (0 to ${lists.length - 1}).`);
      return list;
    },
  };
}

/** Picks the primaries that `counts` asks for from `order`, and lists the other members as fallbacks. */
export function listWithCopies(
  order: readonly Member[],
  counts: CopyCounts,
): readonly PreferenceEntry[] {
  return typeof counts === 'number'
    ? preferenceListOf(order, counts)
    : regionalListOf(order, counts);
}

/**
 * Picks primaries so that a majority of them survives the loss of any region that a majority of the members survives.
 * Of two regions, the larger one holds a majority. More regions take turns, as zones do.
 */
function spanningListOf(order: readonly Member[], counts: CopyCounts): readonly PreferenceEntry[] {
  const count = totalCopies(counts);
  const [larger, smaller, third] = [...regionSizes(order)].sort((a, b) => b[1] - a[1]);
  if (!larger || !smaller) return preferenceListOf(order, count);
  if (third)
    return preferenceListOf(
      order.map((member) => ({ ...member, zone: member.region })),
      count,
    );
  return regionalListOf(order, [
    { region: larger[0], copies: majority(count) },
    { region: smaller[0], copies: count - majority(count) },
  ]);
}

/**
 * Picks `count` primaries from `order`, preferring distinct zones, and lists the other members as fallbacks.
 *
 * Primaries are picked in rounds: the first member of every zone, then the second, and so on. This spreads them over
 * the zones as evenly as possible.
 */
export function preferenceListOf(
  order: readonly Member[],
  count: number,
): readonly PreferenceEntry[] {
  const taken = new Map<string, number>();
  const rounds = order.map((member, index) => {
    const zone = member.zone === undefined ? `member ${member.id}` : `zone ${member.zone}`;
    const round = taken.get(zone) ?? 0;
    taken.set(zone, round + 1);
    return { member, round, index };
  });
  const primaries = rounds
    .toSorted((a, b) => a.round - b.round || a.index - b.index)
    .slice(0, count);
  const chosen = new Set(primaries.map(({ member }) => member));
  const fallbacks = order.filter((member) => !chosen.has(member));
  return [
    ...primaries.map(({ member }) => entryOf(member, 'primary')),
    ...fallbacks.map((member) => entryOf(member, 'fallback')),
  ];
}

/**
 * Picks each region's primaries from its own members, and lists them region by region. A change in one region therefore
 * moves no data in another. Throws RangeError if a region has too few members.
 */
function regionalListOf(
  order: readonly Member[],
  regions: readonly RegionCopies[],
): readonly PreferenceEntry[] {
  const primaries = regions.flatMap(({ region, copies }) => {
    const members = order.filter((member) => member.region === region);
    if (members.length < copies)
      throw new RangeError(
        `Region "${region}" has ${members.length} replicas, too few for ${copies} copies.`,
      );
    return preferenceListOf(members, copies).slice(0, copies);
  });
  const chosen = new Set(primaries.map(({ replica }) => replica));
  const fallbacks = order.filter(({ id }) => !chosen.has(id));
  return [...primaries, ...fallbacks.map((member) => entryOf(member, 'fallback'))];
}

function layoutOf(
  list: readonly PreferenceEntry[],
  regions: readonly RegionCopies[],
): RegionLayout {
  let end = 0;
  return regions.map(({ region, copies }) => {
    end += copies;
    return { region, replicas: list.slice(end - copies, end).map(({ replica }) => replica) };
  });
}

function entryOf({ id, zone }: Member, role: PreferenceEntry['role']): PreferenceEntry {
  return { replica: id, zone, role };
}

/** The partitions of one member, ascending. */
export interface MemberPartitions {
  readonly held: readonly number[];
  /** The subset of `held` that the member is receiving in the current move. */
  readonly arriving: readonly number[];
}

/** Returns the partitions for which each member is a primary. */
export function partitionsByMember(placement: Placement): ReadonlyMap<string, MemberPartitions> {
  const byMember = new Map<string, { held: number[]; arriving: number[] }>();
  for (let partition = 0; partition < placement.partitions; partition++) {
    const primaries = placement.preferenceList(partition).filter(({ role }) => role === 'primary');
    for (const [index, { replica }] of primaries.entries()) {
      const entry = byMember.get(replica) ?? { held: [], arriving: [] };
      byMember.set(replica, entry);
      entry.held.push(partition);
      // The old primaries come first (see `jointPlacement`).
      if (index >= placement.replicationFactor) entry.arriving.push(partition);
    }
  }
  return byMember;
}

/** Counts the partitions for which each member is a primary. */
export function ownedPartitions(placement: Placement): ReadonlyMap<string, number> {
  const owned = new Map<string, number>();
  for (let partition = 0; partition < placement.partitions; partition++) {
    for (const { replica, role } of placement.preferenceList(partition)) {
      owned.set(replica, (owned.get(replica) ?? 0) + (role === 'primary' ? 1 : 0));
    }
  }
  return owned;
}
