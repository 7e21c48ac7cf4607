import { hash } from 'node:crypto';
import type { KeyBounds } from '../../../replication/placement/key-bounds.ts';
import { badInput, StoreError } from '../../../base/errors.ts';
import { detached } from '../../../base/runtime/detached.ts';
import { evictedError, type FeedMemory, type Holding } from '../../../data/feed/feed-memory.ts';
import { VisibleKeys } from '../../../data/feed/live/visible-keys.ts';
import type { RuleVerdict } from '../../../data/rules/decide.ts';
import { hasSameEffect } from '../../../data/rules/lookup-effects.ts';
import type { LookupResult } from '../../../data/rules/scope.ts';
import type { Keyspace } from '../../../data/metadata/keyspaces/keyspace.ts';
import type { Entry } from '../../../data/service/store.ts';
import { heapBytesOf, LookupMemory } from '../lookups/lookup-memory.ts';
import { lookupId, type Lookup } from '../lookups/lookup-reader.ts';
import { byId } from '../lookups/lookups.ts';
import { ruleSetOf, shapeTextOf } from '../rule-sets.ts';
import { allowsEveryKey, planScan, rangesOf, type Candidate } from '../scan-plan.ts';
import { randomScale } from '../store/index-scan-limit.ts';
import type { UserRequest } from '../user-request.ts';
import { LookupFeeds, type LookupFeed } from './lookup-feeds.ts';
import { ScheduledKeys } from './scheduled-keys.ts';
import type { Rows, Watched } from './watched.ts';

/** LEFT: the user could see the key before this change. UNKNOWN: the key is hidden now, and may have been visible. */
export type Visibility = 'VISIBLE' | 'LEFT' | 'HIDDEN' | 'UNKNOWN';

/** A change of a key, with its state unless it has only left an index selection. */
export interface Change {
  readonly key: string;
  readonly entry: Entry | undefined;
  /** When this gateway had the change, in monotonic time. Default: now. */
  readonly seenMs: number | undefined;
}

/** Beyond these limits a view stops tracking keys and lookups individually, and its subscriber gets gaps instead. */
const maxSeedRows = 5_000;
const maxLookups = 1_000;
/** The part of a request's memory for lookups that a view may keep, beyond those of its plan. */
const lookupShare = 1 / 8;
/** An event is never withheld on an older lookup than this. */
const maxLookupAgeMs = 1_000;

/**
 * The keys of a subscription that a user may see, under one version of the rules and of each looked-up key. A view
 * never changes its mind: when an input changes it becomes outdated, and the subscription replaces it.
 */
export class View {
  readonly request: UserRequest;
  /** True if the user sees every key that certain patterns match, whatever its value, so that no key is tracked. */
  readonly isDecided: boolean;
  /** Two decided views with the same ID show the same keys. */
  readonly id: string;
  /** Called if the gateway needs the memory of the view's lookups. The view is then unusable. */
  onEvicted: (() => void) | undefined;
  /** Final once the view is seeded. */
  feeds: LookupFeeds;
  /** Reports whether a feed is unavailable, so that a reread is the only way to notice a change. */
  isFeedDown: (feed: LookupFeed) => boolean = () => false;
  readonly #watched: Watched;
  readonly #candidates: readonly Candidate[];
  readonly #visible = new VisibleKeys();
  readonly #scheduled: ScheduledKeys;
  readonly #readsTime: boolean;
  readonly #looksUp: boolean;
  readonly #planBytes: number;
  readonly #maxLookupBytes: number;
  readonly #holding: Holding | undefined;
  #chargedLookups = 0;
  #isEvicted = false;
  #isOutdated = false;
  /** True if the user may have had other access, and read under it, however the next view turns out. */
  #isInterrupted = false;
  /** The latest version of the keyspace that was compared. */
  #version: number;

  /** Throws BAD_USER_INPUT if a list of keys needs too many lookups. The caller must close the view. */
  static async open(request: UserRequest, watched: Watched, memory?: FeedMemory): Promise<View> {
    const candidates = await request.settle(
      () => planView(request, watched),
      () => true,
    );
    const { size } = request.lookups;
    if (watched.kind === 'keys' && size > maxLookups) {
      const message = `The access rules need ${size} lookups for these keys (limit ${maxLookups}). Watch fewer keys in one subscription.`;
      throw badInput(message, 'keys', { limit: maxLookups, value: size });
    }
    return new View(request, watched, candidates, memory);
  }

  private constructor(
    request: UserRequest,
    watched: Watched,
    candidates: readonly Candidate[],
    feedMemory: FeedMemory | undefined,
  ) {
    this.request = request;
    // The feed's spare EntryLeft events depend on how many keys match, so they are filtered if any key may be hidden.
    this.isDecided =
      watched.kind === 'index'
        ? allowsEveryKey(candidates)
        : candidates.every(({ isDecided }) => isDecided);
    this.id = idOf(candidates);
    this.feeds = new LookupFeeds(request);
    this.#version = request.keyspace.version ?? 0;
    this.#watched = watched;
    this.#candidates = candidates;
    this.#scheduled = new ScheduledKeys(request);
    this.#readsTime = request.rules.some(({ condition }) => condition?.variables.has('now'));
    this.#looksUp = request.rules.some(({ condition }) => !!condition?.lookups.length);
    this.#planBytes = request.lookups.bytes;
    const memory = new LookupMemory(request.deps.openWorkspace, request.caller);
    this.#maxLookupBytes = lookupShare * memory.maxBytes;
    memory.release();
    this.#holding = this.#looksUp ? feedMemory?.open(() => this.#evict()) : undefined;
    this.#charge();
  }

  close(): void {
    this.#holding?.close();
  }

  get isEvicted(): boolean {
    return this.#isEvicted;
  }

  /** The range to narrow the subscription to. Undefined if no key can be visible. */
  get extent(): KeyBounds | undefined {
    if (this.#watched.kind !== 'range') return this.#candidates[0] && {};
    const ranges = rangesOf(this.#candidates);
    return ranges[0] && { from: ranges[0].from, to: ranges.at(-1)?.to };
  }

  /** True if the view filters an index. The feed's cursors, and its events after resuming, depend on hidden matches. */
  get hidesMatches(): boolean {
    return this.#watched.kind === 'index' && !this.isDecided;
  }

  get isOutdated(): boolean {
    return this.#isOutdated || this.#isInterrupted;
  }

  /** The keyspaces in which the view may depend on lookups that it has not recorded. */
  get untrackedKeyspaces(): readonly string[] {
    if (this.#visible.isComplete) return [];
    const undecided = this.#candidates.filter(({ isDecided }) => !isDecided);
    const keyspaces = undecided.flatMap(({ rule }) => rule.condition?.lookups ?? []);
    return keyspaces.filter((keyspace) => !this.feeds.narrowed.includes(keyspace));
  }

  /** Learns which keys are visible, and which lookups that depends on. Call it once the feed is live. */
  async seed(): Promise<void> {
    const needsRows = ({ isDecided, rule: { condition } }: Candidate): boolean =>
      !isDecided && (condition?.variables.has('value') === true || !!condition?.lookups.length);
    if (this.#looksUp && !this.#readsTime) await this.#narrowFeeds();
    if (this.isDecided) return;
    try {
      const candidates = this.#candidates.filter(needsRows);
      if (candidates.length > 0 && (await this.#scanOwnRows())) return;
      const isIndex = this.#watched.kind === 'index';
      // See `IndexScanLimit` for why an index whose bounds the user chooses has no fixed limit.
      const scale = isIndex ? randomScale(this.request.deps.coordinator.random) : 1;
      await this.#scan(this.#watched.readRows(this.request, candidates), isIndex, scale);
    } catch (error) {
      if (!(error instanceof StoreError)) throw error;
      // A subscription at ONE keeps working without a quorum.
      this.#visible.forget();
      if (this.#hasTooManyLookups(2)) await this.#dropLookups();
    }
  }

  shows(entry: Entry): boolean | Promise<boolean> {
    return this.#settle(() => this.request.allows('READ', entry));
  }

  async classify(entry: Entry): Promise<Visibility> {
    const { key } = entry;
    const isVisible = await this.shows(entry);
    if (this.isDecided) return isVisible ? 'VISIBLE' : 'HIDDEN';
    const byKey = await this.#decideByKey(key);
    if (this.#readsTime) await this.#revealIfDue(key);
    const wasVisible = byKey === 'UNDECIDED' && this.#visible.wasVisible(key);
    this.#visible.record(key, isVisible && entry.live.length > 0);
    if (!isVisible && byKey === 'UNDECIDED') this.#schedule(entry);
    if (isVisible) return 'VISIBLE';
    if (wasVisible === undefined) return 'UNKNOWN';
    return wasVisible ? 'LEFT' : 'HIDDEN';
  }

  /** Classifies a key that the feed says has left an index selection. The feed may say so of any key. */
  async classifyDeparture(key: string): Promise<Visibility> {
    if (this.isDecided) return 'LEFT';
    if (this.#readsTime) await this.#revealIfDue(key);
    const wasVisible = this.#visible.wasVisible(key);
    if (wasVisible === false) return 'HIDDEN';
    this.#visible.record(key, false);
    if (wasVisible === true) return 'LEFT';
    return ({ ALLOW: 'LEFT', DENY: 'HIDDEN', UNDECIDED: 'UNKNOWN' } as const)[
      await this.#decideByKey(key)
    ];
  }

  /** Classifies a matching state that the feed has skipped. The user's own `find` may have returned it. */
  async classifySkipped(entry: Entry): Promise<Visibility> {
    const wasVisible = this.#visible.wasVisible(entry.key);
    if (this.isDecided || wasVisible === true || entry.live.length === 0) return 'HIDDEN';
    if (!(await this.shows(entry))) return 'HIDDEN';
    return wasVisible === undefined ? 'UNKNOWN' : 'LEFT';
  }

  /** Returns true only if it is certain. Both views must be seeded, and have the same ID. */
  showsSameKeysAs(other: View): boolean {
    if (other.#isInterrupted) return false;
    if (this.isDecided) return true;
    return this.request.rules === other.request.rules && this.#visible.equals(other.#visible);
  }

  /** Call this when an untracked lookup may have changed. */
  forgetKeys(): void {
    this.#visible.forget();
  }

  /** Marks the view as outdated if the rules, the time or the given reads of its lookups have changed it. */
  compare(keyspace: Keyspace, reads: ReadonlyMap<string, Lookup>): void {
    const { request } = this;
    const { version = 0, rulesChangedAtMs } = keyspace;
    // A version that the view has not seen may have had yet other rules.
    if (version > this.#version + 1 && rulesChangedAtMs !== request.keyspace.rulesChangedAtMs)
      this.#isInterrupted = true;
    this.#version = Math.max(this.#version, version);
    if (reads.size > 0) this.compareStates((known) => this.#statesSince(known, reads));
    const isSame =
      ruleSetOf(keyspace) === request.rules &&
      shapeTextOf(keyspace) === shapeTextOf(request.keyspace) &&
      (reads.size === 0 || request.lookups.confirm(reads)) &&
      (!this.#readsTime || this.#hasSamePlan());
    if (!isSame) this.#isOutdated = true;
    if (reads.size > 0) this.#charge();
  }

  /** Interrupts the view if a lookup has had a state that matters to this user, or one that is not known. */
  compareStates(statesOf: (known: Lookup) => readonly LookupResult[] | undefined): void {
    const { request } = this;
    const hasKeptEffect = (known: Lookup): boolean | undefined =>
      statesOf(known)?.every((state) =>
        hasSameEffect(request.rules, request, known.keyspace, [known.result, state]),
      );
    this.#isInterrupted ||= !request.lookups.values().every(hasKeptEffect);
  }

  #statesSince(known: Lookup, reads: ReadonlyMap<string, Lookup>): LookupResult[] | undefined {
    const latest = reads.get(lookupId(known));
    if (!latest || latest.readMs < known.readMs || latest.writeIds === known.writeIds) return [];
    return this.isFeedDown(this.feeds.of(known)) ? undefined : [latest.result];
  }

  /**
   * Like `compare`, and first reads the lookups that are too old to decide a change on. Those that would show it to the
   * user must be more recent than the change.
   */
  async verify(keyspace: Keyspace, change: Change): Promise<void> {
    const { deps, caller, lookups } = this.request;
    // Its lookups would otherwise grow, and be reread, without bound.
    if (this.#hasTooManyLookups(2)) this.#isOutdated = true;
    const nowMs = deps.coordinator.clock.monotonicMs();
    const { seenMs = nowMs } = change;
    const revealing = this.#looksUp ? await this.#lookupsRevealing(change) : [];
    const due = revealing.filter(({ readMs }) => readMs <= seenMs);
    const reads =
      due.length === 0 ? [] : await deps.lookupReader.readSince(caller.tenant, due, seenMs);
    this.compare(keyspace, byId(reads));
    const old = [...lookups.values()].filter(({ readMs }) => nowMs - readMs > maxLookupAgeMs);
    if (old.length === 0 || this.isOutdated) return;
    this.compare(keyspace, byId(await deps.lookupReader.getOrRead(caller.tenant, old)));
  }

  async #lookupsRevealing({ key, entry }: Change): Promise<readonly Lookup[]> {
    const { request } = this;
    const isAllowed = (): boolean =>
      entry
        ? request.allows('READ', entry)
        : request.decide({ operation: 'READ', key }) === 'ALLOW';
    const allowing = await this.#settle(() => request.lookups.allowing(isAllowed));
    // The user also hears when a visible key leaves, and the view does not know which lookups had made it visible.
    return [...(allowing ?? (this.#visible.wasVisible(key) ? request.lookups.values() : []))];
  }

  #schedule(hidden: Entry): void {
    if (this.#readsTime && !this.#scheduled.add(hidden)) this.#visible.forget();
  }

  /** Records a key as visible if time has revealed the state that a change is about to replace. */
  async #revealIfDue(key: string): Promise<void> {
    const values = this.#scheduled.take(key);
    if (!values) return;
    const verdict = await this.#settle(() =>
      this.request.decide({ operation: 'READ', key, values }),
    );
    if (verdict === 'ALLOW') this.#visible.record(key, true);
  }

  #hasSamePlan(): boolean {
    return idOf(planView(this.request, this.#watched)) === this.id;
  }

  #decideByKey(key: string): RuleVerdict | Promise<RuleVerdict> {
    return this.#settle(() => this.request.decide({ operation: 'READ', key }));
  }

  /** If a read fails, the view follows whole keyspaces. */
  async #narrowFeeds(): Promise<void> {
    const decidesAll = async () => this.isDecided || this.#allowsMatches();
    try {
      this.feeds = await LookupFeeds.narrowest(this.request, decidesAll);
    } catch (error) {
      if (!(error instanceof StoreError)) throw error;
    }
  }

  /** Keeps the lookups only if the result is true. A stranger would otherwise get a gap when such a key is created. */
  async #allowsMatches(): Promise<boolean> {
    const allows = (request: UserRequest) => this.#watched.allowsMatches?.(request) === true;
    const trial = this.request.fork();
    const isLikely = await trial.settle(
      () => allows(trial),
      (isAllowed) => !isAllowed,
    );
    return isLikely && this.#settle(() => allows(this.request));
  }

  /** Returns false if the rules choose no index, or if it cannot be read. */
  async #scanOwnRows(): Promise<boolean> {
    const rows = this.#watched.readOwnRows?.(this.request);
    if (!rows) return false;
    try {
      await this.#scan(rows, true, 1);
      return true;
    } catch (error) {
      const code = error instanceof StoreError && error.code;
      if (code === 'INDEX_BUILDING' || code === 'BAD_USER_INPUT') return false;
      throw error;
    }
  }

  /** `scale` is the part of the limits to use. */
  async #scan(rows: Rows, isIndex: boolean, scale: number): Promise<void> {
    const { request } = this;
    const scanned = new Set<string>();
    let lastKey = '';
    for await (const { entries, isLast } of rows) {
      const verdicts = await this.#settle(() => entries.map((row) => request.allows('READ', row)));
      for (const [index, entry] of entries.entries())
        if (verdicts[index]) this.#visible.record(entry.key, true);
        else this.#schedule(entry);
      // The ranges of several indexes can overlap.
      for (const { key } of entries) scanned.add(detached(key));
      lastKey = entries.at(-1)?.key ?? lastKey;
      if (this.#hasTooManyLookups(scale)) return this.#dropLookups();
      if (scanned.size < scale * maxSeedRows) continue;
      if (isIndex || !isLast) this.#visible.truncateAfter(isIndex ? '' : lastKey);
      return;
    }
  }

  #hasTooManyLookups(scale: number): boolean {
    const { size, bytes } = this.request.lookups;
    return size > scale * maxLookups || bytes - this.#planBytes > scale * this.#maxLookupBytes;
  }

  /** Keeps only the lookups that the plan itself needs. */
  async #dropLookups(): Promise<void> {
    this.request.lookups.clear();
    this.feeds = new LookupFeeds(this.request);
    this.#charge();
    this.#visible.forget();
    if (!(await this.#settle(() => this.#hasSamePlan()))) this.#isOutdated = true;
  }

  /** A denial may rest on a cached lookup here, because the subscriber gets a gap when that lookup changes. */
  #settle<T>(evaluate: () => T): T | Promise<T> {
    if (this.#isEvicted) throw evictedError();
    const charged = (result: T): T => {
      if (this.request.lookups.size !== this.#chargedLookups) this.#charge();
      return result;
    };
    const settling = this.request.settle(evaluate, () => false);
    return settling instanceof Promise ? settling.then(charged) : charged(settling);
  }

  /** Views that have taken a value from the same read share it, so it counts once. */
  #charge(): void {
    const { lookups } = this.request;
    this.#chargedLookups = lookups.size;
    const values = new Map<object, number>();
    for (const { result } of lookups.values())
      if ('value' in result && result.value) values.set(result.value, heapBytesOf(result));
    this.#holding?.setValues(values, lookups.size);
  }

  #evict(): void {
    this.#isEvicted = true;
    this.close();
    this.onEvicted?.();
    this.request.lookups.clear();
  }
}

function planView(request: UserRequest, watched: Watched): readonly Candidate[] {
  return watched.bounds.flatMap((bounds) =>
    planScan(request.rules, request, { operation: 'READ', bounds }),
  );
}

function idOf(candidates: readonly Candidate[]): string {
  const parts = candidates.map(({ rule, bounds, isDecided }) => [rule.keys, bounds, isDecided]);
  return hash('sha256', JSON.stringify(parts), 'base64url').slice(0, 16);
}
