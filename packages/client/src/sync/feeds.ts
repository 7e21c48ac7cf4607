import { backoffMs, withJitter } from '../backoff.ts';
import { asError, hasCode, isRefusal } from '../errors.ts';
import { feedRetryAfterMs } from '../links/resume-policy.ts';
import { scheduleRetry } from '../network.ts';
import { ListState } from './list-state.ts';
import type { Demand, FeedEvent, Follower, Source, Target } from './source.ts';
import type { SyncData } from './sync-data.ts';

export interface FeedDeps<Value> {
  readonly data: SyncData<Value>;
  readonly source: Source<Value>;
  /** Requests another pass: now, or at a Unix time. */
  readonly onChange: (atMs?: number) => void;
  readonly onLive: () => void;
  readonly onEvent: () => void;
}

/** A subscription, and the records and lists that it keeps current. */
interface Plan<Value> {
  readonly target: Target<Value>;
  readonly followers: Follower<Value>[];
}

interface OwnDeps<Value> extends FeedDeps<Value> {
  readonly retry: (feed: Feed<Value>) => void;
}

const backoff = { firstMs: 250, maxMs: 15_000 };

/** Opens the subscriptions that live queries need, shares them, and closes the others. */
export class Feeds<Value> {
  readonly #deps: OwnDeps<Value>;
  #open = new Map<string, Feed<Value>>();
  /** The live feeds that have no followers, oldest first. */
  readonly #lingering = new Map<string, { feed: Feed<Value>; untilMs: number }>();

  constructor(deps: FeedDeps<Value>) {
    this.#deps = { ...deps, retry: (feed) => this.#retry(feed) };
  }

  /** Returns the feeds that have followers. */
  follow(demand: Demand<Value>): Feed<Value>[] {
    const { source } = this.#deps;
    const untilMs = Date.now() + (source.linger?.ms ?? 0);
    for (const [key, feed] of this.#open) this.#lingering.set(key, { feed, untilMs });
    const replaced: Feed<Value>[] = [];
    const wereOpen = this.#open;
    this.#open = new Map();
    for (const [key, plan] of planFeeds(demand)) {
      const signature = source.signatureOf(plan.target.collection, plan.followers);
      const known = this.#lingering.get(key)?.feed;
      const feed = known?.signature === signature ? known : new Feed(this.#deps, plan, signature);
      if (known && known !== feed) replaced.push(known);
      feed.setFollowers(plan.followers, { hasLingered: !wereOpen.has(key) });
      this.#lingering.delete(key);
      this.#open.set(key, feed);
    }
    // Close last, because the socket closes with its last subscription.
    for (const feed of replaced) feed.close();
    const followed = [...this.#open.values()];
    // A lingering feed must neither keep the socket open nor take the quota of a needed one.
    const mayLinger = followed.length > 0 && !followed.some(({ phase }) => phase === 'refused');
    this.#trim(mayLinger ? (source.linger?.maxFeeds ?? 0) - followed.length : 0);
    return followed;
  }

  /** Retries the subscriptions that lost their connection, and optionally those that a gateway refused. */
  retryNow({ includesRefused }: { includesRefused: boolean }): void {
    for (const feed of this.#open.values())
      if (feed.phase === 'disconnected' || (includesRefused && feed.phase === 'refused'))
        feed.start();
  }

  /** Restarts all subscriptions, because the user's access may have changed. */
  restart(): void {
    this.#trim(0);
    for (const feed of this.#open.values()) {
      this.#deps.data.noteGap(feed.target.collection);
      feed.start();
    }
  }

  close(): void {
    for (const feed of this.#open.values()) feed.close();
    this.#open.clear();
    this.#trim(0);
  }

  /** Feeds that failed together start together, to share a subscription again, unless one of them may be the cause. */
  #retry(feed: Feed<Value>): void {
    const { phase, error } = feed;
    feed.start();
    if (!this.#deps.source.readsAtStart) return;
    if (hasCode(error, 'BAD_USER_INPUT') || hasCode(error, 'FORBIDDEN')) return;
    for (const other of this.#open.values())
      if (other.phase === phase && (phase === 'disconnected' || other.error === error))
        other.start();
  }

  #trim(maxLingering: number): void {
    for (const [key, { feed, untilMs }] of this.#lingering) {
      if (feed.phase === 'live' && Date.now() < untilMs && this.#lingering.size <= maxLingering)
        this.#deps.onChange(untilMs);
      else if (this.#lingering.delete(key)) feed.close();
    }
  }
}

function readAtOf<Value>(follower: Follower<Value>): number {
  return follower instanceof ListState ? follower.readAt : follower.verifiedAt;
}

/** Plans one feed for each record and selection. */
function planFeeds<Value>(demand: Demand<Value>): Map<string, Plan<Value>> {
  const plans = new Map<string, Plan<Value>>();
  const add = (target: Target<Value>, follower: Follower<Value>): void => {
    const key = JSON.stringify([target.collection, target.selection?.key, target.id]);
    const plan = plans.get(key) ?? { target, followers: [] };
    plan.followers.push(follower);
    plans.set(key, plan);
  };
  for (const record of demand.liveRecords)
    add({ collection: record.collection, id: record.id }, record);
  for (const list of demand.liveLists)
    add({ collection: list.collection, selection: list.spec.selection }, list);
  return plans;
}

/**
 * One subscription. When it ends, it restarts and has its followers reread. A source may instead resume it from a cursor
 * below this class, which then sees a stall.
 */
export class Feed<Value> {
  readonly target: Target<Value>;
  readonly signature: string;
  readonly createdAtMs = Date.now();
  startedAtMs = Date.now();
  followers: readonly Follower<Value>[];
  phase: 'starting' | 'live' | 'disconnected' | 'refused' = 'starting';
  /** When the feed last went live. */
  #liveAt = 0;
  /** When the feed last went live, reported a gap or was refused. Its followers need a read that starts later. */
  readAfter = 0;
  /** When the feed last reported a change or a gap, and that moment in Unix milliseconds. */
  reportedAt = 0;
  reportedAtMs = -Infinity;
  unsettledAtMs = -Infinity;
  mayMissAccess = false;
  /** Why the last attempt failed, until the feed is live again. */
  error: Error | undefined;
  /** Why the open subscription delivers nothing for now. */
  stall: Error | undefined;
  readonly #deps: OwnDeps<Value>;
  /** The last event before each follower joined, of those that only a read can apply to it. */
  #missedAt = new Map<Follower<Value>, number>();
  #failures = 0;
  #stop = (): void => undefined;

  constructor(deps: OwnDeps<Value>, { target, followers }: Plan<Value>, signature: string) {
    this.#deps = deps;
    this.followers = followers;
    this.signature = signature;
    this.target = target;
    this.start();
  }

  /** Whether the feed is live, and its followers have the changes from before its start and from before they joined. */
  get hasCaughtUp(): boolean {
    if (this.phase !== 'live') return false;
    return [...this.#missedAt].every(([one, at]) => readAtOf(one) >= Math.max(at, this.#liveAt));
  }

  setFollowers(
    followers: readonly Follower<Value>[],
    { hasLingered }: { hasLingered: boolean },
  ): void {
    const known = hasLingered ? undefined : this.#missedAt;
    const missedAtOf = (one: Follower<Value>): number => {
      const needsReads = one instanceof ListState && one.spec.dependsOn;
      return known?.get(one) ?? Math.max(this.readAfter, needsReads ? this.reportedAt : 0);
    };
    this.followers = followers;
    this.#missedAt = new Map(followers.map((one) => [one, missedAtOf(one)]));
  }

  close(): void {
    this.#stop();
  }

  start(): void {
    this.#stop();
    this.phase = 'starting';
    this.startedAtMs = Date.now();
    const attempt = { isOver: false, unsubscribe: (): void => undefined };
    this.#stop = () => {
      attempt.isOver = true;
      attempt.unsubscribe();
    };
    const fail = (error?: unknown): void => {
      if (!attempt.isOver) this.#fail(error);
    };
    const subscription = this.#deps.source
      .subscribe(this.target, () => this.followers)
      .subscribe({
        next: (event) => {
          if (attempt.isOver) return;
          if (event.type === 'mayMissAccess') return void (this.mayMissAccess = true);
          if (event.type === 'restart') return this.#restart();
          if (event.type === 'stalled') return this.#setStall(event.error);
          if (event.type === 'bookmark' || this.phase !== 'live') this.#setStall(undefined);
          this.#onEvent(event);
        },
        error: fail,
        complete: fail,
      });
    attempt.unsubscribe = () => subscription.unsubscribe();
    if (attempt.isOver) attempt.unsubscribe();
  }

  #fail(error: unknown): void {
    this.#stop();
    this.error = error === undefined ? undefined : asError(error);
    this.phase = isRefusal(error) ? 'refused' : 'disconnected';
    // While a gateway refuses the feed, each attempt is followed by a read, so its followers are polled.
    if (this.phase === 'refused') this.#requireRead();
    const delayMs = feedRetryAfterMs(error) + withJitter(backoffMs(this.#failures++, backoff));
    this.#stop = scheduleRetry(delayMs, () => this.#deps.retry(this));
    this.#deps.onChange();
  }

  #restart(): void {
    this.start();
    this.#deps.onChange();
  }

  #setStall(error: Error | undefined): void {
    // This read lacks a majority too, so it shows what the default level returns, and is repeated.
    if (error && !this.stall && this.#deps.source.readsAtStart) this.#requireRead();
    if (!error && this.stall) {
      // The bookmark can precede the delayed changes, and nothing marks their end.
      this.#requireRead();
      this.#liveAt = this.readAfter;
      this.#deps.onLive();
    }
    if (this.stall !== error) this.#deps.onChange();
    this.stall = error;
  }

  #onEvent(event: FeedEvent): void {
    const { data, onChange, onLive, onEvent } = this.#deps;
    const { collection } = this.target;
    const isFirst = this.phase !== 'live';
    // The keyspace may also have been restored while the feed was disconnected.
    if (event.type === 'gap' || (isFirst && this.#failures > 0)) data.noteGap(collection);
    if (isFirst) data.noteFeedStart(collection);
    if (event.type === 'gap' || isFirst) this.#requireRead();
    if (isFirst) this.#liveAt = this.readAfter;
    this.phase = 'live';
    this.error = undefined;
    this.#failures = 0;
    if (isFirst) onLive();
    if (event.type !== 'bookmark') {
      this.reportedAt = data.tick();
      this.reportedAtMs = Date.now();
      onChange();
    }
    if (event.type !== 'changed' && event.type !== 'bookmark') this.unsettledAtMs = Date.now();
    if (event.type === 'left') this.#onLeft(event.id);
    if (event.type === 'changed') this.#onChanged(event.id);
    onEvent();
  }

  /** A feed delivers each record's states in order, so this one replaces an earlier departure. */
  #onChanged(id: string): void {
    this.#deps.data.peek(this.target.collection, id)?.noteDelivery(this);
    if (this.#lists()[0]?.departures.delete(id))
      for (const list of this.#lists()) this.#deps.data.listChanged(list);
  }

  #onLeft(id: string): void {
    const { data } = this.#deps;
    const { collection, selection } = this.target;
    const record = data.record(collection, id);
    if (!selection?.isIndex) return data.remove(record, { kind: 'event', startedAt: data.tick() });
    record.noteDeparture();
    // The event may precede this client's write, which put the record back. Hiding it would make it flicker.
    if (record.isAheadOf(this)) data.doubt(record);
    else this.#lists()[0]?.depart(id, data.tick());
    data.recordChanged(record);
  }

  #lists(): ListState<Value>[] {
    const { selection } = this.target;
    return selection ? this.#deps.data.listsOf(selection.key) : [];
  }

  #requireRead(): void {
    this.readAfter = this.#deps.data.tick();
    this.#deps.onChange();
  }
}
