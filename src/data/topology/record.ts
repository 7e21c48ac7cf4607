import {
  createTopology,
  moveStages,
  type Copies,
  type Member,
  type MoveStage,
  type Ranges,
  type Topology,
} from '../../replication/placement/membership.ts';
import type { PartitionerName } from '../../replication/placement/partitioner.ts';
import type { MoveLog } from '../../replication/placement/move-log.ts';
import type { LeaderRecord } from './leaders/election.ts';

/** A topology change in progress. `members`, `copies` and `ranges` describe the target layout. */
export interface TopologyChange {
  readonly plan: string;
  readonly members: readonly Member[];
  readonly copies?: Copies | undefined;
  readonly ranges?: Ranges | undefined;
  readonly stage: MoveStage;
  /** While paused, no data is copied or deleted. Requests are still served. */
  readonly isPaused: boolean;
  /** True if the change is being rolled back. */
  readonly isCancelled: boolean;
  /** Permanently lost members. The change does not wait for them, and abandons data that only they hold. */
  readonly lost: readonly string[];
}

/**
 * The cluster-wide record of the members and any change in progress. It is updated by consensus among all members
 * (`TopologyManager`).
 *
 * Every placement change creates a new epoch. A gateway may lag by one epoch, because quorums of adjacent epochs
 * intersect. The mover prevents a larger lag by fencing older epochs on the replicas (`TopologyFence`).
 */
export interface TopologyRecord {
  readonly epoch: number;
  readonly partitions: number;
  readonly members: readonly Member[];
  readonly copies?: Copies | undefined;
  readonly ranges?: Ranges | undefined;
  readonly change?: TopologyChange | undefined;
  /** `TopologyManager.change` maintains it. An older gateway's update drops it, and it then starts over. */
  readonly moved?: MoveLog | undefined;
  /** Absent until the first election. Other updates preserve it. */
  readonly leaders?: LeaderRecord | undefined;
  /** The partitioners that keyspaces move to in the next change, by keyspace ID. Other updates preserve it. */
  readonly queued?: Readonly<Record<string, MovablePartitioner>> | undefined;
}

/** The partitioners between which a keyspace can move. */
export type MovablePartitioner = Exclude<PartitionerName, 'MODULO_HASH'>;

/** See `Ranges`. */
export function partitionerOfRanges(ranges: Ranges[string]): MovablePartitioner {
  return ranges.length === 0 ? 'CONSISTENT_HASH' : 'RANGE';
}

export function topologyOf({ change, ...layout }: TopologyRecord): Topology {
  const lost = change?.lost.length ? { lost: change.lost } : {};
  const move = change && { ...layoutOf(change), stage: change.stage, ...lost };
  return createTopology({ ...layout, move });
}

/**
 * Starts a change in the FILL stage, in which requests still use the old replicas. `to`, `copies` and `ranges` default
 * to the current layout.
 */
export function startChange(
  record: TopologyRecord,
  options: {
    plan: string;
    to?: readonly Member[];
    copies?: Copies | undefined;
    ranges?: Ranges;
    lost: readonly string[];
  },
): TopologyRecord {
  const { epoch, partitions, queued } = record;
  const { plan, to = record.members, lost } = options;
  const { copies = record.copies, ranges = record.ranges } = options;
  const flags = { isPaused: false, isCancelled: false, lost };
  const layout = layoutOf({ members: to, copies, ranges });
  const change = { plan, ...layout, stage: 'FILL', ...flags } as const;
  return { epoch: epoch + 1, partitions, ...layoutOf(record), change, ...(queued && { queued }) };
}

/** Replaces the ranges in a new epoch. The caller must ensure that no key changes replicas. */
export function replaceRanges(record: TopologyRecord, ranges: Ranges): TopologyRecord {
  return { ...record, epoch: record.epoch + 1, ranges };
}

/** Extracts the fields that determine placement. */
function layoutOf({
  members,
  copies,
  ranges,
}: Pick<TopologyRecord, 'members' | 'copies' | 'ranges'>) {
  return { members, ...(copies ? { copies } : {}), ...(ranges ? { ranges } : {}) };
}

/** Advances to the next stage, or completes the change. Returns undefined if none is in progress. */
export function advanceChange(record: TopologyRecord): TopologyRecord | undefined {
  const { epoch, partitions, change } = record;
  if (!change) return undefined;
  const next = { epoch: epoch + 1, partitions };
  const stage = moveStages[moveStages.indexOf(change.stage) + 1];
  if (!stage) return { ...next, ...layoutOf(change) };
  return { ...next, ...layoutOf(record), change: { ...change, stage } };
}

/**
 * Reverses a change. The old replicas hold all data until the NEW stage; from then on, this returns undefined and only
 * a new change can move the data back.
 */
export function cancelChange(record: TopologyRecord): TopologyRecord | undefined {
  const { epoch, partitions, change } = record;
  if (!change || change.stage === 'NEW') return undefined;
  const { plan, lost } = change;
  const flags = { isCancelled: true, isPaused: false, lost };
  const reversed = { plan, ...layoutOf(record), stage: 'NEW', ...flags } as const;
  return { epoch: epoch + 1, partitions, ...layoutOf(change), change: reversed };
}

/** The mark is in the plan's id, which gateways of every release preserve and show. */
const automaticPrefix = 'auto-';

export function isAutomatic({ plan }: Pick<TopologyChange, 'plan'>): boolean {
  return plan.startsWith(automaticPrefix);
}

/** Marks the change in progress, if any, as one that no operator started. */
export function markAutomatic(record: TopologyRecord): TopologyRecord {
  const { change } = record;
  return change
    ? { ...record, change: { ...change, plan: automaticPrefix + change.plan } }
    : record;
}

/**
 * Drops an automatic change, and keeps the side of it that has every acknowledged write. The result may only be used to
 * start a change of members, whose NEW stage hands over the rows that are left on the other side. Unfinished changes of
 * partitioner return to the queue.
 */
export function withoutAutomaticChange(record: TopologyRecord): TopologyRecord {
  const { change, ...rest } = record;
  if (!change || !isAutomatic(change)) return record;
  if (change.stage === 'NEW') return { ...rest, ranges: change.ranges };
  const undone = Object.entries(change.ranges ?? {}).flatMap(([id, next]) => {
    const to = partitionerOfRanges(next);
    return to === partitionerOfRanges(record.ranges?.[id] ?? next) ? [] : [[id, to] as const];
  });
  if (undone.length === 0) return rest;
  return { ...rest, queued: { ...Object.fromEntries(undone), ...record.queued } };
}

/** Returns undefined if no change is in progress or it is already in that state. */
export function setPaused(record: TopologyRecord, isPaused: boolean): TopologyRecord | undefined {
  const { change } = record;
  if (!change || change.isPaused === isPaused) return undefined;
  return { ...record, change: { ...change, isPaused } };
}
