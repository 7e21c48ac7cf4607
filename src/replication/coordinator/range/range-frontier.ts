import type { Cell } from '../../causality/cell.ts';
import type { ScanPage } from '../../replica/replica.ts';
import type { GroupQuorum } from '../region-quorum.ts';
import { END, type PageOrder, type ScanMark } from './range-order.ts';
import type { RangeSource } from './range-source.ts';

/**
 * Returns the furthest position that a quorum of every group has scanned, or undefined if some group has too few
 * responses.
 */
export function frontierOf(
  sources: readonly RangeSource[],
  conditions: readonly GroupQuorum[],
  order: PageOrder,
): ScanMark | undefined {
  let frontier: ScanMark = END;
  for (const { replicas: group, need } of conditions) {
    const reached = sources
      .filter(({ id, state, exhausted }) => group.includes(id) && (state !== 'FAILED' || exhausted))
      .map(({ exhausted, reached }) => (exhausted ? END : reached))
      .filter((position) => position !== undefined)
      .sort((a, b) => order.compareMarks(b, a));
    const position = reached[need - 1];
    if (position === undefined) return undefined;
    if (order.compareMarks(position, frontier) < 0) frontier = position;
  }
  return frontier;
}

/**
 * Returns the page if all responding replicas sent the same one and none of it has been consumed. It can then be
 * accepted without a per-key merge, unless one of its cells `needsMore` work. Valid only if all keys have the same
 * primaries.
 */
export function agreedPage(
  sources: readonly RangeSource[],
  needsMore: (cell: Cell) => boolean,
): Page | undefined {
  const [first, ...others] = sources.filter(({ hasResponded }) => hasResponded);
  const page = first?.unreadPage;
  if (!page || page.some(({ stored }) => needsMore(stored.cell))) return undefined;
  return others.every(({ unreadPage }) => unreadPage && isSamePage(page, unreadPage))
    ? page
    : undefined;
}

type Page = ScanPage['cells'];

export function isSamePage(a: Page, b: Page): boolean {
  if (a === b) return true;
  if (a.length !== b.length) return false;
  return a.every(({ key, stored }, index) => {
    const other = b[index];
    return other?.key === key && other.stored.digest === stored.digest;
  });
}
