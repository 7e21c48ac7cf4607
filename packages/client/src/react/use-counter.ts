import type { ErrorLike } from '@apollo/client';
import { useCallback } from 'react';
import type { ReadReceipt } from '../keys/documents.ts';
import { numberAt } from '../sync/json-pointer.ts';
import { boundsOf, pointerOf, type Bounds } from '../sync/json.ts';
import type { WriteOptions } from '../keys/pending-write.ts';
import type { Done } from './use-outcome.ts';
import { useKey, type EntryOptions } from './use-store.ts';

export interface CounterOptions extends EntryOptions, Bounds {
  /**
   * The location of the number in the document: a JSON Pointer such as `/likes`, or an array of member names.
   *
   * @default '' (the whole value)
   */
  readonly path?: string | readonly string[];
}

export interface Counter {
  readonly value: number;
  readonly loading: boolean;
  /** The receipt of the last read, if `withReceipt` or `maxStalenessMs` is set. */
  readonly receipt?: ReadReceipt;
  readonly error: ErrorLike | undefined;
  /** Adds `by` (default 1) and shows the result immediately. Concurrent increments are never lost. */
  readonly increment: (by?: number, options?: WriteOptions) => Done;
  /** Reads the key again. */
  readonly refetch: () => Done;
}

/** Subscribes to a counter that many clients can increment concurrently. The keyspace must use `conflicts: MERGE`. */
export function useCounter(
  keyspace: string,
  key: string,
  { path: pathOption = '', min, max, ...entryOptions }: CounterOptions = {},
): Counter {
  const path = pointerOf(pathOption);
  const { view, write, status } = useKey(keyspace, key, entryOptions);
  const increment = useCallback(
    (by = 1, options?: WriteOptions) =>
      write(() => {
        if (!Number.isFinite(by))
          throw new TypeError(`An increment must be a finite number; got ${by}.`);
        const bounds = boundsOf({ increment: { path, min, max } });
        return { kind: 'changes', changes: [{ increment: { path, by, ...bounds } }] };
      }, options),
    [write, path, min, max],
  );
  return { value: numberAt(view.value, path), ...status, increment };
}
