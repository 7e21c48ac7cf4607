import { useEffect } from 'preact/hooks';
import { requestAsSelf, type RequestError } from '../api/client.ts';
import type { Keyspace } from '../api/models.ts';
import { KeyspacesDocument, OneKeyspaceDocument } from '../api/operations.generated.ts';
import { useQuery } from '../api/use-query.ts';
import { modelsFirst } from '../keyspaces/match-names.ts';

export interface KeyspaceList {
  /** Models come first. Undefined until they have loaded. While `error` is set, it holds at most the selected keyspace. */
  readonly keyspaces: readonly Keyspace[] | undefined;
  readonly error: RequestError | undefined;
  readonly refetch: () => void;
}

const noVariables = {};
const retryMs = 2_000;
const outageCodes = new Set(['UNREACHABLE', 'QUORUM_UNAVAILABLE', 'READ_TIMEOUT']);

/**
 * Lists keyspaces with the caller's own credential, even while viewing as a user, because a USER cannot list them.
 *
 * The list needs a majority of the replicas, but the gateway serves a single keyspace from its cache. During an outage,
 * the `selected` keyspace therefore stays usable at the weaker levels, and the list is retried until it loads.
 */
export function useKeyspaces(selected: string | undefined): KeyspaceList {
  const { data, error, refetch } = useQuery(
    KeyspacesDocument,
    noVariables,
    undefined,
    requestAsSelf,
  );
  const isOutage = error !== undefined && outageCodes.has(error.code);
  const lookup = isOutage && selected !== undefined ? { name: selected } : undefined;
  const one = useQuery(OneKeyspaceDocument, lookup, retryMs, requestAsSelf).data?.keyspace;
  useEffect(() => {
    const timer = isOutage ? setTimeout(refetch, retryMs) : undefined;
    return () => clearTimeout(timer);
  }, [error]);
  // The newly selected keyspace may have been created or changed since the list was loaded.
  useEffect(() => {
    if (data) refetch();
  }, [selected]);
  if (data) return { keyspaces: modelsFirst(data.keyspaces), error: undefined, refetch };
  const fallback = lookup && one?.name === lookup.name ? [one] : undefined;
  return { keyspaces: fallback, error, refetch };
}
