/** Applies pages to the loaded part of a list, and derives the page that the list shows. */
import type { Position } from './index-order.ts';
import { edgeAfter, type ListState } from './list-state.ts';
import type { RecordState } from './record-state.ts';
import type { Page, Row } from './list-spec.ts';
import type { SyncData } from './sync-data.ts';

/**
 * Applies a first page that the application has requested. A live list keeps its later pages, because its feed keeps
 * them current. Any other list starts over, as Apollo's lists do after a refetch.
 */
export function applyFirstPage<Value>(
  data: SyncData<Value>,
  list: ListState<Value>,
  page: Page,
  keepsLaterPages: boolean,
): void {
  const edge = edgeAfter(page);
  const isLatest = page.startedAt > (list.head?.startedAt ?? -1);
  if (isLatest) list.setHead(page);
  if (!list.edge || (isLatest && (!keepsLaterPages || list.isCoveredBy(edge)))) {
    list.edge = edge;
    list.readAt = page.startedAt;
    if (!keepsLaterPages) [list.size, list.isPaged] = [list.spec.pageSize, false];
  }
  distrust(data, list);
  finish(data, list, page, (position) => list.contains(position, edge));
}

/** Appends a page that the application has requested. It continues from the last row shown, or from an earlier one. */
export function applyMore<Value>(data: SyncData<Value>, list: ListState<Value>, page: Page): void {
  const last = data.overflows(list) && data.rows(list).at(-1);
  // The application has not seen the rows beyond the window, so they must not be added to the page that it asked for.
  if (last) list.endAt(last);
  list.isPaged = true;
  applyNextPage(data, list, page, list.isCoveredBy(edgeAfter(page, list.edge)));
  list.size = Math.max(list.size, data.confirmedRows(list).length);
  distrust(data, list);
}

/** The application's read may be stale. Revisions correct that in other lists, but not in what only a gateway computes. */
function distrust<Value>(data: SyncData<Value>, list: ListState<Value>): void {
  if (list.spec.dependsOn && !list.spec.isSummary) list.staleAt = data.tick();
}

/** Appends a page. Unless it `advances` the edge, it lies within the loaded part. */
export function applyNextPage<Value>(
  data: SyncData<Value>,
  list: ListState<Value>,
  page: Page,
  advances = true,
): void {
  const previous = list.edge;
  if (!previous) return;
  const edge = edgeAfter(page, previous);
  if (advances) {
    list.edge = edge;
    list.readAt = Math.min(list.readAt, page.startedAt);
    if (list.hasEvictions) list.neededAt = data.tick();
    list.hasEvictions = false;
  }
  finish(data, list, page, (at) => list.contains(at, edge) && !list.contains(at, previous));
}

/** Replaces a list's loaded part with consecutive pages from its start, which cover at least the rows that it shows. */
export function applyReread<Value>(
  data: SyncData<Value>,
  list: ListState<Value>,
  page: Page,
): void {
  const { edge: previous, minRows } = list;
  const { rows } = page;
  // A later read has overtaken this one.
  if (previous && page.startedAt < list.readAt) return;
  list.setHead(page);
  // Rereading must not load more and more of a long list.
  const keepsRows = previous && !list.isWindow;
  const keptRows = keepsRows ? rows.filter(({ position }) => list.contains(position)).length : 0;
  const last = rows[Math.max(keptRows, minRows) - 1];
  if (last?.cursor === undefined || last === rows.at(-1)) list.edge = edgeAfter(page);
  else list.edge = { position: last.position, cursor: last.cursor, hasMore: true };
  const next = rows.find(({ position }) => !list.contains(position));
  list.next = next && { edge: list.edge, id: next.id, readAt: page.startedAt };
  list.readAt = page.startedAt;
  list.members.clear();
  finish(data, list, page, (position) => list.contains(position));
}

/** Empties a list that the user may no longer read. Its records may be hidden too, so they are reread. */
export function applyDenial<Value>(
  data: SyncData<Value>,
  list: ListState<Value>,
  at: number,
): void {
  for (const { id } of data.confirmedRows(list)) data.doubt(data.record(list.collection, id));
  list.deniedAt = list.readAt = at;
  if (list.edge) list.edge = { position: undefined, cursor: undefined, hasMore: false };
  data.listChanged(list);
}

/** Returns the known records that a page should have returned, but did not. */
export function missingFrom<Value>(
  data: SyncData<Value>,
  list: ListState<Value>,
  page: Page,
  isInPage: (position: Position) => boolean,
): RecordState<Value>[] {
  const returned = new Set(page.rows.map(({ id }) => id));
  return data.candidatesOf(list).filter(({ id, value, confirmedAt }) => {
    const position = list.positionOf(value);
    if (!position || position.isTentative) return false;
    return !returned.has(id) && confirmedAt < page.startedAt && isInPage(position);
  });
}

/** Notes a page's cursors, and hides the records that it lacks until they are reread. */
function finish<Value>(
  data: SyncData<Value>,
  list: ListState<Value>,
  page: Page,
  isInPage: (position: Position) => boolean,
): void {
  list.noteCursors(page);
  list.touchedAtMs = Date.now();
  list.reads++;
  for (const id of list.members) {
    const position = list.positionOf(data.peek(list.collection, id)?.value);
    if (!position || isInPage(position)) list.members.delete(id);
  }
  if (list.spec.selection.readsRelations) for (const { id } of page.rows) list.members.add(id);
  for (const record of missingFrom(data, list, page, isInPage)) {
    const isFollowed = record.confirmedAt > list.liveAt;
    // The page may reflect a write of this client whose response has not arrived, or lag behind the feed.
    if (data.hasEdits(record)) data.doubt(record);
    else if (isFollowed || record.changedAt > page.startedAt)
      data.doubt(record, data.tick(), record.settledAtMs);
    else list.depart(record.id, data.tick());
  }
  for (const other of data.listsOf(list.spec.selection.key)) data.listChanged(other);
}

/** Returns the rows that a list shows, with the paging details that a gateway would return for them. */
export function shownPage<Value>(
  data: SyncData<Value>,
  list: ListState<Value>,
): Omit<Page, 'kind' | 'startedAt'> {
  const { edge, head } = list;
  let known: string | undefined;
  // A row that arrived in an event has no cursor until it is reread. Continuing from the previous one skips nothing.
  const rows = data.rows(list).map((row): Row => {
    known = list.cursorOf(row) ?? known;
    return { ...row, cursor: known ?? head?.firstCursor };
  });
  const overflows = data.overflows(list);
  const endsAtEdge = !overflows && edge?.hasMore === true;
  // Under access rules, the edge's cursor may lie past hidden records.
  const lastCursor = endsAtEdge ? (edge.cursor ?? known) : rows[0] && (known ?? edge?.cursor);
  return {
    rows,
    hasMore: overflows || endsAtEdge,
    hasEarlier: head?.hasEarlier ?? false,
    firstCursor: rows[0]?.cursor ?? (endsAtEdge ? head?.firstCursor : undefined),
    lastCursor,
  };
}
