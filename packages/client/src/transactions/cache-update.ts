import type { ApolloCache } from '@apollo/client';
import { isZeroRevision } from '../access.ts';
import { existingStoreOf } from '../keys/client-store.ts';
import { entryFields, type EntryKey, type EntryNode } from '../keys/documents.ts';
import type { Connection } from './connection.ts';

type Entries = readonly (EntryNode & EntryKey)[];

/**
 * Returns a function that shows a commit's entries in the client's hooks and queries. Call this before sending the
 * commit, so that the entries are ordered against feed gaps.
 */
export function prepareCacheUpdate(connection: Connection): (entries: Entries) => Promise<unknown> {
  const { client } = connection;
  const keys = existingStoreOf(client)?.current().keys;
  const startedAt = keys?.tick() ?? 0;
  const update = async ({ keyspace, ...node }: Entries[number]): Promise<void> => {
    if (!connection.isSignedIn) return;
    if (!keys) {
      updateIfCached(client.cache, node);
      return;
    }
    if (!keys.hasGapSince(keyspace, startedAt)) keys.acceptWritten(keyspace, node, startedAt);
    await keys.verifyIfHidden(keyspace, node);
  };
  // A failure here must not hide the commit's outcome. The key's feed corrects the view.
  return (entries) => Promise.allSettled(entries.map(update));
}

/** Skips entries that no query has read, so that a long-running service does not cache every key that it writes. */
function updateIfCached(cache: ApolloCache, data: EntryNode): void {
  const id = cache.identify({ __typename: 'Entry', id: data.id });
  if (id === undefined) return;
  const cached = cache.readFragment({ id, fragment: entryFields, returnPartialData: true });
  if (cached?.id === undefined) return;
  // A rule hides the key, and the cache would discard the zero revision as stale.
  if (isZeroRevision(data.current.revision)) cache.evict({ id, fieldName: 'current' });
  else cache.writeFragment({ id, fragment: entryFields, data });
}
