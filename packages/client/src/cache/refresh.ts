import type { ApolloClient } from '@apollo/client';
import { evictUnconfirmed, resetRevisions } from './type-policies.ts';

/** The name of the local query through which `client.refetchQueries` reaches the hooks. */
const hooksQueryName = 'QuorateHooks';

interface Refresh {
  needsRound: boolean;
  evicts: boolean;
}

const refreshes = new WeakMap<ApolloClient, Refresh>();

/**
 * Refetches the active queries and lets their responses replace the cached entries. With `evicts`, it then removes the
 * values that no response confirmed, because the user may no longer be allowed to read them.
 *
 * All subscriptions of a page tend to report a gap together, so overlapping calls share one further round. Hooks are
 * skipped, because each rereads after a gap in its own subscription.
 */
export function refreshQueries(client: ApolloClient, { evicts }: { evicts: boolean }): void {
  const running = refreshes.get(client);
  const refresh = running ?? { needsRound: true, evicts };
  refresh.needsRound = true;
  refresh.evicts ||= evicts;
  if (running) return;
  refreshes.set(client, refresh);
  void runRounds(client, refresh);
}

/** Returns whether the client's queries are being refetched after a gap. */
export function isRefreshing(client: ApolloClient): boolean {
  return refreshes.has(client);
}

async function runRounds(client: ApolloClient, refresh: Refresh): Promise<void> {
  try {
    for (let round = 0; refresh.needsRound; round++) {
      refresh.needsRound = false;
      resetRevisions(client.cache);
      const refetch = client.refetchQueries({
        include: 'active',
        onQueryUpdated(query) {
          if (query.queryName === hooksQueryName) return false;
          // Apollo merges a refetch into a request in flight, whose response may predate the gap.
          if (round === 0 && query.getCurrentResult().loading) refresh.needsRound = true;
          return true;
        },
      });
      // A failed query reports to its own observers.
      await Promise.allSettled([refetch, ...refetch.results]);
    }
    if (refresh.evicts) evictUnconfirmed(client.cache);
  } finally {
    refreshes.delete(client);
  }
}
