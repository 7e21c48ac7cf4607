import { intentOf, latestUs, unreplacedVersions, type Cell } from './cell.ts';

/**
 * Returns the time from which the cell holds only tombstones, in ms since 1970. Returns undefined if the cell is absent
 * or has a version that never expires, and while it holds an intent.
 *
 * The result is never before the latest timestamp in the context, so any dot minted after the cell is purged has a
 * higher counter. It depends only on the cell, so all replicas agree on it.
 */
export function deletedAtMs(cell: Cell): number | undefined {
  const { context } = cell;
  if (context.size === 0 || intentOf(cell)) return undefined;
  let atMs = 0;
  for (const { value, expiresAtMs, writtenAtUs } of unreplacedVersions(cell)) {
    if (value === null) atMs = Math.max(atMs, writtenAtUs / 1_000);
    else if (expiresAtMs === undefined) return undefined;
    else atMs = Math.max(atMs, expiresAtMs);
  }
  return Math.ceil(Math.max(atMs, latestUs(context) / 1_000));
}
