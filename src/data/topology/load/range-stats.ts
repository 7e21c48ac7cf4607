/** Prepares the policies' input from the holdings and the load. */
import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';
import type { Topology } from '../../../replication/placement/membership.ts';
import { totalCopies } from '../../../replication/placement/regions.ts';
import { copiesOf } from '../copy-changes.ts';
import { groupByRange, type HeldKeyspace, type Holdings } from '../holdings.ts';
import { keyspaceId, pinsOf, rangesIn } from '../range-edits.ts';
import { maxAutomaticRanges, type RangeStats } from './balancing-policy.ts';
import type { LoadSample } from './load-reports.ts';
import type { SizedKeyspace } from './size-policy.ts';
import { bestSplit } from './split-key.ts';

/** Returns false while every member holds every key, when there is nothing to balance. */
export function hasSpareMembers(topology: Topology, keyspace: Keyspace): boolean {
  return totalCopies(copiesOf(topology, keyspace)) < topology.members.length;
}

export function isPartitioned({ model }: Keyspace): boolean {
  return model?.partitionBy !== undefined;
}

function listingBytes(topology: Topology, keyspace: Keyspace): number {
  const id = keyspaceId(keyspace);
  return topology.ranges?.[id]
    ? 0
    : id.length + JSON.stringify(rangesIn(topology, keyspace)).length;
}

export function rangeStats(
  { keyspace, ranges }: HeldKeyspace,
  load: {
    readonly now: readonly LoadSample[];
    readonly earlier: readonly LoadSample[] | undefined;
  },
  splitBytes: number,
): readonly Omit<RangeStats, 'peak'>[] {
  const loads = groupByRange(load.now, ranges);
  const before = load.earlier && groupByRange(load.earlier, ranges);
  const isPinned = pinsOf(keyspace, ranges);
  const maxValueWeight = isPartitioned(keyspace) ? splitBytes : undefined;
  return ranges.map((range, index) => {
    const { from, isAutomatic = false, replicas, bytes, samples } = range;
    const isLarge = bytes !== undefined && bytes > splitBytes;
    return {
      ...{ from, isAutomatic, isPinned: isPinned(range), replicas, bytes },
      middle: isLarge ? bestSplit(samples, { maxValueWeight })?.at : undefined,
      ...{ samples: loads[index] ?? [], earlier: before?.[index] },
    };
  });
}

export function sizedKeyspaces(topology: Topology, { keyspaces }: Holdings): SizedKeyspace[] {
  return [...keyspaces].flatMap(([id, { keyspace, copies, ranges }]) => {
    if (ranges.length === 0 || !hasSpareMembers(topology, keyspace)) return [];
    const isPinned = pinsOf(keyspace, ranges);
    return {
      ...{ id, tenant: keyspace.tenant, copies, isPartitioned: isPartitioned(keyspace) },
      spareRanges: Math.max(0, maxAutomaticRanges - ranges.length),
      listingBytes: listingBytes(topology, keyspace),
      ranges: ranges.filter((range) => !isPinned(range)),
    };
  });
}
