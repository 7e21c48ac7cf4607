import type {
  ChangedKey,
  ChangePage,
  ChangePosition,
  ChangeSession,
  ChangeSource,
} from '../../../replication/replica/change-source.ts';
import type { Cancel, Clock } from '../../../base/runtime/clock.ts';
import { withTimeout } from '../../../base/runtime/deadline.ts';
import { Limiter } from '../../../base/runtime/limiter.ts';
import type { Log } from '../../../base/runtime/log.ts';
import type { Random } from '../../../base/runtime/random.ts';
import { CausalOrder, toLogItems, type ReleasedItem } from './causal-order.ts';
import { QueryRouter } from './query-router.ts';
import { RecentChangesBatcher } from './recent-changes-batcher.ts';
import { SubscriberRegistry } from './registry.ts';
import type { Subscriber } from './subscriber.ts';
import { Tail } from './tail.ts';
import { withPauses } from '../../../base/runtime/pauses.ts';

export interface HubOptions {
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
  /** Called when the tails start, when a side session opens, and by `sourcesChanged`. */
  readonly sources: () => readonly ChangeSource[];
  readonly pollMs?: number | undefined;
  /** How long a page may wait for the other replicas' tails. Default: 250. */
  readonly holdMs?: number | undefined;
  /** How long the tails keep running after the last subscription closes. Default: 5000. */
  readonly lingerMs?: number | undefined;
  readonly maxQueuedCatchUps: number;
}

const maxRunningCatchUps = 12;
/** Subscribers wait for the tails in steps, so that a stall of the gateway counts as only one of them. */
const joinStepMs = 1_000;

interface Member {
  readonly subscriber: Subscriber;
  /**
   * For each replica, the number of reads that had started when the subscriber attached. It joins at the end of a
   * window that starts later.
   */
  readonly readsAtAttach: Map<string, number>;
  readonly joined: Set<string>;
  /** Wakes `waitUntilJoined`. */
  onTailChange: () => void;
}

/**
 * Tails every replica's change log and dispatches the changes to this gateway's subscriptions. All subscriptions share
 * one tail per replica, which runs only while there are subscriptions.
 */
export class Hub {
  readonly #options: HubOptions;
  readonly #members = new Map<Subscriber, Member>();
  readonly #registry = new SubscriberRegistry<Subscriber>();
  readonly #tails = new Map<string, Tail>();
  readonly #sideSessions = new Map<string, Promise<ChangeSession>>();
  /** The members that have not joined each replica's tail yet. Avoids scanning all members after every window. */
  readonly #unjoined = new Map<string, Set<Member>>();
  readonly #dispatched = new Map<string, ChangePosition>();
  /**
   * Limits the log reads that subscriptions make to catch up. Thousands may start together, and without a limit their
   * reads would all time out.
   */
  readonly catchUpLimiter: Limiter;
  readonly recentChanges: RecentChangesBatcher;
  /** An attached live query receives changes only through the route that it opens here. */
  readonly queries: QueryRouter<Subscriber>;
  /** Filters changes as soon as a page arrives. That is safe because a later subscription joins after the page. */
  readonly #isWanted = (key: ChangedKey): boolean => this.#registry.has(key);
  #order = new CausalOrder();
  #cancelHoldTimer: Cancel | undefined;
  #cancelLingerTimer: Cancel | undefined;

  constructor(options: HubOptions) {
    this.#options = options;
    this.queries = new QueryRouter(options.clock);
    this.catchUpLimiter = new Limiter({
      maxRunning: maxRunningCatchUps,
      maxQueued: options.maxQueuedCatchUps,
    });
    this.recentChanges = new RecentChangesBatcher({
      clock: options.clock,
      sideSession: (replica) => this.sideSession(replica),
      dropSideSession: (replica, failed) => this.dropSideSession(replica, failed),
    });
  }

  get subscriptionCount(): number {
    return this.#registry.size;
  }

  get replicas(): readonly string[] {
    return [...this.#tails.keys()];
  }

  isLive(replica: string): boolean {
    return this.#tails.get(replica)?.live ?? false;
  }

  /** Returns the position up to which the replica's changes have been dispatched to joined subscribers. */
  dispatchedPosition(replica: string): ChangePosition | undefined {
    return this.#dispatched.get(replica);
  }

  attach(subscriber: Subscriber): void {
    this.#cancelLingerTimer?.();
    this.#cancelLingerTimer = undefined;
    this.#registry.add(subscriber); // First, so that the tails' next window includes its keyspace.
    if (this.#tails.size === 0) this.#startTails(this.#options.sources());
    const readsAtAttach = new Map(
      Array.from(this.#tails.values(), (tail) => [tail.id, tail.readsStarted]),
    );
    const member: Member = {
      subscriber,
      readsAtAttach,
      joined: new Set(),
      onTailChange: () => undefined,
    };
    this.#members.set(subscriber, member);
    for (const tail of this.#tails.values()) this.#enqueueJoin(member, tail);
  }

  detach(subscriber: Subscriber): void {
    const member = this.#members.get(subscriber);
    if (!member) return;
    this.#members.delete(subscriber);
    this.#registry.remove(subscriber);
    for (const waiting of this.#unjoined.values()) waiting.delete(member);
    member.onTailChange();
    if (this.#members.size > 0) return;
    this.#cancelLingerTimer?.();
    this.#cancelLingerTimer = this.#options.clock.after(this.#options.lingerMs ?? 5000, () =>
      this.#stopTails(),
    );
  }

  /**
   * Waits until the subscriber has joined the tail of every reachable replica, or for `timeoutMs`. Returns the number
   * of tails joined. It joins the others when they respond.
   */
  async waitUntilJoined(subscriber: Subscriber, timeoutMs: number): Promise<number> {
    const { clock } = this.#options;
    let deadlineMs = clock.monotonicMs() + timeoutMs;
    for (;;) {
      const member = this.#members.get(subscriber);
      if (!member) return 0;
      const isWaiting = [...this.#tails.values()].some(
        (tail) => !member.joined.has(tail.id) && !tail.isDown,
      );
      const nowMs = clock.monotonicMs();
      const remainingMs = deadlineMs - nowMs;
      if (!isWaiting || remainingMs <= 0) return member.joined.size;
      const tailChanged = new Promise<void>((resolve) => (member.onTailChange = resolve));
      await withTimeout(clock, tailChanged, Math.min(remainingMs, joinStepMs));
      if (remainingMs > joinStepMs)
        deadlineMs += Math.max(0, clock.monotonicMs() - nowMs - joinStepMs);
    }
  }

  /** Detaches the subscriber from one tail, and joins it again at the end of a window that starts after this call. */
  rejoin(subscriber: Subscriber, replica: string): void {
    const member = this.#members.get(subscriber);
    const tail = this.#tails.get(replica);
    if (!member || !tail) return;
    member.joined.delete(replica);
    member.readsAtAttach.set(replica, tail.readsStarted);
    this.#enqueueJoin(member, tail);
  }

  /** Returns a shared second connection to the replica, for reading past changes without blocking the tail. */
  sideSession(replica: string): Promise<ChangeSession> {
    const open = this.#sideSessions.get(replica);
    if (open) return open;
    // The caller's subscription has ended in the meantime, and nothing would close a new connection.
    if (this.#tails.size === 0) return Promise.reject(new Error('the change feed has stopped'));
    const source = this.#options.sources().find(({ id }) => id === replica);
    if (!source) return Promise.reject(new Error(`unknown replica "${replica}"`));
    const evict = (): void => {
      if (this.#sideSessions.get(replica) === opening) this.#sideSessions.delete(replica);
    };
    const opening = source.open({ onLost: evict });
    this.#sideSessions.set(replica, opening);
    opening.catch(evict);
    return opening;
  }

  /** Closes a side session after a failed call. A newer session that has already replaced it stays open. */
  dropSideSession(replica: string, failed = this.#sideSessions.get(replica)): void {
    if (this.#sideSessions.get(replica) === failed) this.#sideSessions.delete(replica);
    failed?.then((session) => session.close()).catch(() => undefined);
  }

  /** Starts and stops tails after replicas were added or removed, keeping subscriptions open. */
  sourcesChanged(): void {
    if (this.#tails.size === 0) return;
    const sources = this.#options.sources();
    const added = sources.filter(({ id }) => !this.#tails.has(id));
    for (const tail of [...this.#tails.values()])
      if (sources.every(({ id }) => id !== tail.id)) this.#stopTail(tail);
    this.#startTails(added);
    for (const { id } of added)
      for (const member of this.#members.values()) this.#enqueueJoin(member, this.#tails.get(id));
  }

  close(): void {
    this.#cancelLingerTimer?.();
    this.#stopTails();
  }

  #enqueueJoin(member: Member, tail: Tail | undefined): void {
    if (!tail) return;
    const waiting = this.#unjoined.get(tail.id) ?? new Set();
    this.#unjoined.set(tail.id, waiting.add(member));
    tail.wake();
  }

  #startTails(sources: readonly ChangeSource[]): void {
    const { clock, random, log, pollMs = 500 } = this.#options;
    const options = {
      clock,
      random,
      log,
      pollMs,
      minIntervalMs: 3,
      maxIdleIntervalMs: 25,
      maxBackoffMs: 5000,
    };
    const events = {
      wanted: () => ({ ...this.#registry.wanted(), wanted: this.#isWanted }),
      onPage: (tail: Tail, page: ChangePage, window: number) => this.#onPage(tail, page, window),
      onLost: (tail: Tail) => this.#onTailLost(tail),
    };
    const tails = sources.map((source) => new Tail(source, options, events));
    for (const tail of tails) this.#tails.set(tail.id, tail);
    for (const tail of tails) tail.start();
  }

  #stopTail(tail: Tail): void {
    tail.stop();
    this.#tails.delete(tail.id);
    this.#unjoined.delete(tail.id);
    this.dropSideSession(tail.id);
    this.#onTailLost(tail);
  }

  #stopTails(): void {
    for (const tail of this.#tails.values()) tail.stop();
    this.#tails.clear();
    for (const replica of this.#sideSessions.keys()) this.dropSideSession(replica);
    this.#cancelHoldTimer?.();
    this.#cancelHoldTimer = undefined;
    this.#dispatched.clear();
    this.#order = new CausalOrder();
  }

  #onPage(tail: Tail, page: ChangePage, window: number): Promise<void> | undefined {
    const hasChanges = page.kind === 'page' && page.changes.length > 0;
    this.#order.offer(tail.id, {
      items: toLogItems(page, window),
      needs: hasChanges ? this.#requestReads(tail) : new Map(),
    });
    this.#order.markReadFinished(tail.id, tail.readsStarted);
    return this.#drain();
  }

  #requestReads(tail: Tail): ReadonlyMap<string, number> {
    const needs = new Map<string, number>();
    for (const other of this.#tails.values()) {
      if (other === tail || !other.live) continue;
      needs.set(other.id, other.readsStarted + 1);
      other.wake();
    }
    return needs;
  }

  #onTailLost(tail: Tail): void {
    this.#order.stopWaitingFor(tail.id);
    void this.#drain();
    for (const member of this.#members.values()) member.onTailChange();
  }

  /** Returns a promise while a change waits for its merge. The tails then wait too, which must not count as slow. */
  #drain(): Promise<void> | undefined {
    const { clock, log } = this.#options;
    const order = this.#order;
    const draining = order.drain((released) =>
      withPauses(clock, () => order === this.#order && this.#dispatch(released)),
    );
    const awaited = this.#order.awaitedReplicas();
    if (draining || awaited.size === 0) {
      this.#cancelHoldTimer?.();
      this.#cancelHoldTimer = undefined;
    } else {
      // A frozen replica is detected only by a timeout, and must not block the others until then.
      this.#cancelHoldTimer ??= this.#options.clock.after(this.#options.holdMs ?? 250, () => {
        this.#cancelHoldTimer = undefined;
        for (const replica of this.#order.awaitedReplicas()) this.#order.stopWaitingFor(replica);
        void this.#drain();
      });
    }
    return draining
      ?.catch((error: unknown) => log.error({ err: error }, 'failed to dispatch a change'))
      .then(() => this.#drain());
  }

  #dispatch({ replica, item, early }: ReleasedItem): void {
    switch (item.kind) {
      case 'change': {
        // First, because it can pause, and the dispatch then starts again.
        const queries = this.queries.route(replica, item.change);
        if (!early) this.#dispatched.set(replica, item.change.position);
        const deliver = (subscriber: Subscriber): void => {
          if (this.#members.get(subscriber)?.joined.has(replica))
            subscriber.deliver(replica, item.change, early);
        };
        for (const subscriber of this.#registry.subscribersOf(item.change)) deliver(subscriber);
        for (const subscriber of queries) deliver(subscriber);
        return;
      }
      case 'end':
        this.#dispatched.set(replica, item.position);
        return this.#join(replica, item.position, item.windowStart);
      case 'gap':
        this.#dispatched.set(replica, item.position);
        this.queries.forgetReports();
        for (const { subscriber, joined } of [...this.#members.values()]) {
          if (joined.has(replica)) subscriber.onGap(replica, item.reason, item.position);
        }
        return;
    }
  }

  #join(replica: string, position: ChangePosition, windowStart: number): void {
    const waiting = this.#unjoined.get(replica);
    if (!waiting || waiting.size === 0) return;
    this.#order.resetEarlyReleases(replica);
    for (const member of [...waiting]) {
      if (windowStart <= (member.readsAtAttach.get(replica) ?? 0)) continue;
      waiting.delete(member);
      member.joined.add(replica);
      member.subscriber.onJoined(replica, position);
      member.onTailChange();
    }
  }
}
