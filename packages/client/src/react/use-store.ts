import type { OperationVariables, TypedDocumentNode } from '@apollo/client';
import { skipToken, useApolloClient, useQuery } from '@apollo/client/react';
import { useCallback, useInsertionEffect, useMemo, useSyncExternalStore } from 'react';
import { storeOf } from '../keys/client-store.ts';
import { entryQuery, type Level } from '../keys/documents.ts';
import type { Snapshot } from '../keys/key-state.ts';
import type { Edit, WriteOptions } from '../keys/pending-write.ts';
import { boundVariable, documentFor, stalenessOf, type StalenessOptions } from '../keys/receipt.ts';
import type { UserStore } from '../keys/user-store.ts';
import { useOutcome, type Done } from './use-outcome.ts';

/** Returns the store of the signed-in user. `name` identifies the data that the hook is about to show. */
export function useStore(name = ''): UserStore {
  const stores = storeOf(useApolloClient());
  // Without this check, the first render could show the data of a user who has just signed out.
  useMemo(() => stores.checkUser(), [stores, name]);
  return useSyncExternalStore(stores.subscribe, stores.current, stores.current);
}

const neverChanges = () => () => undefined;

/**
 * Runs a query only on the server and during hydration, so that Apollo's `prerenderStatic` waits for a hook's data.
 * False for `variables` skips it.
 */
export function usePrefetched<Data>(
  query: TypedDocumentNode<Data, never>,
  variables: OperationVariables | false,
): Data | undefined {
  const isPrerender = useSyncExternalStore(
    neverChanges,
    () => false,
    () => true,
  );
  const { data } = useQuery(
    query as TypedDocumentNode<Data>,
    isPrerender && variables ? { variables } : skipToken,
  );
  return isPrerender && variables ? data : undefined;
}

export interface EntryOptions extends StalenessOptions {
  /**
   * The consistency level for reads.
   *
   * @default The `quorate-consistency` header, or else the keyspace's default.
   */
  readonly consistency?: Level;
  /**
   * Whether the hook opens its own subscription. Pass false in a row of `useFind` or `useRange`: the list keeps the key
   * up to date, so the row needs no subscription and no read. Outside a list, the hook then reads the key when it
   * mounts and misses other clients' later writes.
   *
   * @default true
   */
  readonly subscribe?: boolean;
}

/** Subscribes to one key. All single-key hooks build on this. */
export function useKey(
  keyspace: string,
  key: string,
  { consistency, subscribe = true, ...staleness }: EntryOptions = {},
) {
  const reads = { consistency, ...stalenessOf(staleness) };
  const { maxStalenessMs, withReceipt } = reads;
  const store = useStore(JSON.stringify([keyspace, key]));
  const query = useMemo(
    () => store.entry({ keyspace, key }, reads, subscribe),
    [store, keyspace, key, consistency, maxStalenessMs, withReceipt, subscribe],
  );
  const prefetched = usePrefetched(
    documentFor(entryQuery, reads),
    (subscribe || !store.keys.peek({ keyspace, key })?.confirmed) && {
      keyspace,
      key,
      ...(consistency && { consistency }),
      ...boundVariable(maxStalenessMs),
    },
  );
  if (prefetched) store.keys.seed(keyspace, prefetched.get.entry);
  const { view, error, receipt } = useSyncExternalStore(
    query.subscribe,
    query.getEntry,
    query.getEntry,
  );
  // Use one holder per key and user, so that a callback from an earlier render never sees another key's view.
  const rendered = useMemo(() => ({ view }), [query]);
  useInsertionEffect(() => {
    rendered.view = view;
  }, [rendered, view]);
  const [writeError, track] = useOutcome(query);
  const write = useCallback(
    (edit: () => Edit, options?: WriteOptions, seen: Snapshot = rendered.view): Done =>
      track(() => store.writes.add({ keyspace, key }, edit(), seen, options)),
    [store, keyspace, key, rendered, track],
  );
  const refetch = useRefetch(query);
  const status = {
    loading: !view.isLoaded && !error,
    error: writeError ?? error,
    refetch,
    ...(receipt && { receipt }),
  };
  return { store, query, view, rendered, write, track, status };
}

/** Returns a function that refetches and resolves to whether it succeeded. */
export function useRefetch(query: { refetch(): Promise<void> }): () => Done {
  return useCallback(
    () =>
      query.refetch().then(
        () => true,
        () => false,
      ),
    [query],
  );
}
