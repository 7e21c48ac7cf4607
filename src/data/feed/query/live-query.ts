import type { Clock } from '../../../base/runtime/clock.ts';
import { unlessLong, withPauses } from '../../../base/runtime/pauses.ts';
import type { Cell } from '../../../replication/causality/cell.ts';
import { deletedAtMs } from '../../../replication/causality/deleted-at.ts';
import { selectsAny, type Selection } from '../../../replication/indexing/selection.ts';
import { majority } from '../../../replication/placement/quorum.ts';
import type { Change } from '../../../replication/replica/change-source.ts';
import { withoutIntent } from '../../../replication/transactions/lock-changes.ts';
import type { Limiter } from '../../../base/runtime/limiter.ts';
import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';
import { toEntry } from '../../service/entry.ts';
import type { Entry } from '../../service/store.ts';
import { clockSlackUs, newestTimeUs } from '../dedup/newest.ts';
import type { SeenKeys } from '../dedup/seen-keys.ts';
import { SkippedStates } from '../dedup/skipped-states.ts';
import type { Concern, Route } from '../hub/query-router.ts';
import type { FeedCursor } from '../resume/feed-cursor.ts';
import type { LookupResult, SnapshotEntry, Update } from '../subscription/contract.ts';
import { transactionOf } from '../transaction-of.ts';
import { Expiries, type ExpiryScan } from './expiries.ts';
import { PendingReads } from './pending-reads.ts';
import { indexedValues } from '../../service/indexes/index-lookup.ts';

export interface LiveQueryLimits {
  /** The number of keys whose changes can wait for confirmation. Past it, the subscriber gets a gap. */
  readonly maxKeys: number;
  readonly queueChars: number;
  /** How long a tombstone is kept at least. */
  readonly purgeAfterMs: number;
  /** The number of matches that are read to find the siblings that will expire. */
  readonly maxScannedKeys: number;
  /** The time until the next gap, if the expiry of a sibling could pass unnoticed. */
  readonly maxStaleMs: number;
  /** How long a state waits for more replicas' reports before the key is read. Also the first delay of a retry. */
  readonly confirmMs: number;
}

export interface LiveQueryOptions {
  readonly clock: Clock;
  readonly selections: readonly Selection[];
  /** Returns the latest known settings of the keyspace. */
  readonly keyspace: () => Keyspace;
  readonly limits: LiveQueryLimits;
  /** See `ChangesArguments.reportsSkipped`. */
  readonly reportsSkipped: boolean;
  readonly seen: SeenKeys;
  readonly route: Route;
  readonly readLimiter: Limiter;
  /** Reads a key from a quorum. `doubted` is a report that may be older than a state that the client has. */
  readonly read: (key: string, doubted: Cell | undefined) => Promise<LookupResult>;
  /** After a resume, a write up to this time (µs since 1970) may lack a concurrent one that the client has. */
  readonly readsUpToUs: number;
  /** True if the cursor is from an older release, so that the rows after it may lack their removed terms. */
  readonly hasOldCursor: boolean;
  /** Set if keys can have siblings. */
  readonly scan: ExpiryScan | undefined;
}

/** The subscription that a live query belongs to. */
export interface QueryOwner {
  /** Returns a cursor from before the report that is being handled. */
  cursor(): FeedCursor;
  emit(update: Update): void;
  /** `reason` is a key of `gapReasons`. */
  onGap(reason: string): void;
  /** Called if the key's next state may be older than the client's. */
  onBehind(key: string): void;
  /** Called once `seen` has a report, before any update that it causes. */
  onOffered(change: Change): void;
}

/** A key whose change concerns the query, until the change is confirmed and sent. */
interface Unsettled {
  readonly key: string;
  /** The key may have matched since this write time (µs since 1970). */
  matchedAtUs: number;
  isCertain: boolean;
  /** The replicas whose last report has a selected term. */
  readonly listedBy: Set<string>;
  /** See `LiveQueryOptions.read`. */
  doubted?: Cell | undefined;
  /** True if the client may have a later state than the next one, which it must get even if it once had it. */
  isBehind?: boolean;
}

/** Each key that has changed since an older release's cursor needs a read. Beyond this many, a gap is cheaper. */
const maxOldKeys = 100;

type Report = readonly [replica: string, cell: Cell];

/**
 * Turns the replicas' reports into the entries that enter, change within and leave an index selection. The order of
 * reports does not matter. It does not know the other matches: a replica that lists one logs its departure.
 *
 * Invariant: each key that the client may hold is unsettled, or is listed by a quorum. The route follows the former.
 */
export class LiveQuery {
  readonly #options: LiveQueryOptions;
  readonly #owner: QueryOwner;
  /** False if a bound was cut like a term, so that a selected term does not prove a match. */
  readonly #hasExactBounds: boolean;
  readonly #unsettled = new Map<string, Unsettled>();
  /** For each state that the client knows, its number of live versions then, or 0 if it did not match. */
  #sent = new WeakMap<Cell, number>();
  /** The unsettled keys that no reachable replica may list. A resumed query would miss their departure. */
  readonly #unlisted = new Set<string>();
  readonly #reads: PendingReads;
  readonly #expiries: Expiries;
  #skipped: SkippedStates | undefined;
  /** The latest expiry that a replica has reported. This gateway's clock may be behind it. */
  #expiredAtMs = 0;
  /** With `hasOldCursor`, the keys that may have left without a removed term. A gap covers them all. */
  #oldKeys: Set<string> | undefined;

  constructor(options: LiveQueryOptions, owner: QueryOwner) {
    const { clock, limits, readLimiter, scan, seen } = options;
    this.#options = options;
    this.#owner = owner;
    if (options.hasOldCursor) this.#oldKeys = new Set();
    this.#hasExactBounds = options.selections.every(({ exact }) => !exact);
    this.#reads = new PendingReads({
      clock,
      limiter: readLimiter,
      delayMs: limits.confirmMs,
      read: (key) => this.#read(key),
      prepare: (key, cell) => {
        seen.recordRead(key, cell);
        return this.#entryOf(key, seen.lastEmitted(key) ?? cell);
      },
      onRead: (key, cell) => this.#onRead(key, cell),
    });
    this.#expiries = new Expiries({
      ...{ clock, limits, scan },
      onExpired: (key) => this.#onExpired(key),
      onUntracked: () => owner.onGap('expired'),
    });
  }

  /** The client may read its list once this has resolved. It is needed at the start, and after `reset`. */
  prepare(): Promise<void> | undefined {
    return this.#expiries.load();
  }

  /** Starts the timers, whose updates must not precede the first bookmark. */
  start(): void {
    this.#expiries.start();
  }

  /** A cursor that leads back to every key that is still to be read. */
  get heldCursor(): FeedCursor | undefined {
    return this.#reads.oldestCursor;
  }

  /** Makes resuming from a cursor cover every unsent update, by moving it back. */
  holdBack(cursor: FeedCursor): FeedCursor {
    const earlier = this.heldCursor;
    // The client may have states up to now, whatever the time of that cursor.
    const horizonUs = Math.max(cursor.horizonUs, cursor.createdAtMs * 1000);
    return this.withStaleTime(earlier ? { ...earlier, horizonUs } : cursor);
  }

  /** Sets the time from which a key may have left without any log recording it. */
  withStaleTime({ staleAtMs: _, ...cursor }: FeedCursor): FeedCursor {
    const staleAtMs = this.#unlisted.size > 0 ? 0 : this.#expiries.nextMs;
    return staleAtMs < Infinity ? { ...cursor, staleAtMs } : cursor;
  }

  /** Sends an entry of a snapshot, or the later state that the query has. */
  send({ key, cell, confirmedBy }: SnapshotEntry): Promise<void> | void {
    const { clock, seen } = this.#options;
    return withPauses(clock, () => {
      seen.recordRead(key, cell);
      this.#emit(this.#decide(this.#entryOf(key, seen.lastEmitted(key) ?? cell), confirmedBy));
    });
  }

  /** It can pause for a merge. */
  concernOf(change: Change): Concern {
    return change.isLock ? 'NONE' : this.#options.route.concernOf(change);
  }

  get readsOldRows(): boolean {
    return this.#oldKeys !== undefined;
  }

  /** `isPast` is true for a change from catch-up, which later changes may have replaced without being routed here. */
  report(replica: string, change: Change, concern: Concern, isPast: boolean): void {
    if (change.isLock) this.#reportLock(replica, change);
    else if (!this.#oldKeys || !isPast || concern !== 'NONE')
      this.#reportWrite(replica, change, concern, isPast);
    else if (this.#oldKeys.add(change.key).size > maxOldKeys) this.#owner.onGap('backlog');
    else this.#reportWrite(replica, change, 'UNCERTAIN', isPast);
  }

  #reportWrite(replica: string, change: Change, concern: Concern, isPast: boolean): void {
    const { seen } = this.#options;
    const { key, cell, expired } = change;
    const isNew = !this.#unsettled.has(key);
    if (isNew && concern === 'NONE') return;
    if (isNew) this.#forgetIfPurged(key);
    const isRepeated = isNew && seen.hasEmitted(key, cell);
    const state = this.#follow(key, concern, newestTimeUs(cell));
    const reports: Report[] = [...(isNew ? this.#missedReports(change) : []), [replica, cell]];
    if (!this.#recordUnsent(change, concern, reports)) return this.#owner.onGap('unmerged');
    if (this.#isOverLimits()) return this.#owner.onGap('unread');
    if (expired) this.#noteExpiry(cell);
    if (!isRepeated) {
      this.#noteListing(replica, state, concern);
      if (isNew && (isPast || this.#isLate(change))) this.#readSoon(key, true);
    }
    this.#confirm(state, change, reports);
  }

  #isOverLimits(): boolean {
    const { maxKeys, queueChars } = this.#options.limits;
    return this.#unsettled.size > maxKeys || (this.#skipped?.size ?? 0) > queueChars;
  }

  /** Forgets everything after a gap, because the client reads again. */
  reset(): void {
    for (const key of this.#unsettled.keys()) this.#settle(key);
    [this.#sent, this.#skipped] = [new WeakMap(), undefined];
    this.#oldKeys = undefined;
    this.#reads.clear();
    this.#expiries.clear();
  }

  close(): void {
    this.#reads.close();
    this.#expiries.close();
    this.#options.route.close();
  }

  #follow(key: string, concern: Concern, writtenAtUs: number): Unsettled {
    let state = this.#unsettled.get(key);
    if (!state) {
      state = { key, matchedAtUs: Infinity, isCertain: false, listedBy: new Set() };
      this.#unsettled.set(key, state);
      this.#options.route.follow(key);
    }
    if (concern === 'NONE') return state;
    state.matchedAtUs = Math.min(state.matchedAtUs, isMatching(concern) ? writtenAtUs : 0);
    state.isCertain ||= concern !== 'UNCERTAIN' && this.#hasExactBounds;
    return state;
  }

  #settle(key: string): void {
    this.#unsettled.delete(key);
    this.#unlisted.delete(key);
    this.#options.route.unfollow(key);
  }

  /** A lock cannot make a key enter, but it can confirm an earlier report or show that the report's round lost. */
  #reportLock(replica: string, change: Change): void {
    const { key, cell } = change;
    const state = this.#unsettled.get(key);
    if (state && this.#options.seen.lastEmitted(key))
      this.#confirm(state, change, [[replica, cell]]);
  }

  /** Returns the key's latest reports that the query has not had, except those that the change replaces. */
  #missedReports(change: Change): readonly Report[] {
    const { route, seen } = this.#options;
    const own = withoutIntent(change.cell);
    return [...route.recentReports(change)].filter(
      ([, cell]) =>
        !seen.hasEmitted(change.key, cell) && !seen.replaces(own, cell) && !this.#mayBePurged(cell),
    );
  }

  #isLate(change: Change): boolean {
    const { route, readsUpToUs } = this.#options;
    const { cell } = change;
    return route.isLate(change) || newestTimeUs(cell) <= readsUpToUs || this.#mayBePurged(cell);
  }

  /** A key that has left can be deleted unnoticed. After the purge, a new state would not replace the remembered one. */
  #forgetIfPurged(key: string): void {
    const { seen } = this.#options;
    const last = seen.lastEmitted(key);
    if (last && !this.#sent.get(last) && this.#mayBePurged(last)) seen.forget(key);
  }

  #mayBePurged(cell: Cell): boolean {
    const { clock, limits } = this.#options;
    return newestTimeUs(cell) <= (clock.nowMs() - limits.purgeAfterMs) * 1000 + clockSlackUs;
  }

  #noteExpiry(cell: Cell): void {
    this.#expiredAtMs = Math.max(this.#expiredAtMs, deletedAtMs(cell) ?? 0);
  }

  #noteListing(replica: string, { key, listedBy }: Unsettled, concern: Concern): void {
    if (concern === 'LISTED') listedBy.add(replica);
    else listedBy.delete(replica);
    if (concern === 'JOINED') this.#unlisted.add(key);
  }

  /** Returns true if the replicas that list a match could all fail, so that none would log its departure. */
  #isListedByFew({ key, listedBy }: Unsettled): boolean {
    const { seen, keyspace } = this.#options;
    if (this.#unlisted.has(key)) return true;
    if (seen.needsConfirmation || listedBy.size === 0) return false;
    return listedBy.size < majority(keyspace().replicationFactor);
  }

  /** Sends the state that the reports confirm, and arranges a read if they do not settle the key. */
  #confirm(state: Unsettled, change: Change, reports: readonly Report[]): void {
    const { seen } = this.#options;
    const { key } = state;
    const confirmedBy = this.#offer(state, reports);
    this.#owner.onOffered(change);
    if (state.doubted || !seen.lastEmitted(key)) this.#readSoon(key, true);
    // A state may never get enough reports: a replica may have logged it before the subscription, or as a copied row.
    else if (seen.hasPending(key) || this.#isListedByFew(state)) this.#readSoon(key, false);
    else this.#reads.confirm(key);
    const isUnconfirmed = confirmedBy === 0 && seen.hasPending(key);
    if (!isUnconfirmed && !this.#reads.blocks(key)) this.#sendLatest(key, confirmedBy);
  }

  /** Returns the number of replicas that confirm the key's new state, or 0 if there is none. */
  #offer(state: Unsettled, reports: readonly Report[]): number {
    const { key } = state;
    const { seen } = this.#options;
    let confirmedBy = 0;
    for (const [replica, cell] of reports) {
      let result = seen.offer(replica, key, { cell });
      // The read may miss this report, so it is recorded now. Its update waits for the read.
      if (result.kind === 'lookup') {
        state.doubted = cell;
        result = seen.offer(replica, key, { cell, isAfterLookup: true });
      }
      if (result.kind === 'emit') confirmedBy = result.emissions.at(-1)?.confirmedBy ?? 0;
    }
    return confirmedBy;
  }

  #readSoon(key: string, isRequired: boolean): void {
    this.#reads.add(key, { cursor: this.#owner.cursor(), isRequired });
  }

  async #read(key: string): Promise<Cell | undefined> {
    const { read, seen } = this.#options;
    const state = this.#unsettled.get(key);
    const doubted = state?.doubted;
    const result = await read(key, doubted).catch(() => undefined);
    if (!state || state !== this.#unsettled.get(key)) return result?.cell;
    if (doubted) state.doubted = undefined;
    // A state that was sent at ONE may be newer than the quorum's.
    const isEvicted = state.listedBy.size > 0 && !seen.needsConfirmation && !seen.lastEmitted(key);
    if (doubted ? !result?.isComplete : isEvicted) {
      state.isBehind = true;
      this.#owner.onBehind(key);
    }
    return result?.cell;
  }

  #onRead(key: string, cell: Cell | undefined): void {
    const { seen } = this.#options;
    if (!cell) return this.#sendLatest(key, 0);
    // At ONE, the client may have more than the quorum does.
    const isAhead = !seen.needsConfirmation && seen.replaces(seen.lastEmitted(key) ?? cell, cell);
    if (isAhead) this.#unlisted.add(key);
    else this.#unlisted.delete(key);
    this.#emit(this.#decide(this.#entryOf(key, seen.lastEmitted(key) ?? cell), 0));
  }

  #onExpired(key: string): void {
    this.#follow(key, 'REMOVED', 0).isCertain = true;
    if (this.#options.seen.lastEmitted(key) && !this.#reads.blocks(key)) this.#sendLatest(key, 0);
    else this.#readSoon(key, true);
  }

  #sendLatest(key: string, confirmedBy: number): void {
    const cell = this.#options.seen.lastEmitted(key);
    if (!cell || cell.context.size === 0) return;
    const entry = unlessLong(() => this.#entryOf(key, cell));
    if (entry) this.#emit(this.#decide(entry, confirmedBy));
    // A read can wait for a long merge, and holds back the cursor until then.
    else this.#readSoon(key, true);
  }

  /** The reports of skipped states follow the update that replaced them. */
  #emit(update: Update | undefined): void {
    if (update) this.#owner.emit(update);
    for (const skipped of this.#skipped?.take() ?? []) this.#owner.emit(skipped);
  }

  /** Compares a key's confirmed state with what the client may have. `confirmedBy` is 0 if no report has confirmed it just now. */
  #decide(entry: TimedEntry, confirmedBy: number): Update | undefined {
    const { seen } = this.#options;
    const { key, cell, live, atMs } = entry;
    const state = this.#unsettled.get(key);
    const isKnown = this.#isKnown(entry, state);
    const isMatch = isKnown || this.#matches(entry);
    this.#skipped?.settle(key, isMatch ? cell : undefined);
    const isListed = !isMatch || !this.#unlisted.has(key);
    if (isListed && !this.#reads.has(key) && !seen.hasPending(key)) this.#settle(key);
    if (!isMatch) return this.#leave(entry, state);
    if (state) [state.matchedAtUs, state.isCertain] = [0, true];
    this.#expiries.watch(entry);
    if (isKnown) return undefined;
    this.#sent.set(cell, live.length);
    return {
      kind: 'changed',
      key,
      cell,
      atMs,
      confirmedBy: confirmedBy || seen.requiredReports(key),
    };
  }

  #isKnown({ cell, live }: Entry, state: Unsettled | undefined): boolean {
    if (state?.isBehind) {
      this.#sent.delete(cell);
      state.isBehind = false;
    }
    return live.length > 0 && this.#sent.get(cell) === live.length;
  }

  #leave({ key, cell, atMs }: TimedEntry, state: Unsettled | undefined): Update | undefined {
    this.#expiries.unwatch(key, atMs);
    if (!state || this.#sent.get(cell) === 0) return undefined;
    // The client's own `find` can have returned the key only if a matching state was confirmed.
    if (this.#options.seen.hasPending(key) && newestTimeUs(cell) < state.matchedAtUs)
      return undefined;
    // Absent keys share one cell.
    if (cell.context.size > 0) this.#sent.set(cell, 0);
    const certainty = state.isCertain ? {} : { isUncertain: true as const };
    return { kind: 'left', key, ...certainty, ...transactionOf(cell, atMs) };
  }

  #matches(entry: Entry): boolean {
    return selectsAny(this.#options.selections, indexedValues(entry));
  }

  #entryOf(key: string, cell: Cell): TimedEntry {
    const { keyspace, clock } = this.#options;
    const nowMs = Math.max(clock.nowMs(), this.#expiredAtMs);
    return { ...toEntry(keyspace(), key, { cell, nowMs, ignoresLosers: true }), atMs: nowMs };
  }

  /** Collects the matching states that the reports show, alone or joined. Returns false if it cannot find them. */
  #recordUnsent({ key, cell }: Change, concern: Concern, reports: readonly Report[]): boolean {
    const { seen, reportsSkipped } = this.#options;
    if (!reportsSkipped) return true;
    const skipped = (this.#skipped ??= new SkippedStates(seen));
    if (isMatching(concern)) skipped.add(key, withoutIntent(cell));
    let isComplete = true;
    for (const [replica, reported] of reports) {
      const own = withoutIntent(reported);
      const added = seen.statesAddedBy(replica, key, own);
      isComplete &&= added !== undefined;
      for (const joined of (added ?? []).filter((state) => state !== own)) {
        // A pause would repeat the report, so a long merge counts as a match. At worst, that causes a needless departure.
        const entry = unlessLong(() => this.#entryOf(key, joined));
        if (!entry || this.#matches(entry)) skipped.add(key, joined);
      }
    }
    return isComplete;
  }
}

/** An entry as it was at `atMs`. */
type TimedEntry = Entry & { readonly atMs: number };

const isMatching = (concern: Concern): boolean => concern === 'LISTED' || concern === 'JOINED';
