/** Applies pages to the loaded part of a list. */
import { edgeAfter, type ListState, type Page } from './list-state.ts';
import type { ModelData } from './sync-data.ts';

/**
 * Applies a list's first page. A live list keeps its later pages, because its feed keeps them current. Any other list
 * starts over, as Apollo's lists do after a refetch.
 */
export function applyFirstPage(
  data: ModelData,
  list: ListState,
  page: Page,
  keepsLaterPages: boolean,
): void {
  const edge = edgeAfter(page);
  const isLatest = page.startedAt > (list.head?.startedAt ?? 0);
  if (isLatest) list.setHead(page);
  if (!list.edge || (isLatest && (!keepsLaterPages || list.isCoveredBy(edge)))) {
    list.edge = edge;
    list.readAt = page.startedAt;
    if (!keepsLaterPages) list.minRows = list.spec.pageSize;
  }
  data.noteMissing(list, page, ({ position }) => list.contains(position, edge));
}

/** Appends a page that continues from the list's edge, or from an earlier one. */
export function applyNextPage(data: ModelData, list: ListState, page: Page): void {
  const previous = list.edge;
  if (!previous) return;
  const edge = edgeAfter(page, previous);
  if (list.isCoveredBy(edge)) {
    list.edge = edge;
    list.readAt = list.hasEvictions ? 0 : Math.min(list.readAt, page.startedAt);
    list.hasEvictions = false;
  }
  data.noteMissing(
    list,
    page,
    ({ position }) => list.contains(position, edge) && !list.contains(position, previous),
  );
}

/** Replaces a list's loaded part with consecutive pages from its start, which cover at least that part. */
export function applyReread(data: ModelData, list: ListState, page: Page): void {
  const { edge: previous, minRows } = list;
  const { rows } = page;
  list.setHead(page);
  // Rereading must not load more and more of a long list.
  const keptRows = previous ? rows.filter(({ position }) => list.contains(position)).length : 0;
  const last = rows[Math.max(keptRows, minRows) - 1];
  if (!last || last === rows.at(-1))
    list.edge = edgeAfter(page, page.hasMore ? previous : undefined);
  else list.edge = { position: last.position, cursor: last.cursor, hasMore: true };
  list.readAt = page.startedAt;
  data.noteMissing(list, page, ({ position }) => list.contains(position));
}

/** Empties a list that the user may no longer read. Its records may be hidden too, so they are reread. */
export function applyDenial(data: ModelData, list: ListState, startedAt: number): void {
  const { model } = list.spec.selection;
  for (const { id } of data.rows(list)) data.doubt(data.record(model, id));
  list.deniedAt = list.readAt = startedAt;
  if (list.edge) list.edge = { position: undefined, cursor: undefined, hasMore: false };
  data.listChanged(list);
}
