/**
 * Reduces the page of a count to its keys, which take about a tenth of the memory of small records, and no work to
 * serve. See docs/internals/validated-reads.md.
 */
import { intentOf, type Cell } from '../../../replication/causality/cell.ts';
import type { KeyBounds } from '../../../replication/placement/key-bounds.ts';
import { compareKeys } from '../../../replication/placement/key-order.ts';
import { detached } from '../../../base/runtime/detached.ts';

export interface Row {
  readonly key: string;
  readonly cell: Cell;
  readonly position?: string;
}

export interface Rows {
  readonly rows: readonly Row[];
  /** The keys of further rows, whose cells were dropped. */
  readonly bareKeys?: readonly string[] | undefined;
  readonly more: boolean;
  /** The key or position after which the next page starts, if the last row does not give it. */
  readonly upTo?: string | undefined;
}

/** Returns the key or index position at which a key with this cell is listed, or undefined if it is not. */
export type PlaceOf = (key: string, cell: Cell) => string | undefined;

/** Drops every cell that a count has no use for. The page must be a forward one. `places` has the place of each row. */
export function withBareKeys<P extends Rows>(page: P, places: readonly (string | undefined)[]): P {
  const rows: Row[] = [];
  const bareKeys: string[] = [];
  for (const [at, row] of page.rows.entries()) {
    const isListed = places[at] !== undefined;
    if (isListed && isDispensable(row.cell)) bareKeys.push(detached(row.key));
    else rows.push(row);
  }
  const last = page.more ? page.rows.at(-1) : undefined;
  const upTo = page.upTo ?? last?.position ?? last?.key;
  return { ...page, rows, bareKeys, ...(upTo !== undefined && { upTo: detached(upTo) }) };
}

/** Reports whether a bare key that now has this cell is still one of the page. Its place on the page may differ. */
export function staysBare(
  { upTo }: Rows,
  { key, cell }: Row,
  { bounds, placeOf }: { readonly bounds: KeyBounds; readonly placeOf: PlaceOf },
): boolean {
  const place = isDispensable(cell) ? placeOf(key, cell) : undefined;
  if (place === undefined || compareKeys(place, bounds.from ?? '') < 0) return false;
  if (upTo !== undefined) return compareKeys(place, upTo) <= 0;
  return bounds.to === undefined || compareKeys(place, bounds.to) < 0;
}

/** An expiry ends the page's entry, a lock keeps it from being watched, and a session inherits dependencies. */
function isDispensable(cell: Cell): boolean {
  return (
    !intentOf(cell) &&
    cell.siblings.every(
      ({ expiresAtMs, dependencies, dependsOnQuorum }) =>
        (expiresAtMs ?? dependencies ?? dependsOnQuorum) === undefined,
    )
  );
}
