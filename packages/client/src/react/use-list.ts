import type { ErrorLike } from '@apollo/client';
import { useCallback, useSyncExternalStore } from 'react';
import { asError } from '../errors.ts';
import type { RangeEntry, ReadReceipt } from '../keys/documents.ts';
import type { KeyQuery } from '../keys/key-query.ts';
import { useScopedState, type Done } from './use-outcome.ts';
import { useRefetch } from './use-store.ts';

export interface LiveRange<Value> {
  /** The entries loaded so far, in key or index order, including this client's pending writes. */
  readonly entries: readonly RangeEntry<Value>[];
  readonly hasMore: boolean;
  /** Reads the next page. */
  readonly loadMore: () => Done;
  /** Reads all loaded pages again. */
  readonly refetch: () => Done;
  readonly loading: boolean;
  /** The receipt of the last read, if `withReceipt` or `maxStalenessMs` is set. */
  readonly receipt?: ReadReceipt;
  readonly error: ErrorLike | undefined;
}

/** Subscribes to a paged list. Both list hooks build on this. */
export function useList<Value>(query: KeyQuery): LiveRange<Value> {
  const { subscribe, getList } = query;
  const { entries, hasMore, isLoaded, reads, error, receipt } = useSyncExternalStore(
    subscribe,
    getList,
    getList,
  );
  const [failure, setFailure] = useScopedState<{ error: Error; reads: number }>(query);
  // Any later page clears the error. It may be the last one, and then `loadMore` never runs again.
  const loadMoreError = failure && failure.reads >= reads ? failure.error : undefined;
  const loadMore = useCallback(async (): Done => {
    if (!query.getList().hasMore) return false;
    try {
      await query.loadMore();
      setFailure(undefined);
      return true;
    } catch (caught) {
      setFailure({ error: asError(caught), reads: query.list.reads });
      return false;
    }
  }, [query, setFailure]);
  return {
    entries: entries as readonly RangeEntry<Value>[],
    hasMore,
    loadMore,
    refetch: useRefetch(query),
    loading: !isLoaded && !error,
    error: loadMoreError ?? error,
    ...(receipt && { receipt }),
  };
}
