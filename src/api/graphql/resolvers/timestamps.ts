import { visibleVersions, type Cell } from '../../../replication/causality/cell.ts';

export function formatTime(timeMs: number): string {
  return new Date(timeMs).toISOString();
}

export function formatOptionalTime(timeMs: number | undefined): string | null {
  return timeMs === undefined ? null : formatTime(timeMs);
}

/** Returns the time of a cell's latest write or deletion, or null if it has none. */
export function updatedAtOf(cell: Cell): string | null {
  const latestUs = Math.max(...visibleVersions(cell).map(({ writtenAtUs }) => writtenAtUs));
  return Number.isFinite(latestUs) ? formatTime(latestUs / 1000) : null;
}
