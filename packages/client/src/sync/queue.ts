import { asError, IdentityError } from '../errors.ts';
import type { Identity, User } from '../identity/identity.ts';
import type { Extension } from '../links/extension.ts';
import type { RetryContext } from '../links/retry-link.ts';
import { Journal, type JournalFormat } from '../outbox/journal.ts';
import type { OutboxStorage } from '../outbox/outbox-storage.ts';
import type { Outbox } from '../outbox/outbox.ts';
import {
  clockMarginMs,
  expiredKeyError,
  isTemporaryFailure,
  safeRetryMs,
  type FirstAttempt,
  type LateRepeat,
} from '../outbox/resending.ts';
import { Stopwatch } from '../stopwatch.ts';
import { ClusterClock } from './cluster-clock.ts';
import type { Transport } from './transport.ts';

/** The members that every queued write has. They are part of both outbox formats. */
export interface Queued {
  readonly id: string;
  /** The creation time in Unix milliseconds, strictly increasing within a tab. It orders restored writes. */
  readonly createdAt: number;
  /** The start of the first attempt with an unknown outcome, in Unix milliseconds. */
  uncertainSince?: number | undefined;
  /** `uncertainSince` in cluster time, or earlier; 0 if no gateway reported it. An earlier release did not store it. */
  uncertainSinceOnCluster?: number | undefined;
}

/** Adapts the queue to one kind of write. */
export interface Sender<Write, Result> {
  readonly format: JournalFormat<Write>;
  /** The ordering policy: returns whether `write` must wait until an earlier write has settled. */
  mustFollow(write: Write, earlier: Write): boolean;
  /** Returns a promise if it is not yet certain that the queue's user made the write. */
  confirmAuthor?(write: Write): Promise<unknown> | undefined;
  /**
   * Makes one attempt. Resolves to a function that applies the response, which the queue calls in the same tick in
   * which it removes the write. Otherwise the edit would briefly be shown twice, or not at all.
   */
  send(write: Write): Promise<() => Result | Promise<Result>>;
  /** Returns whether a failed write gives up its turn, and is sent again once `mustFollow` allows it. */
  yieldsTurn?(error: unknown, write: Write): boolean;
  isTemporary(error: unknown, write: Write): boolean;
  onRestored(write: Write): void;
  onRemoved(write: Write, error: Error | undefined): void;
}

export interface QueueDeps {
  readonly identity: Identity;
  readonly user: User;
  readonly outbox: Outbox;
  readonly storage: OutboxStorage | undefined;
}

/** One request for a queued write. */
export interface Transmission<Response> {
  /**
   * Resolves to undefined if a repeat could undo a later write, now that gateways may have forgotten the idempotency
   * key.
   */
  planLateRepeat?(first: FirstAttempt): Promise<LateRepeat | undefined>;
  /** Sends the request with these additions to its context and its extension. Rejects if it failed. */
  send(
    context: Required<Omit<RetryContext, 'quorateSkipsRetries'>>,
    extension: Extension | undefined,
  ): Promise<Response>;
  wroteNothing(error: unknown): boolean;
  /** Called when it is certain again that no attempt has been applied. */
  onUnapplied?(): void;
}

/** How long a write's outcome had been unknown at this page's latest attempt, and the time since then. */
interface Dated {
  readonly waitedMs: number;
  readonly age: Stopwatch;
}

/** The parts of a queued write that exist only in memory. */
interface Ticket<Write, Result> {
  readonly write: Write;
  readonly outcome: Promise<Result>;
  readonly resolve: (result: Result | Promise<Result>) => void;
  readonly reject: (error: Error) => void;
  isStarted: boolean;
  dated?: Dated;
  /** Set while the write waits for its turn or its user. */
  wake?: (() => void) | undefined;
}

let lastCreatedAt = 0;

export function nextCreatedAt(): number {
  return (lastCreatedAt = Math.max(Date.now(), lastCreatedAt + 0.001));
}

/** Stores one user's unconfirmed writes, and sends them in the sender's order while that user is signed in. */
export class Queue<Write extends Queued, Result> {
  readonly #deps: QueueDeps;
  readonly #sender: Sender<Write, Result>;
  readonly #journal: Journal<Write>;
  readonly #clock: ClusterClock;
  readonly #tickets: Ticket<Write, Result>[] = [];
  #restoring: Promise<void> | undefined;

  constructor(deps: QueueDeps, transport: Transport, sender: Sender<Write, Result>) {
    const { storage, user, outbox } = deps;
    this.#deps = deps;
    this.#sender = sender;
    this.#clock = new ClusterClock(transport);
    this.#journal = new Journal(storage, user, (error) => outbox.report(error), sender.format);
    outbox.unsavedChecks.add(() => this.writes.some((write) => !this.#journal.has(write)));
  }

  /** The queued writes, oldest first. */
  get writes(): Write[] {
    return this.#tickets.map(({ write }) => write);
  }

  /** Returns why an edit cannot be accepted now. One that joins a queued write needs no capacity. */
  refusal({ joinsAnother = false }): Error | undefined {
    const { identity, user, outbox } = this.#deps;
    return identity.refusalFor(user) ?? (joinsAnother ? undefined : outbox.capacityError());
  }

  /** Stores and queues a write. Check `refusal` first. */
  add(write: Write): Promise<Result> {
    void this.save(write);
    return this.#enqueue(write, this.#tickets.length);
  }

  /** Stores the current form of a queued write. Resolves to false if the write no longer belongs to this tab. */
  save(write: Write): Promise<boolean> {
    return this.#journal.save(write);
  }

  /** Returns undefined if the write has left the queue. */
  outcomeOf(write: Write): Promise<Result> | undefined {
    return this.#ticketOf(write)?.outcome;
  }

  fail(write: Write, error: Error): void {
    const ticket = this.#ticketOf(write);
    if (ticket && this.#remove(ticket, error)) ticket.reject(error);
  }

  /** Queues the writes that closed tabs left in the persistent outbox. */
  restore(): void {
    const claim = async (): Promise<void> => {
      for (const write of await this.#journal.claim()) {
        const later = this.#tickets.findIndex(
          ({ write: other, isStarted }) =>
            !isStarted &&
            other.createdAt > write.createdAt &&
            this.#sender.mustFollow(other, write),
        );
        this.#enqueue(write, later < 0 ? this.#tickets.length : later).catch((error: unknown) =>
          this.#deps.outbox.report(asError(error)),
        );
        this.#sender.onRestored(write);
      }
    };
    this.#restoring = this.#restoring ? this.#restoring.then(claim) : claim();
  }

  /** Resumes sending after the user has signed in or has a new credential. */
  resume(): void {
    for (const { write, wake } of this.#tickets) {
      wake?.();
      // A write cannot be stored until its user has a name.
      if (!this.#journal.has(write)) void this.save(write);
    }
  }

  /** Starts the writes that need no longer wait, after the results of `mustFollow` have changed. */
  reconsider(): void {
    for (const ticket of this.#tickets) if (ticket.wake && !this.#isBlocked(ticket)) ticket.wake();
  }

  /** Fails all queued writes. One in flight may still be applied. */
  discard(): void {
    const error = new IdentityError('The write was discarded because its user signed out.');
    for (const write of this.writes) this.fail(write, error);
  }

  /** Sends a request, and keeps the stored write's `uncertainSince` true at every moment. */
  async transmit<Response>(write: Write, request: Transmission<Response>): Promise<Response> {
    const wasUncertain = write.uncertainSince !== undefined;
    const since = (write.uncertainSince = this.#dateFirstAttempt(write));
    if (!wasUncertain) write.uncertainSinceOnCluster = this.#clock.nowMs ?? 0;
    const safeUntilMs = since + safeRetryMs;
    const extension =
      Date.now() > safeUntilMs ? await this.#checkLateRepeat(write, request) : undefined;
    if (!(await this.save(write))) {
      this.#journal.release(write);
      throw new Error('Another tab has taken over or discarded this write.');
    }
    const errors: unknown[] = [];
    try {
      return await request.send(
        {
          quorateOnRetry: (error: unknown) => errors.push(error),
          quorateRetryUntilMs: safeUntilMs,
        },
        extension,
      );
    } catch (error) {
      if (!wasUncertain && [...errors, error].every((one) => request.wroteNothing(one))) {
        write.uncertainSince = undefined;
        request.onUnapplied?.();
        await this.save(write);
      }
      throw error;
    }
  }

  /** Returns `uncertainSince` for an attempt that starts now. It goes by whichever clock has advanced most. */
  #dateFirstAttempt(write: Write): number {
    const nowMs = Date.now();
    const { uncertainSince: since } = write;
    const ticket = this.#ticketOf(write);
    const waits =
      since === undefined ? [] : [nowMs - since, this.#waitOf(write, since, ticket?.dated)];
    const waitedMs = Math.min(nowMs, Math.floor(Math.max(0, ...waits)));
    if (ticket) ticket.dated = { waitedMs, age: new Stopwatch() };
    return nowMs - waitedMs;
  }

  /**
   * Returns Infinity if no clock is certain to show the wait, so that the write is checked. Only a write of an earlier
   * release goes by the device's time instead, because it lacks the revision that a check needs.
   */
  #waitOf(write: Write, sinceOnDevice: number, dated: Dated | undefined): number {
    const { uncertainSinceOnCluster: sinceOnCluster } = write;
    const { nowMs } = this.#clock;
    const onPage = dated && dated.waitedMs + dated.age.elapsedMs;
    if (sinceOnCluster && nowMs) return Math.max(nowMs - sinceOnCluster, onPage ?? 0);
    if (sinceOnCluster !== undefined)
      return dated?.age.hasDrifted ? Infinity : (onPage ?? Infinity);
    if (onPage !== undefined) return onPage;
    // A clock that is slow now may have been set back.
    if (Date.now() < sinceOnDevice - clockMarginMs) return Infinity;
    return (nowMs ?? Date.now()) - sinceOnDevice;
  }

  /**
   * Returns the extension that a late repeat needs, if any. While no gateway can be asked, it throws a temporary error,
   * so that the write keeps waiting.
   */
  async #checkLateRepeat(
    { uncertainSince = 0, uncertainSinceOnCluster }: Write,
    request: Transmission<unknown>,
  ): Promise<Extension | undefined> {
    const isByDevice = uncertainSinceOnCluster === undefined;
    const dating = this.#clock.dateAttempt(uncertainSince);
    const repeat = await this.#unlessRefused(
      dating.then((first) => request.planLateRepeat?.({ ...first, isByDevice })),
    );
    if (!repeat) throw expiredKeyError();
    return repeat.unused && { ...repeat };
  }

  /** Resolves to undefined after a permanent error. A temporary one is rethrown, so that the write keeps waiting. */
  #unlessRefused<Response>(response: Promise<Response>): Promise<Response | undefined> {
    return response.catch((error: unknown) => {
      if (isTemporaryFailure(error, this.#deps.identity)) throw error;
      return undefined;
    });
  }

  #ticketOf(write: Write): Ticket<Write, Result> | undefined {
    return this.#tickets.find((ticket) => ticket.write === write);
  }

  #enqueue(write: Write, index: number): Promise<Result> {
    const ticket = { write, isStarted: false, ...withResolvers<Result>() };
    this.#tickets.splice(index, 0, ticket);
    const delivery = {
      send: () => this.#attempt(ticket),
      // `#attempt` settles the write itself, and throws only to be retried.
      isTemporary: () => true,
    };
    void this.#deps.outbox.add(write.id, () => delivery, { ignoresLimit: true });
    return ticket.outcome;
  }

  async #attempt(ticket: Ticket<Write, Result>): Promise<void> {
    const { write } = ticket;
    if (!(await this.#waitForTurn(ticket))) return;
    try {
      // Only the cluster's clock can measure a wait during which the device sleeps or no page is open.
      await this.#unlessRefused(this.#clock.synchronize());
      const apply = await this.#sender.send(write);
      // Remove the stored record first, so that a reload cannot resend a write that was reported as saved.
      await this.#journal.remove(write);
      const result = apply();
      if (this.#remove(ticket, undefined)) ticket.resolve(result);
    } catch (error) {
      if (this.#sender.yieldsTurn?.(error, write)) {
        ticket.isStarted = false;
        this.reconsider();
        return this.#attempt(ticket);
      }
      if (this.#sender.isTemporary(error, write)) throw error;
      await this.#journal.remove(write);
      this.fail(write, asError(error));
    }
  }

  /** Resolves to false if the write has left the queue meanwhile. */
  async #waitForTurn(ticket: Ticket<Write, Result>): Promise<boolean> {
    const { identity, user } = this.#deps;
    for (;;) {
      // The first user check starts the restore, whose writes are older and must go first.
      await this.#sender.confirmAuthor?.(ticket.write);
      await this.#restoring;
      if (!this.#tickets.includes(ticket)) return false;
      ticket.isStarted ||= !this.#isBlocked(ticket);
      if (ticket.isStarted && !identity.refusalFor(user)) return true;
      await new Promise<void>((wake) => (ticket.wake = wake));
      ticket.wake = undefined;
    }
  }

  #isBlocked(ticket: Ticket<Write, Result>): boolean {
    for (const earlier of this.#tickets) {
      if (earlier === ticket) break;
      if (this.#sender.mustFollow(ticket.write, earlier.write)) return true;
    }
    return false;
  }

  /** Returns false if the write had already left the queue. */
  #remove(ticket: Ticket<Write, Result>, error: Error | undefined): boolean {
    const index = this.#tickets.indexOf(ticket);
    if (index < 0) return false;
    this.#tickets.splice(index, 1);
    void this.#journal.remove(ticket.write);
    this.#sender.onRemoved(ticket.write, error);
    ticket.wake?.();
    for (const other of this.#tickets)
      if (this.#sender.mustFollow(other.write, ticket.write) && !this.#isBlocked(other))
        other.wake?.();
    return true;
  }
}

/** Stands in for `Promise.withResolvers`, which older browsers lack. */
export function withResolvers<Result>() {
  let resolve!: (result: Result | Promise<Result>) => void;
  let reject!: (error: Error) => void;
  const outcome = new Promise<Result>((...settlers) => ([resolve, reject] = settlers));
  return { outcome, resolve, reject };
}
