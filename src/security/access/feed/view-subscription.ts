import { StoreError } from '../../../base/errors.ts';
import type { ChangeEvent, ChangesArguments } from '../../../data/feed/change-event.ts';
import { evictedError } from '../../../data/feed/feed-memory.ts';
import type { Events, FilteredArguments, LiveFilter } from '../../../data/feed/filter-contract.ts';
import { gapReasons as feedGapReasons } from '../../../data/feed/resume/replica-progress.ts';
import { eventSize } from '../../../data/feed/subscription/contract.ts';
import { EventQueue } from '../../../data/feed/subscription/event-queue.ts';
import { rulesCacheMs } from '../../../data/metadata/keyspaces/directory.ts';
import type { Keyspace } from '../../../data/metadata/keyspaces/keyspace.ts';
import type { Caller } from '../../../data/service/store.ts';
import { absentEntry, redactError } from '../redact.ts';
import { checkVisibleIndex } from '../visible-members.ts';
import { gapReasons, GapSchedule } from './gap-schedule.ts';
import { openNarrowest, openSource, openView, serves } from './source.ts';
import type { Selection, Source, SourceDeps } from './source.ts';
import { recheckMs } from './timetable.ts';
import { Tracker, type Outcome } from './tracker.ts';
import { departedEntry, encodeCursor, placeholderCursor } from './user-events.ts';
import { userChange, userTransaction, type EntryChanged, type EntryLeft } from './user-events.ts';
import type { ViewWatch, Watch } from './view-watch.ts';
import type { Change, View } from './view.ts';

export interface SubscriptionDeps extends SourceDeps {
  readonly views: ViewWatch;
}

/** The source has the real queue. This one holds a few checked events, and has capacity for a gap after them. */
const queueLimits = { maxLength: 8, maxSize: Infinity };
/** Every gateway has new rules this long after their change, which is dated before it is committed. */
const rulesSpreadMs = rulesCacheMs + 500;
/** See `View.mayMissAccess`. A gap for each suspicious row would reveal hidden writes, so this one follows the clock. */
const periodicGapMs = 300_000;

/** Passes on the events of a source that a user's view allows and a filter matches. It has one of the two, or both. */
export class ViewSubscription {
  readonly #queue = new EventQueue<ChangeEvent>(queueLimits, () => this.#close());
  readonly #deps: SubscriptionDeps;
  readonly #caller: Caller;
  readonly #args: ChangesArguments;
  readonly #currentFilter: FilteredArguments['filter'];
  readonly #onMayMissAccess: FilteredArguments['onMayMissAccess'];
  readonly #gaps: GapSchedule;
  /** The source and the subscriptions to related records. */
  readonly #streams = new Map<Events, { release?: () => void; isStalled?: boolean | undefined }>();
  #selection!: Selection;
  #source!: Source;
  #tracker!: Tracker;
  #view: View | undefined;
  #watch: Watch | undefined;
  /** The source's cursor of the last event that was handled. */
  #cursor = '';
  #isInSnapshot: boolean;
  #isStalled = false;
  #endsWithGap = false;
  #lastGapRequest: EntryChanged['requestGap'];
  #hasFailed = false;
  /** Events, gaps and view changes are handled one at a time, in order. */
  #work: Promise<void> = Promise.resolve();
  #isRefreshQueued = false;

  constructor(deps: SubscriptionDeps, caller: Caller, given: FilteredArguments) {
    const { filter, onMayMissAccess, ...args } = given;
    this.#onMayMissAccess = onMayMissAccess;
    this.#deps = deps;
    this.#caller = caller;
    this.#args = args;
    this.#currentFilter = filter;
    this.#isInSnapshot = args.snapshot === true;
    const onDue = () => void this.#enqueue(() => this.#sendDueGap());
    this.#gaps = new GapSchedule(deps.coordinator.clock, onDue);
  }

  async start(): Promise<Events> {
    const started = this.#start();
    this.#work = started.catch(() => void this.#queue.return());
    await started.catch((error: unknown) => Promise.reject(this.#publicError(error)));
    if (this.#hasEnded) this.#close();
    else void this.#pump();
    return this.#queue;
  }

  /** Holds the opening bookmark until the keys are seeded, so that they include every key that the client reads later. */
  async #start(): Promise<void> {
    const after = this.#args.after ?? undefined;
    const filter = await this.#currentFilter?.();
    const needsGap = !(await this.#open(filter, after)) && after !== undefined;
    this.#tracker.hasOnlySnapshot = !!filter && this.#isInSnapshot && after === undefined;
    // Reuse the old cursor, so that a client that disconnects before the gap gets the gap again.
    this.#push({ __typename: 'FeedBookmark', cursor: needsGap ? after : this.#publicCursor() });
    if (needsGap) this.#pushGap(filter ? gapReasons.filterResumed : gapReasons.resumed);
  }

  /** Replaces everything that the subscription follows. Returns true if it continues from `after`. */
  async #open(filter: LiveFilter | undefined, after?: string): Promise<boolean> {
    this.#release();
    for (const subscribe of filter?.related ?? []) {
      const { events, release } = await subscribe();
      this.#streams.set(events, { release });
      this.#followRelated(events).catch((error: unknown) => this.#fail(error));
    }
    const args = { ...this.#args, after, snapshot: this.#isInSnapshot };
    const opened = await openNarrowest(this.#deps, { caller: this.#caller, args, filter });
    const { selection, source, view, isResumed } = opened;
    this.#selection = selection;
    this.#tracker = new Tracker(this.#deps, selection);
    this.#setSource(source);
    if (view) this.#setView(view);
    // A resumed subscriber holds keys that no seed can find.
    if (!isResumed) await this.#tracker.seed(view);
    if (view) await this.#startWatch(view);
    return isResumed;
  }

  /** Waits until no gateway has earlier rules, because no gap would correct a read under those, and follows the lookups. */
  async #startWatch(view: View): Promise<void> {
    const { clock } = this.#deps.coordinator;
    const { rulesChangedAtMs = -Infinity } = view.request.keyspace;
    const waitMs = rulesSpreadMs - Math.max(0, clock.nowMs() - rulesChangedAtMs);
    if (waitMs > 0) await clock.sleep(waitMs);
    if (this.#hasEnded) return;
    this.#watch = this.#deps.views.watch({ view, onPolled: this.#onPolled.bind(this) });
    await this.#watch.follow();
  }

  #onPolled(view: View, mayHaveChanged: (keyspace: string) => boolean): void {
    if (view.isOutdated || this.#isStalled !== this.#hasStalledStream()) this.#queueRefresh();
    if (view.isOutdated) return;
    if (view.untrackedKeyspaces.some(mayHaveChanged)) {
      this.#tracker.invalidate('untracked');
      this.#gaps.request('untracked');
      this.#gaps.repeat('changed');
    }
    this.#requestTimeGaps(view);
  }

  #requestTimeGaps(view: View): void {
    const { clock } = this.#deps.coordinator;
    if (view.timetable?.isDue) this.#gaps.request('time');
    else if (view.hasUntrackedTimes) this.#gaps.request('time', clock.monotonicMs() + recheckMs);
    if (view.mayMissAccess) this.#gaps.request('periodic', clock.monotonicMs() + periodicGapMs);
    if (view.takePastChange()) this.#gaps.repeat('time');
  }

  /** Every event of a related filter, except a bookmark, may change the result. */
  async #followRelated(events: Events): Promise<void> {
    for await (const event of events)
      await this.#enqueue(() =>
        event.__typename === 'FeedBookmark'
          ? this.#setStalled(events, event.isStalled)
          : this.#tracker.invalidate('related'),
      );
    if (this.#streams.has(events)) await this.#queue.return();
  }

  async #pump(): Promise<void> {
    while (!this.#hasEnded) {
      await this.#queue.waitForCapacity();
      const source = this.#source;
      const task = await source.events.next().then(
        (step) => () => (step.done === true ? this.#queue.return() : this.#handle(step.value)),
        (error: unknown) => () => this.#recover(error),
      );
      await this.#enqueue(() => source === this.#source && task());
    }
  }

  /** The subscriber of a filter did not choose the source's index, so it need not notice that the index was dropped. */
  async #recover(error: unknown): Promise<void> {
    const isOfIndex = error instanceof StoreError && error.details['field'] === 'index';
    if (!isOfIndex || !this.#currentFilter) throw error;
    await this.#followSchema(true);
  }

  /** Starts over with a gap if a push has changed the filter, and then returns true. */
  async #followSchema(isForced = false): Promise<boolean> {
    let filter: LiveFilter | undefined;
    try {
      filter = await this.#currentFilter?.();
    } catch (error) {
      // The operation is validated for each event, which gives the usual error if a push has removed a field.
      this.#pushBookmark();
      throw error;
    }
    if (!isForced && filter?.id === this.#selection.filter?.id) return false;
    await this.#open(filter);
    this.#pushGap(gapReasons.replaced);
    if (this.#view) this.#gaps.repeat('changed');
    return true;
  }

  async #handle(event: ChangeEvent): Promise<void> {
    if (event.__typename === 'EntryChanged') return this.#handleChange(event);
    if (event.__typename === 'EntryLeft') return this.#handleDeparture(event);
    this.#cursor = event.cursor;
    // The view and the tracker have missed the same changes as the client.
    if (event.__typename === 'FeedGap') return this.#refresh(event.reason);
    if (await this.#followSchema()) return;
    this.#setStalled(this.#source.events, event.isStalled);
    this.#isInSnapshot = this.#tracker.hasOnlySnapshot = false;
    this.#pushBookmark();
  }

  async #handleChange(event: EntryChanged): Promise<void> {
    const { key, keyspace } = event.entry;
    const change = { key, entry: event.entry, seenMs: event.seenMs };
    if (this.#view && !(await this.#verifyView(change, keyspace))) return;
    const view = this.#view;
    if (view && !(await view.follow(event.entry))) return this.#handleHidden(event, view);
    if (this.#currentFilter && (await this.#followSchema())) return;
    const entry = view?.visiblePart(event.entry) ?? event.entry;
    const outcome = await this.#tracker.classify(entry, view);
    this.#cursor = event.cursor;
    if (outcome === 'CHANGED') this.#pushChange(event, entry);
    else this.#pushDeparture(outcome, event, event.transaction);
  }

  async #handleHidden(event: EntryChanged, view: View): Promise<void> {
    const { entry } = event;
    const { kind, keys } = view.watched;
    const outcome = await this.#tracker.classifyHidden(entry.key, view);
    this.#cursor = event.cursor;
    if (outcome === 'LEFT' && kind !== 'index') this.#pushChange(event, departedEntry(entry));
    // A snapshot has an entry for each key that was named, even if the key is absent.
    else if (this.#isInSnapshot && keys.length > 0 && !this.#currentFilter)
      this.#pushChange(event, absentEntry(entry));
    else this.#pushDeparture(outcome, event);
  }

  async #handleDeparture(event: EntryLeft): Promise<void> {
    const { key, skipped, seenMs } = event;
    if (!(await this.#verifyView({ key, entry: skipped, seenMs }))) return;
    const [view, tracker] = [this.#view, this.#tracker];
    let outcome: Outcome = 'NONE';
    if (!skipped) outcome = await tracker.classifyDeparture(event, view);
    else if (!view || (await view.hasShown(skipped)))
      outcome = await tracker.classifySkipped(view?.visiblePart(skipped) ?? skipped);
    this.#cursor = event.cursor;
    // The write that removed the key may also have hidden it.
    if (view?.isDecided === false) this.#pushDeparture(outcome, event);
    // The gap cannot wait, because this subscriber could resume from a cursor that has passed the event.
    else if (outcome === 'UNKNOWN') await this.#sendGap(gapReasons.untracked);
    else this.#pushDeparture(outcome, event, event.transaction);
  }

  /** Replaces the view if it is outdated. Returns false if the source's event must be dropped. */
  async #verifyView(change: Change, followed?: Keyspace): Promise<boolean> {
    const [view, source] = [this.#view, this.#source];
    if (!view) return true;
    const own = followed ?? view.request.keyspace;
    const keyspace = await this.#deps.directory.findRecent(own.tenant, own.name);
    // The rules of a replaced keyspace are gone, and the source is about to report the replacement.
    if (keyspace?.storageName !== own.storageName) return false;
    await view.verify(keyspace, change, this.#tracker.holds(change.key));
    if (!view.isOutdated) return true;
    await this.#refresh();
    // The new view may have taken lookups from the cache.
    return source === this.#source && !this.#hasEnded && this.#verifyView(change, own);
  }

  #queueRefresh(): void {
    if (this.#isRefreshQueued) return;
    this.#isRefreshQueued = true;
    void this.#enqueue(async () => {
      this.#isRefreshQueued = false;
      if (this.#view?.isOutdated) await this.#refresh();
    });
  }

  async #sendDueGap(): Promise<void> {
    await this.#queue.waitForCapacity();
    const { due } = this.#gaps;
    if (!due || this.#hasEnded) return;
    this.#deps.coordinator.metrics.viewEvents.inc({ kind: `gap_${due}` });
    await this.#sendGap(gapReasons[due]);
  }

  async #sendGap(reason: string): Promise<void> {
    if (this.#view?.isDueForRefresh) return this.#refresh(reason);
    if (this.#currentFilter && this.#view?.hasUntrackedTimes) this.#tracker.invalidate('time');
    if (this.#tracker.needsSeed) await this.#tracker.seed(this.#view);
    this.#pushGap(reason);
  }

  /** Replaces the view and the keys. Sends a gap if the result may have changed, or if there is a `reason`. */
  async #refresh(reason?: string): Promise<void> {
    if (await this.#followSchema()) return;
    const old = this.#view;
    if (!old) {
      await this.#tracker.seed(undefined);
      this.#pushGap(reason ?? gapReasons.untracked);
      return;
    }
    const view = await openView(this.#deps, this.#selection);
    try {
      if (this.#selection.fits?.(view) === false) await this.#followSchema(true);
      else await this.#replaceView(old, view, reason);
    } finally {
      (this.#view === view ? old : view).close();
    }
  }

  async #replaceView(old: View, view: View, reason: string | undefined): Promise<void> {
    checkVisibleIndex(view.request.keyspace, this.#selection.args.index);
    if (!serves(this.#source, view)) await this.#replaceSource(view);
    // A seed without a gap would lose the keys whose departures are still in the source's queue.
    const keepsKeys = reason === undefined && view.isUniform && view.continues(old);
    const hasSameKeys = keepsKeys || (await this.#tracker.seed(view));
    if (reason === undefined) await view.keepLookups(old);
    old.compareTimes();
    const isSame = view.continues(old) && (view.isUniform || hasSameKeys || !old.isOutdated);
    this.#setView(view);
    this.#requestTimeGaps(old);
    if (!isSame) this.#gaps.repeat('changed');
    if (!isSame || reason !== undefined) this.#pushGap(reason ?? gapReasons.changed);
    if (view.feeds.areAmong(old.feeds)) return;
    // A gap does not wait for new feeds. Another follows them, because the client may read before they are live.
    this.#watch?.follow().then(
      () => this.#gaps.repeat('changed'),
      (error: unknown) => this.#fail(error),
    );
  }

  async #replaceSource(view: View): Promise<void> {
    const args = { ...this.#selection.args, after: undefined, snapshot: this.#isInSnapshot };
    const { events } = this.#source;
    this.#setSource(await openSource(this.#deps, { ...this.#selection, args }, view));
    this.#streams.delete(events);
    void events.return?.();
  }

  #setSource(source: Source): void {
    this.#source = source;
    this.#cursor = source.start;
    this.#streams.set(source.events, {});
  }

  /** Ends the subscription if the view has been evicted, or when it is. */
  #setView(view: View): void {
    this.#view = view;
    if (view.mayMissAccess) this.#onMayMissAccess?.();
    this.#watch?.replace(view);
    view.onEvicted = () => {
      this.#fail(evictedError());
      this.#close();
    };
    if (view.isEvicted) view.onEvicted();
  }

  #setStalled(events: Events, isStalled: boolean | undefined): void {
    const stream = this.#streams.get(events);
    if (stream) stream.isStalled = isStalled;
  }

  #hasStalledStream(): boolean {
    for (const { isStalled } of this.#streams.values()) if (isStalled) return true;
    return this.#watch?.isStalled() === true;
  }

  #pushBookmark(): void {
    const isStalled = this.#hasStalledStream();
    // Any access that ended during a stall was too brief for the view.
    if (this.#isStalled && !isStalled && this.#view?.mayMissAccess) this.#gaps.request('periodic');
    this.#isStalled = isStalled;
    const cursor = this.#publicCursor();
    this.#push({ __typename: 'FeedBookmark', cursor, ...(isStalled && { isStalled }) });
  }

  #pushChange(event: EntryChanged, entry: EntryChanged['entry']): void {
    this.#warnOfOlderState(event);
    const cursor = this.#publicCursor();
    if (this.#view) this.#push(userChange(this.#deps.signer, event, { entry, cursor }));
    // A copy of the event would sign its session token.
    else this.#push(Object.create(event, { cursor: { value: cursor } }) as ChangeEvent);
  }

  #pushDeparture(outcome: Outcome, event: EntryChanged | EntryLeft, id?: string): void {
    if (outcome === 'UNKNOWN') this.#gaps.request('untracked');
    if (outcome !== 'LEFT') return;
    this.#warnOfOlderState(event);
    const { key } = 'entry' in event ? event.entry : event;
    const transaction = this.#view
      ? userTransaction(this.#deps.signer, this.#caller.tenant, id)
      : id !== undefined && { transaction: id };
    this.#push({ __typename: 'EntryLeft', cursor: this.#publicCursor(), key, ...transaction });
  }

  /** The source leaves this gap to the view, because it would reveal a hidden key. */
  #warnOfOlderState({ requestGap }: EntryChanged | EntryLeft): void {
    if (!requestGap || requestGap === this.#lastGapRequest) return;
    this.#lastGapRequest = requestGap;
    this.#pushGap(feedGapReasons['behind'] ?? '');
    requestGap();
  }

  #pushGap(reason: string): void {
    this.#gaps.recordGap();
    this.#tracker.hasOnlySnapshot = false;
    if (this.#endsWithGap && this.#queue.length > 0) return;
    this.#push({ __typename: 'FeedGap', cursor: this.#publicCursor(), reason });
  }

  #push(event: ChangeEvent): void {
    this.#endsWithGap = event.__typename === 'FeedGap';
    if (!this.#hasFailed) this.#queue.push({ create: () => event, size: eventSize(event) });
  }

  #publicCursor(): string {
    const [{ signer }, view] = [this.#deps, this.#view];
    const cursor = view?.hidesMatches ? placeholderCursor(signer) : this.#cursor;
    return (view ? encodeCursor(signer, cursor, view.id) : cursor) + this.#selection.suffix;
  }

  get #hasEnded(): boolean {
    return this.#hasFailed || this.#queue.closed;
  }

  #enqueue(task: () => unknown): Promise<void> {
    return (this.#work = this.#work.then(async () => {
      try {
        if (!this.#hasEnded) await task();
      } catch (error) {
        this.#fail(error);
      }
      // The task may have opened something after the subscription was closed.
      if (this.#hasEnded) return this.#close();
      if (this.#tracker.staleBy) this.#gaps.request(this.#tracker.staleBy);
      // A bookmark would end a snapshot.
      if (this.#isInSnapshot || this.#isStalled === this.#hasStalledStream()) return;
      await this.#queue.waitForCapacity();
      this.#pushBookmark();
    }));
  }

  /** Ends the subscription, because skipping an event that cannot be checked would lose it. */
  #fail(error: unknown): void {
    if (!this.#hasFailed) this.#queue.fail(this.#publicError(error));
    this.#hasFailed = true;
  }

  #publicError(error: unknown): Error {
    const shown = this.#caller.role === 'USER' ? redactError(error, () => '') : error;
    return shown instanceof Error ? shown : new Error(String(shown));
  }

  #release(): void {
    this.#watch?.stop();
    this.#view?.close();
    for (const [events, { release }] of this.#streams) {
      void events.return?.();
      release?.();
    }
    this.#streams.clear();
  }

  #close(): void {
    this.#gaps.close();
    this.#release();
  }
}
