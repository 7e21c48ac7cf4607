import type { KeyBounds } from './key-bounds.ts';
import { compareKeys } from './key-order.ts';
import type { Placement } from './placement.ts';

/** Returns ranges that include every key whose primaries or quorums differ between two placements of one keyspace. */
export function movedKeys(before: Placement, after: Placement): readonly KeyBounds[] {
  const everything = [{}];
  if (before.replicationFactor !== after.replicationFactor) return everything;
  const hasMoved = (from: number, to: number): boolean =>
    describe(before, from) !== describe(after, to);
  if (before.splitKeys && after.splitKeys) {
    const starts = [...new Set(['', ...before.splitKeys, ...after.splitKeys])].sort(compareKeys);
    return starts.flatMap((from, index) =>
      hasMoved(before.partitionOf(from), after.partitionOf(from))
        ? [{ from, to: starts[index + 1] }]
        : [],
    );
  }
  if (before.partitioner !== after.partitioner || before.partitions !== after.partitions)
    return everything;
  if (before.hashedSplitKeys ?? after.hashedSplitKeys) return everything;
  return before.partitionsOfRange().some((one) => hasMoved(one, one)) ? everything : [];
}

/** During a move, a partition that stays has the same regional layout twice. */
function describe(placement: Placement, partition: number): string {
  const primaries = placement.preferenceList(partition).filter(({ role }) => role === 'primary');
  const layouts = placement.regionLayouts?.(partition).map((layout) => JSON.stringify(layout));
  return JSON.stringify([primaries.map(({ replica }) => replica), ...new Set(layouts)]);
}
