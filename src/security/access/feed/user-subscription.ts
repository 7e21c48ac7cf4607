import type { KeyBounds } from '../../../replication/placement/key-bounds.ts';
import type { ChangeEvent, ChangesArguments, Feed } from '../../../data/feed/change-event.ts';
import { evictedError } from '../../../data/feed/feed-memory.ts';
import { eventSize } from '../../../data/feed/subscription/contract.ts';
import { EventQueue } from '../../../data/feed/subscription/event-queue.ts';
import { rulesCacheMs } from '../../../data/metadata/keyspaces/directory.ts';
import type { Keyspace } from '../../../data/metadata/keyspaces/keyspace.ts';
import type { Caller, Entry } from '../../../data/service/store.ts';
import type { AccessDeps } from '../access-deps.ts';
import { absentEntry, redactError } from '../redact.ts';
import { checkKeys } from '../store/read-keys.ts';
import { startUserRequest } from '../user-request.ts';
import { checkVisibleIndex, withVisibleMembers } from '../visible-members.ts';
import { gapReasons, GapSchedule } from './gap-schedule.ts';
import {
  decodeCursor,
  departedEntry,
  encodeCursor,
  placeholderCursor,
  userChange,
  userTransaction,
  type EntryChanged,
  type EntryLeft,
} from './user-events.ts';
import type { ViewWatch, Watch, Watcher } from './view-watch.ts';
import { View, type Change, type Visibility } from './view.ts';
import { parseWatched, type Watched } from './watched.ts';

export interface SubscriptionDeps extends AccessDeps {
  readonly feed: Feed;
  readonly views: ViewWatch;
}

/** The feed's own subscription, which covers the extent of a view. */
interface Source {
  readonly events: AsyncIterableIterator<ChangeEvent>;
  readonly extent: KeyBounds;
  /** The cursor of its opening bookmark. */
  readonly start: string;
  readonly reportsSkipped: boolean;
}

/** The source has the real queue. This one holds a few checked events, and has room for a gap after them. */
const queueLimits = { maxLength: 8, maxSize: Infinity };
/** Every gateway has new rules this long after their change, which is dated before it is committed. */
const rulesSpreadMs = rulesCacheMs + 500;

/**
 * Subscribes to the changes that a user may see. Throws FORBIDDEN if the keys alone deny all that `args` selects or, as
 * in `getMany`, one key of a list.
 */
export async function subscribeAsUser(
  deps: SubscriptionDeps,
  caller: Caller,
  args: ChangesArguments,
): Promise<AsyncIterableIterator<ChangeEvent>> {
  const request = await startUserRequest(deps, caller, args.keyspace);
  const watched = parseWatched(request.keyspace, args);
  const view = await View.open(request, watched, deps.feed.memory);
  try {
    return await subscribeToView(deps, { caller, args, watched, view });
  } catch (error) {
    view.close();
    throw error;
  }
}

async function subscribeToView(
  deps: SubscriptionDeps,
  { caller, args, watched, view }: Omit<Opened, 'source'>,
): Promise<AsyncIterableIterator<ChangeEvent>> {
  const { request } = view;
  if (watched.kind === 'keys') await checkKeys(request, watched.keys);
  const { extent } = view;
  const isWholeKeyspace = watched.kind === 'index';
  if (!extent) throw request.denial({ action: 'read', key: watched.keys[0], isWholeKeyspace });
  checkVisibleIndex(request.keyspace, args.index);
  const resumed = typeof args.after === 'string' ? decodeCursor(args.after) : undefined;
  // The cursor of another view may be bound to another extent.
  const isSameView = resumed?.viewId === view.id && !view.hidesMatches;
  const after = resumed?.viewId === undefined || isSameView ? resumed?.cursor : undefined;
  const source = await openSource(deps, caller, { args: { ...args, after }, extent, view });
  const subscription = new UserSubscription(deps, { caller, args, view, source, watched });
  const needsGap = resumed !== undefined && !(view.isDecided && resumed.viewId === view.id);
  await subscription.start(needsGap);
  return subscription.queue;
}

async function openSource(
  { feed }: SubscriptionDeps,
  caller: Caller,
  { args, extent, view }: { args: ChangesArguments; extent: KeyBounds; view: View },
): Promise<Source> {
  const isRange = (args.key ?? args.keys ?? args.index ?? undefined) === undefined;
  const narrowed = isRange ? { ...args, ...extent, prefix: undefined } : args;
  const hasDepartures = typeof args.index === 'string' || args.reportsSkipped === true;
  const reportsSkipped = hasDepartures || (!view.isDecided && 'once');
  const events = await feed.subscribe(caller, { ...narrowed, reportsSkipped });
  const first = await events.next();
  const start = first.done === true ? '' : first.value.cursor;
  return { events, extent, start, reportsSkipped: reportsSkipped !== false };
}

interface Opened {
  readonly caller: Caller;
  readonly args: ChangesArguments;
  readonly watched: Watched;
  readonly view: View;
  readonly source: Source;
}

/** Passes on the events of a source that a view allows, and replaces both when the user's access changes. */
class UserSubscription implements Watcher {
  readonly queue = new EventQueue<ChangeEvent>(queueLimits, () => this.#close());
  view: View;
  readonly #deps: SubscriptionDeps;
  readonly #opened: Pick<Opened, 'caller' | 'args' | 'watched'>;
  readonly #gaps = new GapSchedule();
  #source: Source;
  /** The source's cursor of the last event that was handled. */
  #cursor: string;
  #isInSnapshot: boolean;
  #isOpen = false;
  #endsWithGap = false;
  #hasFailed = false;
  /** Events and view changes are handled one at a time, in order. */
  #work: Promise<void> = Promise.resolve();
  #isRefreshQueued = false;
  #watch: Watch | undefined;

  constructor(deps: SubscriptionDeps, { view, source, ...opened }: Opened) {
    this.#deps = deps;
    this.#opened = opened;
    this.view = view;
    this.#source = source;
    this.#cursor = source.start;
    this.#isInSnapshot = opened.args.snapshot === true;
  }

  /**
   * Holds the opening bookmark until the view is seeded, so that it knows every key that the client reads later. It also
   * waits until no gateway has earlier rules, because no gap would correct a read under those, and until the
   * lookups are followed.
   */
  async start(needsGap: boolean): Promise<void> {
    await this.view.seed().catch((error: unknown) => {
      this.#close();
      throw error;
    });
    const { clock } = this.#deps.coordinator;
    const { rulesChangedAtMs = -Infinity } = this.view.request.keyspace;
    const waitMs = rulesSpreadMs - Math.max(0, clock.nowMs() - rulesChangedAtMs);
    if (waitMs > 0) await clock.sleep(waitMs);
    this.#adopt(this.view);
    if (!this.#hasFailed) {
      this.#watch = this.#deps.views.watch(this);
      await this.#watch.follow().catch((error: unknown) => this.#fail(error));
    }
    this.#isOpen = true;
    // Reuse the old cursor, so that a client that disconnects before the gap gets the gap again.
    const { after } = this.#opened.args;
    this.#push({
      __typename: 'FeedBookmark',
      cursor: needsGap && after ? after : this.#userCursor(),
    });
    if (needsGap) this.#pushGap(gapReasons.resumed);
    if (this.#hasFailed) return;
    this.#pump().catch((error: unknown) => this.#fail(error));
  }

  onPolled(mayHaveChanged: (keyspace: string) => boolean): void {
    if (!this.#isOpen) return;
    const nowMs = this.#deps.coordinator.clock.monotonicMs();
    if (this.view.isOutdated) return this.#queueRefresh();
    if (this.view.untrackedKeyspaces.some(mayHaveChanged)) {
      this.view.forgetKeys();
      this.#gaps.request();
      this.#gaps.repeatAfter(nowMs);
    }
    const reason = this.#gaps.due(nowMs);
    if (reason !== undefined) this.#pushGap(reason);
  }

  async #pump(): Promise<void> {
    while (!this.queue.closed && !this.#hasFailed) {
      await this.queue.waitForCapacity();
      const source = this.#source;
      const result = await source.events.next();
      if (source !== this.#source) continue;
      if (result.done === true) return void this.queue.return();
      await this.#enqueue(() => this.#handle(result.value, source));
    }
  }

  async #handle(event: ChangeEvent, source: Source): Promise<void> {
    if (source !== this.#source) return;
    if (event.__typename === 'EntryChanged') return this.#handleChange(event, source);
    if (event.__typename === 'EntryLeft') return this.#handleDeparture(event, source);
    this.#cursor = event.cursor;
    // The view has missed the same changes as the client.
    if (event.__typename === 'FeedGap') return this.#refresh(event.reason);
    this.#isInSnapshot = false;
    this.#push({ __typename: 'FeedBookmark', cursor: this.#userCursor() });
  }

  async #handleChange(event: EntryChanged, source: Source): Promise<void> {
    const change = { key: event.entry.key, entry: event.entry, seenMs: event.seenMs };
    if (!(await this.#verifyView(event.entry.keyspace, source, change))) return;
    const { kind, keys } = this.#opened.watched;
    const visibility = await this.view.classify(event.entry);
    if (kind === 'index' && visibility !== 'VISIBLE') {
      this.#pushDeparture({ key: event.entry.key, cursor: event.cursor }, visibility);
      return;
    }
    this.#cursor = event.cursor;
    if (visibility === 'UNKNOWN') this.#gaps.request();
    // A snapshot has an entry for each key that was named, even if the key is absent.
    const isRequired = this.#isInSnapshot && keys.length > 0;
    if (visibility !== 'VISIBLE' && visibility !== 'LEFT' && !isRequired) return;
    const hide = visibility === 'LEFT' ? departedEntry : absentEntry;
    const entry = visibility === 'VISIBLE' ? this.#visiblePart(event.entry) : hide(event.entry);
    this.#push(userChange(this.#deps.signer, event, { entry, cursor: this.#userCursor() }));
  }

  async #handleDeparture(event: EntryLeft, source: Source): Promise<void> {
    const { key, skipped, seenMs } = event;
    const change = { key, entry: skipped, seenMs };
    if (!(await this.#verifyView(this.view.request.keyspace, source, change))) return;
    const { view } = this;
    const visibility = await (skipped
      ? view.classifySkipped(skipped)
      : view.classifyDeparture(key));
    // Only a query or a filter has an event for a departure. Any other client reads again.
    const { args, watched } = this.#opened;
    const needsGap = visibility === 'LEFT' && watched.kind !== 'index' && !args.reportsSkipped;
    this.#pushDeparture(event, needsGap ? 'UNKNOWN' : visibility);
    if (!skipped || !args.reportsSkipped || !(await view.shows(skipped))) return;
    const visible = this.#visiblePart(skipped);
    this.#push({ __typename: 'EntryLeft', cursor: this.#userCursor(), key, skipped: visible });
  }

  /** The view's model is as recent as its rules, and the one in the feed's entry may be older. */
  #visiblePart(entry: Entry): Entry {
    const { request } = this.view;
    return withVisibleMembers(request.visiblePart(entry), request.keyspace.model);
  }

  /** Replaces the view if it is outdated. Returns false if the source's event must be dropped. */
  async #verifyView(followed: Keyspace, source: Source, change: Change): Promise<boolean> {
    const { tenant, name, storageName } = followed;
    const keyspace = await this.#deps.directory.findRecent(tenant, name);
    // The rules of a replaced keyspace are gone, and the source is about to report the replacement.
    if (keyspace?.storageName !== storageName) return false;
    await this.view.verify(keyspace, change);
    if (!this.view.isOutdated) return true;
    await this.#refresh();
    // The new view may have taken lookups from the cache.
    return (
      source === this.#source && !this.queue.closed && this.#verifyView(followed, source, change)
    );
  }

  #pushDeparture(event: Omit<EntryLeft, '__typename'>, visibility: Visibility): void {
    const { key, cursor } = event;
    this.#cursor = cursor;
    if (visibility === 'UNKNOWN') this.#gaps.request();
    if (visibility !== 'LEFT') return;
    // In a filtered view, the write that removed the key may also have hidden it.
    const id = this.view.isDecided ? event.transaction : undefined;
    const transaction = userTransaction(this.#deps.signer, this.#opened.caller.tenant, id);
    this.#push({ __typename: 'EntryLeft', cursor: this.#userCursor(), key, ...transaction });
  }

  #queueRefresh(): void {
    if (this.#isRefreshQueued) return;
    this.#isRefreshQueued = true;
    void this.#enqueue(async () => {
      this.#isRefreshQueued = false;
      if (this.view.isOutdated) await this.#refresh();
    });
  }

  /** Replaces the view. Sends a gap if the user may now see other keys, or if the source has given a `reason`. */
  async #refresh(reason?: string): Promise<void> {
    const { caller, args, watched } = this.#opened;
    const old = this.view;
    const request = await startUserRequest(this.#deps, caller, args.keyspace);
    const view = await View.open(request, watched, this.#deps.feed.memory);
    try {
      await this.#replaceView(view, reason);
    } finally {
      if (this.view !== old) old.close();
      if (this.view !== view || this.queue.closed) view.close();
    }
  }

  async #replaceView(view: View, reason: string | undefined): Promise<void> {
    const { args } = this.#opened;
    const old = this.view;
    checkVisibleIndex(view.request.keyspace, args.index);
    // A view without keys keeps the old source, so that the client still gets bookmarks.
    const { extent = this.#source.extent } = view;
    const isMoved =
      extent.from !== this.#source.extent.from ||
      extent.to !== this.#source.extent.to ||
      !(view.isDecided || this.#source.reportsSkipped);
    if (isMoved) await this.#replaceSource(extent, view);
    await view.seed();
    this.#adopt(view);
    if (isMoved) this.#cursor = this.#source.start;
    const isSame = view.id === old.id && (!old.isOutdated || view.showsSameKeysAs(old));
    if (!isSame) this.#gaps.repeatAfter(this.#deps.coordinator.clock.monotonicMs());
    if (!isSame || reason !== undefined) this.#pushGap(reason ?? gapReasons.changed);
    if (!view.feeds.areAmong(old.feeds)) this.#followNewFeeds();
  }

  /** A gap does not wait for new feeds. Another follows them, because the client may read before they are live. */
  #followNewFeeds(): void {
    this.#watch?.follow().then(
      () => this.#gaps.repeatAfter(this.#deps.coordinator.clock.monotonicMs()),
      (error: unknown) => this.#fail(error),
    );
  }

  /** Ends the subscription if the view has been evicted, or when it is. */
  #adopt(view: View): void {
    view.isFeedDown = this.view.isFeedDown;
    this.view = view;
    view.onEvicted = () => {
      this.#fail(evictedError());
      this.#close();
    };
    if (view.isEvicted) view.onEvicted();
  }

  async #replaceSource(extent: KeyBounds, view: View): Promise<void> {
    const { caller, args: original } = this.#opened;
    const args = { ...original, after: undefined, snapshot: this.#isInSnapshot };
    const [old, source] = [
      this.#source,
      await openSource(this.#deps, caller, { args, extent, view }),
    ];
    this.#source = source;
    void old.events.return?.();
    if (this.queue.closed) this.#close();
  }

  #pushGap(reason: string): void {
    this.#gaps.recordGap(this.#deps.coordinator.clock.monotonicMs());
    if (this.#endsWithGap && this.queue.length > 0) return;
    this.#push({ __typename: 'FeedGap', cursor: this.#userCursor(), reason });
  }

  #push(event: ChangeEvent): void {
    this.#endsWithGap = event.__typename === 'FeedGap';
    if (!this.#hasFailed) this.queue.push({ create: () => event, size: eventSize(event) });
  }

  #userCursor(): string {
    const { signer } = this.#deps;
    const cursor = this.view.hidesMatches ? placeholderCursor(signer) : this.#cursor;
    return encodeCursor(signer, cursor, this.view.id);
  }

  #enqueue(task: () => Promise<void>): Promise<void> {
    const run = () => (this.#hasFailed || this.queue.closed ? undefined : task());
    return (this.#work = this.#work.then(run).catch((error: unknown) => this.#fail(error)));
  }

  /** Ends the subscription, because skipping an event that cannot be checked would lose it. */
  #fail(error: unknown): void {
    this.#hasFailed = true;
    const redacted = redactError(error, () => '');
    this.queue.fail(redacted instanceof Error ? redacted : new Error(String(redacted)));
  }

  #close(): void {
    this.#watch?.stop();
    this.view.close();
    void this.#source.events.return?.();
  }
}
