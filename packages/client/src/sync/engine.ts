import { findUnused } from './eviction.ts';
import { Feeds, type Feed } from './feeds.ts';
import { ListState } from './list-state.ts';
import { live, statusOf, type LiveStatus } from './live-status.ts';
import { Rereads } from './rereads.ts';
import type { Demand, Source, ValueType } from './source.ts';
import { SyncData, type Changes } from './sync-data.ts';

export interface EngineDeps<Value> {
  readonly type: ValueType<Value>;
  readonly source: Source<Value>;
  /** Shows the changes to the application, and returns what it watches. Undefined while its user is signed out. */
  readonly publish: () => Demand<Value> | undefined;
  readonly onEvicted: (evicted: Changes<Value>) => void;
  readonly onGatewayReached: () => void;
  readonly onStatus: (status: LiveStatus) => void;
}

/** The number of unused records and lists that stay cached for remounts. */
const maxUnused = 1_000;
/** How long a loaded list waits for its feed's start, which makes further reads needless. */
const startWaitMs = 2_000;

/**
 * Keeps the data that one user watches current. After every batch of changes, one pass publishes them, opens and closes
 * subscriptions, starts the reads that are due, and evicts unused data.
 */
export class Engine<Value> {
  readonly data: SyncData<Value>;
  readonly rereads: Rereads<Value>;
  readonly #deps: EngineDeps<Value>;
  readonly #feeds: Feeds<Value>;
  #watched: ReadonlySet<ListState<Value>> = new Set();
  #isScheduled = false;
  #alarm: { atMs: number; timer: ReturnType<typeof setTimeout> } | undefined;
  #sweepAtSize = maxUnused;

  constructor(deps: EngineDeps<Value>) {
    const { type, source } = deps;
    const onChange = (atMs?: number): void =>
      atMs === undefined ? this.schedule() : this.#scheduleAt(atMs);
    const data = (this.data = new SyncData(type, onChange));
    this.#deps = deps;
    this.rereads = new Rereads({
      data,
      source,
      schedule: onChange,
      onRecovered: () => this.#feeds.retryNow({ includesRefused: true }),
    });
    this.#feeds = new Feeds({
      data,
      source,
      onChange,
      onLive: () => {
        this.rereads.wake();
        this.#feeds.retryNow({ includesRefused: false });
      },
      onEvent: deps.onGatewayReached,
    });
  }

  schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    queueMicrotask(() => {
      this.#isScheduled = false;
      const demand = this.#deps.publish();
      if (demand) this.#follow(demand);
    });
  }

  /** Retries failed reads and subscriptions without waiting, as when the user has a new credential. */
  retryNow(): void {
    this.rereads.wake();
    this.#feeds.retryNow({ includesRefused: true });
    this.schedule();
  }

  /** Starts new subscriptions after the user's claims have changed. Their followers are then reread. */
  resubscribe(): void {
    this.#feeds.restart();
  }

  /** Closes the subscriptions, and drops all data that has no pending edits. */
  clear(): void {
    this.#feeds.close();
    this.#deps.onStatus(live);
    this.#watch(new Set());
    this.rereads.clear();
    clearTimeout(this.#alarm?.timer);
    this.#alarm = undefined;
    this.data.clear();
    this.schedule();
  }

  #follow(demand: Demand<Value>): void {
    const { data, rereads } = this;
    this.#watch(demand.lists);
    const feeds = this.#feeds.follow(demand);
    this.#reportStatus(feeds, demand);
    for (const list of demand.lists) {
      list.isLive = demand.liveLists.has(list);
      if (!list.isLive) list.liveAt = Infinity;
    }
    const nowMs = Date.now();
    const waiting = new Set<unknown>();
    for (const feed of feeds) {
      const untilMs = feed.createdAtMs + startWaitMs;
      const waits = this.#deps.source.readsAtStart && feed.phase === 'starting' && nowMs < untilMs;
      if (waits) this.#scheduleAt(untilMs);
      for (const follower of feed.followers) {
        if (waits) waiting.add(follower);
        if (follower instanceof ListState) this.#attach(follower, feed);
        else data.doubt(follower, feed.readAfter);
      }
    }
    for (const list of demand.lists)
      if (!list.edge || !waiting.has(list)) rereads.follow(list, nowMs);
    const shown = new Set([...demand.records, ...demand.lists].map(({ collection }) => collection));
    rereads.settle(data.doubted().filter(({ collection }) => shown.has(collection)));
    if (data.recordCount + data.lists.size < this.#sweepAtSize) return;
    const unused = findUnused(data, demand);
    data.evict(unused);
    this.#deps.onEvicted(unused);
    this.#sweepAtSize = Math.round(1.5 * (data.recordCount + data.lists.size)) + maxUnused;
  }

  #reportStatus(feeds: readonly Feed<Value>[], { liveLists, liveRecords }: Demand<Value>): void {
    const error =
      [...feeds, ...liveLists].find((one) => one.error)?.error ??
      feeds.find(({ stall }) => stall)?.stall ??
      this.rereads.errorOf(liveRecords);
    const isConnecting = feeds.some(({ hasCaughtUp }) => !hasCaughtUp);
    this.#deps.onStatus(statusOf(error, isConnecting));
  }

  #attach(list: ListState<Value>, feed: Feed<Value>): void {
    const { phase, readAfter, error } = feed;
    if (list.spec.dependsOn) list.outdate(feed.reportedAt, feed.reportedAtMs);
    list.unsettledAtMs = Math.max(list.unsettledAtMs, feed.unsettledAtMs);
    const liveAt = phase === 'live' ? readAfter : Infinity;
    // A gap may mean that access has returned.
    if (phase === 'live' && liveAt !== list.liveAt) this.rereads.wake(list);
    list.liveAt = liveAt;
    list.mayMissAccess = feed.mayMissAccess;
    list.followedAtMs = feed.startedAtMs;
    list.neededAt = Math.max(list.neededAt, readAfter);
    if (list.feedError === error) return;
    list.feedError = error;
    this.data.listChanged(list);
  }

  #watch(lists: ReadonlySet<ListState<Value>>): void {
    for (const list of this.#watched) {
      if (lists.has(list)) continue;
      list.isWatched = list.isLive = false;
      list.error = list.feedError = undefined;
      list.liveAt = Infinity;
      list.touchedAtMs = Date.now();
      this.rereads.wake(list);
    }
    for (const list of lists) list.isWatched = true;
    this.#watched = lists;
  }

  #scheduleAt(atMs: number): void {
    if (this.#alarm && this.#alarm.atMs <= atMs) return;
    clearTimeout(this.#alarm?.timer);
    const ring = (): void => {
      this.#alarm = undefined;
      this.schedule();
    };
    const timer = setTimeout(ring, atMs - Date.now() + 1);
    // The alarm only refines data that something else keeps watching.
    (timer as unknown as { unref?: () => void }).unref?.();
    this.#alarm = { atMs, timer };
  }
}
