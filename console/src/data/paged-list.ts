import { useEffect, useMemo, useRef, useState } from 'preact/hooks';
import type { RequestError } from '../api/client.ts';
import {
  FindDocument,
  KeyRangeDocument,
  RangeDocument,
  type ConsistencyLevel,
  type CursorsFragment,
  type FindQueryVariables,
  type KeyRangeQuery,
  type ReceiptFragment,
  type RowsFragment,
  type TypedDocumentString,
} from '../api/operations.generated.ts';
import { useChanges } from '../api/use-changes.ts';
import { useQuery } from '../api/use-query.ts';
import { buildPollMs } from '../indexes/use-indexes.ts';
import type { IndexSelection } from './conditions.ts';

export type Row = RowsFragment['nodes'][number];
/** A row without its values. */
export type KeyRow = KeyRangeQuery['range']['nodes'][number];

/** The arguments of `find` if it names an index, and otherwise those of `range`. `changes` takes the same ones. */
export type Selection = IndexSelection | { readonly index?: undefined; readonly prefix?: string };

export interface Scan {
  readonly selection: Selection;
  readonly isDescending: boolean;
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

/** Lists rows with their values, by key or by index. Without a scan, it loads nothing. */
export function useRows(
  keyspace: string,
  scan: Scan | undefined,
  consistency: ConsistencyLevel,
): PagedList<Row> {
  const document = scan?.selection.index === undefined ? RangeDocument : FindDocument;
  // Values are fetched again on every change, so pages are small.
  return usePagedList<Row>(keyspace, scan, { document, pageSize: 25, consistency });
}

/** Lists the keys that have a prefix, at the keyspace's default level. */
export function useKeys(keyspace: string, prefix: string): PagedList<KeyRow> {
  const scan = { selection: prefix === '' ? {} : { prefix }, isDescending: false };
  return usePagedList<KeyRow>(keyspace, scan, { document: KeyRangeDocument, pageSize: 50 });
}

interface Connection<Node> extends Omit<Page<Node>, 'next'> {
  readonly pageInfo: CursorsFragment;
}

type ListData<Node> = { readonly range: Connection<Node> } | { readonly find: Connection<Node> };

interface Reader<Node> {
  /** The variables of `range` are a subset of those of `find`. */
  readonly document: TypedDocumentString<ListData<Node>, FindQueryVariables>;
  readonly pageSize: number;
  readonly consistency?: ConsistencyLevel;
}

/**
 * Keeps one page of a scan up to date. Any event, including EntryLeft, refetches the page, because only the gateway
 * knows which rows now belong on it.
 */
function usePagedList<Node>(
  keyspace: string,
  scan: Scan | undefined,
  { document, pageSize, consistency }: Reader<Node>,
): PagedList<Node> {
  const { cursors, setCursors, pageKey } = useCursors(JSON.stringify([keyspace, scan]));
  const { selection, isDescending } = scan ?? { isDescending: false };
  const watched = selection && { keyspace, ...selection };
  const position = pageArguments(isDescending, pageSize, cursors.at(-1));
  const result = useQuery(
    document,
    watched && ({ ...watched, ...position, consistency } as FindQueryVariables),
  );
  const { data, refetch } = result;
  const isSettled = scan !== undefined && result.isCurrent;
  const error = isSettled ? result.error : undefined;
  const isBuilding = error?.code === 'INDEX_BUILDING';
  useEffect(() => {
    const timer = isBuilding ? setTimeout(refetch, buildPollMs) : undefined;
    return () => clearTimeout(timer);
  }, [error]);
  const gap = useChanges(isBuilding ? undefined : watched, refetch, { notifyWhenLive: true });

  const loaded = useMemo(
    () => data && toPage(isDescending, 'find' in data ? data.find : data.range),
    [data],
  );
  const isCurrent = isSettled && !error && loaded !== undefined;
  const page = useShownPage(scan && loaded, pageKey, { isCurrent, error });
  const paging = { cursors, next: isCurrent ? loaded.next : undefined, onChange: setCursors };
  return { keyspace, selection, page, isCurrent, error, gap, refetch, paging };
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
