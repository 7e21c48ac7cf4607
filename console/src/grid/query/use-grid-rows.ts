import { useLayoutEffect, useState } from 'preact/hooks';
import type { RequestError } from '../../api/client.ts';
import type { ConsistencyLevel } from '../../api/operations.generated.ts';
import { isScanLimit } from '../../data/model-page.ts';
import { useRows } from '../../data/paged-list.ts';
import { useTotal } from '../../data/use-total.ts';
import type { Source } from '../source.ts';
import { unsorted, type GridQuery } from './grid-query.ts';
import { planGrid } from './plan-query.ts';

/** Loads the rows and the total of a query. If the gateway refuses to sort that many rows, it loads them by ID. */
export function useGridRows(source: Source, query: GridQuery, level: ConsistencyLevel) {
  const queryKey = JSON.stringify(query);
  const [refusal, setRefusal] = useState<{ queryKey: string; error: RequestError }>();
  const sortError = refusal?.queryKey === queryKey ? refusal.error : undefined;
  const plan = planGrid(source, sortError ? unsorted(query) : query);
  const total = useTotal(plan.total, level);
  const list = useRows(source.keyspace.name, plan.scan, level, total.invalidate);
  const { error } = list;
  useLayoutEffect(() => setRefusal(undefined), [queryKey]);
  useLayoutEffect(() => {
    const isSorted = query.sort !== undefined || query.isDescending;
    if (plan.scan?.model && isSorted && !sortError && error && isScanLimit(error))
      setRefusal({ queryKey, error });
  }, [error]);
  return { plan, list, total, sortError, retrySort: () => setRefusal(undefined) };
}
