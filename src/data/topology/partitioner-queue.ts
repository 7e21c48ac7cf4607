/**
 * A push queues a change of partitioner in the topology record, because another change may be in progress. The mover
 * then starts the queued ones together.
 */
import type { KeyRange } from '../../replication/placement/key-range.ts';
import type { PartitionerName } from '../../replication/placement/partitioner.ts';
import { partitionerIn } from '../../replication/placement/preference-list.ts';
import {
  keyspaceId,
  maxRangeListBytes,
  rangesIn,
  withAllRanges,
  type RangedKeyspace,
} from './range-edits.ts';
import {
  markAutomatic,
  partitionerOfRanges,
  type MovablePartitioner,
  type TopologyRecord,
} from './record.ts';

/** A move between partitioners has a partition for each range and hash partition, and a scan counts them all. */
export const maxRangesToHash = 128;
/** Every gateway keeps those partitions in memory, for all keyspaces of a change. */
export const maxRangesPerChange = 200;

/** Returns how much the record's list of ranges may grow. */
export function spareListBytes({ ranges }: Pick<TopologyRecord, 'ranges'>): number {
  return maxRangeListBytes - JSON.stringify(ranges ?? {}).length;
}

/** Returns the most that a change adds to that list. A canceled change leaves the old ranges there. */
export function addedListBytes(
  record: Pick<TopologyRecord, 'ranges'>,
  keyspace: RangedKeyspace,
  next: readonly KeyRange[],
): number {
  const id = keyspaceId(keyspace);
  const sizeOf = (ranges?: readonly KeyRange[]) => JSON.stringify({ [id]: ranges }).length;
  const larger = Math.max(sizeOf(rangesIn(record, keyspace)), sizeOf(next));
  return larger - (record.ranges?.[id] ? sizeOf(record.ranges[id]) : 0);
}

/** Returns the partitioner that the keyspace will have after the change in progress and the queued ones. */
export function targetPartitioner(
  record: TopologyRecord | undefined,
  keyspace: RangedKeyspace,
): PartitionerName {
  const id = keyspaceId(keyspace);
  return record?.queued?.[id] ?? partitionerIn(record?.change ?? record ?? {}, { ...keyspace, id });
}

/** Returns undefined if the keyspaces will have these partitioners anyway. */
export function enqueue(
  record: TopologyRecord,
  wanted: readonly { readonly keyspace: RangedKeyspace; readonly to: MovablePartitioner }[],
): TopologyRecord | undefined {
  const added = wanted
    .filter(({ keyspace, to }) => targetPartitioner(record, keyspace) !== to)
    .map(({ keyspace, to }) => [keyspaceId(keyspace), to] as const);
  if (added.length === 0) return undefined;
  return { ...record, queued: { ...record.queued, ...Object.fromEntries(added) } };
}

/** A queued change that is ready to start. */
export interface PreparedChange {
  readonly id: string;
  /** Undefined if it has been dropped. */
  readonly keyspace: RangedKeyspace | undefined;
  /** None for CONSISTENT_HASH. */
  readonly ranges: readonly KeyRange[];
}

/**
 * Starts the prepared changes that are still wanted, as many as fit into one change. Returns undefined if there are
 * none, or a change is in progress.
 *
 * A change that has become impossible is dropped, because it would otherwise block the queue. The next push reports it.
 */
export function dequeue(
  record: TopologyRecord,
  prepared: readonly PreparedChange[],
): TopologyRecord | undefined {
  const due = prepared.filter(
    ({ id, ranges }) => record.queued?.[id] === partitionerOfRanges(ranges),
  );
  if (record.change || due.length === 0) return undefined;
  const rest = new Map(Object.entries(record.queued ?? {}));
  const edits: (readonly [RangedKeyspace, readonly KeyRange[]])[] = [];
  let [spareRanges, spareBytes] = [maxRangesPerChange, spareListBytes(record)];
  for (const { id, keyspace, ranges } of due) {
    const old = keyspace ? rangesIn(record, keyspace) : ranges;
    if (keyspace && partitionerOfRanges(old) !== partitionerOfRanges(ranges)) {
      const count = old.length + ranges.length;
      const bytes = addedListBytes(record, keyspace, ranges);
      if (count <= maxRangesToHash && bytes <= spareBytes) {
        if (count > spareRanges) continue;
        [spareRanges, spareBytes] = [spareRanges - count, spareBytes - bytes];
        edits.push([keyspace, ranges]);
      }
    }
    rest.delete(id);
  }
  return {
    ...(edits.length > 0 ? markAutomatic(withAllRanges(record, edits)) : record),
    queued: rest.size > 0 ? Object.fromEntries(rest) : undefined,
  };
}
