import { useEffect, useMemo, useRef, useState } from 'preact/hooks';
import {
  RowsByIndexDocument,
  RowsByKeyDocument,
  type ConsistencyLevel,
} from '../../api/operations.generated.ts';
import { useChanges } from '../../api/use-changes.ts';
import { useQuery } from '../../api/use-query.ts';
import { pageArguments, toPage, type Page } from '../../data/paged-list.ts';
import { buildPollMs } from '../../indexes/use-indexes.ts';
import type { Row } from '../rows.ts';
import type { Scan } from './plan-query.ts';

/**
 * Keeps one page of a scan up to date. Any event refetches the page, because only the gateway knows which rows now
 * belong on it. While another page loads, `page` is the previous one and `isCurrent` is false.
 */
export function useRows(keyspace: string, scan: Scan | undefined, consistency: ConsistencyLevel) {
  const scanKey = JSON.stringify(scan);
  const [paging, setPaging] = useState({ scanKey, cursors: [] as readonly string[] });
  const cursors = paging.scanKey === scanKey ? paging.cursors : [];
  // Returning to an earlier query must start at its first page.
  useEffect(() => setPaging({ scanKey, cursors: [] }), [scanKey]);
  const { page, isCurrent, error, refetch } = useLivePage(scan, {
    keyspace,
    consistency,
    cursor: cursors.at(-1),
  });
  const { shown, isFresh } = useShownPage(
    page,
    JSON.stringify([scanKey, cursors]),
    isCurrent && !error,
  );
  const isHidden = !scan || (isCurrent && error !== undefined && (!isFresh || !page));
  return {
    page: isHidden ? undefined : shown,
    isCurrent: isCurrent && !error && page !== undefined,
    error: scan && isCurrent ? error : undefined,
    refetch,
    cursors,
    setCursors: (next: readonly string[]) => setPaging({ scanKey, cursors: next }),
  };
}

interface PageRequest {
  readonly keyspace: string;
  readonly consistency: ConsistencyLevel;
  /** Undefined for the first page. */
  readonly cursor: string | undefined;
}

function useLivePage(scan: Scan | undefined, { keyspace, consistency, cursor }: PageRequest) {
  const { selection, isDescending = false } = scan ?? {};
  const shared = { keyspace, consistency, ...pageArguments(isDescending, cursor) };
  const isIndexed = selection?.index !== undefined;
  const byKey = useQuery(
    RowsByKeyDocument,
    selection && !isIndexed ? { ...shared, ...selection } : undefined,
  );
  const byIndex = useQuery(
    RowsByIndexDocument,
    isIndexed ? { ...shared, ...selection } : undefined,
  );
  const { data, isCurrent, error, refetch } = isIndexed ? byIndex : byKey;
  const isBuilding = isCurrent && error?.code === 'INDEX_BUILDING';
  useEffect(() => {
    const timer = isBuilding ? setTimeout(refetch, buildPollMs) : undefined;
    return () => clearTimeout(timer);
  }, [error]);
  useChanges(selection && !isBuilding ? { keyspace, ...selection } : undefined, refetch, {
    notifyWhenLive: true,
  });
  const page: Page<Row> | undefined = useMemo(
    () => data && toPage(isDescending, data.rows),
    [data],
  );
  return { page, isCurrent, error, refetch };
}

/** Remembers the last page that loaded, and whether it is the requested one. */
function useShownPage(page: Page<Row> | undefined, request: string, isLoaded: boolean) {
  const last = useRef<{ page: Page<Row>; request: string }>(undefined);
  if (page && isLoaded) last.current = { page, request };
  return { shown: last.current?.page, isFresh: last.current?.request === request };
}
