import type { ApolloClient } from '@apollo/client';
import type { RangeEntry, ReadReceipt, Version } from './keys/documents.ts';
import { findQuery, withKeyPrefix } from './keys/find-documents.ts';
import { serializeFindArgs, type FindArgs, type FindOptions } from './keys/find-options.ts';
import { nextCursor, pageVariables } from './keys/paging.ts';
import { documentFor } from './keys/receipt.ts';

export interface FindPageOptions extends FindOptions {
  /**
   * The `cursor` of the previous page.
   *
   * @default The start of the list.
   */
  readonly cursor?: string | undefined;
}

export interface FindPage<Value> {
  /** The entries in index order, or in reverse. There may be fewer than `first` although more follow. */
  readonly entries: readonly RangeEntry<Value>[];
  /** Continues the list. Undefined after the last page. */
  readonly cursor: string | undefined;
  /** Present with `withReceipt` or `maxStalenessMs`. */
  readonly receipt?: ReadReceipt;
}

/**
 * Reads one page of an index from a gateway, without the cache or pending writes. Only the last page can be empty.
 *
 * @example
 * const { entries, cursor } = await find(client, 'tasks', { index: 'byAssignee', equal: ['ada'] });
 */
export async function find<Value = unknown>(
  client: ApolloClient,
  keyspace: string,
  options: FindPageOptions,
): Promise<FindPage<Value>> {
  const args = JSON.parse(serializeFindArgs(keyspace, options)) as FindArgs;
  if (args.problem !== undefined) throw new TypeError(args.problem);
  let cursor = options.cursor ?? undefined;
  for (;;) {
    const { data } = await client.query({
      query: documentFor(withKeyPrefix(findQuery, args.selection), args),
      variables: { ...args.selection, ...pageVariables(args, cursor), withIndexes: false },
      fetchPolicy: 'no-cache',
      errorPolicy: 'none',
      // A request that is already in flight may predate the caller's last write.
      context: { queryDeduplication: false },
    });
    cursor = nextCursor(args, data.find);
    const entries = data.find.nodes.map(({ key, current }) => ({
      key,
      value: (current.value ?? undefined) as Value | undefined,
      siblings: current.siblings as readonly Version<Value>[],
      inConflict: current.inConflict,
    }));
    const receipt = args.withReceipt && data.find.receipt;
    if (entries.length > 0 || cursor === undefined)
      return {
        entries: args.reverse ? entries.reverse() : entries,
        cursor,
        ...(receipt && { receipt }),
      };
  }
}
