import { hash } from 'node:crypto';
import type { KeyBounds } from '../../../replication/placement/key-bounds.ts';
import { badInput, StoreError } from '../../../base/errors.ts';
import { detached } from '../../../base/runtime/detached.ts';
import { inSlice } from '../../../base/runtime/time-slices.ts';
import { evictedError, type FeedMemory, type Holding } from '../../../data/feed/feed-memory.ts';
import type { RuleSet } from '../../../data/rules/compile.ts';
import type { RuleVerdict } from '../../../data/rules/decide.ts';
import { hasSameEffect } from '../../../data/rules/lookup-effects.ts';
import type { LookupResult } from '../../../data/rules/scope.ts';
import { changesOften } from '../../../data/rules/time-effects.ts';
import type { Keyspace } from '../../../data/metadata/keyspaces/keyspace.ts';
import type { Entry } from '../../../data/service/store.ts';
import { heapBytesOf, LookupMemory } from '../lookups/lookup-memory.ts';
import { lookupId, type Lookup } from '../lookups/lookup-reader.ts';
import { byId } from '../lookups/lookups.ts';
import { ruleSetOf, shapeTextOf } from '../rule-sets.ts';
import { allowsEveryKey, planScan, rangesOf, type Candidate, type Planner } from '../scan-plan.ts';
import type { UserRequest } from '../user-request.ts';
import { withVisibleMembers } from '../visible-members.ts';
import { LookupFeeds, type LookupFeed } from './lookup-feeds.ts';
import { holdsThroughout, Timetable } from './timetable.ts';
import { needsRows, type SeedScan, type Watched } from './watched.ts';
import {
  fieldGroupsOf,
  readableFields,
  readingRulesOf,
  type FieldMask,
} from '../private-fields.ts';
import { privateFieldsOf } from '../../../data/models/field-rules.ts';

/** A change of a key, with its state unless it has only left an index selection. */
export interface Change {
  readonly key: string;
  readonly entry: Entry | undefined;
  /** When this gateway had the change, in monotonic time. Default: now. */
  readonly seenMs: number | undefined;
}

type OnVisible = (entry: Entry) => Promise<boolean>;

/** Beyond these limits a view stops tracking keys and lookups individually, and its subscriber gets gaps instead. */
export const maxSeedRows = 5_000;
const maxLookups = 1_000;
/** The part of a request's memory for lookups that a view may keep, beyond those of its plan. */
const lookupShare = 1 / 8;
/** An event is never withheld on an older lookup than this. */
const maxLookupAgeMs = 1_000;

/**
 * A user's access to the keys of a subscription, under one version of the rules and of each looked-up key. A view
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
  readonly watched: Watched;
  readonly candidates: readonly Candidate[];
  /** True if the user's claims and lookups decide each private field alike for all rows. */
  readonly #decidesFields: boolean;
  /** The rules with which a lookup or the time can show or hide a private field of a single row. */
  readonly #fieldCandidates: readonly Candidate[];
  /** Set if the time can change the verdict on single rows. */
  timetable: Timetable | undefined;
  readonly #readsTime: boolean;
  readonly #changesOften: boolean;
  /** The plan has held until this wall time. */
  #checkedMs: number;
  readonly #looksUp: boolean;
  readonly #maxLookupBytes: number;
  readonly #holding: Holding | undefined;
  #planBytes: number;
  /** The verdict on all matches of a query, and whether the view follows its inputs. */
  #matches: { verdict: RuleVerdict; isFollowed: boolean } = {
    verdict: 'UNDECIDED',
    isFollowed: false,
  };
  /** False until a scan has reached the last row or its limit. */
  #isScanned = false;
  /** True if the rules have not been evaluated on all the rows that can matter. */
  #isPartial = false;
  #hasPastChange = false;
  #chargedLookups = 0;
  #isEvicted = false;
  #isOutdated = false;
  /** True if the user may have had other access, and read under it, however the next view turns out. */
  #isInterrupted = false;
  /** The latest version of the keyspace that was compared. */
  #version: number;

  /** Throws BAD_USER_INPUT if a list of keys needs too many lookups. The caller must close the view. */
  static async open(request: UserRequest, watched: Watched, memory?: FeedMemory): Promise<View> {
    const plan = await request.settle(
      () => planView(request, watched),
      () => true,
    );
    const { size } = request.lookups;
    if (watched.kind === 'keys' && size > maxLookups) {
      const message = `The access rules need ${size} lookups for these keys (limit ${maxLookups}). Watch fewer keys in one subscription.`;
      throw badInput(message, 'keys', { limit: maxLookups, value: size });
    }
    const view = new View(request, watched, plan, memory);
    // If a read fails, the view checks each row and follows whole keyspaces.
    await view.#simplify().catch((error: unknown) => {
      if (error instanceof StoreError) return;
      view.close();
      throw error;
    });
    if (view.#readsTime && !view.isUniform)
      view.timetable = new Timetable(request, view.#changesOften);
    return view;
  }

  private constructor(
    request: UserRequest,
    watched: Watched,
    plan: ViewPlan,
    feedMemory: FeedMemory | undefined,
  ) {
    const { candidates } = plan;
    this.request = request;
    const undecided = plan.fields.flatMap((some) => (allowsEveryKey(some) ? [] : some));
    this.#decidesFields = undecided.length === 0;
    this.#fieldCandidates = undecided.filter(
      ({ rule: { condition } }) => !!condition?.lookups.length || condition?.variables.has('now'),
    );
    // An index is not ordered by key, so no extent can leave out its hidden keys.
    this.isDecided =
      this.#fieldCandidates.length === 0 &&
      (watched.kind === 'index'
        ? allowsEveryKey(candidates)
        : candidates.every(({ isDecided }) => isDecided));
    this.id = idOf(plan);
    this.feeds = new LookupFeeds(request);
    this.#version = request.keyspace.version ?? 0;
    this.watched = watched;
    this.candidates = candidates;
    const rules = readingRulesOf(request.keyspace).filter(({ allow }) => allow.includes('READ'));
    this.#readsTime = rules.some(({ condition }) => condition?.variables.has('now'));
    this.#changesOften = this.#readsTime && rules.some(changesOften);
    this.#checkedMs = request.nowMs;
    this.#looksUp = rules.some(({ condition }) => !!condition?.lookups.length);
    this.#planBytes = request.lookups.bytes;
    const memory = new LookupMemory(request.deps.openWorkspace, request);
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
    if (this.watched.kind !== 'range') return this.candidates[0] && {};
    const ranges = rangesOf(this.candidates);
    return ranges[0] && { from: ranges[0].from, to: ranges.at(-1)?.to };
  }

  /** True if the view filters an index. The feed's cursors, and its events after resuming, depend on hidden matches. */
  get hidesMatches(): boolean {
    return this.watched.kind === 'index' && !this.isDecided;
  }

  /** True if an earlier view with the same ID has shown the same. */
  get canResume(): boolean {
    return this.isDecided && this.#decidesFields;
  }

  /** The candidates whose rows a seed must read, even without a filter. */
  get candidatesToScan(): readonly Candidate[] {
    return this.#fieldCandidates.length > 0 ? this.candidates : this.candidates.filter(needsRows);
  }

  get isOutdated(): boolean {
    return this.#isOutdated || this.#isInterrupted;
  }

  /** True if no write can hide a key that stays in the source, or reveal one. The rules then need no tracked keys. */
  get isUniform(): boolean {
    return this.isDecided || (this.#matches.isFollowed && this.#matches.verdict === 'ALLOW');
  }

  /** True if the user can read through a lookup that changes before the first row that needs it reaches the view. */
  get mayMissAccess(): boolean {
    return this.#looksUp && !this.isUniform;
  }

  /** True if the next gap should replace the view. That drops the lookups of former rows before they force a gap. */
  get isDueForRefresh(): boolean {
    return this.timetable?.isDue === true || this.#hasTooManyLookups(1);
  }

  /** True if a lookup or the time may reveal rows that the view has yet to see. */
  get needsScan(): boolean {
    return !this.isUniform && !this.#isScanned && (this.#looksUp || this.#readsTime);
  }

  /** True if the time may change a verdict at a moment that the view does not know. */
  get hasUntrackedTimes(): boolean {
    if (this.#changesOften) return true;
    return this.#untrackedRules().some(({ rule }) => rule.condition?.variables.has('now'));
  }

  /** The keyspaces in which the view may depend on lookups that it has not recorded. */
  get untrackedKeyspaces(): readonly string[] {
    const keyspaces = this.#untrackedRules().flatMap(({ rule }) => rule.condition?.lookups ?? []);
    return keyspaces.filter((keyspace) => !this.feeds.narrowed.includes(keyspace));
  }

  /** Returns true, once, if the time had already changed the verdict on a row when the view first saw it. */
  takePastChange(): boolean {
    const hasChange = this.#hasPastChange;
    this.#hasPastChange = false;
    return hasChange;
  }

  /**
   * Evaluates the rules on the rows, and passes the visible ones to `onVisible` until it returns true. If a limit ends
   * the scan, it returns the key up to which the scan is complete.
   */
  async scan(scan: SeedScan, onVisible: OnVisible): Promise<string | undefined> {
    try {
      const lastKey = await this.#scan(scan, onVisible);
      this.#isScanned = lastKey !== null;
      this.#isPartial = typeof lastKey === 'string';
      return lastKey ?? undefined;
    } catch (error) {
      this.#isPartial = true;
      throw error;
    } finally {
      if (this.#hasTooManyLookups(this.#isPartial ? scan.scale : 2)) await this.#dropLookups();
    }
  }

  /** Returns null if `onVisible` ends the scan. */
  async #scan({ rows, order, scale }: SeedScan, onVisible: OnVisible) {
    const { request } = this;
    // The ranges of several indexes can overlap.
    const scanned = new Set<string>();
    let lastKey = '';
    for await (const { entries, isLast } of rows) {
      if (entries.length > 0 && (await this.#followMatches('DENY'))) break;
      const { nowMs } = request;
      const verdicts = await this.#settle(() => entries.map((row) => this.#evaluate(row)));
      if (this.#hasTooManyLookups(scale)) return '';
      for (const [at, entry] of entries.entries()) {
        if (await this.#schedule(entry, nowMs)) this.#hasPastChange = true;
        if (verdicts[at] && (await onVisible(entry))) return null;
        scanned.add((lastKey = detached(entry.key)));
      }
      if (scanned.size < scale * maxSeedRows) continue;
      if (order !== 'key') return '';
      if (!isLast) return lastKey;
    }
    return undefined;
  }

  /** Returns whether the user may read a key's new state, and notes when the time will change that. */
  follow(entry: Entry): boolean | Promise<boolean> {
    if (!this.timetable) return this.#shows(entry);
    const { nowMs } = this.request;
    return (async () => {
      const isShown = await this.#shows(entry);
      if ((await this.#schedule(entry, nowMs)) && !isShown) this.#hasPastChange = true;
      return isShown;
    })();
  }

  /** Returns whether a read of the user may have returned a state that has since been replaced. */
  async hasShown(entry: Entry): Promise<boolean> {
    if (await this.#shows(entry)) return true;
    if ((await this.#forecast(entry, this.request.nowMs))?.hasChanged) this.#hasPastChange = true;
    return false;
  }

  /** The view's model is as recent as its rules, and the one in the feed's entry may be older. */
  visiblePart(entry: Entry): Entry {
    const { request } = this;
    const readable = readableFields(request, entry);
    return withVisibleMembers(request.visiblePart(entry), request.keyspace.model, readable);
  }

  decideByKey(key: string): RuleVerdict | Promise<RuleVerdict> {
    return this.#settle(() => this.request.decide({ operation: 'READ', key }));
  }

  /** Returns true if the user has had the same access throughout, provided that both views show the same keys. */
  continues(old: View): boolean {
    if (old.#isInterrupted || this.id !== old.id || this.isUniform !== old.isUniform) return false;
    const [now, before] = [this.request.keyspace, old.request.keyspace];
    if (!this.#decidesFields && shapeTextOf(now) !== shapeTextOf(before)) return false;
    return this.isUniform || this.request.rules === old.request.rules;
  }

  /** Follows the old view's lookups too. Clients rely on none being dropped without a gap, even if its rows are gone. */
  async keepLookups(old: View): Promise<void> {
    if (!this.mayMissAccess || this.#isPartial || !this.continues(old)) return;
    const kept = [...old.request.lookups.values()];
    try {
      await this.#settle(() => kept.map(({ keyspace, key }) => this.request.lookup(keyspace, key)));
    } catch (error) {
      if (!(error instanceof StoreError)) throw error;
      old.#isInterrupted = true;
    }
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
      (reads.size === 0 || request.lookups.confirm(reads, this.#hasSameEffect));
    if (!isSame || (this.timetable?.hasEnded && !this.timetable.isDue)) this.#isOutdated = true;
    this.compareTimes();
    if (reads.size > 0) this.#charge();
  }

  /** Interrupts the view if the time has changed its plan since the last call, however briefly. */
  compareTimes(): void {
    if (!this.#readsTime) return;
    const { nowMs } = this.request;
    const fromMs = this.#changesOften ? nowMs : Math.min(this.#checkedMs, nowMs);
    this.#checkedMs = nowMs;
    if (!holdsThroughout(this.request, [fromMs, nowMs], (planner) => this.#hasSamePlan(planner)))
      this.#isInterrupted = true;
  }

  /** Interrupts the view if a lookup has had a state that matters to this user, or one that is not known. */
  compareStates(statesOf: (known: Lookup) => readonly LookupResult[] | undefined): void {
    const hasKeptEffect = (known: Lookup): boolean | undefined =>
      statesOf(known)?.every((state) => this.#hasSameEffect(known, state));
    this.#isInterrupted ||= !this.request.lookups.values().every(hasKeptEffect);
  }

  readonly #hasSameEffect = ({ keyspace, result }: Lookup, state: LookupResult): boolean =>
    hasSameEffect(readingRulesOf(this.request.keyspace), this.request, keyspace, [result, state]);

  #statesSince(known: Lookup, reads: ReadonlyMap<string, Lookup>): LookupResult[] | undefined {
    const latest = reads.get(lookupId(known));
    if (!latest || latest.readMs < known.readMs || latest.writeIds === known.writeIds) return [];
    return this.isFeedDown(this.feeds.of(known)) ? undefined : [latest.result];
  }

  /**
   * Like `compare`, and first reads the lookups that are too old to decide a change on. Those that would show it to the
   * user must be more recent than the change.
   */
  async verify(keyspace: Keyspace, change: Change, isHeld: boolean): Promise<void> {
    const { deps, caller, lookups } = this.request;
    // Its lookups would otherwise grow, and be reread, without bound.
    if (this.#hasTooManyLookups(2)) this.#isInterrupted = true;
    const nowMs = deps.coordinator.clock.monotonicMs();
    const { seenMs = nowMs } = change;
    const revealing = this.#looksUp ? await this.#lookupsRevealing(change, isHeld) : [];
    const due = revealing.filter(({ readMs }) => readMs <= seenMs);
    const reads =
      due.length === 0 ? [] : await deps.lookupReader.readSince(caller.tenant, due, seenMs);
    this.compare(keyspace, byId(reads));
    const old = [...lookups.values()].filter(({ readMs }) => nowMs - readMs > maxLookupAgeMs);
    if (old.length === 0 || this.isOutdated) return;
    this.compare(keyspace, byId(await deps.lookupReader.getOrRead(caller.tenant, old)));
  }

  async #lookupsRevealing({ key, entry }: Change, isHeld: boolean): Promise<readonly Lookup[]> {
    const { request } = this;
    const isAllowed = (): boolean =>
      entry ? this.#evaluate(entry) : request.decide({ operation: 'READ', key }) === 'ALLOW';
    const allowing = await this.#settle(() => request.lookups.allowing(isAllowed));
    // The user also hears when a visible key leaves, and the view does not know which lookups had made it visible.
    const mayLeave = isHeld || (!entry && this.isUniform);
    return [...(allowing ?? (mayLeave ? request.lookups.values() : []))];
  }

  #shows(entry: Entry): boolean | Promise<boolean> {
    return this.#settle(() => this.#evaluate(entry));
  }

  /** Returns whether the user may read the entry. If so, it also asks for the lookups that `visiblePart` needs. */
  #evaluate(entry: Entry): boolean {
    const isShown = this.request.allows('READ', entry);
    if (isShown && this.#looksUp) readableFields(this.request, entry);
    return isShown;
  }

  /** Returns true if the time had changed the verdict before `sinceMs`. */
  async #schedule(entry: Entry, sinceMs: number): Promise<boolean> {
    const forecast = await this.#forecast(entry, sinceMs);
    this.timetable?.set(entry.key, forecast);
    return forecast?.hasChanged === true;
  }

  async #forecast(entry: Entry, sinceMs: number) {
    const { timetable, request } = this;
    if (!timetable || entry.live.length === 0) return undefined;
    const { clock } = request.deps.coordinator;
    return inSlice(clock, () => this.#settle(() => timetable.forecast(entry, sinceMs)));
  }

  #untrackedRules(): readonly Candidate[] {
    return this.#isPartial
      ? [...this.candidates, ...this.#fieldCandidates].filter(({ isDecided }) => !isDecided)
      : [];
  }

  #hasSamePlan(planner?: Planner): boolean {
    const { request, watched } = this;
    const { verdict, isFollowed } = this.#matches;
    if (isFollowed && watched.decideMatches?.(request, planner) !== verdict) return false;
    return idOf(planView(request, watched, planner)) === this.id;
  }

  /** Tries to decide all matches of a query together, and then to follow only the keys that this looks up. */
  async #simplify(): Promise<void> {
    const { request, watched } = this;
    if (!this.isDecided && watched.kind === 'index') {
      // Its lookups are kept only once they matter. A stranger could otherwise get a gap when such a key is created.
      const trial = request.fork();
      this.#matches.verdict = await trial.settle(
        () => watched.decideMatches?.(trial) ?? 'UNDECIDED',
        (verdict) => verdict === 'DENY',
      );
      if (this.#fieldCandidates.length === 0) await this.#followMatches('ALLOW');
    }
    if (this.isUniform && this.#looksUp && !this.#readsTime)
      this.feeds = await LookupFeeds.narrowest(request);
  }

  /** Returns true if all matches have this verdict. The view is then outdated as soon as that changes. */
  async #followMatches(verdict: RuleVerdict): Promise<boolean> {
    if (this.#matches.verdict !== verdict) return false;
    const current = await this.#settle(() => this.watched.decideMatches?.(this.request));
    this.#planBytes = this.request.lookups.bytes;
    const isFollowed = current === verdict;
    this.#matches = { verdict: isFollowed ? verdict : 'UNDECIDED', isFollowed };
    return isFollowed;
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
    this.#isPartial = true;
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

interface ViewPlan {
  readonly candidates: readonly Candidate[];
  /** The names of the private fields, and the masks of their groups. */
  readonly privateFields: readonly (string | FieldMask)[];
  /** The candidates of each group, for each of the watched ranges. */
  readonly fields: readonly (readonly Candidate[])[];
}

function planView(request: UserRequest, watched: Watched, planner: Planner = request): ViewPlan {
  const plan = (rules: RuleSet) =>
    watched.bounds.map((bounds) => planScan(rules, planner, { operation: 'READ', bounds }));
  const { keyspace } = request;
  const groups = fieldGroupsOf(keyspace);
  return {
    candidates: plan(request.rules).flat(),
    privateFields: [...privateFieldsOf(keyspace.model), ...groups.map(({ mask }) => mask)],
    fields: groups.flatMap(({ rules }) => plan(rules)),
  };
}

function idOf({ candidates, privateFields, fields }: ViewPlan): string {
  const parts = [
    ...candidates.map(({ rule, bounds, isDecided }) => [rule.keys, bounds, isDecided]),
    ...privateFields,
    ...fields.map((some) => allowsEveryKey(some) || some.length),
  ];
  return hash('sha256', JSON.stringify(parts), 'base64url').slice(0, 16);
}
