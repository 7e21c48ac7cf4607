import type { Cell } from '../../../replication/causality/cell.ts';
import { deletedAtMs } from '../../../replication/causality/deleted-at.ts';
import type { Change } from '../../../replication/replica/change-source.ts';
import { toEntry } from '../../service/entry.ts';
import { entryPosition } from '../../service/indexes/index-lookup.ts';
import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';
import { policies } from '../../metadata/policies.ts';
import type { Entry } from '../../service/store.ts';
import { withoutIntent } from '../../../replication/transactions/lock-changes.ts';
import { newestTimeUs } from '../dedup/newest.ts';
import type { SeenKeys } from '../dedup/seen-keys.ts';
import type { Route } from '../hub/query-router.ts';
import type { FeedCursor } from '../resume/feed-cursor.ts';
import { transactionOf } from '../transaction-of.ts';
import type { LiveQueryOptions, Update } from './contract.ts';
import { Expiries } from './expiries.ts';
import { PendingReads } from './pending-reads.ts';
import type { KeyState } from './query-reader.ts';
import { SkippedStates } from './skipped-states.ts';
import { VisibleKeys } from './visible-keys.ts';
import { unlessLong } from '../../../base/runtime/pauses.ts';

export interface ResultSetEvents {
  /** Returns a cursor from before the report that is being handled. */
  cursor(): FeedCursor;
  /** Called after a read or an expiry, with its update if it causes one. The update of a report is returned instead. */
  onUpdate(update: Update | undefined): void;
  /** Called if the result can no longer be maintained. `reason` is a key of `gapReasons`. */
  onGap(reason: string): void;
}

/**
 * Turns the replicas' reports into updates of one live query's result. The order of reports does not matter.
 *
 * Invariant: the route follows every key that the client may hold, and every key with a matching report that is not
 * confirmed yet. If those are too many or not known, it follows all keys.
 */
export class ResultSet {
  readonly #options: LiveQueryOptions;
  readonly #route: Route;
  readonly #events: ResultSetEvents;
  readonly #seen: SeenKeys;
  readonly #visible: VisibleKeys;
  /** The keys that may be entering, each with the write time (µs since 1970) of its oldest matching report. */
  readonly #entering = new Map<string, number>();
  /** For each state that the client knows, its number of live versions then, or 0 if it did not match. */
  readonly #sent = new WeakMap<Cell, number>();
  readonly #reads: PendingReads;
  readonly #expiries: Expiries;
  readonly #skipped: SkippedStates | undefined;
  /** The latest expiry that a replica has reported. This gateway's clock may be behind it. */
  #expiredAtMs = 0;
  /** True if a key that was not seeded can change without any log recording it. */
  #hasUntimedKeys = false;

  constructor(options: LiveQueryOptions, route: Route, events: ResultSetEvents) {
    const { clock, limits, hub, reader } = options;
    this.#options = options;
    this.#route = route;
    this.#events = events;
    this.#seen = options.createSeen();
    this.#skipped = options.reportsSkipped ? new SkippedStates(this.#seen) : undefined;
    this.#visible = new VisibleKeys(limits.maxKeys);
    this.#reads = new PendingReads({
      clock,
      limiter: hub.queries.readLimiter,
      delayMs: limits.confirmMs,
      read: (key) => reader.key(key),
      prepare: (key, state) => this.#entryOf(key, this.#recordRead(key, state), this.#nowMs),
      onRead: (key, state) => this.#onRead(key, state),
    });
    this.#expiries = new Expiries({
      clock,
      maxKeys: limits.maxKeys,
      onExpired: (key) => this.#onExpired(key),
      onUntracked: () => events.onGap('expired'),
    });
  }

  /** Makes resuming from a cursor cover every unsent update: moves it back, and adds the time of the next expiry. */
  restrict(current: FeedCursor): FeedCursor {
    const cursor = this.#reads.oldestCursor ?? current;
    const nextMs = this.#hasUntimedKeys ? 0 : this.#expiries.nextMs;
    return nextMs < (cursor.staleAtMs ?? Infinity) ? { ...cursor, staleAtMs: nextMs } : cursor;
  }

  /**
   * Adds a match that `find` returned, and returns its update. `isKnown` is true if the client has, or will read, this
   * state or a later one.
   */
  seed({ key, cell, confirmedBy }: KeyState, isKnown: boolean): Update | undefined {
    this.#seen.recordRead(key, cell);
    this.#setVisible(key, true);
    const state = this.#seen.lastEmitted(key) ?? cell;
    const update = this.#decide({ key, cell: state, confirmedBy });
    if (!isKnown) this.#sent.delete(state);
    return update;
  }

  /** Call it if the client may hold keys that were not seeded. */
  markSeedIncomplete(): void {
    const { clock, keyspace, limits } = this.#options;
    this.#forgetKeys();
    this.#hasUntimedKeys = hasSiblings(keyspace());
    if (this.#hasUntimedKeys) this.#expiries.watchUntracked(clock.nowMs() + limits.maxStaleMs);
  }

  /** Starts to report expiries. An update must not precede the bookmark or gap that opens the run. */
  start(): void {
    this.#expiries.start();
  }

  /** Returns the reports of skipped states, which must follow the last update. */
  takeSkipped(): readonly Update[] {
    return this.#skipped?.take() ?? [];
  }

  /** `isPast` is true for a change from catch-up, which later changes may have replaced without being routed here. */
  report(replica: string, change: Change, isPast: boolean): Update | undefined {
    return change.isLock
      ? this.#reportLock(replica, change)
      : this.#reportWrite(replica, change, isPast);
  }

  #reportWrite(replica: string, change: Change, isPast: boolean): Update | undefined {
    const { key, cell, expired } = change;
    const wasVisible = this.#visible.wasVisible(key);
    const isNew = wasVisible !== true && !this.#entering.has(key);
    if (wasVisible !== true && this.#route.matches(change)) this.#markEntering(change);
    else if (isNew && wasVisible === false) return undefined;
    if (expired) this.#expiredAtMs = Math.max(this.#expiredAtMs, deletedAtMs(cell) ?? 0);
    const reports = isNew ? [...this.#route.recentReports(change)] : [];
    this.#recordUnsent(change, [...reports, [replica, cell]]);
    const { confirmedBy, needsRead } = this.#offer(key, [...reports, [replica, cell]]);
    this.#schedule(key, needsRead || (isNew && (isPast || this.#route.isLate(change))));
    const isUnconfirmed = confirmedBy === 0 && this.#seen.hasPending(key);
    return isUnconfirmed || this.#reads.blocks(key)
      ? undefined
      : this.#decideCached(key, confirmedBy);
  }

  /** Like `report`, for a key that the client may have received before it resumed, whatever the seed says. */
  reportMissed(replica: string, change: Change): Update | undefined {
    const { key } = change;
    const wasVisible = this.#visible.wasVisible(key);
    if (wasVisible === false && !this.#entering.has(key) && !this.#route.matches(change))
      return this.#left(change);
    if (wasVisible !== true) {
      this.#setVisible(key, true);
      this.#schedule(key, true);
    }
    return this.report(replica, change, true);
  }

  close(): void {
    this.#reads.close();
    this.#expiries.close();
    this.#seen.close();
  }

  /** A lock cannot make a key enter, but it can confirm an earlier report or show that the report's round lost. */
  #reportLock(replica: string, { key, cell }: Change): Update | undefined {
    const isFollowed = this.#visible.wasVisible(key) === true || this.#entering.has(key);
    if (!isFollowed || !this.#seen.lastEmitted(key)) return undefined;
    const { confirmedBy, needsRead } = this.#offer(key, [[replica, cell]]);
    this.#schedule(key, needsRead);
    return confirmedBy === 0 || this.#reads.blocks(key)
      ? undefined
      : this.#decideCached(key, confirmedBy);
  }

  #offer(key: string, reports: readonly (readonly [replica: string, cell: Cell])[]) {
    let [confirmedBy, needsRead] = [0, false];
    for (const [replica, cell] of reports) {
      let result = this.#seen.offer(replica, key, { cell });
      needsRead ||= result.kind === 'lookup';
      // The read may miss this report, so it is recorded now. Its update waits for the read.
      if (result.kind === 'lookup')
        result = this.#seen.offer(replica, key, { cell, isAfterLookup: true });
      if (result.kind === 'emit') confirmedBy = result.emissions.at(-1)?.confirmedBy ?? 0;
    }
    return { confirmedBy, needsRead: needsRead || !this.#seen.lastEmitted(key) };
  }

  /** A state may never get enough reports: a replica may have logged it before the subscription, or as a copied row. */
  #schedule(key: string, isRequired: boolean): void {
    if (!isRequired && !this.#seen.hasPending(key)) return this.#reads.confirm(key);
    this.#reads.add(key, { cursor: this.#events.cursor(), isRequired });
    if (this.#reads.size > this.#options.limits.maxKeys) this.#events.onGap('unread');
  }

  /** Returns the key's confirmed state. */
  #recordRead(key: string, { cell }: KeyState): Cell {
    this.#seen.recordRead(key, cell);
    return this.#seen.lastEmitted(key) ?? cell;
  }

  #entryOf(key: string, cell: Cell, nowMs: number): Entry {
    return toEntry(this.#options.keyspace(), key, { cell, nowMs, ignoresLosers: true });
  }

  #onRead(key: string, state: KeyState | undefined): void {
    const update = state
      ? this.#decide({ ...state, cell: this.#seen.lastEmitted(key) ?? state.cell })
      : this.#decideCached(key, 0);
    this.#events.onUpdate(update);
  }

  #onExpired(key: string): void {
    if (!this.#seen.lastEmitted(key)) return this.#schedule(key, true);
    this.#onRead(key, undefined);
  }

  /** `confirmedBy` is 0 if the state was confirmed earlier. */
  #decideCached(key: string, confirmedBy: number): Update | undefined {
    const cell = this.#seen.lastEmitted(key);
    if (!cell || cell.context.size === 0) return undefined;
    const state = { key, cell, confirmedBy: confirmedBy || this.#seen.requiredReports(key) };
    const decided = unlessLong(() => ({ update: this.#decide(state) }));
    // A read can wait for a long merge, and holds back the cursor until then.
    if (!decided) this.#schedule(key, true);
    return decided?.update;
  }

  /** Compares a key's confirmed state with what the client may have. It changes nothing before its merge, which can pause. */
  #decide(state: KeyState): Update | undefined {
    const { key, cell } = state;
    const { selector } = this.#options;
    const atMs = this.#nowMs;
    const entry = this.#entryOf(key, cell, atMs);
    const wasVisible = this.#visible.wasVisible(key);
    const { length } = entry.live;
    const isKnown = wasVisible === true && length > 0 && this.#sent.get(cell) === length;
    const isMatch = isKnown || entryPosition(selector.selection, entry) !== undefined;
    this.#skipped?.settle(key, isMatch ? cell : undefined);
    if (isKnown) return undefined;
    if (!isMatch) return this.#leave(entry);
    this.#sent.set(cell, length);
    this.#entering.delete(key);
    this.#setVisible(key, true);
    this.#expiries.watch(entry);
    return { kind: 'changed', ...state, atMs };
  }

  #leave({ key, cell }: Entry): Update | undefined {
    const wasVisible = this.#visible.wasVisible(key);
    const enteringAtUs = this.#entering.get(key);
    const isPending = this.#seen.hasPending(key);
    // The client's own `find` can have returned the key only if a matching state was confirmed.
    const isBeforeMatch = isPending && newestTimeUs(cell) < (enteringAtUs ?? 0);
    const mayHaveMatched = enteringAtUs !== undefined && !isBeforeMatch;
    const isSent = this.#sent.get(cell) === 0;
    // Absent keys share one cell.
    if (cell.context.size > 0 && !isBeforeMatch) this.#sent.set(cell, 0);
    this.#expiries.unwatch(key, this.#nowMs);
    if (isPending) this.#entering.set(key, enteringAtUs ?? newestTimeUs(cell));
    else this.#entering.delete(key);
    this.#setVisible(key, false);
    const isNeeded =
      wasVisible === true || (!isSent && (wasVisible === undefined || mayHaveMatched));
    return isNeeded ? this.#left({ key, cell }) : undefined;
  }

  #left({ key, cell }: Pick<Change, 'key' | 'cell'>): Update {
    return { kind: 'left', key, ...transactionOf(cell, this.#nowMs) };
  }

  get #nowMs(): number {
    return Math.max(this.#options.clock.nowMs(), this.#expiredAtMs);
  }

  /** Collects the matching states that the reports show, alone or joined. */
  #recordUnsent(change: Change, reports: readonly (readonly [string, Cell])[]): void {
    const { selector, limits } = this.#options;
    const { key } = change;
    if (!this.#skipped) return;
    if (this.#route.matches(change)) this.#skipped.add(key, withoutIntent(change.cell));
    for (const [replica, reported] of reports) {
      const own = withoutIntent(reported);
      const added = this.#seen.statesAddedBy(replica, key, own);
      if (!added) return this.#events.onGap('unread');
      for (const cell of added.filter((state) => state !== own)) {
        // A pause would repeat the report, and the history would not add this state again.
        const entry = unlessLong(() => this.#entryOf(key, cell, this.#nowMs));
        if (!entry) return this.#events.onGap('unread');
        if (entryPosition(selector.selection, entry) !== undefined) this.#skipped.add(key, cell);
      }
    }
    if (this.#skipped.size > limits.queueChars) this.#events.onGap('unread');
  }

  #forgetKeys(): void {
    this.#visible.forget();
    this.#entering.clear();
    this.#route.followAll();
  }

  #markEntering({ key, cell }: Change): void {
    if (this.#entering.size >= this.#options.limits.maxKeys) this.#forgetKeys();
    this.#entering.set(key, Math.min(newestTimeUs(cell), this.#entering.get(key) ?? Infinity));
    this.#route.follow(key);
  }

  #setVisible(key: string, isVisible: boolean): void {
    this.#visible.record(key, isVisible);
    if (!this.#visible.isComplete) this.#route.followAll();
    else if (isVisible || this.#entering.has(key)) this.#route.follow(key);
    else this.#route.unfollow(key);
  }
}

/** A merged document expires as a whole, and the other kinds of keyspace keep one version. */
function hasSiblings({ conflicts, replication }: Keyspace): boolean {
  const { mintsDots, merges } = policies[conflicts];
  return mintsDots && !merges && replication !== 'LEADER';
}
