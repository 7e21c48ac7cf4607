/** Works out which members hold each keyspace, and from the keyspaces' sizes, how much each member holds. */
import type { Keyspace } from '../metadata/keyspaces/keyspace.ts';
import { compareKeys } from '../../replication/placement/key-order.ts';
import { partitionByKeys, type KeyRange } from '../../replication/placement/key-range.ts';
import { createTopology, type Topology } from '../../replication/placement/membership.ts';
import {
  createPlacement,
  partitionsByMember,
  type MemberPartitions,
  type Placement,
} from '../../replication/placement/preference-list.ts';
import { primariesByPoint } from '../../replication/placement/range-points.ts';
import type { CopyCounts } from '../../replication/placement/regions.ts';
import { copiesOf } from './copy-changes.ts';
import { fairShares, type ReplicaSizes } from './load/fullness.ts';
import { weightOf, type WeightedKey } from './load/split-key.ts';
import { keyspaceId, rangesIn } from './range-edits.ts';

export interface LocatedRange extends KeyRange {
  readonly to: string | undefined;
  readonly replicas: readonly string[];
}

export interface Location {
  readonly copies: CopyCounts;
  /** Empty if the keyspace is hashed. */
  readonly ranges: readonly LocatedRange[];
  /** The number of ranges or hash partitions. */
  readonly partitions: number;
  /** The partitions of each member that has any. */
  readonly holders: ReadonlyMap<string, Pick<MemberPartitions, 'held'>>;
  /** True if each partition is an arc of the ring. */
  readonly hasArcs: boolean;
}

/** A key that stands for `keys` keys of `weight` bytes in all. */
export interface SizeSample extends WeightedKey {
  readonly keys: number;
}

/** An estimate of one copy of a keyspace. It stays valid when ranges move. */
export interface Measurement {
  /** In key order. Without `hasKeys`, one sample with the empty key stands for the whole keyspace. */
  readonly samples: readonly SizeSample[];
  readonly hasKeys: boolean;
  /** The ranges of which no holder responded. */
  readonly gaps: readonly Pick<LocatedRange, 'from' | 'to'>[];
}

export interface HeldRange extends LocatedRange {
  readonly samples: readonly SizeSample[];
  /** Undefined if it could not be measured. */
  readonly bytes: number | undefined;
}

export interface HeldKeyspace extends Location {
  readonly keyspace: Keyspace;
  readonly ranges: readonly HeldRange[];
  readonly bytes: number | undefined;
}

export interface Holdings extends ReplicaSizes {
  /** By keyspace id. */
  readonly keyspaces: ReadonlyMap<string, HeldKeyspace>;
  /** False if the sizes leave out something that could not be measured. */
  readonly isComplete: boolean;
}

const settledLayouts = new WeakMap<Topology, Topology>();
/** Hashed keyspaces share a few placements. */
const hashedHolders = new WeakMap<Placement, Location['holders']>();

/** Returns the side of a move that is sure to have every key: the old one until requests use only the new one. */
export function settledLayout(topology: Topology): Topology {
  const { epoch, partitions, move } = topology;
  if (!move) return topology;
  const { members, copies, ranges } = move.stage === 'NEW' ? move : topology;
  const layout =
    settledLayouts.get(topology) ?? createTopology({ epoch, partitions, members, copies, ranges });
  settledLayouts.set(topology, layout);
  return layout;
}

/** Throws RangeError if the keyspace has more copies than the layout has room for. */
export function locate(layout: Topology, keyspace: Keyspace): Location {
  const copies = copiesOf(layout, keyspace);
  const all = rangesIn(layout, keyspace);
  if (all.length === 0) {
    const placement = createPlacement(layout, { ...keyspace, id: keyspaceId(keyspace) });
    const holders = hashedHolders.get(placement) ?? partitionsByMember(placement);
    hashedHolders.set(placement, holders);
    const { partitions, partitioner, replicationFactor } = placement;
    return {
      ...{ ranges: [], partitions, holders, hasArcs: partitioner === 'CONSISTENT_HASH' },
      copies: typeof copies === 'number' ? replicationFactor : copies,
    };
  }
  const primariesAt = primariesByPoint(layout.members, copies);
  const holders = new Map<string, { held: number[] }>();
  const ranges = all.map((range, index) => {
    const replicas = primariesAt(range.point);
    for (const id of replicas) holders.set(id, holders.get(id) ?? { held: [] });
    for (const id of replicas) holders.get(id)?.held.push(index);
    return { ...range, to: all[index + 1]?.from, replicas };
  });
  return { copies, ranges, partitions: ranges.length, holders, hasArcs: false };
}

/** `layout` must have no move in progress. A keyspace without a measurement has unknown sizes. */
export function holdingsOf(
  layout: Topology,
  measured: ReadonlyMap<Keyspace, Measurement | undefined>,
): Holdings {
  const stored = new Map(layout.members.map(({ id }) => [id, 0]));
  const add = (id: string, bytes: number) => stored.set(id, (stored.get(id) ?? 0) + bytes);
  const all = [...measured].map(([keyspace, size]) => heldKeyspace(layout, keyspace, size));
  for (const { ranges, holders, partitions, bytes: total = 0 } of all) {
    for (const { replicas, bytes = 0 } of ranges) for (const id of replicas) add(id, bytes);
    if (ranges.length > 0) continue;
    for (const [id, { held }] of holders) add(id, (total * held.length) / partitions);
  }
  const data = all.map(({ copies, bytes = 0 }) => ({ copies, bytes }));
  return {
    keyspaces: new Map(all.map((held) => [keyspaceId(held.keyspace), held])),
    isComplete: all.every(({ bytes }) => bytes !== undefined),
    ...{ stored, shares: fairShares(layout.members, data) },
  };
}

function heldKeyspace(
  layout: Topology,
  keyspace: Keyspace,
  measurement: Measurement | undefined,
): HeldKeyspace {
  const location = locate(layout, keyspace);
  const { samples = [], hasKeys, gaps = [{ from: '', to: undefined }] } = measurement ?? {};
  const groups = groupByRange(samples, location.ranges);
  const isBefore = (key: string, end?: string) => end === undefined || compareKeys(key, end) < 0;
  const ranges = location.ranges.map((range, index): HeldRange => {
    const isKnown =
      (hasKeys === true || location.ranges.length === 1) &&
      !gaps.some(({ from, to }) => isBefore(from, range.to) && isBefore(range.from, to));
    const own = isKnown ? (groups[index] ?? []) : [];
    return { ...range, samples: own, bytes: isKnown ? weightOf(own) : undefined };
  });
  const isKnown = gaps.length === 0 && ranges.every(({ bytes }) => bytes !== undefined);
  return { ...location, keyspace, ranges, bytes: isKnown ? weightOf(samples) : undefined };
}

/** Returns each range's samples, in key order. */
export function groupByRange<Sample extends { readonly key: string }>(
  samples: readonly Sample[],
  ranges: readonly { readonly from: string }[],
): readonly (readonly Sample[])[] {
  const sorted = samples.toSorted((a, b) => compareKeys(a.key, b.key));
  if (ranges.length === 1) return [sorted];
  const { partitionOf } = partitionByKeys(ranges.slice(1).map(({ from }) => from));
  const groups = ranges.map((): Sample[] => []);
  for (const sample of sorted) groups[partitionOf(sample.key)]?.push(sample);
  return groups;
}
