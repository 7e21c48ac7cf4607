import { useMemo } from 'react';
import { rangeQuery, type Level } from '../keys/documents.ts';
import type { RangeArgs } from '../keys/key-lists.ts';
import { documentFor, stalenessOf, type StalenessOptions } from '../keys/receipt.ts';
import { useList, type LiveRange } from './use-list.ts';
import { usePrefetched, useStore } from './use-store.ts';

export interface RangeOptions extends StalenessOptions {
  /**
   * Lists only keys with this prefix.
   *
   * @default All keys.
   */
  readonly prefix?: string;
  /**
   * The inclusive lower bound.
   *
   * @default No lower bound.
   */
  readonly from?: string;
  /**
   * The exclusive upper bound.
   *
   * @default No upper bound.
   */
  readonly to?: string;
  /**
   * Whether to list keys in descending order.
   *
   * @default false
   */
  readonly reverse?: boolean;
  /**
   * The page size, from 1 to 800. Larger pages exceed the gateway's default `limits.cost`.
   *
   * @default 100
   */
  readonly first?: number;
  /**
   * The consistency level for reads.
   *
   * @default The `quorate-consistency` header, or else the keyspace's default.
   */
  readonly consistency?: Level;
}

/** Lists a keyspace, prefix or key range page by page, and keeps the loaded entries up to date. */
export function useRange<Value = unknown>(
  keyspace: string,
  { prefix, from, to, reverse = false, first = 100, consistency, ...staleness }: RangeOptions = {},
): LiveRange<Value> {
  const args = JSON.stringify({
    keyspace,
    // JavaScript callers also pass null for a missing bound.
    prefix: prefix ?? undefined,
    from: from ?? undefined,
    to: to ?? undefined,
    reverse,
    pageSize: first,
    consistency,
    ...stalenessOf(staleness),
  });
  const store = useStore(args);
  const query = useMemo(() => store.range(JSON.parse(args) as RangeArgs), [store, args]);
  const prefetched = usePrefetched(
    documentFor(rangeQuery, stalenessOf(staleness)),
    query.variables,
  );
  if (prefetched) query.seed(prefetched.range);
  return useList(query);
}
