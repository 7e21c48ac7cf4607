import { isDenied } from '../access.ts';
import { asError, IdentityError } from '../errors.ts';
import { andThen, type Identity, type User } from '../identity/identity.ts';
import { isTemporaryFailure } from '../outbox/resending.ts';
import { randomId } from '../random-id.ts';
import type { EntryKey } from './documents.ts';
import { rebase, sameJson } from '../sync/json.ts';
import type { KeyState, Snapshot } from './key-state.ts';
import { isFromOlderGateway } from './older-gateway.ts';
import {
  withValue,
  withWrite,
  type Edit,
  type PendingWrite,
  type WriteOptions,
} from './pending-write.ts';
import { isObsolete, sendWrite, type SenderDeps } from './write-sender.ts';

/** The parts of a pending write that exist only in memory. */
interface Ticket {
  readonly state: KeyState;
  readonly done: Promise<void>;
  readonly settle: (error?: Error) => void;
  /** Resolves when it is certain which user made the write. */
  verified?: Promise<unknown>;
  /** The last edit that is known to come from this user. */
  verifiedEdit?: Edit;
  isStarted?: boolean;
  readonly undo: (() => void)[];
  readonly isRestored: boolean;
}

/** Queues one user's writes per key, and sends them in order while that user is signed in. */
export class WriteQueue {
  readonly #deps: SenderDeps;
  readonly #identity: Identity;
  readonly #user: User;
  readonly #tickets = new Map<PendingWrite, Ticket>();
  readonly #sleepers = new Set<() => void>();
  #restoring: Promise<void> | undefined;
  #lastCreatedAt = 0;

  constructor(deps: SenderDeps, identity: Identity, user: User) {
    this.#deps = deps;
    this.#identity = identity;
    this.#user = user;
  }

  /** Whether closing the page now would lose a write. */
  get hasUnsaved(): boolean {
    return [...this.#tickets.keys()].some((write) => !this.#deps.journal.has(write));
  }

  /** Shows an edit immediately and resolves when a gateway confirms it. `rendered` is the view that its author saw. */
  add(
    entryKey: EntryKey,
    edit: Edit,
    rendered: Snapshot,
    options: WriteOptions = {},
  ): Promise<void> {
    const { keys, outbox, journal } = this.#deps;
    const login = this.#identity.tryCheck();
    const state = keys.get(entryKey);
    const seen = state.seenFrom(rendered);
    const last = state.pending.at(-1);
    const mergesInto = last && this.#canMerge(last, { edit, seen, options }) ? last : undefined;
    const rejection =
      this.#identity.refusalFor(this.#user) ?? (mergesInto ? undefined : outbox.capacityError());
    if (rejection) return Promise.reject(rejection);
    const createdAt = (this.#lastCreatedAt = Math.max(Date.now(), this.#lastCreatedAt + 0.001));
    const { keyspace, key } = entryKey;
    const write = mergesInto ?? { id: randomId(), keyspace, key, createdAt, options, edit, seen };
    write.edit = edit;
    const ticket =
      this.#tickets.get(write) ?? this.#enqueue(state, write, state.pending.length, false);
    ticket.undo.push(state.recordEdit(edit));
    const verified = Promise.resolve(
      andThen(login, (result) => this.#verify(write, edit, result?.user)),
    );
    ticket.verified = Promise.allSettled([ticket.verified, verified]);
    void journal.save(write);
    keys.publish(state);
    const done = Promise.all([verified, ticket.done]).then(() => undefined);
    return mergesInto ? outbox.count(done) : done;
  }

  /** Keeps an edit that was made while this user was signed in. Otherwise, rolls it back and throws. */
  #verify(write: PendingWrite, edit: Edit, author = this.#user): void {
    const ticket = this.#tickets.get(write);
    if (!ticket) return;
    if (author === this.#user) return void (ticket.verifiedEdit = edit);
    const error = new IdentityError('The write was canceled because the signed-in user changed.');
    if (ticket.verifiedEdit && !write.request) {
      write.edit = ticket.verifiedEdit;
      void this.#deps.journal.save(write);
      this.#deps.keys.changed(ticket.state);
    } else this.#finish(write, error);
    throw error;
  }

  /** Resumes sending after the user has signed in or has a new credential. */
  resume(): void {
    for (const wake of this.#sleepers) wake();
    this.#sleepers.clear();
    for (const write of this.#tickets.keys())
      if (!this.#deps.journal.has(write)) void this.#deps.journal.save(write);
    this.#deps.outbox.wake();
  }

  /** Queues the writes that closed tabs left in the persistent outbox. */
  restore(): void {
    const { keys, journal, outbox } = this.#deps;
    const claim = async (): Promise<void> => {
      for (const write of await journal.claim()) {
        const state = keys.get(write);
        const { basis } = write.seen;
        if (basis && !state.confirmed) state.accept({ id: '', key: write.key, current: basis }, 0);
        const later = state.pending.findIndex(
          (other) => !this.#tickets.get(other)?.isStarted && other.createdAt > write.createdAt,
        );
        const index = later < 0 ? state.pending.length : later;
        // The stored state may already include a write that was sent before the reload.
        if (index === 0 && write.request) state.frozen = { state: basis };
        this.#enqueue(state, write, index, true).done.catch((error: unknown) =>
          outbox.report(asError(error)),
        );
        keys.changed(state);
      }
    };
    this.#restoring = this.#restoring ? this.#restoring.then(claim) : claim();
  }

  /** Fails all pending writes. A write in flight may still be applied. */
  discard(): void {
    const error = new IdentityError('The write was discarded because its user signed out.');
    for (const write of [...this.#tickets.keys()]) this.#finish(write, error);
    this.resume();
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
      this.#tickets.get(last)?.isRestored === false &&
      sameJson(last.edit.value, next.seen.value) &&
      sameJson(last.options, next.options)
    );
  }

  #enqueue(state: KeyState, write: PendingWrite, index: number, isRestored: boolean): Ticket {
    let settle: Ticket['settle'] = () => undefined;
    const done = new Promise<void>((resolve, reject) => {
      settle = (error) => (error ? reject(error) : resolve());
    });
    const ticket = { state, done, settle, undo: [], isRestored };
    this.#tickets.set(write, ticket);
    state.pending.splice(index, 0, write);
    this.#scheduleSend(state, isRestored);
    return ticket;
  }

  /** Adds one slot to the key's queue. When the slot runs, it sends whichever write is then first. */
  #scheduleSend(state: KeyState, isRestored: boolean): void {
    let current: PendingWrite | undefined;
    const send = async (): Promise<void> => {
      // The first user check starts the restore, whose writes are older and must go first.
      if (state.pending[0]) await this.#tickets.get(state.pending[0])?.verified;
      await this.#restoring;
      current = state.pending[0];
      if (current) await this.#attempt(state, current);
    };
    const isTemporary = (error: unknown): boolean => {
      const retries = this.#isTemporary(error);
      if (!retries && current) this.#finish(current, asError(error));
      return retries;
    };
    this.#deps.outbox
      .add(queueKeyOf(state), () => ({ send, isTemporary }), { ignoresLimit: isRestored })
      // The write's own promise reports the error.
      .catch(() => undefined);
  }

  async #attempt(state: KeyState, write: PendingWrite): Promise<void> {
    const ticket = this.#tickets.get(write);
    if (ticket) ticket.isStarted = true;
    await ticket?.verified;
    while (this.#tickets.has(write) && this.#identity.refusalFor(this.#user))
      await new Promise<void>((wake) => this.#sleepers.add(wake));
    if (!this.#tickets.has(write)) return;
    const next = state.pending[1];
    if (next && (await isObsolete(this.#deps, state, [write, next]))) {
      this.#finish(write, undefined, this.#tickets.get(next)?.done);
      return;
    }
    const applyResponse = await sendWrite(this.#deps, state, write);
    // Remove the stored record first, so that a reload cannot resend a write that was reported as saved.
    await this.#deps.journal.remove(write);
    applyResponse();
    this.#finish(write);
  }

  #isTemporary(error: unknown): boolean {
    return isFromOlderGateway(error) || isTemporaryFailure(error, this.#identity);
  }

  /** Removes and settles a write. A superseded write settles with the outcome of its `successor`. */
  #finish(write: PendingWrite, error?: Error, successor?: Promise<void>): void {
    const ticket = this.#tickets.get(write);
    if (!ticket) return;
    this.#tickets.delete(write);
    const { state } = ticket;
    const index = state.pending.indexOf(write);
    state.pending.splice(index, 1);
    if (index === 0) state.frozen = undefined;
    if (error) {
      for (const undo of ticket.undo) undo();
      this.#rebaseAfterFailure(write, state.pending.slice(index));
      if (isDenied(error)) this.#reportDenied(state, write, error);
    }
    void this.#deps.journal.remove(write);
    this.#deps.keys.changed(state);
    if (successor)
      successor.then(
        () => ticket.settle(),
        (error: unknown) => ticket.settle(asError(error)),
      );
    else ticket.settle(error);
  }

  /** Also reports a denied write to the outbox, because the component that made it tends to unmount with the data. */
  #reportDenied(state: KeyState, write: PendingWrite, error: Error): void {
    const { keyspace, key, seen } = write;
    this.#deps.outbox.reportDenied({ keyspace, key, error, unsaved: withWrite(seen, write).value });
    // A restored write brings along the state that it was made on, which no gateway has confirmed since.
    if (state.confirmedAt === 0) this.#deps.keys.forget([state]);
  }

  /** Rebases the next `set`. It was made on top of the failed write, so it must now carry that change too. */
  #rebaseAfterFailure(failed: PendingWrite, later: readonly PendingWrite[]): void {
    const next = later.find(({ edit }) => edit.kind === 'set');
    if (!next) return;
    const failedValue = withWrite(failed.seen, failed).value;
    next.seen = withValue(next.seen, rebase(failedValue, failed.seen.value, next.seen.value));
    void this.#deps.journal.save(next);
  }
}

export function queueKeyOf({ keyspace, key }: EntryKey): string {
  return JSON.stringify([keyspace, key]);
}
