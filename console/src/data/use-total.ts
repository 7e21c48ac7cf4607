import { useEffect, useRef } from 'preact/hooks';
import { request, type RequestError } from '../api/client.ts';
import type { ConsistencyLevel } from '../api/operations.generated.ts';
import { useLoader } from '../api/use-query.ts';
import { documentOf, isScanLimit, type Operation } from './model-page.ts';

/** A count reads every match, so it is repeated less often than a page. */
const throttleMs = 2_000;

export interface Total {
  /** Undefined while the first count runs, and if the latest one failed. */
  readonly count: number | undefined;
  readonly error: RequestError | undefined;
  readonly refetch: () => void;
  /** Counts again soon. Calls within the throttle window share one count. */
  readonly invalidate: () => void;
}

/** Counts in a request of its own, so that a slow or failed count does not hold up the page. */
export function useTotal(operation: Operation | undefined, consistency: ConsistencyLevel): Total {
  const result = useLoader(
    JSON.stringify([operation, consistency]),
    operation &&
      (() =>
        request(documentOf<{ list: { totalCount: number } }>(operation), {
          ...operation.variables,
          consistency,
        })),
  );
  const isSettled = operation !== undefined && result.isCurrent;
  const error = isSettled ? result.error : undefined;
  const timer = useRef<number>(undefined);
  const isRefused = useRef(false);
  isRefused.current = isScanLimit(error) && error?.details['retryable'] !== true;
  useEffect(() => () => window.clearTimeout(timer.current), []);
  const invalidate = (): void => {
    timer.current ??= window.setTimeout(() => {
      timer.current = undefined;
      if (!isRefused.current) result.refetch();
    }, throttleMs);
  };
  const count = isSettled && !error ? result.data?.list.totalCount : undefined;
  return { count, error, refetch: result.refetch, invalidate };
}
