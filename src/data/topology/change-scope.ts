import { isDeepStrictEqual } from 'node:util';
import type { RepairKeyspace } from '../../replication/repair/anti-entropy/repair-keyspace.ts';
import type { KeyRange } from '../../replication/placement/key-range.ts';
import { partitionByKeys } from '../../replication/placement/key-range.ts';
import { compareKeys } from '../../replication/placement/key-order.ts';
import type { Member } from '../../replication/placement/membership.ts';
import type { TopologyRecord } from './record.ts';

/**
 * Returns the keyspaces that the current change affects. A keyspace in which only some ranges move is narrowed to those
 * keys.
 */
export function affectedKeyspaces(
  keyspaces: readonly RepairKeyspace[],
  record: TopologyRecord | undefined,
): readonly RepairKeyspace[] {
  const change = record?.change;
  if (!change) return keyspaces;
  if (JSON.stringify(record.members) !== JSON.stringify(change.members))
    return onlyAddsRegions(record.members, change.members)
      ? keyspaces.filter(({ tenant }) => tenant === '$system')
      : keyspaces;
  return keyspaces.flatMap((keyspace) => {
    const id = `${keyspace.tenant}/${keyspace.storageName}`;
    if (!isDeepStrictEqual(record.copies?.[id], change.copies?.[id])) return [keyspace];
    const [old, next] = [record.ranges?.[id], change.ranges?.[id]];
    if (old && next && (old.length === 0) !== (next.length === 0)) return [keyspace];
    const within = old && next && movedKeyRange(old, next);
    return within ? [{ ...keyspace, within }] : [];
  });
}

function onlyAddsRegions(before: readonly Member[], after: readonly Member[]): boolean {
  return isDeepStrictEqual(
    before,
    after.map(({ region: _region, ...member }) => member),
  );
}

/** Removes abandoned members from the keyspace's primaries, so that nothing queries or waits for them. */
export function withoutLost(keyspace: RepairKeyspace, lost: readonly string[]): RepairKeyspace {
  const primariesOf = (partition: number) =>
    keyspace.primariesOf(partition).filter(({ id }) => !lost.includes(id));
  return { ...keyspace, primariesOf };
}

/** Returns the smallest key range that covers all keys whose ring point changes, or undefined if none does. */
export function movedKeyRange(
  old: readonly KeyRange[],
  next: readonly KeyRange[],
): { readonly from?: string; readonly to?: string } | undefined {
  const startKeys = [...new Set([...old, ...next].map(({ from }) => from))].sort(compareKeys);
  const pointsIn = (ranges: readonly KeyRange[]): readonly (number | undefined)[] => {
    const { partitionOf } = partitionByKeys(ranges.slice(1).map(({ from }) => from));
    return startKeys.map((key) => ranges[partitionOf(key)]?.point);
  };
  const [before, after] = [pointsIn(old), pointsIn(next)];
  const moved = startKeys.map((_, index) => before[index] !== after[index]);
  if (!moved.includes(true)) return undefined;
  const [from, to] = [startKeys[moved.indexOf(true)], startKeys[moved.lastIndexOf(true) + 1]];
  return { ...(from ? { from } : {}), ...(to === undefined ? {} : { to }) };
}
