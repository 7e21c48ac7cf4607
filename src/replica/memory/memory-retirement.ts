import { digestOf } from '../../causality/cell-codec.ts';
import { goneAt } from '../../causality/gone.ts';
import { isBeingSettled } from '../../causality/outcomes.ts';
import { refName } from '../cell-ref.ts';
import { compareEnded, type EndedCell, type EndedRequest } from '../retirement.ts';
import type { MemoryChange, MemoryRow } from './memory-rows.ts';

/** What `endedCells` means. */
export function memoryEnded(
  rows: Iterable<MemoryRow>,
  { byMs, after, limit }: EndedRequest,
): readonly EndedCell[] {
  return [...rows]
    .filter(({ isRetired, cell }) => !isRetired && !isBeingSettled(cell))
    .filter(({ cell }) => (goneAt(cell) ?? Infinity) <= byMs)
    .map(endedOf)
    .filter((ended) => !after || compareEnded(ended, after) > 0)
    .sort(compareEnded)
    .slice(0, limit);
}

/** What `retire` means. */
export function retire(
  { ref, digest, hasExpired }: EndedCell,
  { rows, changes }: { rows: Map<string, MemoryRow>; changes: MemoryChange[] },
): boolean {
  const row = rows.get(refName(ref));
  if (!row || row.isRetired || digestOf(row.cell) !== digest || goneAt(row.cell) === undefined)
    return false;
  rows.set(refName(ref), { ...row, isRetired: true });
  if (hasExpired) changes.push({ ref, cell: row.cell, expired: true });
  return true;
}

function endedOf({ ref, cell }: MemoryRow): EndedCell {
  const hasExpired = cell.siblings.some(({ expiresAtMs }) => expiresAtMs !== undefined);
  // Postgres does not know by which epoch a row was written.
  const { tenant, storageName, key } = ref;
  return {
    ref: { tenant, storageName, key },
    digest: digestOf(cell),
    goneAtMs: goneAt(cell) ?? Infinity,
    hasExpired,
  };
}
