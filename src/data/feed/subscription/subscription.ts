import type { Change, ChangePosition } from '../../../replication/replica/change-source.ts';
import type { Cancel } from '../../../base/runtime/clock.ts';
import { QueueFullError } from '../../../base/runtime/limiter.ts';
import { withoutIntent } from '../../../replication/transactions/lock-changes.ts';
import { EventQueue } from './event-queue.ts';
import type { FeedCursor } from '../resume/feed-cursor.ts';
import type { Subscriber } from '../hub/subscriber.ts';
import { gapReasons, type FeedStep } from '../resume/replica-progress.ts';
import { ProgressTracker } from '../resume/progress-tracker.ts';
import { mergeLogs } from '../resume/log-reader.ts';
import { CatchUp } from '../resume/catch-up.ts';
import { newestTimeUs, storedAtUs } from '../dedup/newest.ts';
import type { OfferResult } from '../dedup/seen-keys.ts';
import { SkippedStates } from '../dedup/skipped-states.ts';
import type { Selector } from '../selector.ts';
import {
  catchUpOverloaded,
  openingGap,
  toQueueItem,
  type Relocation,
  type SubscriptionOptions,
  type FeedMessage,
  type SnapshotEntry,
} from './contract.ts';
import type { LiveQuery, QueryOwner } from '../query/live-query.ts';
import type { Concern } from '../hub/query-router.ts';
import { OlderStates } from './older-states.ts';
import { RepairBudget } from './repair-budget.ts';
import { StallWatch } from './stall-watch.ts';
import { withPauses } from '../../../base/runtime/pauses.ts';

const cellsIn = (step: FeedStep) => (step.kind === 'change' ? [step.change.cell] : []);

/**
 * One subscription to one generation of a keyspace. It catches up on each replica's log, switches to the tail without
 * gap or overlap, and emits each state once, with a cursor to resume from.
 */
export class Subscription<T> implements Subscriber {
  readonly selector: Selector;
  readonly holders: SubscriptionOptions<T>['holders'];
  readonly queue: EventQueue<T>;
  readonly #options: SubscriptionOptions<T>;
  readonly #progress: ProgressTracker;
  #started = false;
  /** Set if a move needs a gap before the start. */
  #earlyGap: 'moved' | undefined;
  #hasSentSnapshot: boolean;
  readonly #catchUp: CatchUp;
  /** Resolves before any change is emitted; see `CatchUp.warmUpAll`. */
  #warmUp: Promise<void> = Promise.resolve();
  #inbox: FeedStep[] = [];
  /** Live steps that arrived during catch-up. All replicas share one buffer, which preserves the hub's causal order. */
  #buffered: FeedStep[] = [];
  #busy = false;
  /** Created on demand. */
  #older: OlderStates | undefined;
  /** True if no replica has reported since the last gap, so the client's reread covers every queued step. */
  #isCoveredByGap = false;
  #wasReset = false;
  #cancelBookmark: Cancel | undefined;
  /** The cursor of the last event that the client consumed. Resuming from it misses nothing. */
  #lastDeliveredCursor: FeedCursor | undefined;
  /** Created on demand, and only with `reportsSkipped`. */
  #skipped: SkippedStates | undefined;

  /** Set for an index selection. It then decides which reports become events. */
  readonly #query: LiveQuery | undefined;
  /** The latest cursor that was built. It is from before the report that is being handled. */
  #lastCursor: FeedCursor | undefined;
  readonly #stalls: StallWatch;
  /** Created on demand. */
  #budget: RepairBudget | undefined;

  constructor(
    options: SubscriptionOptions<T>,
    createQuery?: (subscriber: Subscriber, owner: QueryOwner) => LiveQuery,
  ) {
    this.#options = options;
    this.#hasSentSnapshot = options.snapshot === undefined;
    this.selector = options.selector;
    this.holders = options.holders;
    this.#progress = new ProgressTracker(options.after, options.clock.nowMs());
    const { queueEvents: maxLength, queueChars: maxSize } = options.limits;
    this.queue = new EventQueue({ maxLength, maxSize }, () => this.#close(), options.memory);
    this.#catchUp = new CatchUp(options, this.#progress, () => this.queue.closed);
    this.#stalls = new StallWatch(options.clock, options.reachesEnough, () => this.emitBookmark());
    this.#query = createQuery?.(this, {
      cursor: () => this.#lastCursor ?? this.#cursor(),
      emit: (update) => this.#emit({ ...update, cursor: this.#cursor() }),
      onGap: (reason) => this.#emitGap(reason),
      onBehind: (key) => this.#warnOfOlderStates(key),
      onOffered: (change) => this.#trackJoin(change),
    });
  }

  /** Resolves once the feed is live and the first bookmark is queued. Returns false if no replica was reachable. */
  async start(readyMs: number, { bookmark = true } = {}): Promise<boolean> {
    const { hub } = this.#options;
    hub.attach(this);
    const joined = await hub.waitUntilJoined(this, readyMs);
    if (joined > 0 && this.#query) await this.#query.prepare();
    if (joined === 0 || this.queue.closed) return false;
    this.#open(bookmark);
    return true;
  }

  #open(bookmark: boolean): void {
    const { after, clock } = this.#options;
    for (const replica of this.holders.replicas) this.#progress.get(replica);
    this.#started = true;
    const gap = openingGap(this.#options) ?? this.#earlyGap;
    // Reuse the old cursor, so that a client that disconnects before the gap gets the gap again.
    if (bookmark) this.#emit({ kind: 'bookmark', cursor: gap && after ? after : this.#cursor() });
    // The client reads the matches again, so it needs no earlier change.
    if (gap && this.#query) this.#progress.skipToTails(clock.nowMs());
    if (gap) this.#emitGap(gap);
    this.#query?.start();
    // The start has already waited for the replicas.
    this.#stalls.check(0);
    this.#warmUp = this.#catchUp.warmUpAll();
    void this.#catchUpWith(this.#progress.replicasIn('catching'), true);
    this.#scheduleBookmark();
  }

  onJoined(replica: string, position: ChangePosition): void {
    const isLate = this.#options.after !== undefined || this.#started;
    const progress = isLate
      ? this.#progress.get(replica)
      : this.#progress.startAt(replica, position);
    this.#isCoveredByGap = false;
    this.#takeBuffered((step) => step.replica === replica);
    Object.assign(progress, { state: 'catching', target: position, overflowed: false });
    if (this.#started) void this.#catchUpWith([replica], false);
  }

  deliver(replica: string, change: Change, early: boolean): void {
    this.#isCoveredByGap = false;
    this.#receive({ kind: 'change', replica, change, early });
  }

  onMove(move: Relocation): void {
    const { hub, clock } = this.#options;
    this.#progress.relocate(move, this.#started ? clock.nowMs() : undefined);
    this.#takeBuffered((step) => move.dropped.includes(step.replica));
    hub.relocate(this);
    this.onTailLost();
    if (!move.needsGap) return;
    if (this.#started) this.#emitGap('moved');
    else this.#earlyGap = 'moved';
  }

  onFormerLogRead(replica: string): void {
    const isIdle = this.#inbox.length === 0 && !this.#busy;
    if (isIdle && this.#progress.get(replica).state === 'live')
      this.onMove({ ...this.holders.release(replica), needsGap: false });
  }

  onTailLost(): void {
    if (this.#started && !this.queue.closed) this.#stalls.check();
  }

  onGap(replica: string, reason: string, position: ChangePosition): void {
    this.#receive({ kind: 'gap', replica, reason, position });
  }

  #receive(step: FeedStep): void {
    const progress = this.#progress.get(step.replica);
    if (progress.state === 'live') {
      if (this.#inbox.length >= this.#options.limits.queueEvents) this.#overflow();
      if (this.#busy) this.#enqueue([step]);
      else this.#process(step);
    } else if (this.#buffered.length < this.#options.limits.queueEvents) {
      this.#buffered.push(step);
      this.queue.holding?.add(cellsIn(step));
    } else progress.overflowed = true;
  }

  #takeBuffered(isTaken: (step: FeedStep) => boolean): readonly FeedStep[] {
    const taken = this.#buffered.filter(isTaken);
    this.#buffered = this.#buffered.filter((step) => !isTaken(step));
    this.queue.holding?.remove(taken.flatMap(cellsIn));
    return taken;
  }

  /** Reads each replica's log from its resume point to its tail, then switches to the tail. */
  async #catchUpWith(replicas: readonly string[], isInitial: boolean): Promise<void> {
    // A move can take a replica away at any `await`, and a later one can bring it back.
    const own = new Set(replicas.map((replica) => this.#progress.get(replica)));
    const isOwn = (replica: string): boolean => own.has(this.#progress.get(replica));
    await this.#warmUp;
    const prepared = replicas.filter(isOwn).map((replica) =>
      this.#catchUp.open(replica).catch((error: unknown) => {
        // Retrying here would only move the unbounded queue into timers. The resume point has not advanced, so the
        // client loses nothing by resubscribing.
        if (error instanceof QueueFullError) this.queue.fail(catchUpOverloaded());
        else this.#retry(replica, error);
        return undefined;
      }),
    );
    const readers = (await Promise.all(prepared)).filter((reader) => reader !== undefined);
    if (isInitial) await this.#emitSnapshot();
    const failed = new Set<string>();
    await mergeLogs(
      readers,
      async (replica, change) => {
        await this.queue.waitForCapacity();
        if (this.queue.closed) return false;
        await this.#apply({ kind: 'change', replica, change, early: false }, true);
        return true;
      },
      (replica, error) => {
        failed.add(replica);
        this.#options.hub.dropSideSession(replica);
        this.#retry(replica, error);
      },
    ).finally(() => readers.forEach((reader) => reader.close()));
    if (this.queue.closed) return;
    const released = new Set<string>();
    for (const { replica } of readers) {
      if (!failed.has(replica) && isOwn(replica) && this.#goLive(replica)) released.add(replica);
    }
    const gap = readers.find((reader) => reader.gap !== undefined)?.gap;
    if (gap !== undefined) this.#emitGap(gap);
    this.#enqueue(this.#takeBuffered((step) => released.has(step.replica)));
    this.#pump();
  }

  /** Returns false, and rejoins the tail, if the buffer overflowed during catch-up. */
  #goLive(replica: string): boolean {
    const progress = this.#progress.get(replica);
    if (progress.target) progress.resumePoint = progress.target;
    progress.state = progress.overflowed ? 'waiting' : 'live';
    if (progress.overflowed) this.#options.hub.rejoin(this, replica);
    return !progress.overflowed;
  }

  #retry(replica: string, error: unknown): void {
    const { hub, clock, log } = this.#options;
    const reason = error instanceof Error ? error.message : 'unknown error';
    log.warn({ replica, reason }, 'subscription failed to read the change log');
    this.#progress.get(replica).state = 'waiting';
    clock.after(1000, () => hub.rejoin(this, replica));
  }

  /** Ends with a bookmark, so that the client knows that the snapshot is complete. */
  async #emitSnapshot(): Promise<void> {
    const { snapshot, isDropped } = this.#options;
    if (!snapshot) return;
    try {
      for await (const page of snapshot()) {
        const cells = page.map(({ cell }) => cell);
        this.queue.holding?.add(cells);
        for (const entry of page) {
          await this.queue.waitForCapacity();
          if (this.queue.closed) return;
          if (this.#query) await this.#query.send(entry);
          else this.#emitEntry(entry);
        }
        this.queue.holding?.remove(cells);
      }
      this.#hasSentSnapshot = true;
      if (!this.queue.closed) this.emitBookmark();
    } catch (error) {
      // After a drop the snapshot stays without its closing bookmark, and `KeyspaceFollower` reports the drop.
      if (await isDropped().catch(() => false)) return;
      this.queue.fail(error instanceof Error ? error : new Error(String(error)));
    }
  }

  #emitEntry({ key, cell, confirmedBy }: SnapshotEntry): void {
    const { seen } = this.#options;
    seen.recordRead(key, cell);
    this.#progress.raiseHorizon(newestTimeUs(cell));
    this.#trackJoin({ key, cell }, false);
    const state = { key, cell: seen.lastEmitted(key) ?? cell, confirmedBy };
    this.#emit({ kind: 'changed', cursor: this.#cursor(), ...state });
  }

  /** Processes the inbox in order, synchronously unless a step needs a lookup. */
  #pump(): void {
    while (!this.#busy && !this.queue.closed) {
      const step = this.#inbox.shift();
      if (!step) return;
      this.queue.holding?.remove(cellsIn(step));
      this.#process(step);
    }
  }

  #enqueue(steps: readonly FeedStep[]): void {
    this.#inbox.push(...steps);
    this.queue.holding?.add(steps.flatMap(cellsIn));
  }

  #process(step: FeedStep): void {
    const pendingLookup = this.queue.closed ? undefined : this.#apply(step);
    if (!pendingLookup) return;
    this.#busy = true;
    void pendingLookup.finally(() => {
      this.#busy = false;
      this.#pump();
    });
  }

  /** `isPast` is true for a change from catch-up. */
  #apply(step: FeedStep, isPast = false): Promise<void> | undefined {
    if (step.kind === 'gap') {
      this.#progress.advance(step);
      this.#emitGap(step.reason);
      return undefined;
    }
    if (this.#query) return this.#applyToQuery(this.#query, step, isPast);
    const { seen, onLogged } = this.#options;
    const { change } = step;
    const result = seen.offer(step.replica, change.key, change);
    if (onLogged && !change.isLock) {
      const cell = withoutIntent(change.cell);
      const sent = seen.hasEmitted(change.key, cell) ? seen.lastEmitted(change.key) : undefined;
      onLogged(change.key, sent ?? cell, result.kind === 'emit');
    }
    return this.#applyOffered(step, result);
  }

  #applyOffered(
    step: FeedStep & { kind: 'change' },
    result: OfferResult,
  ): Promise<void> | undefined {
    const { seen, onLogged, subscribedAtMs } = this.#options;
    const { key, cell } = step.change;
    if (result.kind === 'lookup') {
      const isHandled = onLogged && newestTimeUs(cell) < subscribedAtMs * 1000;
      if (!isHandled && this.#mayRead(step.change, result.isOld)) return this.#lookUp(step);
      this.#progress.advance(step);
    } else if (!onLogged && seen.hasOldPending(key)) {
      // No cursor may pass the report before the lookup has ended.
      if (result.kind === 'emit') this.#emitOffered({ ...step, early: true }, result);
      return this.#lookUp(step);
    } else this.#emitOffered(step, result);
    return undefined;
  }

  /** Returns false if a gap will replace the read. Repairs of later writes count only once they flood the inbox. */
  #mayRead({ cell, expired }: Change, isOld = false): boolean {
    if (isOld) return this.#repairs.take();
    const { clock, limits } = this.#options;
    const isRepair = !expired && storedAtUs(cell) < (clock.nowMs() - limits.skewMs) * 1000;
    const isFlooded = this.#budget?.isSpent || this.#inbox.length > limits.queueEvents / 2;
    if (!isRepair || !isFlooded) return true;
    this.#repairs.requireGap();
    return false;
  }

  get #repairs(): RepairBudget {
    return (this.#budget ??= new RepairBudget(this.#options.clock, () =>
      this.#emitGap('repaired'),
    ));
  }

  /** `isReplayed` is true if a resume from before this report would read its key. */
  #trackJoin(report: Pick<Change, 'key' | 'cell' | 'isLock'>, isReplayed = !report.isLock): void {
    const { seen, unjoined } = this.#options;
    const sent = unjoined && seen.lastEmitted(report.key);
    if (!sent) return;
    const before = isReplayed ? (this.#query?.heldCursor ?? this.#lastCursor) : undefined;
    if (!unjoined.track(report.key, { reported: report.cell, sent, before }))
      this.#repairs.requireGap();
  }

  #applyToQuery(query: LiveQuery, step: FeedStep & { kind: 'change' }, isPast: boolean) {
    const { replica, change } = step;
    const report = (concern: Concern): void => {
      this.#progress.advance(step);
      if (!this.queue.closed) query.report(replica, change, concern, isPast);
    };
    const concern = withPauses(this.#options.clock, () => query.concernOf(change));
    if (concern instanceof Promise) return concern.then(report, () => this.#emitGap('unread'));
    report(concern);
    return undefined;
  }

  #emitOffered(step: FeedStep & { kind: 'change' }, result: OfferResult): void {
    const { replica, early, change } = step;
    const emissions = result.kind === 'emit' ? result.emissions : [];
    this.#trackJoin(change);
    // An early report may help confirm a state later, and no resume point leads back to it.
    if (early && this.#options.seen.needsConfirmation)
      this.#progress.raiseHorizon(newestTimeUs(change.cell));
    const last = early ? undefined : emissions.at(-1);
    for (const emission of emissions) {
      // A cursor promises that everything before it was sent, so only the last state's cursor may include this change.
      if (emission === last) this.#progress.advance(step);
      else this.#progress.raiseHorizon(newestTimeUs(emission.cell));
      const cursor = this.#cursor(emission === last ? undefined : replica);
      this.#emit({ kind: 'changed', cursor, key: change.key, ...emission });
    }
    this.#progress.advance(step);
    if (this.#options.reportsSkipped) this.#emitSkipped(step);
  }

  #emitSkipped({ replica, change }: FeedStep & { kind: 'change' }): void {
    const { seen, limits, reportsSkipped } = this.#options;
    const { key, isLock } = change;
    const cell = withoutIntent(change.cell);
    const added = isLock ? [] : seen.statesAddedBy(replica, key, cell);
    if (!added) return this.#emitGap('unmerged');
    const skipped = (this.#skipped ??= new SkippedStates(seen));
    if (!isLock && reportsSkipped !== 'once') skipped.add(key, cell);
    for (const state of added) skipped.add(key, state);
    skipped.settle(key, seen.lastEmitted(key));
    for (const update of skipped.take()) this.#emit({ ...update, cursor: this.#cursor(replica) });
    if (skipped.size > limits.queueChars) this.#emitGap('unread');
  }

  /**
   * Emits the key's current state instead of a report that may be older than what the client has. If the read fails,
   * emits a gap, so that the client rereads the key itself.
   */
  async #lookUp(step: FeedStep & { kind: 'change' }): Promise<void> {
    const { seen, lookup, after } = this.#options;
    const { key, cell, expired } = step.change;
    const current = await lookup(key, cell).catch(() => undefined);
    if (!current) {
      this.#progress.advance(step);
      if (!this.#isCoveredByGap) this.#emitGap('unread');
      return;
    }
    const hasForgotten = after !== undefined || this.#wasReset || seen.evictions > 0;
    if (!current.isComplete && hasForgotten) this.#warnOfOlderStates(key);
    const newState = seen.recordRead(key, current.cell);
    if (newState) {
      this.#progress.raiseHorizon(newestTimeUs(newState));
      const cursor = this.#cursor(step.replica);
      this.#emit({ kind: 'changed', cursor, key, cell: newState, confirmedBy: 1 });
    }
    // The lookup may have missed this change, which then needs confirmation as usual.
    this.#emitOffered(step, seen.offer(step.replica, key, { cell, expired, isAfterLookup: true }));
  }

  #warnOfOlderStates(key: string): void {
    this.#progress.raiseHorizon(this.#options.clock.nowMs() * 1000);
    this.#older ??= new OlderStates(this.#options, () => {
      // The client's read may miss a state that was sent at ONE, which its next report must then send again.
      this.#resetSeen();
      this.#emit({ kind: 'gap', reason: gapReasons['behind'] ?? '', cursor: this.#cursor() });
    });
    this.#older.add(key);
  }

  #emit(given: FeedMessage): void {
    const requestGap = 'key' in given && this.#older?.gapRequestFor(given.key);
    const message = requestGap ? { ...given, requestGap } : given;
    const seenMs = this.#options.clock.monotonicMs();
    const item = toQueueItem(message, () => this.#toEvent(message, seenMs));
    if (!this.queue.push(item)) this.#overflow();
  }

  #toEvent(message: FeedMessage, seenMs?: number): T | Promise<T> {
    this.#lastDeliveredCursor = message.cursor;
    const { toEvent } = this.#options;
    const query = this.#query;
    const preparing = message.kind === 'gap' && query?.prepare();
    if (!query || !preparing) return toEvent(message, seenMs);
    return preparing.then(() =>
      toEvent({ ...message, cursor: query.withStaleTime(message.cursor) }),
    );
  }

  #emitGap(reason: string): void {
    this.#isCoveredByGap = true;
    this.#resetSeen({ keepsHistory: reason === 'unmerged' });
    this.#emit({ kind: 'gap', reason: gapReasons[reason] ?? reason, cursor: this.#cursor() });
  }

  /** After a gap the client rereads on its own, so the cache no longer describes what it has seen. */
  #resetSeen(options?: { keepsHistory: boolean }): void {
    const { clock, seen } = this.#options;
    [this.#skipped, this.#wasReset] = [undefined, true];
    this.#query?.reset();
    this.#progress.raiseHorizon(seen.clear(clock.nowMs() * 1000, options));
  }

  /** Replaces a slow client's queue with a gap. Resuming from the gap's cursor replays the dropped events. */
  #overflow(): void {
    for (const step of this.#inbox) this.#progress.advance(step);
    this.queue.holding?.remove(this.#inbox.flatMap(cellsIn));
    this.#inbox = [];
    this.#resetSeen();
    const cursor = this.#lastDeliveredCursor ?? this.#cursor();
    const message: FeedMessage = { kind: 'gap', cursor, reason: gapReasons['slow'] ?? '' };
    this.queue.replace(toQueueItem(message, () => this.#toEvent(message)));
  }

  /** Returns false if it is too early: the client would take a bookmark for the start, or for the end of a snapshot. */
  emitBookmark(): boolean {
    if (!this.#started || !this.#hasSentSnapshot) return false;
    const { isStalled } = this.#stalls;
    this.#emit({ kind: 'bookmark', cursor: this.#cursor(), isStalled });
    return true;
  }

  #scheduleBookmark(): void {
    this.#cancelBookmark = this.#options.bookmarks.schedule(this.#onBookmarkDue);
  }

  readonly #onBookmarkDue = (): void => {
    if (this.queue.closed) return;
    if (this.queue.length === 0) this.emitBookmark();
    this.#scheduleBookmark();
  };

  /** Returns true if a cursor must keep the form of an older release's. See `LiveQueryOptions.hasOldCursor`. */
  #isInOldRows(): boolean {
    if (!this.#query?.readsOldRows) return false;
    return this.holders.replicas.some((replica) => this.#progress.get(replica).state !== 'live');
  }

  #close(): void {
    this.#cancelBookmark?.();
    this.#stalls.close();
    this.#budget?.close();
    this.#query?.close();
    this.#options.hub.detach(this);
    this.#options.seen.close();
    [this.#inbox, this.#buffered] = [[], []];
  }

  /**
   * Builds the current cursor. While the inbox is empty, live replicas other than `exactReplica` use the hub's
   * position, which skips changes to other keys.
   */
  #cursor(exactReplica?: string): FeedCursor {
    const { clock, subscribedAtMs, hub, epoch, seen, unjoined } = this.#options;
    const isIdle = this.#inbox.length === 0 && !this.#busy;
    this.#lastCursor = this.#progress.cursor({
      replicas: this.holders.replicas,
      nowMs: clock.nowMs(),
      epoch: epoch(),
      subscribedAtMs,
      unsentUs: this.#isInOldRows() ? undefined : seen.unsentUs,
      dispatched: (replica) =>
        isIdle && replica !== exactReplica ? hub.dispatchedPosition(replica) : undefined,
    });
    const cursor = this.#query?.holdBack(this.#lastCursor) ?? this.#lastCursor;
    // A subscription that resumed elsewhere would not know of the keys that are still to be read.
    if (this.#budget?.isGapDue) return { ...cursor, staleAtMs: 0 };
    return unjoined?.holdBack(cursor, seen.newestUs) ?? cursor;
  }
}
