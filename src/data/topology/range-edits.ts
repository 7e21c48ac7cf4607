import type { Keyspace } from '../metadata/keyspaces/keyspace.ts';
import { badInput } from '../../base/errors.ts';
import { compareKeys } from '../../replication/placement/key-order.ts';
import type { KeyRange } from '../../replication/placement/key-range.ts';
import type { Topology } from '../../replication/placement/membership.ts';
import { createPlacement, rangesOf } from '../../replication/placement/preference-list.ts';
import { tokenOf, type Token } from '../../replication/placement/token.ts';
import { shortHash } from './plan.ts';
import { startChange, replaceRanges, topologyOf, type TopologyRecord } from './record.ts';

/** Maximum ranges per keyspace. */
export const maxRanges = 1_000;
/** Limits the size of the topology record, which every gateway reads twice a second. */
export const maxRangeListBytes = 1_048_576;

export type RangedKeyspace = Pick<
  Keyspace,
  | 'tenant'
  | 'storageName'
  | 'name'
  | 'partitioner'
  | 'splitKeys'
  | 'hasHome'
  | 'replicationFactor'
  | 'regions'
>;

/** Returns the id under which the topology record stores a keyspace. */
export function keyspaceId({
  tenant,
  storageName,
}: Pick<RangedKeyspace, 'tenant' | 'storageName'>): string {
  return `${tenant}/${storageName}`;
}

/**
 * Returns a keyspace's ranges from the topology, or its initial ranges if they were never changed. A hashed keyspace
 * has none.
 */
export function rangesIn(
  topology: Pick<Topology, 'ranges'>,
  keyspace: RangedKeyspace,
): readonly KeyRange[] {
  return rangesOf(topology, { ...keyspace, id: keyspaceId(keyspace) });
}

/** Splits a range at a key. Both halves stay on the same replicas. */
export function splitAt(
  ranges: readonly KeyRange[],
  at: string,
  isAutomatic?: true,
): readonly KeyRange[] {
  if (ranges.some(({ from }) => from === at))
    throw badInput(`A range already starts at ${quote(at)}.`, 'at', { value: at });
  if (ranges.length >= maxRanges)
    throw badInput(
      `The keyspace has too many ranges to split another (limit ${maxRanges}). Merge some first.`,
      'at',
      { limit: maxRanges },
    );
  const next = ranges.findIndex(({ from }) => compareKeys(from, at) > 0);
  const index = next < 0 ? ranges.length : next;
  const { point = 0, placedBy } = ranges[index - 1] ?? {};
  const half = {
    from: at,
    point,
    ...(isAutomatic && { isAutomatic }),
    ...(placedBy && { placedBy }),
  };
  return ranges.toSpliced(index, 0, half);
}

/** Merges the range that starts at `at` into the previous range, whose ring point it takes. */
export function mergeAt(ranges: readonly KeyRange[], at: string): readonly KeyRange[] {
  if (at === '')
    throw badInput(
      'The first range has no previous range to merge with. Specify the start key of the second of the two ranges.',
      'at',
    );
  return ranges.toSpliced(indexOfRange(ranges, at, 'at'), 1);
}

export function moveTo(
  ranges: readonly KeyRange[],
  from: string,
  point: Token,
  placedBy: KeyRange['placedBy'] = 'operator',
): readonly KeyRange[] {
  const index = indexOfRange(ranges, from, 'from');
  const range = ranges[index];
  if (range?.point === point && range.placedBy === placedBy) return ranges;
  return ranges.with(index, { ...range, from, point, placedBy });
}

/** Returns a test for the ranges that an operator has placed, which never move automatically. */
export function pinsOf(
  { hasHome, partitioner, splitKeys, tenant }: RangedKeyspace,
  ranges: readonly KeyRange[],
): (range: KeyRange) => boolean {
  // Earlier releases left no mark, but only an operator could give a manual range another point than an initial one.
  const unmarked = hasHome || partitioner !== 'RANGE' ? [] : ranges;
  const moved = new Set(
    unmarked.flatMap(({ point, isAutomatic, placedBy }) =>
      (isAutomatic ?? placedBy) ? [] : point,
    ),
  );
  if (moved.size > 0) for (const name of ['', tenant, ...splitKeys]) moved.delete(tokenOf(name));
  return ({ point, placedBy }) => (placedBy ? placedBy === 'operator' : moved.has(point));
}

/** Returns the index of the range that starts at `key`. Throws BAD_USER_INPUT if there is none. */
export function indexOfRange(ranges: readonly KeyRange[], key: string, field: string): number {
  const rangeIndex = ranges.findIndex(({ from }) => from === key);
  if (rangeIndex >= 0) return rangeIndex;
  const containing = ranges.findLast(({ from }) => compareKeys(from, key) <= 0);
  throw badInput(
    `No range starts at ${quote(key)}. That key is in the range that starts at ${quote(containing?.from ?? '')}.`,
    field,
    { value: key.slice(0, maxQuotedChars) },
  );
}

/**
 * Returns the record with a keyspace's ranges replaced. If any key changes replicas, this starts a topology change;
 * otherwise it takes effect immediately. The record must have no change in progress.
 */
export function withRanges(
  record: TopologyRecord,
  keyspace: RangedKeyspace,
  next: readonly KeyRange[],
): TopologyRecord {
  return next === rangesIn(record, keyspace) ? record : withAllRanges(record, [[keyspace, next]]);
}

/** Like `withRanges`, for several keyspaces in one change. */
export function withAllRanges(
  record: TopologyRecord,
  edits: readonly (readonly [RangedKeyspace, readonly KeyRange[]])[],
): TopologyRecord {
  const [before, ranges] = [{ ...record.ranges }, { ...record.ranges }];
  for (const [keyspace, next] of edits) {
    before[keyspaceId(keyspace)] = rangesIn(record, keyspace);
    ranges[keyspaceId(keyspace)] = next;
  }
  if (JSON.stringify(ranges).length > maxRangeListBytes)
    throw badInput(
      `The list of all ranges in the cluster would be too large (limit ${maxRangeListBytes} bytes). Split at shorter keys or merge ranges.`,
      'at',
    );
  const plan = shortHash([
    record.epoch,
    ...edits.flatMap(([keyspace, next]) => [keyspaceId(keyspace), next]),
  ]);
  const moving = startChange({ ...record, ranges: before }, { plan, ranges, lost: [] });
  const topology = topologyOf(moving);
  const isMove = edits.some(([keyspace]) => movesKeys(topology, keyspace));
  return isMove ? moving : replaceRanges(record, ranges);
}

/** Returns true if any key gains a replica. */
function movesKeys(topology: Topology, keyspace: RangedKeyspace): boolean {
  const placement = createPlacement(topology, { ...keyspace, id: keyspaceId(keyspace) });
  return Array.from({ length: placement.partitions }, (_, partition) =>
    placement.preferenceList(partition),
  ).some(
    (list) => list.filter(({ role }) => role === 'primary').length > placement.replicationFactor,
  );
}

const maxQuotedChars = 64;

/** Escapes and truncates a user-supplied key for an error message. */
export function quote(key: string): string {
  return JSON.stringify(key.length > maxQuotedChars ? `${key.slice(0, maxQuotedChars)}…` : key);
}
