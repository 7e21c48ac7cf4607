import { compareKeys } from '../../../src/replication/placement/key-order.ts';
import { refName, type CellRef } from '../../../src/replication/replica/cell-ref.ts';
import type {
  EmptyRowPage,
  EmptyRowRequest,
  EmptyRowVerdict,
} from '../../../src/replication/replica/empty-row-store.ts';
import type { MemoryRow } from './memory-rows.ts';

/** Returns how long the row has been empty, or -Infinity if it has a cell. */
export function emptyForMs({ cell, emptySinceMs = 0 }: MemoryRow, nowMs: number): number {
  return cell.context.size > 0 ? -Infinity : nowMs - emptySinceMs;
}

/** Implements `EmptyRowStore.listEmptyRows`. */
export function findEmptyRows(
  rows: Iterable<MemoryRow>,
  { tenant, storageName, minAgeMs, after = '', limit }: EmptyRowRequest,
  nowMs: number,
): EmptyRowPage {
  const page = [...rows]
    .filter(({ ref }) => ref.tenant === tenant && ref.storageName === storageName)
    .filter(({ ref, cell }) => cell.context.size === 0 && compareKeys(ref.key, after) > 0)
    .sort((a, b) => compareKeys(a.ref.key, b.ref.key))
    .slice(0, limit);
  return {
    rows: page
      .filter((row) => emptyForMs(row, nowMs) >= minAgeMs)
      .map(({ ref, promised }) => ({ key: ref.key, promised })),
    next: page[limit - 1]?.ref.key,
  };
}

/** Implements `EmptyRowStore.reapEmptyRow`. */
export function reapEmptyRow(
  rows: Map<string, MemoryRow>,
  ref: CellRef,
  { promised, minAgeMs, isNeeded }: EmptyRowVerdict,
  { nowMs, isBelowFloor }: { nowMs: number; isBelowFloor: boolean },
): boolean {
  const row = rows.get(refName(ref));
  if (row?.promised !== promised || emptyForMs(row, nowMs) < minAgeMs) return false;
  if (isNeeded) rows.set(refName(ref), { ...row, emptySinceMs: nowMs });
  return !isNeeded && isBelowFloor && rows.delete(refName(ref));
}
