/**
 * A push queues a change of partitioner in the topology record, because another change may be in progress. The mover
 * then starts all queued ones as a single change.
 */
import type { KeyRange } from '../../replication/placement/key-range.ts';
import type { PartitionerName } from '../../replication/placement/partitioner.ts';
import { partitionerIn } from '../../replication/placement/preference-list.ts';
import { keyspaceId, rangesIn, withAllRanges, type RangedKeyspace } from './range-edits.ts';
import type { MovablePartitioner, TopologyRecord } from './record.ts';

/** A move between partitioners has a partition for each range and hash partition, and a scan counts them all. */
export const maxRangesToHash = 128;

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

/** Starts the prepared changes that are still wanted. Returns undefined if there are none, or a change is in progress. */
export function dequeue(
  record: TopologyRecord,
  prepared: readonly PreparedChange[],
): TopologyRecord | undefined {
  const due = prepared.filter(
    ({ id, ranges }) => record.queued?.[id] === (ranges.length > 0 ? 'RANGE' : 'CONSISTENT_HASH'),
  );
  if (record.change || due.length === 0) return undefined;
  const rest = Object.entries(record.queued ?? {}).filter(([id]) =>
    due.every((one) => one.id !== id),
  );
  const edits = due.flatMap(({ keyspace, ranges }) =>
    keyspace && rangesIn(record, keyspace).length > 0 !== ranges.length > 0
      ? [[keyspace, ranges] as const]
      : [],
  );
  return {
    ...(edits.length > 0 ? withAllRanges(record, edits) : record),
    queued: rest.length > 0 ? Object.fromEntries(rest) : undefined,
  };
}
