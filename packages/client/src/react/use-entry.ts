import type { ErrorLike } from '@apollo/client';
import { useCallback } from 'react';
import type { ReadReceipt, Version } from '../keys/documents.ts';
import { boundsOf, toJson, type DocumentChange } from '../sync/json.ts';
import type { Update, WriteOptions } from '../keys/pending-write.ts';
import type { Done } from './use-outcome.ts';
import { useKey, type EntryOptions } from './use-store.ts';

export interface LiveEntry<Value> {
  /** The value. Undefined while loading, if the key does not exist, and during an unresolved conflict. */
  readonly value: Value | undefined;
  readonly exists: boolean;
  /** The key's versions, newest first. Concurrent writes produce more than one. */
  readonly siblings: readonly Version<Value>[];
  readonly inConflict: boolean;
  /** Whether the first read is still in flight. */
  readonly loading: boolean;
  /** Whether this client has unconfirmed writes to the key. */
  readonly isPending: boolean;
  /** The receipt of the last read, if `withReceipt` or `maxStalenessMs` is set. */
  readonly receipt?: ReadReceipt;
  /** The error from the last failed read, write or subscription. */
  readonly error: ErrorLike | undefined;
  /**
   * Replaces the rendered value and shows the new one immediately. An updater function receives the latest known value.
   * It waits for the first read and may run more than once.
   */
  readonly set: (next: Value | Update<Value>, options?: WriteOptions) => Done;
  /**
   * Changes parts of a document in a MERGE keyspace, for example `update({ add: { path: '/tags', value: 'new' } })`.
   */
  readonly update: (
    changes: DocumentChange | readonly DocumentChange[],
    options?: WriteOptions,
  ) => Done;
  /** Deletes the rendered versions of the key. */
  readonly remove: () => Done;
  /** Reads the key again. */
  readonly refetch: () => Done;
}

/** Subscribes to a key. Writes automatically carry the causal context of the rendered value. */
export function useEntry<Value = unknown>(
  keyspace: string,
  key: string,
  entryOptions?: EntryOptions,
): LiveEntry<Value> {
  const { view, write, status } = useKey(keyspace, key, entryOptions);
  const set = useCallback<LiveEntry<Value>['set']>(
    (next, options) =>
      write(
        () =>
          typeof next === 'function'
            ? { kind: 'updater', update: next as Update<unknown> }
            : { kind: 'set', value: toJson(next) },
        options,
      ),
    [write],
  );
  const update = useCallback<LiveEntry<Value>['update']>(
    (changes, options) =>
      write(() => {
        const list = [changes].flat();
        for (const change of list) boundsOf(change);
        return { kind: 'changes', changes: toJson(list) as DocumentChange[] };
      }, options),
    [write],
  );
  const remove = useCallback(() => write(() => ({ kind: 'set' })), [write]);
  return {
    value: view.value as Value | undefined,
    exists: view.siblings.length > 0,
    siblings: view.siblings as readonly Version<Value>[],
    inConflict: view.inConflict,
    isPending: view.isPending,
    ...status,
    set,
    update,
    remove,
  };
}
