import { useMemo } from 'react';
import { findQuery, withKeyPrefix } from '../keys/find-documents.ts';
import { serializeFindArgs, type FindArgs, type FindOptions } from '../keys/find-options.ts';
import { documentFor } from '../keys/receipt.ts';
import { useList, type LiveRange } from './use-list.ts';
import { usePrefetched, useStore } from './use-store.ts';

/**
 * Lists the entries that match an index query, page by page and in index order. Entries enter, move and leave as anyone
 * writes them. The options are compared by value, so they need no memoization.
 *
 * @example
 * const { entries } = useFind('tasks', { index: 'byAssignee', equal: [me, 'open'], first: 20 });
 */
export function useFind<Value = unknown>(keyspace: string, options: FindOptions): LiveRange<Value> {
  const name = serializeFindArgs(keyspace, options);
  const args = useMemo(() => JSON.parse(name) as FindArgs, [name]);
  const store = useStore(name);
  const query = useMemo(() => store.find(args), [store, args]);
  const isValid = args.problem === undefined;
  const prefetched = usePrefetched(
    documentFor(withKeyPrefix(findQuery, args.selection), args),
    isValid && { ...query.variables, withIndexes: true },
  );
  if (prefetched) query.seed(prefetched.find, prefetched);
  return useList(query);
}
