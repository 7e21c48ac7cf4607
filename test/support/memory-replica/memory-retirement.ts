import { digestOf } from '../../../src/replication/causality/cell-codec.ts';
import { deletedAtMs } from '../../../src/replication/causality/deleted-at.ts';
import { hasPendingResolution } from '../../../src/replication/causality/outcomes.ts';
import { refName } from '../../../src/replication/replica/cell-ref.ts';
import {
  compareDeadCells,
  type DeadCell,
  type DeadCellRequest,
} from '../../../src/replication/replica/retirement.ts';
import { toLogged, type MemoryChange, type MemoryRow } from './memory-rows.ts';

/** Implements `Retirement.listDeadCells`. */
export function findDeadCells(
  rows: Iterable<MemoryRow>,
  { byMs, after, limit }: DeadCellRequest,
): readonly DeadCell[] {
  return [...rows]
    .filter(({ isRetired, cell }) => !isRetired && !hasPendingResolution(cell))
    .filter(({ cell }) => (deletedAtMs(cell) ?? Infinity) <= byMs)
    .map(toDeadCell)
    .filter((dead) => !after || compareDeadCells(dead, after) > 0)
    .sort(compareDeadCells)
    .slice(0, limit);
}

/** Implements `Retirement.retire`. */
export function retireRow(
  { ref, digest, hasExpired }: DeadCell,
  { rows, changes }: { rows: Map<string, MemoryRow>; changes: MemoryChange[] },
): boolean {
  const row = rows.get(refName(ref));
  if (!row || row.isRetired || digestOf(row.cell) !== digest || deletedAtMs(row.cell) === undefined)
    return false;
  rows.set(refName(ref), { ...row, isRetired: true, terms: undefined });
  if (hasExpired && !row.isRelisted) changes.push({ ref, cell: toLogged(row.cell), expired: true });
  return true;
}

function toDeadCell({ ref, cell }: MemoryRow): DeadCell {
  const hasExpired = cell.siblings.some(({ expiresAtMs }) => expiresAtMs !== undefined);
  // Drop the epoch, which Postgres does not store per row.
  const { tenant, storageName, key } = ref;
  return {
    ref: { tenant, storageName, key },
    digest: digestOf(cell),
    deadSinceMs: deletedAtMs(cell) ?? Infinity,
    hasExpired,
  };
}
