import type { EntryKey, EntryNode, EntryState } from './documents.ts';
import type { RecordState } from '../sync/record-state.ts';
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

/** The pending writes of one key, on top of the engine's confirmed state. All hooks of one user share it. */
export class KeyState implements EntryKey {
  readonly keyspace: string;
  readonly key: string;
  readonly record: RecordState<EntryNode>;
  readonly pending: PendingWrite[] = [];
  /**
   * The confirmed state at the time the first pending write was sent. The view builds on it until the response arrives,
   * because a newer state may already include that write.
   */
  frozen: { readonly state: EntryState | undefined } | undefined;
  #log: EditLog = {};
  #snapshot: Snapshot | undefined;
  /** The confirmed state that the snapshot was built on. */
  #builtOn: EntryNode | undefined;

  constructor(record: RecordState<EntryNode>) {
    this.keyspace = record.collection;
    this.key = record.id;
    this.record = record;
  }

  get confirmed(): EntryNode | undefined {
    return this.record.value ?? this.record.tombstone;
  }

  /** The logical time at which the request for `confirmed` started; 0 if it came from a cache. */
  get confirmedAt(): number {
    return this.record.confirmedAt;
  }

  get snapshot(): Snapshot {
    if (this.#builtOn !== this.confirmed) this.invalidate();
    this.#builtOn = this.confirmed;
    return (this.#snapshot ??= this.#snapshotOf(this.pending.reduce(withWrite, this.#base())));
  }

  /** The entry by which lists place the key, with its pending writes. */
  get node(): EntryNode | null | undefined {
    if (this.pending.length === 0) return this.record.value;
    const { siblings } = this.snapshot;
    if (siblings.length === 0) return null;
    return { id: '', key: this.key, current: { siblings } as EntryState };
  }

  /** Must be called after any change of `pending` or `frozen`. */
  invalidate(): void {
    this.#snapshot = undefined;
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
