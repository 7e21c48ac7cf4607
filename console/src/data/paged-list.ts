import { useEffect, useRef, useState } from 'preact/hooks';
import { request, type RequestError } from '../api/client.ts';
import {
  FindDocument,
  KeyRangeDocument,
  RangeDocument,
  type ChangesSubscription,
  type ConsistencyLevel,
  type CursorsFragment,
  type KeyRangeQuery,
  type ReceiptFragment,
  type RowsFragment,
} from '../api/operations.generated.ts';
import { useChanges } from '../api/use-changes.ts';
import { useLoader } from '../api/use-query.ts';
import { buildPollMs } from '../indexes/use-indexes.ts';
import type { IndexSelection } from './conditions.ts';
import { documentOf, readModelPage, type ModelOperations } from './model-page.ts';

export type Row = RowsFragment['nodes'][number];
/** A row without its values. */
export type KeyRow = KeyRangeQuery['range']['nodes'][number];

/** The arguments of `find` if it names an index, and otherwise those of `range`. `changes` takes the same ones. */
export type Selection = IndexSelection | { readonly index?: undefined; readonly prefix?: string };

export interface Scan {
  readonly selection: Selection;
  readonly isDescending: boolean;
  /** Set if a model's typed API filters and sorts the rows. */
  readonly model?: ModelOperations;
}

/** A page in the order in which it is shown. */
export interface Page<Node> {
  readonly nodes: readonly Node[];
  /** Undefined on the last page. A short or empty page can have one. */
  readonly next: string | undefined;
  /** Only an index query has one. */
  readonly receipt?: ReceiptFragment | undefined;
}

export interface PagedList<Node> {
  readonly keyspace: string;
  readonly selection: Selection | undefined;
  /** Whether a model's typed API filters or sorts the rows. */
  readonly isTyped: boolean;
  /** The page to show. While another one loads, it is the previous page. */
  readonly page: Page<Node> | undefined;
  /** False while `page` belongs to an earlier request, or could not be refreshed. */
  readonly isCurrent: boolean;
  readonly error: RequestError | undefined;
  /** The reason for the subscription's latest gap, if it has had one. */
  readonly gap: string | undefined;
  readonly refetch: () => void;
  /** The props of `Pager`. */
  readonly paging: {
    readonly cursors: readonly string[];
    readonly next: string | undefined;
    readonly onChange: (cursors: readonly string[]) => void;
  };
}

/** Values are fetched again on every change, so pages are small. */
const rowsPerPage = 25;

/**
 * Lists rows with their values, by key, by index or by a model's query. Without a scan, it loads nothing. `onRefetch`
 * is called whenever the rows may have changed.
 */
export function useRows(
  keyspace: string,
  scan: Scan | undefined,
  consistency: ConsistencyLevel,
  onRefetch?: () => void,
): PagedList<Row> {
  const read = (current: Scan, after: string | undefined): Promise<Page<Row>> => {
    const { model, selection, isDescending } = current;
    if (model)
      return readModelPage(keyspace, model.page, { first: rowsPerPage, after, consistency });
    const position = pageArguments(isDescending, rowsPerPage, after);
    const args = { ...position, consistency };
    const connection =
      selection.index === undefined
        ? request(RangeDocument, { keyspace, ...selection, ...args }).then(({ range }) => range)
        : request(FindDocument, { keyspace, ...selection, ...args }).then(({ find }) => find);
    return connection.then((rows) => toPage<Row>(isDescending, rows));
  };
  return usePagedList(keyspace, scan, { read, consistency, onRefetch });
}

/** Lists the keys that have a prefix, at the keyspace's default level. */
export function useKeys(keyspace: string, prefix: string): PagedList<KeyRow> {
  const scan = { selection: prefix === '' ? {} : { prefix }, isDescending: false };
  const read = async ({ selection }: Scan, after: string | undefined): Promise<Page<KeyRow>> => {
    const args = { keyspace, ...selection, first: 50, after: after ?? null };
    return toPage(false, (await request(KeyRangeDocument, args)).range);
  };
  return usePagedList(keyspace, scan, { read });
}

interface Connection<Node> extends Omit<Page<Node>, 'next'> {
  readonly pageInfo: CursorsFragment;
}

interface Reader<Node> {
  readonly read: (scan: Scan, cursor: string | undefined) => Promise<Page<Node>>;
  /** The level that `read` uses. A new one reloads the current page. */
  readonly consistency?: ConsistencyLevel;
  readonly onRefetch?: (() => void) | undefined;
}

/**
 * Keeps one page of a scan up to date. Any event, including EntryLeft, refetches the page, because only the gateway
 * knows which rows now belong on it.
 */
function usePagedList<Node>(
  keyspace: string,
  scan: Scan | undefined,
  { read, consistency, onRefetch }: Reader<Node>,
): PagedList<Node> {
  const { cursors, setCursors, pageKey } = useCursors(JSON.stringify([keyspace, scan]));
  const { selection, model } = scan ?? {};
  const result = useLoader(
    JSON.stringify([pageKey, consistency]),
    scan && (() => read(scan, cursors.at(-1))),
  );
  const loaded = result.data;
  const refetch = (): void => {
    result.refetch();
    onRefetch?.();
  };
  const isSettled = scan !== undefined && result.isCurrent;
  const error = isSettled ? result.error : undefined;
  const isBuilding = error?.code === 'INDEX_BUILDING';
  useEffect(() => {
    const timer = isBuilding ? setTimeout(refetch, buildPollMs) : undefined;
    return () => clearTimeout(timer);
  }, [error]);
  const filter = model && { ...model.changes.variables, consistency: 'QUORUM' };
  const watched = selection && { keyspace, ...selection, ...filter };
  const gap = useChanges(isBuilding ? undefined : watched, refetch, {
    notifyWhenLive: true,
    subscription: model && documentOf<ChangesSubscription>(model.changes),
  });

  const isCurrent = isSettled && !error && loaded !== undefined;
  const page = useShownPage(scan && loaded, pageKey, { isCurrent, error });
  const paging = { cursors, next: isCurrent ? loaded.next : undefined, onChange: setCursors };
  return { keyspace, selection, isTyped: !!model, page, isCurrent, error, gap, refetch, paging };
}

/** Holds the cursors that led to the current page of a scan. `pageKey` identifies that page. */
function useCursors(scanKey: string) {
  const [position, setPosition] = useState({ scanKey, cursors: [] as readonly string[] });
  // Returning to an earlier scan must start at its first page.
  useEffect(() => setPosition({ scanKey, cursors: [] }), [scanKey]);
  const cursors = position.scanKey === scanKey ? position.cursors : [];
  const setCursors = (next: readonly string[]): void => setPosition({ scanKey, cursors: next });
  return { cursors, setCursors, pageKey: JSON.stringify([scanKey, cursors]) };
}

/**
 * Keeps the last page while another one loads, and when its own refresh fails. Beside the error of another page it
 * would be misleading. `loaded` is undefined if nothing may be shown, as after access was denied.
 */
function useShownPage<Node>(
  loaded: Page<Node> | undefined,
  pageKey: string,
  { isCurrent, error }: Pick<PagedList<Node>, 'isCurrent' | 'error'>,
): Page<Node> | undefined {
  const shown = useRef<{ readonly page: Page<Node>; readonly pageKey: string }>(undefined);
  if (!loaded || (error && shown.current?.pageKey !== pageKey)) shown.current = undefined;
  else if (isCurrent) shown.current = { page: loaded, pageKey };
  return shown.current?.page;
}

export function pageArguments(isDescending: boolean, size: number, cursor: string | undefined) {
  return isDescending
    ? { last: size, before: cursor ?? null }
    : { first: size, after: cursor ?? null };
}

/** A connection is in ascending order even if it was read backward. */
export function toPage<Node>(
  isDescending: boolean,
  { nodes, pageInfo, receipt }: Connection<Node>,
): Page<Node> {
  const hasMore = isDescending ? pageInfo.hasPreviousPage : pageInfo.hasNextPage;
  const cursor = isDescending ? pageInfo.startCursor : pageInfo.endCursor;
  return {
    nodes: isDescending ? nodes.toReversed() : nodes,
    next: hasMore && cursor !== null ? cursor : undefined,
    receipt,
  };
}
