import { refName, type CellRef } from '../../replica/cell-ref.ts';
import type { Replica } from '../../replica/replica.ts';
import { compareDeadCells, type DeadCell } from '../../replica/retirement.ts';
import { majority } from '../../placement/quorum.ts';
import { majorityOf, type RepairKeyspace } from '../anti-entropy/repair-keyspace.ts';

export type RetirementReplica = Pick<
  Replica,
  'id' | 'listDeadCells' | 'retire' | 'readDigests' | 'readMany'
> & {
  readonly votes: boolean;
};

/** A key that is dead on at least one replica, with each replica's report. */
export interface DeadKey {
  readonly ref: CellRef;
  readonly reports: Map<RetirementReplica, DeadCell>;
}

export interface RetirableCell {
  readonly replica: RetirementReplica;
  readonly dead: DeadCell;
}

/** One replica's page of dead cells, in `compareDeadCells` order. */
export interface DeadCellPage {
  readonly replica: RetirementReplica;
  readonly cells: readonly DeadCell[];
  /** True if more cells may follow. */
  readonly isFull: boolean;
}

/**
 * Groups the pages by key, up to the last position that all of them cover. Beyond it, keys would have to be looked up
 * one by one. `upTo` is that position, or undefined if no page is full.
 */
export function mergePages(pages: readonly DeadCellPage[]): {
  readonly keys: Iterable<DeadKey>;
  readonly upTo: DeadCell | undefined;
} {
  const ends = pages.flatMap(({ cells, isFull }) => (isFull ? cells.slice(-1) : []));
  const [upTo] = ends.toSorted(compareDeadCells);
  const keys = new Map<string, DeadKey>();
  for (const { replica, cells } of pages) {
    for (const dead of cells) {
      if (upTo && compareDeadCells(dead, upTo) > 0) break;
      const name = refName(dead.ref);
      const entry = keys.get(name) ?? { ref: dead.ref, reports: new Map() };
      keys.set(name, entry);
      entry.reports.set(replica, dead);
    }
  }
  return { keys: keys.values(), upTo };
}

/**
 * Returns the primaries on which the key can be retired: those whose cell a majority of primaries holds. `states` need
 * not be read at the same moment, because a replica's state only grows.
 *
 * A majority of the primary's own region must hold the cell too, because a local range reads no other region.
 */
export function findRetirable(
  keyspace: RepairKeyspace,
  { ref, reports }: DeadKey,
  states: ReadonlyMap<RetirementReplica, { readonly digest: bigint }>,
): readonly RetirableCell[] {
  const primaries = primaryIdsOf(keyspace, ref);
  const groups = keyspace.regionLayouts?.(keyspace.partitionOf(ref.key)).flat() ?? [];
  return [...reports].flatMap(([replica, dead]) => {
    const holders = [...states].flatMap(([{ id }, { digest }]) =>
      digest === dead.digest && primaries.includes(id) ? [id] : [],
    );
    const isHeldLocally = groups.every(
      ({ replicas }) =>
        !replicas.includes(replica.id) ||
        replicas.filter((id) => holders.includes(id)).length >= majority(replicas.length),
    );
    const isHeld = isHeldLocally && holders.length >= majorityOf(keyspace, ref.key);
    return primaries.includes(replica.id) && isHeld ? [{ replica, dead }] : [];
  });
}

export function hasReachableMajority(
  keyspace: RepairKeyspace,
  ref: CellRef,
  replicas: readonly RetirementReplica[],
): boolean {
  const primaries = primaryIdsOf(keyspace, ref);
  const voters = replicas.filter(({ id, votes }) => votes && primaries.includes(id));
  return voters.length >= majorityOf(keyspace, ref.key);
}

export function primaryIdsOf(keyspace: RepairKeyspace, { key }: CellRef): readonly string[] {
  return keyspace.primariesOf(keyspace.partitionOf(key)).map(({ id }) => id);
}

export function groupByKeyspace(keys: Iterable<DeadKey>): readonly [DeadKey, ...DeadKey[]][] {
  const groups = new Map<string, [DeadKey, ...DeadKey[]]>();
  for (const deadKey of keys) {
    const name = refName({ ...deadKey.ref, key: '' });
    const group = groups.get(name);
    if (group) group.push(deadKey);
    else groups.set(name, [deadKey]);
  }
  return [...groups.values()];
}
