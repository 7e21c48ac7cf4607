import type {
  Change,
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
import { ReplicaFilter } from './replica-filter.ts';
import type { Subscriber } from './subscriber.ts';
import { Tail, type TailEvents } from './tail.ts';
import { withPauses } from '../../../base/runtime/pauses.ts';

export interface HubOptions {
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
  /** Called when a tail starts, when a side session opens, and by `sourcesChanged`. */
  readonly sources: () => readonly ChangeSource[];
  readonly pollMs?: number | undefined;
  /** How long a page may wait for the other replicas' tails, and a subscriber for its former holders. Default: 250. */
  readonly holdMs?: number | undefined;
  /** How long a tail keeps running after its last subscription has left. Default: 5000. */
  readonly lingerMs?: number | undefined;
  readonly maxQueuedCatchUps: number;
}

const defaultHoldMs = 250;
const maxRunningCatchUps = 12;
/** Subscribers wait for the tails in steps, so that a stall of the gateway counts as only one of them. */
const joinStepMs = 1_000;

interface Member {
  readonly subscriber: Subscriber;
  /**
   * For each of its replicas, the number of reads that had started when the subscriber attached. It joins at the end
   * of a window that starts later.
   */
  readonly readsAtAttach: Map<string, number>;
  readonly joined: Set<string>;
  /** Wakes `waitUntilJoined`. */
  onTailChange: () => void;
}

/** A replica that subscriptions follow, or followed within `lingerMs`. */
interface Followed {
  readonly filter: ReplicaFilter;
  /** The members that have not joined the tail yet. Avoids scanning all members after every window. */
  readonly unjoined: Set<Member>;
  /** The members whose keys have left the replica, with the number of reads that had started by then. */
  readonly leaving: Map<Member, number>;
  cancelLinger?: Cancel | undefined;
}

/**
 * Tails the replicas' change logs and dispatches the changes to this gateway's subscriptions. They share one tail per
 * replica, which runs only while the replica holds keys that they follow.
 */
export class Hub {
  readonly #options: HubOptions;
  readonly #members = new Map<Subscriber, Member>();
  readonly #registry = new SubscriberRegistry<Subscriber>();
  readonly #followed = new Map<string, Followed>();
  /** A followed replica has a tail if it is among the sources. */
  readonly #tails = new Map<string, Tail>();
  readonly #sideSessions = new Map<string, Promise<ChangeSession>>();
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
  /** The highest read number of any tail that has stopped. Its pages may still wait for their turn. */
  #lastRead = 0;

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

  /** The replicas that have a tail. */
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
    this.#registry.add(subscriber);
    this.#members.set(subscriber, {
      subscriber,
      readsAtAttach: new Map(),
      joined: new Set(),
      onTailChange: () => undefined,
    });
    this.relocate(subscriber);
  }

  /** Makes an attached subscriber join the replicas that it has gained, and leave those that it has lost. */
  relocate(subscriber: Subscriber): void {
    const member = this.#members.get(subscriber);
    if (member) this.#follow(member, subscriber.holders.replicas);
  }

  detach(subscriber: Subscriber): void {
    const member = this.#members.get(subscriber);
    if (!member) return;
    this.#members.delete(subscriber);
    this.#registry.remove(subscriber);
    this.#follow(member, []);
  }

  /**
   * Waits until the subscriber has joined the tails of its reachable replicas, or for `timeoutMs`. Returns the number
   * of tails joined. It joins the others when they respond.
   */
  async waitUntilJoined(subscriber: Subscriber, timeoutMs: number): Promise<number> {
    const { clock, holdMs = defaultHoldMs } = this.#options;
    let deadlineMs = clock.monotonicMs() + timeoutMs;
    for (;;) {
      const member = this.#members.get(subscriber);
      if (!member) return 0;
      const awaited = [...member.readsAtAttach.keys()].filter(
        (replica) => !member.joined.has(replica) && this.#tails.get(replica)?.isDown === false,
      );
      const nowMs = clock.monotonicMs();
      // After a move, any replica is a former holder, although most never held the keys.
      if (awaited.every((replica) => subscriber.holders.former.includes(replica)))
        deadlineMs = Math.min(deadlineMs, nowMs + holdMs);
      const remainingMs = deadlineMs - nowMs;
      if (awaited.length === 0 || remainingMs <= 0) return member.joined.size;
      const tailChanged = new Promise<void>((resolve) => (member.onTailChange = resolve));
      await withTimeout(clock, tailChanged, Math.min(remainingMs, joinStepMs));
      if (remainingMs > joinStepMs)
        deadlineMs += Math.max(0, clock.monotonicMs() - nowMs - joinStepMs);
    }
  }

  /** Detaches the subscriber from one tail, and joins it again at the end of a window that starts after this call. */
  rejoin(subscriber: Subscriber, replica: string): void {
    const member = this.#members.get(subscriber);
    if (member?.readsAtAttach.has(replica)) this.#enqueueJoin(member, replica);
  }

  /** Returns a shared second connection to the replica, for reading past changes without blocking the tail. */
  sideSession(replica: string): Promise<ChangeSession> {
    const open = this.#sideSessions.get(replica);
    if (open) return open;
    // The caller's subscription has ended in the meantime, and nothing would close a new connection.
    if (!this.#followed.has(replica))
      return Promise.reject(new Error(`the change feed has stopped reading replica "${replica}"`));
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
    const sources = this.#options.sources();
    for (const replica of this.#followed.keys()) {
      const hasSource = sources.some(({ id }) => id === replica);
      if (hasSource === this.#tails.has(replica)) continue;
      if (hasSource) this.#startTail(replica);
      else this.#stopTail(replica);
      for (const subscriber of this.#members.keys()) this.rejoin(subscriber, replica);
    }
  }

  close(): void {
    this.#order = new CausalOrder();
    for (const replica of this.#followed.keys()) this.#forget(replica);
  }

  #follow(member: Member, replicas: readonly string[]): void {
    for (const replica of member.readsAtAttach.keys())
      if (!replicas.includes(replica)) this.#leave(member, replica);
    for (const replica of replicas) {
      if (!member.readsAtAttach.has(replica)) this.#enter(member, replica);
      const leaving = this.#followed.get(replica)?.leaving;
      if (!member.subscriber.holders.former.includes(replica)) leaving?.delete(member);
      else if (!leaving?.has(member)) leaving?.set(member, this.#readsStarted(replica));
    }
    member.onTailChange();
  }

  #enter(member: Member, replica: string): void {
    const followed: Followed = this.#followed.get(replica) ?? {
      filter: new ReplicaFilter(() => this.#registry.bloomFilter),
      unjoined: new Set(),
      leaving: new Map(),
    };
    this.#followed.set(replica, followed);
    followed.cancelLinger?.();
    followed.cancelLinger = undefined;
    followed.filter.add(member.subscriber.selector);
    if (!this.#tails.has(replica)) this.#startTail(replica);
    this.#enqueueJoin(member, replica);
  }

  #leave(member: Member, replica: string): void {
    const { clock, lingerMs = 5000 } = this.#options;
    member.readsAtAttach.delete(replica);
    member.joined.delete(replica);
    const followed = this.#followed.get(replica);
    followed?.unjoined.delete(member);
    followed?.leaving.delete(member);
    followed?.filter.remove(member.subscriber.selector);
    if (followed?.filter.isEmpty)
      followed.cancelLinger ??= clock.after(lingerMs, () => this.#forget(replica));
  }

  #forget(replica: string): void {
    this.#followed.get(replica)?.cancelLinger?.();
    this.#followed.delete(replica);
    this.#stopTail(replica);
  }

  #enqueueJoin(member: Member, replica: string): void {
    member.joined.delete(replica);
    member.readsAtAttach.set(replica, this.#readsStarted(replica));
    this.#followed.get(replica)?.unjoined.add(member);
    this.#tails.get(replica)?.wake();
  }

  #readsStarted(replica: string): number {
    return this.#tails.get(replica)?.readsStarted ?? this.#lastRead;
  }

  #startTail(replica: string): void {
    const { clock, random, log, sources, pollMs = 500 } = this.#options;
    const source = sources().find(({ id }) => id === replica);
    const filter = this.#followed.get(replica)?.filter;
    if (!source || !filter) return;
    const timing = { pollMs, minIntervalMs: 3, maxIdleIntervalMs: 25, maxBackoffMs: 5000 };
    const events: TailEvents = {
      wanted: () => ({ ...filter.forRead(), wanted: this.#isWanted }),
      mayFollow: (notice) => filter.mayFollow(notice),
      onPage: (from, page, window) => this.#onPage(from, page, window),
      onLost: () => this.#onTailLost(replica),
    };
    const tail = new Tail(
      source,
      { clock, random, log, ...timing, lastRead: this.#lastRead },
      events,
    );
    this.#tails.set(replica, tail);
    tail.start();
  }

  #stopTail(replica: string): void {
    const tail = this.#tails.get(replica);
    tail?.stop();
    this.#lastRead = Math.max(this.#lastRead, tail?.readsStarted ?? 0);
    this.#tails.delete(replica);
    this.#dispatched.delete(replica);
    this.dropSideSession(replica);
    this.#onTailLost(replica);
  }

  #onPage(tail: Tail, page: ChangePage, window: number): Promise<void> | undefined {
    this.#order.offer(tail.id, {
      items: toLogItems(page, window),
      needs: this.#requestReads(tail, page.kind === 'page' ? page.changes : []),
    });
    this.#order.markReadFinished(tail.id, tail.readsStarted);
    return this.#drain();
  }

  /** Wakes the other holders of the changed keys. Only their logs can have the states that the changes replaced. */
  #requestReads(tail: Tail, changes: readonly Change[]): ReadonlyMap<string, number> {
    const needs = new Map<string, number>();
    for (const change of changes) {
      if (needs.size === this.#tails.size - 1) break;
      for (const replica of this.#registry.anyOfKeyspace(change)?.holders.of(change.key) ?? []) {
        const other = this.#tails.get(replica);
        if (other === tail || !other?.live || needs.has(replica)) continue;
        needs.set(replica, other.readsStarted + 1);
        other.wake();
      }
    }
    return needs;
  }

  #onTailLost(replica: string): void {
    this.#order.stopWaitingFor(replica);
    void this.#drain();
    for (const { onTailChange, readsAtAttach, subscriber } of this.#members.values()) {
      onTailChange();
      if (readsAtAttach.has(replica)) subscriber.onTailLost();
    }
  }

  /** Returns a promise while a change waits for its turn to be merged. The tails then wait too, which must not count as slow. */
  #drain(): Promise<void> | undefined {
    const { clock, log, holdMs = defaultHoldMs } = this.#options;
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
      this.#cancelHoldTimer ??= clock.after(holdMs, () => {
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
    if (!this.#followed.has(replica)) return;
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
        for (const [{ subscriber, joined }, reads] of this.#followed.get(replica)?.leaving ?? [])
          if (item.windowStart > reads && joined.has(replica)) subscriber.onFormerLogRead(replica);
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
    const waiting = this.#followed.get(replica)?.unjoined;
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
