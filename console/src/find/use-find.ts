import { useEffect, useMemo, useState } from 'preact/hooks';
import type { Keyspace } from '../api/models.ts';
import { FindDocument } from '../api/operations.generated.ts';
import { useChanges } from '../api/use-changes.ts';
import { useQuery } from '../api/use-query.ts';
import { buildPollMs } from '../indexes/use-indexes.ts';
import { defaultRangeLevel } from '../write/levels.ts';
import { toConditions, type IndexQuery } from '../keys/index-query.ts';
import { pageArguments, toPage } from '../data/paged-list.ts';

/**
 * Keeps one page of an index query up to date. Any event, including EntryLeft, refetches the page, because only the
 * gateway knows which rows now belong on it. `query` must not change while the component is mounted.
 */
export function useFind(keyspace: Keyspace, query: IndexQuery) {
  const { isDescending, level = defaultRangeLevel(keyspace) } = query;
  const [cursors, setCursors] = useState<readonly string[]>([]);
  const selection = { keyspace: keyspace.name, ...toConditions(query) };
  const { data, isCurrent, error, refetch } = useQuery(FindDocument, {
    ...selection,
    ...pageArguments(isDescending, cursors.at(-1)),
    consistency: level,
  });
  const isBuilding = error?.code === 'INDEX_BUILDING';
  useEffect(() => {
    const timer = isBuilding ? setTimeout(refetch, buildPollMs) : undefined;
    return () => clearTimeout(timer);
  }, [error]);
  const gap = useChanges(isBuilding ? undefined : selection, refetch, { notifyWhenLive: true });
  const page = useMemo(() => data && toPage(isDescending, data.find), [data]);
  return { page, receipt: data?.find.receipt, isCurrent, error, gap, refetch, cursors, setCursors };
}
