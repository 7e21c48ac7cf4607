import { CombinedGraphQLErrors } from '@apollo/client/errors';
import { backoffMs, withJitter } from '../backoff.ts';
import { asError } from '../errors.ts';
import { feedRetryAfterMs } from '../links/resume-policy.ts';
import { scheduleRetry } from '../network.ts';
import type { Selection } from './list-spec.ts';
import type { ListState } from './list-state.ts';
import type { RecordState } from './record-state.ts';
import type { Demand, FeedEvent, Source, Target } from './source.ts';
import type { SyncData } from './sync-data.ts';

export interface FeedDeps<Value> {
  readonly data: SyncData<Value>;
  readonly source: Source<Value>;
  readonly maxSubscriptions: number;
  readonly onChange: () => void;
  readonly onLive: () => void;
  readonly onEvent: () => void;
}

export type Follower<Value> = RecordState<Value> | ListState<Value>;

/** A subscription, and the records and lists that it keeps current. */
interface Plan<Value> {
  readonly target: Target<Value>;
  readonly followers: Follower<Value>[];
}

const backoff = { firstMs: 250, maxMs: 15_000 };

/** Opens the subscriptions that live queries need, shares them, and closes the others. */
export class Feeds<Value> {
  readonly #deps: FeedDeps<Value>;
  #open = new Map<string, Feed<Value>>();

  constructor(deps: FeedDeps<Value>) {
    this.#deps = deps;
  }

  /** Returns each open feed with its followers. */
  follow(demand: Demand<Value>): Map<Feed<Value>, Follower<Value>[]> {
    const { source, maxSubscriptions } = this.#deps;
    const previous = this.#open;
    const followed = new Map<Feed<Value>, Follower<Value>[]>();
    this.#open = new Map();
    for (const { target, followers } of planFeeds(demand, source, maxSubscriptions)) {
      const key = JSON.stringify([keyOf(target), source.signatureOf(target.collection)]);
      const feed = previous.get(key) ?? new Feed(this.#deps, target);
      previous.delete(key);
      this.#open.set(key, feed);
      followed.set(feed, followers);
    }
    // Close last, because the socket closes with its last subscription.
    for (const feed of previous.values()) feed.close();
    return followed;
  }

  /** Retries the subscriptions that lost their connection, and optionally those that a gateway refused. */
  retryNow({ includesRefused }: { includesRefused: boolean }): void {
    for (const feed of this.#open.values())
      if (feed.phase === 'disconnected' || (includesRefused && feed.phase === 'refused'))
        feed.start();
  }

  /** Starts all subscriptions anew, because the user's access may have changed. */
  restart(): void {
    for (const feed of this.#open.values()) {
      this.#deps.data.noteGap(feed.target.collection);
      feed.start();
    }
  }

  close(): void {
    for (const feed of this.#open.values()) feed.close();
    this.#open.clear();
  }
}

/** Apollo also wraps some socket failures in CombinedGraphQLErrors, but only a gateway's errors have a code. */
function isRefusal(error: unknown): boolean {
  return (
    CombinedGraphQLErrors.is(error) && error.errors.some(({ extensions }) => extensions?.['code'])
  );
}

function keyOf<Value>({ collection, selection, id }: Target<Value>): string {
  return JSON.stringify([collection, selection?.key, id]);
}

/** Plans one feed for each record and selection. Beyond the limit, the collections with the most get a single one each. */
function planFeeds<Value>(
  demand: Demand<Value>,
  source: Source<Value>,
  maxSubscriptions: number,
): Plan<Value>[] {
  const byCollection = new Map<string, Map<string, Plan<Value>>>();
  const add = (target: Target<Value>, follower: Follower<Value>): void => {
    const plans = byCollection.get(target.collection) ?? new Map<string, Plan<Value>>();
    const key = keyOf(target);
    const plan = plans.get(key) ?? { target, followers: [] };
    plan.followers.push(follower);
    byCollection.set(target.collection, plans.set(key, plan));
  };
  for (const record of demand.liveRecords)
    add({ collection: record.collection, id: record.id }, record);
  const wider = source.share?.(shareable(demand.liveLists));
  for (const list of demand.liveLists) {
    const { selection } = list.spec;
    add({ collection: list.collection, selection: wider?.get(selection) ?? selection }, list);
  }
  const groups = [...byCollection].sort(([, a], [, b]) => b.size - a.size);
  let count = groups.reduce((sum, [, plans]) => sum + plans.size, 0);
  return groups.flatMap(([collection, plans]) => {
    const all = [...plans.values()];
    const merged = new Set(all.filter(({ target }) => !target.selection?.readsRelations));
    if (count <= maxSubscriptions || merged.size < 2) return all;
    count -= merged.size - 1;
    const followers = [...merged].flatMap((plan) => plan.followers);
    return [{ target: { collection }, followers }, ...all.filter((plan) => !merged.has(plan))];
  });
}

/** Returns the selections whose lists use an event only as the reason for a read, so that a wider feed serves as well. */
function shareable<Value>(lists: ReadonlySet<ListState<Value>>): Selection<Value>[] {
  const specs = [...lists].map(({ spec }) => spec);
  const exact = specs.filter(({ isSummary, selection }) => !isSummary && !selection.readsRelations);
  const keys = new Set(exact.map(({ selection }) => selection.key));
  return specs.map(({ selection }) => selection).filter(({ key }) => !keys.has(key));
}

/**
 * One subscription. When it ends, it restarts and has its followers reread. A source may instead resume it from a cursor
 * below this class, which then sees no interruption.
 */
export class Feed<Value> {
  readonly target: Target<Value>;
  phase: 'starting' | 'live' | 'disconnected' | 'refused' = 'starting';
  /** When the feed last went live, reported a gap or was refused. Its followers need a read that starts later. */
  readAfter = 0;
  /** The same moment in Unix milliseconds. */
  readAfterMs = 0;
  /** When the feed last reported a change or a gap, and that moment in Unix milliseconds. */
  reportedAt = 0;
  reportedAtMs = -Infinity;
  /** Why the last attempt failed, until the feed is live again. */
  error: Error | undefined;
  /** Why the open subscription delivers nothing for now. */
  stall: Error | undefined;
  readonly #deps: FeedDeps<Value>;
  #failures = 0;
  #stop = (): void => undefined;

  constructor(deps: FeedDeps<Value>, target: Target<Value>) {
    this.#deps = deps;
    this.target = target;
    this.start();
  }

  close(): void {
    this.#stop();
  }

  start(): void {
    this.#stop();
    this.phase = 'starting';
    const attempt = { isOver: false, unsubscribe: (): void => undefined };
    this.#stop = () => {
      attempt.isOver = true;
      attempt.unsubscribe();
    };
    const fail = (error?: unknown): void => {
      if (!attempt.isOver) this.#fail(error);
    };
    const subscription = this.#deps.source.subscribe(this.target).subscribe({
      next: (event) => {
        if (attempt.isOver) return;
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
    this.#stop = scheduleRetry(delayMs, () => this.start());
    this.#deps.onChange();
  }

  #setStall(error: Error | undefined): void {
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
    this.phase = 'live';
    this.error = undefined;
    this.#failures = 0;
    if (isFirst) onLive();
    if (event.type !== 'bookmark') {
      this.reportedAt = data.tick();
      this.reportedAtMs = Date.now();
      onChange();
    }
    if (event.type === 'left') this.#onLeft(event.id);
    // A feed delivers each record's states in order, so this one replaces an earlier departure.
    if (event.type === 'changed' && this.#lists()[0]?.departures.delete(event.id))
      for (const list of this.#lists()) data.listChanged(list);
    onEvent();
  }

  #onLeft(id: string): void {
    const { data } = this.#deps;
    const { collection, selection } = this.target;
    const record = data.record(collection, id);
    if (!selection?.isIndex) return data.remove(record, { kind: 'event', startedAt: data.tick() });
    record.noteDeparture();
    // The event may precede this client's write, which put the record back. Hiding it would make it flicker.
    if (record.isAheadOfFeeds) data.doubt(record);
    else this.#lists()[0]?.depart(id, data.tick());
    data.recordChanged(record);
  }

  #lists(): ListState<Value>[] {
    const { selection } = this.target;
    return selection ? this.#deps.data.listsOf(selection.key) : [];
  }

  #requireRead(): void {
    this.readAfter = this.#deps.data.tick();
    this.readAfterMs = Date.now();
    this.#deps.onChange();
  }
}
