import { compareKeys } from './key-order.ts';
import { partitionByKeys, type KeyPartitioning } from './key-range.ts';
import type { Placement, PreferenceEntry } from './placement.ts';
import type { RegionLayout } from './regions.ts';
import { tokenOf } from './token.ts';

/**
 * Returns the placement in effect while data moves. Each partition lists its old primaries, followed by those that only
 * `next` has.
 *
 * Invariant: any `need + extraResponses(…)` of these primaries include `need` old ones and `need` new ones. A joint
 * quorum therefore intersects every quorum of either placement.
 */
export function jointPlacement(old: Placement, next: Placement): Placement {
  const grid = gridOf(old, next);
  const lists: (readonly PreferenceEntry[] | undefined)[] = [];
  const preferenceList = (partition: number): readonly PreferenceEntry[] => {
    const [before, after] = grid.sourcePartitions(partition);
    return jointList(old.preferenceList(before), next.preferenceList(after));
  };
  const regionLayouts = (partition: number): readonly RegionLayout[] => {
    const [before, after] = grid.sourcePartitions(partition);
    return [...layoutsOf(old, before), ...layoutsOf(next, after)];
  };
  return {
    ...grid,
    regionLayouts: (old.regionLayouts ?? next.regionLayouts) && regionLayouts,
    epoch: old.epoch,
    replicationFactor: Math.min(old.replicationFactor, next.replicationFactor),
    preferenceList: (partition) => (lists[partition] ??= preferenceList(partition)),
  };
}

function layoutsOf(placement: Placement, partition: number): readonly RegionLayout[] {
  if (placement.regionLayouts) return placement.regionLayouts(partition);
  const primaries = placement.preferenceList(partition).filter(({ role }) => role === 'primary');
  return [[{ region: undefined, replicas: primaries.map(({ replica }) => replica) }]];
}

/** A partitioning so fine that each partition lies within one old and one new partition. */
interface Grid extends Pick<
  Placement,
  | 'partitioner'
  | 'partitions'
  | 'partitionOf'
  | 'partitionsOfRange'
  | 'splitKeys'
  | 'hashedSplitKeys'
> {
  readonly sourcePartitions: (partition: number) => readonly [number, number];
}

function gridOf(old: Placement, next: Placement): Grid {
  if (old.splitKeys && !next.splitKeys) return hashedRanges(old.splitKeys, next);
  if (next.splitKeys && !old.splitKeys) {
    const grid = hashedRanges(next.splitKeys, old);
    const sourcePartitions: Grid['sourcePartitions'] = (partition) => {
      const [range, arc] = grid.sourcePartitions(partition);
      return [arc, range];
    };
    return { ...grid, sourcePartitions };
  }
  if (old.splitKeys && next.splitKeys && !isSameList(old.splitKeys, next.splitKeys)) {
    const cuts = partitionByKeys(
      [...new Set([...old.splitKeys, ...next.splitKeys])].sort(compareKeys),
    );
    const firstOf = (partition: number): string => cuts.splitKeys[partition - 1] ?? '';
    return {
      ...cuts,
      partitioner: 'RANGE',
      partitions: cuts.splitKeys.length + 1,
      sourcePartitions: (partition) => [
        old.partitionOf(firstOf(partition)),
        next.partitionOf(firstOf(partition)),
      ],
    };
  }
  if (old.partitions === next.partitions)
    return { ...old, sourcePartitions: (partition) => [partition, partition] };
  // Modulo hashing: the remainder by the least common multiple determines both remainders.
  const partitions = leastCommonMultiple(old.partitions, next.partitions);
  const all = Array.from({ length: partitions }, (_, partition) => partition);
  return {
    partitioner: 'MODULO_HASH',
    partitions,
    partitionOf: (key) => tokenOf(key) % partitions,
    partitionsOfRange: (from, to) => (old.partitionsOfRange(from, to).length === 0 ? [] : all),
    sourcePartitions: (partition) => [partition % old.partitions, partition % next.partitions],
  };
}

/**
 * Divides each range into the partitions of `hashed`. The sources of a partition are its range and its hash partition.
 */
function hashedRanges(splitKeys: KeyPartitioning['splitKeys'], hashed: Placement): Grid {
  const ranges = partitionByKeys(splitKeys);
  const arcs = hashed.partitions;
  // Callers memoize by array identity, as `ranges` allows.
  const expanded = new WeakMap<readonly number[], readonly number[]>();
  const partitionsOf = (range: number): readonly number[] =>
    hashed.partitionsOfRange().map((arc) => range * arcs + arc);
  return {
    partitioner: hashed.partitioner,
    hashedSplitKeys: splitKeys,
    partitions: (splitKeys.length + 1) * arcs,
    partitionOf: (key) => ranges.partitionOf(key) * arcs + hashed.partitionOf(key),
    partitionsOfRange: (from, to) => {
      const within = ranges.partitionsOfRange(from, to);
      const partitions = expanded.get(within) ?? within.flatMap(partitionsOf);
      expanded.set(within, partitions);
      return partitions;
    },
    sourcePartitions: (partition) => [Math.floor(partition / arcs), partition % arcs],
  };
}

function isSameList(a: readonly string[], b: readonly string[]): boolean {
  return a.length === b.length && a.every((item, index) => item === b[index]);
}

/** Returns how many additional responses a quorum needs under a joint placement. */
export function extraResponses(primaries: number, replicationFactor: number): number {
  return primaries - replicationFactor;
}

function jointList(
  old: readonly PreferenceEntry[],
  next: readonly PreferenceEntry[],
): readonly PreferenceEntry[] {
  const isOwner = ({ role }: PreferenceEntry): boolean => role === 'primary';
  const owners = new Map(
    [...old.filter(isOwner), ...next.filter(isOwner)].map((entry) => [entry.replica, entry]),
  );
  const others = new Map(
    [...old, ...next]
      .filter(({ replica }) => !owners.has(replica))
      .map((entry) => [entry.replica, entry]),
  );
  return [...owners.values(), ...others.values()];
}

function leastCommonMultiple(a: number, b: number): number {
  const greatestCommonDivisor = (c: number, d: number): number =>
    d === 0 ? c : greatestCommonDivisor(d, c % d);
  return (a / greatestCommonDivisor(a, b)) * b;
}
