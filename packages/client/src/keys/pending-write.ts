import type { Level, EntryState, Version } from './documents.ts';
import { toJson, withChanges, type DocumentChange } from '../sync/json.ts';
import type { Queued } from '../sync/queue.ts';
import type { WriteRequest } from './mutations.ts';

/** Computes the next value from the current value and any conflicting versions. It may run more than once. */
export type Update<Value> = (
  value: Value | undefined,
  siblings: readonly Version<Value>[],
) => Value;

export interface WriteOptions {
  /**
   * The number of seconds until the value expires.
   *
   * @default The key keeps its expiry.
   */
  readonly ttlSeconds?: number;
  /**
   * Whether to keep an existing expiry. If true, `ttlSeconds` applies only to a new key.
   *
   * @default true, unless `ttlSeconds` is set.
   */
  readonly keepExpiry?: boolean;
  /**
   * The consistency level for this write.
   *
   * @default The `quorate-consistency` header, or else the keyspace's default.
   */
  readonly consistency?: Level;
}

/** A change requested by the application. A `set` without a value deletes the key. */
export type Edit =
  | { readonly kind: 'set'; readonly value?: unknown }
  | { readonly kind: 'updater'; readonly update: Update<unknown> }
  | { readonly kind: 'changes'; readonly changes: readonly DocumentChange[] };

/** A key's state as a hook renders it: the confirmed state with pending writes applied. */
export interface View {
  readonly value: unknown;
  readonly siblings: readonly Version[];
  readonly inConflict: boolean;
  /** The newest confirmed state that the value is derived from. Undefined if the key was not read. */
  readonly basis: EntryState | undefined;
  /** Whether the whole value is known, because the key was read or set. */
  readonly isKnown: boolean;
  /** Whether the value includes this client's writes on top of `basis`. */
  readonly isEdited: boolean;
}

/**
 * A write that no gateway has confirmed yet. It is stored as JSON, so its property names are part of the outbox format.
 */
export interface PendingWrite extends Queued {
  readonly keyspace: string;
  readonly key: string;
  readonly options: WriteOptions;
  edit: Edit;
  /** The view that the user was editing. The write may replace only this view. */
  seen: View;
  /** The request, which is fixed before the first attempt. */
  request?: WriteRequest | undefined;
  /** The key's revision when the request was fixed, if it was known. Earlier releases did not store it. */
  revision?: string | undefined;
}

export function viewOf(basis: EntryState | undefined): View {
  return {
    value: basis?.value ?? undefined,
    siblings: basis?.siblings ?? [],
    inConflict: basis?.inConflict ?? false,
    basis,
    isKnown: basis !== undefined,
    isEdited: false,
  };
}

/** Returns a view in which `value` replaces all versions. */
export function withValue(view: View, value: unknown): View {
  const siblings = value === undefined ? [] : [{ value, dot: '', writtenAt: '' }];
  return { ...view, value, siblings, inConflict: false, isEdited: true };
}

/** Applies an edit optimistically. An updater is skipped while the value is unknown, and if it throws. */
export function withEdit(view: View, edit: Edit): View {
  if (edit.kind === 'set') return { ...withValue(view, edit.value), isKnown: true };
  try {
    if (edit.kind === 'changes') return withValue(view, withChanges(view.value, edit.changes));
    return view.isKnown ? withValue(view, runUpdater(edit.update, view)) : view;
  } catch {
    // The write reports the error when it is sent.
    return view;
  }
}

/** Calls an updater with a copy of the value, so that mutating the argument cannot corrupt the confirmed state. */
export function runUpdater(update: Update<unknown>, { value, siblings }: View): unknown {
  return toJson(update(value === undefined ? undefined : toJson(value), siblings));
}

/** Applies a pending write. A `set` hides the underlying view, so the result keeps the basis that its author saw. */
export function withWrite(view: View, { edit, seen }: PendingWrite): View {
  return withEdit(edit.kind === 'set' ? seen : view, edit);
}
