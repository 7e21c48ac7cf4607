import type { ErrorLike } from '@apollo/client';
import { useMemo } from 'react';
import type { ReadReceipt, Version } from '../keys/documents.ts';
import { toJson } from '../sync/json.ts';
import type { Snapshot } from '../keys/key-state.ts';
import type { WriteOptions } from '../keys/pending-write.ts';
import { useScopedState, type Done } from './use-outcome.ts';
import { useKey, type EntryOptions } from './use-store.ts';

export interface Draft<Value> {
  /** The draft if there is one; otherwise the live value. */
  readonly value: Value | undefined;
  /** The live value, which others may change while the user edits. */
  readonly stored: Value | undefined;
  readonly isDirty: boolean;
  readonly siblings: readonly Version<Value>[];
  readonly inConflict: boolean;
  readonly loading: boolean;
  /** The receipt of the last read, if `withReceipt` or `maxStalenessMs` is set. */
  readonly receipt?: ReadReceipt;
  readonly error: ErrorLike | undefined;
  /** Updates the draft locally. */
  readonly edit: (next: Value) => void;
  /**
   * Writes the draft over the value that editing started from. On failure, the draft is restored, `error` is set, and
   * the next `save` replaces `stored`.
   */
  readonly save: (options?: WriteOptions) => Done;
  readonly discard: () => void;
  readonly refetch: () => Done;
}

interface Edited<Value> {
  readonly value: Value;
  /** The view when editing started. Undefined after a failed save. */
  readonly from: Snapshot | undefined;
}

/**
 * Edits a key in a form that is saved later. Another client's write does not discard the draft, and saving does not
 * silently overwrite that write.
 */
export function useDraft<Value = unknown>(
  keyspace: string,
  key: string,
  entryOptions?: EntryOptions,
): Draft<Value> {
  const { query, view, rendered, write, status } = useKey(keyspace, key, entryOptions);
  const [draft, showDraft] = useScopedState<Edited<Value>>(query);
  const actions = useMemo(() => {
    let current: Edited<Value> | undefined;
    let saves = 0;
    const setDraft = (next: Edited<Value> | undefined): void => showDraft((current = next));
    return {
      edit: (value: Value) => setDraft({ value, from: current ? current.from : rendered.view }),
      discard: () => setDraft(undefined),
      async save(options?: WriteOptions): Done {
        if (!current) return true;
        const { value, from } = current;
        const attempt = ++saves;
        setDraft(undefined);
        const isSaved = await write(() => ({ kind: 'set', value: toJson(value) }), options, from);
        if (!isSaved && attempt === saves) setDraft(orElse(current, { value, from: undefined }));
        return isSaved;
      },
    };
  }, [rendered, write, showDraft]);
  return {
    value: draft ? draft.value : (view.value as Value | undefined),
    stored: view.value as Value | undefined,
    isDirty: draft !== undefined,
    siblings: view.siblings as readonly Version<Value>[],
    inConflict: view.inConflict,
    ...status,
    ...actions,
  };
}

function orElse<T>(value: T | undefined, fallback: T): T {
  return value ?? fallback;
}
