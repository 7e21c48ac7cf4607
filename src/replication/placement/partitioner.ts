import { compareKeys } from './key-order.ts';
import { partitionByKeys, isEmpty, type KeyRange } from './key-range.ts';
import { seatOf, type Member, type Topology } from './membership.ts';
import { createRing, membersClockwise } from './ring.ts';
import { RING_SIZE, tokenOf } from './token.ts';

export type PartitionerName = keyof typeof partitioners;

/** A mapping from keys to partitions, and from partitions to members. */
export interface Layout {
  readonly partitionOf: (key: string) => number;
  readonly partitionsOfRange: (from?: string, to?: string) => readonly number[];
  /** For each partition, all members in order of preference. */
  readonly orders: readonly (readonly Member[])[];
  readonly splitKeys?: readonly string[];
}

/**
 * The available partitioners.
 *
 * - CONSISTENT_HASH: each partition is an arc of the ring, owned by the members that follow its start.
 * - MODULO_HASH: one partition per member, chosen by the hash modulo their number. It is perfectly even, but a
 *   membership change moves almost every key. It exists for comparison with consistent hashing.
 * - RANGE: one partition per key range; see `rangeLayout`.
 */
export const partitioners = {
  CONSISTENT_HASH: consistentLayout,
  MODULO_HASH: moduloLayout,
  RANGE: rangeLayout,
} as const satisfies Record<string, (topology: Topology, ranges: readonly KeyRange[]) => Layout>;

function consistentLayout({ members, partitions }: Topology): Layout {
  const ring = createRing(members);
  const all = upTo(partitions);
  return {
    // Exact, because a 32-bit token times the partition count fits in a double.
    partitionOf: (key) => Math.floor((tokenOf(key) / RING_SIZE) * partitions),
    partitionsOfRange: (from, to) => (isEmpty(from, to) ? [] : all),
    orders: all.map((partition) =>
      membersClockwise(ring, Math.floor((partition * RING_SIZE) / partitions)),
    ),
  };
}

function moduloLayout(topology: Topology): Layout {
  const members = topology.members.toSorted((a, b) => compareKeys(seatOf(a), seatOf(b)));
  const all = upTo(members.length);
  return {
    partitionOf: (key) => tokenOf(key) % members.length,
    partitionsOfRange: (from, to) => (isEmpty(from, to) ? [] : all),
    orders: all.map((first) => [...members.slice(first), ...members.slice(0, first)]),
  };
}

/**
 * Creates one partition per key range. The first and last ranges are open-ended.
 *
 * A range's members follow its ring point, which is the token of its first key unless the range was split off or moved.
 * A split therefore moves no data, but a small number of ranges can be spread unevenly.
 */
function rangeLayout({ members }: Topology, ranges: readonly KeyRange[]): Layout {
  const ring = createRing(members);
  return {
    ...partitionByKeys(ranges.slice(1).map(({ from }) => from)),
    orders: ranges.map(({ point }) => membersClockwise(ring, point)),
  };
}

function upTo(count: number): readonly number[] {
  return Array.from({ length: count }, (_, index) => index);
}
