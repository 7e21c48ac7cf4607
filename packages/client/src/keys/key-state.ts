import type { EntryKey, EntryNode, EntryState } from './documents.ts';
import { sameJson } from '../sync/json.ts';
import {
  viewOf,
  withEdit,
  withWrite,
  type Edit,
  type PendingWrite,
  type View,
} from './pending-write.ts';

/**
 * A node in the linked list of this client's edits to one key. Only snapshots reference old nodes, so they are garbage
 * collected.
 */
interface EditLog {
  edit?: Edit | undefined;
  next?: EditLog;
}

/** A view as a hook rendered it, with its position among this client's edits. */
export interface Snapshot extends View {
  readonly isLoaded: boolean;
  readonly isPending: boolean;
  readonly log: EditLog;
}

/** The confirmed state and the pending writes of one key. All hooks of one user share it. */
export class KeyState implements EntryKey {
  readonly keyspace: string;
  readonly key: string;
  confirmed: EntryNode | undefined;
  /** The logical time at which the request for `confirmed` started; 0 if it came from a cache. */
  confirmedAt = 0;
  readonly pending: PendingWrite[] = [];
  /**
   * The confirmed state at the time the first pending write was sent. The view builds on it until the response arrives,
   * because a newer state may already include that write.
   */
  frozen: { readonly state: EntryState | undefined } | undefined;
  #log: EditLog = {};
  #snapshot: Snapshot | undefined;

  constructor({ keyspace, key }: EntryKey) {
    this.keyspace = keyspace;
    this.key = key;
  }

  get snapshot(): Snapshot {
    return (this.#snapshot ??= this.#snapshotOf(this.pending.reduce(withWrite, this.#base())));
  }

  /** Must be called after any change of the fields above. */
  invalidate(): void {
    this.#snapshot = undefined;
  }

  /** Stores a state from a gateway unless a newer one is known. Returns whether the confirmed state changed. */
  accept(node: EntryNode, startedAt: number): boolean {
    const current = this.confirmed?.current;
    const order = current ? compareStates(node.current, current) : 1;
    if (order < 0) return false;
    this.confirmedAt = Math.max(this.confirmedAt, startedAt);
    if (order === 0 && sameJson(node, this.confirmed)) return false;
    this.confirmed = node;
    return true;
  }

  /** Returns the view that the user has seen: the rendered snapshot plus this client's later edits. */
  seenFrom(rendered: Snapshot): View {
    const { value, siblings, inConflict, basis, isKnown, isEdited } = rendered;
    let view: View = { value, siblings, inConflict, basis, isKnown, isEdited };
    for (let node = rendered.log.next; node; node = node.next)
      if (node.edit) view = withEdit(view, node.edit);
    return view;
  }

  /**
   * Records an edit and applies the last pending write, which carries it. Returns a function that undoes the record.
   */
  recordEdit(edit: Edit): () => void {
    const node: EditLog = { edit };
    this.#log = this.#log.next = node;
    const last = this.pending.at(-1);
    // Extending the view keeps a long offline queue from being replayed for every edit.
    this.#snapshot = this.#snapshot && last && this.#snapshotOf(withWrite(this.#snapshot, last));
    return () => (node.edit = undefined);
  }

  #base(): View {
    return viewOf(this.frozen ? this.frozen.state : this.confirmed?.current);
  }

  #snapshotOf(view: View): Snapshot {
    const isLoaded = this.confirmed !== undefined;
    return { ...view, isLoaded, isPending: this.pending.length > 0, log: this.#log };
  }
}

/** Orders two states of a key. Expiry removes versions without changing the revision. */
export function compareStates(a: EntryState, b: EntryState): number {
  if (a.revision !== b.revision) return a.revision > b.revision ? 1 : -1;
  return b.siblings.length - a.siblings.length;
}
