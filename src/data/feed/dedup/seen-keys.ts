import { emptyCell, type Cell, type Sibling } from '../../../replication/causality/cell.ts';
import { deletedAtMs } from '../../../replication/causality/deleted-at.ts';
import { hasCandidates, hasSameWinner } from '../../../replication/causality/provisional.ts';
import { covers, includes } from '../../../replication/causality/version-vector.ts';
import { requiredOf } from '../../../replication/coordinator/plan.ts';
import {
  satisfiesGroups,
  type GroupQuorum,
} from '../../../replication/coordinator/region-quorum.ts';
import { majority } from '../../../replication/placement/quorum.ts';
import { isRetag, withoutIntent } from '../../../replication/transactions/lock-changes.ts';
import type { FeedMemory, Holding } from '../feed-memory.ts';
import { revealsDuplicate } from './duplicate-attempts.ts';
import { expiryStateOf } from './expiry.ts';
import { EvictedKeys } from './evicted-keys.ts';
import { cellsOf, charsOf, createKeyState, markIfExpired, type KeyState } from './key-state.ts';
import type { MergeHistory } from './merge-history.ts';
import { clockSlackUs, newestDotOf, newestTimeUs, storedAtUs } from './newest.ts';

export interface SeenKeysOptions {
  /** The join of the keyspace's conflict policy. */
  readonly join: (a: Cell, b: Cell) => Cell;
  /** See `AttemptLinker.link`. */
  readonly link?: ((cell: Cell) => Cell) | undefined;
  /** How many of a key's holders must report a state before it is emitted; undefined emits on the first report. */
  readonly need: ((holders: number) => number) | undefined;
  /** Returns the key's current replicas. Only their reports count toward `need`. */
  readonly holders: (key: string) => readonly string[];
  /** Returns the regional majorities that must report a state. If there are any, they replace `need`. */
  readonly groups?: ((key: string) => readonly GroupQuorum[] | undefined) | undefined;
  /** Reports whether the key's copies are moving, which can change its quorum. Default: false. */
  readonly isMoving?: (key: string) => boolean;
  /** Evicts all keys if the gateway needs their memory. */
  readonly memory?: FeedMemory;
  /** Set if skipped states are reported. It is cleared and closed with the keys. */
  readonly history?: MergeHistory | undefined;
  readonly maxKeys: number;
  /** The limit on cached values across all keys, in UTF-16 code units. */
  readonly maxChars: number;
  /** Versions written before this time (µs since 1970) predate the subscription, so only a repair logs them. */
  readonly oldBeforeUs: number;
  /** See `FeedCursor.unsentUs`. It is Infinity for a new subscription. Default: 0. */
  readonly unsentUs?: number;
  /** The wall clock that decides expiry. */
  readonly nowMs: () => number;
}

export interface Emission {
  readonly cell: Cell;
  readonly confirmedBy: number;
  readonly expired?: true;
}

export type OfferResult =
  | { readonly kind: 'emit'; readonly emissions: readonly Emission[] }
  /** The state is already known, or is not confirmed yet. */
  | { readonly kind: 'nothing' }
  /** The client may have a newer state, so the caller must read the key's current one. See `oldBeforeUs` for `isOld`. */
  | { readonly kind: 'lookup'; readonly isOld?: true };

export interface ReplicaReport {
  readonly cell: Cell;
  /** Set if the cell expired without a write. */
  readonly expired?: true | undefined;
  /** See `Change.isLock`. */
  readonly isLock?: true | undefined;
  /** True if the report is from before the resume point. */
  readonly isWarmUp?: boolean;
  /** True if the key was just read, so that no further lookup is needed. */
  readonly isAfterLookup?: boolean;
}

/** A key with more unconfirmed states than this is evicted. They pile up while a replica is down. */
const maxPendingStates = 200;

const nothing: OfferResult = { kind: 'nothing' };

/**
 * Deduplicates the replicas' reports into one sequence of states per key, for one subscription.
 *
 * Invariant: each emitted state is the join of the previous one and something new. So every write is emitted once, and
 * the last state is the join of all reports, apart from re-tags and intents.
 *
 * Memory is bounded. A report for an uncached key requires a lookup if the key may have been emitted before: that is,
 * if it was evicted, or if the report is not newer than the horizon.
 */
export class SeenKeys {
  readonly #options: SeenKeysOptions;
  /**
   * Least recently used first. `lru-cache` can limit both count and size only by preallocating `maxKeys` slots, which
   * is too much for each of thousands of idle subscriptions.
   */
  readonly #records = new Map<string, KeyState>();
  readonly #holding: Holding | undefined;
  #chars = 0;
  #horizonUs = 0;
  #newestUs = 0;
  #unsentUs: number;
  #evictions = 0;
  #evictedKeys = new EvictedKeys();

  constructor(options: SeenKeysOptions) {
    this.#options = options;
    this.#unsentUs = options.need ? 0 : (options.unsentUs ?? 0);
    this.#holding = options.memory?.open(() => this.#evictAll(), { isCache: true });
  }

  get needsConfirmation(): boolean {
    return this.#options.need !== undefined;
  }

  /** See `MergeHistory.add`. Call it for every report, if skipped states are reported. */
  statesAddedBy(replica: string, key: string, cell: Cell): readonly Cell[] | undefined {
    const { history } = this.#options;
    return history ? history.add(replica, key, cell, this.lastEmitted(key)) : [cell];
  }

  get size(): number {
    return this.#records.size;
  }

  /** The latest write time (µs since 1970) of the states so far. */
  get newestUs(): number {
    return this.#newestUs;
  }

  get evictions(): number {
    return this.#evictions;
  }

  /** See `FeedCursor.unsentUs`. */
  get unsentUs(): number {
    return this.#unsentUs < Infinity ? this.#unsentUs : this.#options.nowMs() * 1000 + clockSlackUs;
  }

  /** The horizon covers the states that the warm-up has left out. */
  endWarmUp(): void {
    this.#unsentUs = Math.min(this.#unsentUs, Math.max(this.#newestUs, this.#horizonUs));
  }

  /** Records that states written at or before `timeUs` may have been delivered without being cached. */
  raiseHorizon(timeUs: number): void {
    this.#horizonUs = Math.max(this.#horizonUs, timeUs);
  }

  /**
   * Clears the cache after a gap, and returns the new horizon. Emitted states may not have arrived, and the client
   * rereads at `nowUs` or later.
   */
  clear(nowUs: number, { keepsHistory = false } = {}): number {
    for (const record of this.#records.values()) this.#holding?.remove(cellsOf(record));
    this.#records.clear();
    if (!keepsHistory) this.#options.history?.clear(nowUs + clockSlackUs);
    this.#evictedKeys = new EvictedKeys();
    this.#chars = 0;
    this.raiseHorizon(Math.max(this.#newestUs, nowUs));
    return this.#horizonUs;
  }

  /** Frees the memory. The caller must emit nothing more. */
  close(): void {
    this.#holding?.close();
    this.#options.history?.close();
    this.#records.clear();
    this.#chars = 0;
  }

  offer(replica: string, key: string, report: ReplicaReport): OfferResult {
    if (report.isWarmUp) return this.#warmUp(replica, key, report);
    const record = this.#records.get(key);
    if (!record || !this.#isUnsent(key, record)) return this.#deduplicate(replica, key, report);
    const unsent = { cell: record.emitted, confirmedBy: 1 };
    // The client may have more than the warm-up has shown.
    const isResumed = this.#options.unsentUs !== Infinity;
    if (isResumed || newestTimeUs(unsent.cell) <= this.#horizonUs) return { kind: 'lookup' };
    record.isEmitted = true;
    markIfExpired(record, this.#options.nowMs());
    // It is sent even if the report replaces it, so that a filter knows that the client may have read it.
    const next = this.#deduplicate(replica, key, report);
    return { kind: 'emit', emissions: [unsent, ...(next.kind === 'emit' ? next.emissions : [])] };
  }

  #warmUp(replica: string, key: string, report: ReplicaReport): OfferResult {
    const before = this.lastEmitted(key) ?? emptyCell;
    const result = this.#deduplicate(replica, key, report);
    const record = this.#records.get(key);
    if (!record) return result;
    if (record.emitted !== before)
      record.holdersAtStart =
        newestTimeUs(record.emitted) <= this.#unsentUs ? new Set() : undefined;
    if (record.holdersAtStart && this.#subsumes(withoutIntent(report.cell), record.emitted))
      record.holdersAtStart.add(replica);
    return result;
  }

  /** Returns true for a state from before the subscription that a quorum read after the first bookmark may have missed. */
  #isUnsent(key: string, { isEmitted, holdersAtStart }: KeyState): boolean {
    if (isEmitted || !holdersAtStart) return false;
    const holders = this.#options.holders(key);
    return holders.filter((id) => holdersAtStart.has(id)).length < majority(holders.length);
  }

  #deduplicate(replica: string, key: string, offered: ReplicaReport): OfferResult {
    const existing = this.#records.get(key);
    // The replica reported these versions before it was locked. For a cached key, the report may still confirm a state.
    if (offered.isLock && !existing) return nothing;
    const cell = this.#link(withoutIntent(offered.cell), existing);
    const report = cell === offered.cell ? offered : { ...offered, cell };
    const isKnown = existing !== undefined && this.#subsumes(existing.confirmed, cell);
    // An expired cell with new versions is handled like any other change.
    if (report.expired && (!existing || isKnown || isRetag(existing.confirmed, cell)))
      return this.#expire(replica, key, report);
    if (isKnown) {
      this.#touch(key, existing);
      return nothing;
    }
    return this.#screen(key, existing, report) ?? this.#accept(replica, key, report);
  }

  #link(cell: Cell, existing: KeyState | undefined): Cell {
    const { link } = this.#options;
    // The client's state may come from a read, or be older than the linker's memory.
    if (existing) link?.(existing.confirmed);
    return link?.(cell) ?? cell;
  }

  #accept(replica: string, key: string, report: ReplicaReport): OfferResult {
    const { cell, isWarmUp = false, isAfterLookup = false } = report;
    this.#newestUs = Math.max(this.#newestUs, newestTimeUs(cell));
    const record = this.#records.get(key) ?? createKeyState();
    record.isEmitted ||= isAfterLookup;
    return this.#update(key, record, () => {
      this.#addReport(record, replica, { cell, live: !isWarmUp });
      return this.#emitConfirmed(key, record);
    });
  }

  /** Emits the expiry of the last emitted state once, unless it had already expired when it was emitted. */
  #expire(
    replica: string,
    key: string,
    { cell, isWarmUp, isAfterLookup }: ReplicaReport,
  ): OfferResult {
    const existing = this.#records.get(key);
    if (existing && this.#isOutdated(cell, existing)) return nothing;
    const expiredAtUs = (deletedAtMs(cell) ?? 0) * 1000;
    // A later state may have been emitted and evicted.
    const mayBeEvicted = expiredAtUs <= this.#horizonUs || this.#evictedKeys.has(key);
    if (!existing && !isWarmUp && !isAfterLookup && mayBeEvicted) return { kind: 'lookup' };
    if (!existing && expiredAtUs < this.#options.oldBeforeUs) return nothing;
    const record = existing ?? createKeyState(cell);
    return this.#update(key, record, () => {
      const expiry = expiryStateOf(record);
      expiry.reportedBy.add(replica);
      const isConfirmed = this.#isConfirmed(key, expiry.reportedBy);
      if (expiry.isEmitted || !isConfirmed) return nothing;
      expiry.isEmitted = true;
      if (isWarmUp) return nothing;
      record.isEmitted = true;
      const emission = {
        // The client may have read a re-tag, and would ignore the lower revision of the emitted state.
        cell: this.#options.join(record.confirmed, cell),
        confirmedBy: expiry.reportedBy.size,
        expired: true,
      } as const;
      return { kind: 'emit', emissions: [emission] };
    });
  }

  #isOutdated(cell: Cell, { confirmed }: KeyState): boolean {
    return !this.#subsumes(cell, confirmed) && !isRetag(cell, confirmed);
  }

  /** Returns a result if the report must be dropped or needs a lookup, and undefined if it can be accepted. */
  #screen(
    key: string,
    existing: KeyState | undefined,
    report: ReplicaReport,
  ): OfferResult | undefined {
    const { cell, isWarmUp, isAfterLookup } = report;
    const newestUs = newestTimeUs(cell);
    const mayBeEvicted = newestUs <= this.#horizonUs || (!existing && this.#evictedKeys.has(key));
    // Skip a warm-up report if the key may have been evicted, because it would restore only part of what was sent. Also
    // skip it once the key has been emitted, because it would count as delivered without being sent.
    if (isWarmUp) return mayBeEvicted || existing?.isEmitted ? nothing : undefined;
    if (isAfterLookup || existing?.isEmitted) return undefined;
    if (!existing && storedAtUs(cell) < this.#options.oldBeforeUs)
      return { kind: 'lookup', isOld: true };
    const isBehind = existing !== undefined && this.#mayRegress(key, existing, cell);
    return mayBeEvicted || isBehind ? { kind: 'lookup' } : undefined;
  }

  /**
   * Reports whether an earlier connection may have delivered more than this report. It may have delivered the report's
   * newest write with more than the warm-up found, or a warm-up state when the key's quorum was different.
   */
  #mayRegress(key: string, { confirmed, pending }: KeyState, cell: Cell): boolean {
    if (covers(confirmed.context, newestDotOf(cell))) return true;
    if (pending.every(({ live }) => live)) return false;
    const { groups, isMoving } = this.#options;
    return groups?.(key) !== undefined || isMoving?.(key) === true;
  }

  lastEmitted(key: string): Cell | undefined {
    return this.#records.get(key)?.emitted;
  }

  /** Returns whether the key's last emitted state includes or replaces this one. */
  hasEmitted(key: string, cell: Cell): boolean {
    const confirmed = this.#records.get(key)?.confirmed;
    return confirmed !== undefined && this.#subsumes(confirmed, cell);
  }

  /** Drops a key's record. Unlike an eviction, this causes no lookup. */
  forget(key: string): void {
    const record = this.#records.get(key);
    if (!record) return;
    this.#holding?.remove(cellsOf(record));
    this.#records.delete(key);
    this.#chars -= charsOf(record);
  }

  replaces(later: Cell, earlier: Cell): boolean {
    return this.#subsumes(later, earlier) && !this.#subsumes(earlier, later);
  }

  /** Returns whether a report of the key still waits for confirmation. */
  hasPending(key: string): boolean {
    return (this.#records.get(key)?.pending.length ?? 0) > 0;
  }

  /** Returns whether a pending write may never be confirmed, because its earlier reports are from before the horizon. */
  hasOldPending(key: string): boolean {
    const record = this.#records.get(key);
    if (!record?.pending.length) return false;
    const { context, siblings } = record.confirmed;
    if (!record.isEmitted && context.size === 0) return false;
    const isOld = ({ dot, writeId, writtenAtUs, isPlaceholder }: Sibling): boolean =>
      writtenAtUs <= Math.max(this.#horizonUs, this.#options.oldBeforeUs) &&
      !isPlaceholder &&
      !covers(context, dot) &&
      !siblings.some((known) => known.writeId === writeId);
    return record.pending.some(({ cell }) => cell.siblings.some(isOld));
  }

  /** Returns the number of replicas that must report a state of the key. */
  requiredReports(key: string): number {
    const groups = this.#options.groups?.(key);
    if (groups) return requiredOf({ need: 1, groups });
    return this.#options.need?.(this.#options.holders(key).length) ?? 1;
  }

  /** Records the result of a lookup or snapshot. Returns the state to emit, or undefined if it has nothing new. */
  recordRead(key: string, cell: Cell): Cell | undefined {
    const record = this.#records.get(key) ?? createKeyState();
    const isUnsent = this.#isUnsent(key, record);
    record.isEmitted = true;
    this.#newestUs = Math.max(this.#newestUs, newestTimeUs(cell));
    if (!isUnsent && this.#subsumes(record.confirmed, cell)) return undefined;
    return this.#update(key, record, () => {
      const isNew = this.#confirm(record, withoutIntent(cell));
      this.#dropConfirmed(record);
      if (!isNew && !isUnsent) return undefined;
      markIfExpired(record, this.#options.nowMs());
      return record.emitted;
    });
  }

  #addReport(
    record: KeyState,
    replica: string,
    { cell, live }: { cell: Cell; live: boolean },
  ): void {
    const reportedBy = new Set([replica]);
    let isNew = true;
    for (const pending of record.pending) {
      if (this.#subsumes(pending.cell, cell))
        for (const other of pending.reportedBy) reportedBy.add(other);
      if (!this.#subsumes(cell, pending.cell)) continue;
      pending.reportedBy.add(replica);
      pending.live ||= live;
      if (this.#subsumes(pending.cell, cell)) isNew = false;
    }
    if (isNew) record.pending.push({ cell, reportedBy, live });
  }

  #emitConfirmed(key: string, record: KeyState): OfferResult {
    const emissions: Emission[] = [];
    for (const pending of record.pending) {
      if (this.#subsumes(record.confirmed, pending.cell)) continue;
      if (!this.#isConfirmed(key, pending.reportedBy)) continue;
      if (!this.#confirm(record, pending.cell)) continue;
      // Part of this state may have been emitted and evicted, so emit it only together with the newer report.
      const mayBeEvicted = !record.isEmitted && newestTimeUs(pending.cell) <= this.#horizonUs;
      if (!pending.live || mayBeEvicted) continue;
      record.isEmitted = true;
      markIfExpired(record, this.#options.nowMs());
      emissions.push({ cell: record.emitted, confirmedBy: pending.reportedBy.size });
    }
    this.#dropConfirmed(record);
    return emissions.length > 0 ? { kind: 'emit', emissions } : nothing;
  }

  #isConfirmed(key: string, reportedBy: ReadonlySet<string>): boolean {
    const { need, holders } = this.#options;
    if (!need) return true;
    const groups = this.#options.groups?.(key);
    if (groups) return satisfiesGroups(groups, (replica) => reportedBy.has(replica));
    const keyHolders = holders(key);
    return (
      [...reportedBy].filter((replica) => keyHolders.includes(replica)).length >=
      need(keyHolders.length)
    );
  }

  /** Adds a confirmed state. Returns false if the client would learn nothing from the result. */
  #confirm(record: KeyState, cell: Cell): boolean {
    const before = record.confirmed;
    record.confirmed = this.#options.join(before, cell);
    if (hasSameWinner(before, record.confirmed)) return false;
    if (isRetag(before, record.confirmed) && !revealsDuplicate(before, record.confirmed))
      return false;
    record.emitted = record.confirmed;
    return true;
  }

  #dropConfirmed(record: KeyState): void {
    record.pending = record.pending.filter(({ cell }) => !this.#subsumes(record.confirmed, cell));
  }

  /** Returns whether a client that has received `a` would learn nothing from `b`. */
  #subsumes(a: Cell, b: Cell): boolean {
    if (hasCandidates(a) || hasCandidates(b))
      return this.#options.join(a, b).siblings === a.siblings;
    if (!includes(a.context, b.context)) return this.#options.join(a, b) === a;
    if (!b.outcomes || a.siblings.length < 2) return true;
    return !revealsDuplicate(a, this.#options.join(a, b));
  }

  #update<T>(key: string, record: KeyState, work: () => T): T {
    const before = this.#records.has(key) ? cellsOf(record) : [];
    this.#chars -= before.length > 0 ? charsOf(record) : 0;
    const result = work();
    this.#holding?.add(cellsOf(record));
    this.#holding?.remove(before);
    this.#chars += charsOf(record);
    this.#touch(key, record);
    if (record.pending.length > maxPendingStates) this.#evictKey(key, record);
    this.#enforceLimits();
    return result;
  }

  #touch(key: string, record: KeyState): void {
    this.#records.delete(key);
    this.#records.set(key, record);
  }

  #enforceLimits(): void {
    for (const [key, record] of this.#records) {
      if (this.#records.size <= this.#options.maxKeys && this.#chars <= this.#options.maxChars)
        return;
      this.#evictKey(key, record);
    }
  }

  #evictAll(): void {
    for (const [key, record] of this.#records) this.#evictKey(key, record);
  }

  #evictKey(key: string, record: KeyState): void {
    this.forget(key);
    this.#evictedKeys.add(key);
    this.#evictions++;
    for (const cell of cellsOf(record)) this.raiseHorizon(newestTimeUs(cell));
  }
}
