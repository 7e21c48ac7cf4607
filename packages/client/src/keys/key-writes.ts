import { isDenied } from '../access.ts';
import { IdentityError } from '../errors.ts';
import { andThen, type User } from '../identity/identity.ts';
import { isTemporaryFailure, keepsInput } from '../outbox/resending.ts';
import { randomId } from '../random-id.ts';
import { boundsOf, rebase, sameJson } from '../sync/json.ts';
import { nextCreatedAt, Queue, type QueueDeps } from '../sync/queue.ts';
import type { EntryKey } from './documents.ts';
import type { KeyState, Snapshot } from './key-state.ts';
import { isFromOlderGateway } from './older-gateway.ts';
import {
  withEdit,
  withValue,
  withWrite,
  type Edit,
  type PendingWrite,
  type WriteOptions,
} from './pending-write.ts';
import { isObsolete, sendWrite, type SenderDeps } from './write-sender.ts';

/** The edits that a write of this tab carries. A restored write has none. */
interface Authorship {
  /** Resolves when it is certain which user made the edits. */
  verified?: Promise<unknown>;
  /** The last edit that is known to come from this user. */
  verifiedEdit?: Edit;
  readonly undo: (() => void)[];
}

/** Adapts the queue to the hooks' writes, which are ordered per key. */
export class KeyWrites {
  readonly #deps: QueueDeps & SenderDeps;
  readonly #queue: Queue<PendingWrite, void>;
  readonly #authorship = new WeakMap<PendingWrite, Authorship>();

  constructor(deps: QueueDeps & Omit<SenderDeps, 'queue'>) {
    this.#queue = new Queue<PendingWrite, void>(deps, deps.transport, {
      format: { versions: [1, 4], versionOf, storedForm },
      mustFollow: isSameKey,
      confirmAuthor: (write) => this.#authorship.get(write)?.verified,
      send: (write) => this.#send(write),
      isTemporary: (error) => isFromOlderGateway(error) || isTemporaryFailure(error, deps.identity),
      onRestored: (write) => this.#onRestored(write),
      onRemoved: (write, error) => this.#onRemoved(write, error),
    });
    this.#deps = { ...deps, queue: this.#queue };
  }

  get queue(): Pick<Queue<PendingWrite, void>, 'restore' | 'resume' | 'discard'> {
    return this.#queue;
  }

  /** Shows an edit immediately and resolves when a gateway confirms it. `rendered` is the view that its author saw. */
  add(
    { keyspace, key }: EntryKey,
    edit: Edit,
    rendered: Snapshot,
    options: WriteOptions = {},
  ): Promise<void> {
    const { keys, outbox, identity } = this.#deps;
    const login = identity.tryCheck();
    const state = keys.get({ keyspace, key });
    const seen = state.seenFrom(rendered);
    const last = state.pending.at(-1);
    const joined = last && this.#canMerge(last, { edit, seen, options }) ? last : undefined;
    const refusal = this.#queue.refusal({ joinsAnother: joined !== undefined });
    if (refusal) return Promise.reject(refusal);
    const createdAt = nextCreatedAt();
    const write = joined ?? { id: randomId(), keyspace, key, createdAt, options, edit, seen };
    write.edit = edit;
    if (joined) void this.#queue.save(write);
    else state.pending.push(write);
    const saved = joined ? this.#queue.outcomeOf(write) : this.#queue.add(write);
    const authorship = this.#authorship.get(write) ?? { undo: [] };
    this.#authorship.set(write, authorship);
    authorship.undo.push(state.recordEdit(edit));
    const verified = Promise.resolve(
      andThen(login, (result) => this.#verify(write, edit, result?.user)),
    );
    authorship.verified = Promise.allSettled([authorship.verified, verified]);
    keys.publish(state);
    const done = Promise.all([verified, saved]).then(() => undefined);
    return joined ? outbox.count(done) : done;
  }

  /** Keeps an edit that was made while this user was signed in. Otherwise, rolls it back and throws. */
  #verify(write: PendingWrite, edit: Edit, author: User = this.#deps.user): void {
    const { keys, user } = this.#deps;
    const authorship = this.#authorship.get(write);
    if (!authorship) return;
    if (author === user) return void (authorship.verifiedEdit = edit);
    const error = new IdentityError('The write was canceled because the signed-in user changed.');
    if (authorship.verifiedEdit && !write.request) {
      write.edit = authorship.verifiedEdit;
      void this.#queue.save(write);
      keys.changed(keys.get(write));
    } else this.#queue.fail(write, error);
    throw error;
  }

  /** Returns whether a `set` can be coalesced with the previous one, as when a user types. */
  #canMerge(last: PendingWrite, next: Pick<PendingWrite, 'edit' | 'seen' | 'options'>): boolean {
    if (last.request || last.edit.kind !== 'set' || next.edit.kind !== 'set') return false;
    // A rule on `value` denies deleting a key that was never created.
    const undoesCreation = next.edit.value === undefined && last.seen.value === undefined;
    if (undoesCreation && this.#deps.keys.isUnderRules) return false;
    return (
      // A deletion also clears the expiry and counters, so it is always sent.
      last.edit.value !== undefined &&
      last.seen.basis === next.seen.basis &&
      this.#authorship.has(last) &&
      sameJson(last.edit.value, next.seen.value) &&
      sameJson(last.options, next.options)
    );
  }

  async #send(write: PendingWrite): Promise<() => void | Promise<void>> {
    const state = this.#deps.keys.get(write);
    const next = state.pending[1];
    if (!next || !(await isObsolete(this.#deps, state, write, next)))
      return sendWrite(this.#deps, state, write);
    // A superseded write settles with the outcome of its successor.
    const outcome = this.#queue.outcomeOf(next);
    return () => outcome;
  }

  #onRestored(write: PendingWrite): void {
    const { keys } = this.#deps;
    const state = keys.get(write);
    const { basis } = write.seen;
    if (basis) keys.seed(write.keyspace, { id: '', key: write.key, current: basis });
    const index = this.#queue.writes.filter((other) => isSameKey(other, write)).indexOf(write);
    state.pending.splice(index, 0, write);
    // The stored state may already include a write that was sent before the reload.
    if (index === 0 && write.request) state.frozen = { state: basis };
    keys.changed(state);
  }

  #onRemoved(write: PendingWrite, error: Error | undefined): void {
    const state = this.#deps.keys.get(write);
    const index = state.pending.indexOf(write);
    state.pending.splice(index, 1);
    if (index === 0) state.frozen = undefined;
    if (error) {
      for (const undo of this.#authorship.get(write)?.undo ?? []) undo();
      this.#rebaseAfterFailure(write, state.pending.slice(index));
      if (keepsInput(error)) this.#reportDenied(state, write, error);
    }
    this.#authorship.delete(write);
    this.#deps.keys.changed(state);
  }

  /** Also reports a denied write to the outbox, because the component that made it tends to unmount with the data. */
  #reportDenied(state: KeyState, write: PendingWrite, error: Error): void {
    const { keyspace, key, seen } = write;
    this.#deps.outbox.reportDenied({ keyspace, key, error, unsaved: withWrite(seen, write).value });
    // A restored write brings along the state that it was made on, which no gateway has confirmed since.
    if (isDenied(error) && state.confirmedAt === 0) this.#deps.keys.forget([state]);
  }

  /** Rebases the next `set`. It was made on top of the failed write, so it must now carry that change too. */
  #rebaseAfterFailure(failed: PendingWrite, later: readonly PendingWrite[]): void {
    const next = later.find(({ edit }) => edit.kind === 'set');
    if (!next) return;
    const failedValue = withWrite(failed.seen, failed).value;
    next.seen = withValue(next.seen, rebase(failedValue, failed.seen.value, next.seen.value));
    void this.#queue.save(next);
  }
}

function isSameKey(a: EntryKey, b: EntryKey): boolean {
  return a.key === b.key && a.keyspace === b.keyspace;
}

/** A release that knows only version 1 would send an increment without its bounds. */
function versionOf({ edit }: PendingWrite): number {
  return edit.kind === 'changes' && edit.changes.some(boundsOf) ? 4 : 1;
}

/** An updater function is stored as its result, so it cannot be stored until the key is read. */
function storedForm(write: PendingWrite): PendingWrite | undefined {
  if (write.edit.kind !== 'updater') return write;
  const after = withEdit(write.seen, write.edit);
  const value =
    write.request?.variables['value'] ?? (after === write.seen ? undefined : after.value);
  return value === undefined ? undefined : { ...write, edit: { kind: 'set', value } };
}
