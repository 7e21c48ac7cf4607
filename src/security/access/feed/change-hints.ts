import type { ChangeEvent, Feed, LoggedState } from '../../../data/feed/change-event.ts';
import { RepairBudget } from '../../../data/feed/subscription/repair-budget.ts';
import { JsonInput } from '../../../data/rules/json-input.ts';
import type { LookupResult } from '../../../data/rules/scope.ts';
import type { Clock } from '../../../base/runtime/clock.ts';
import { detached } from '../../../base/runtime/detached.ts';
import type { Entry } from '../../../data/service/store.ts';
import { lookupResultOf, writeIdsOf, type Lookup } from '../lookups/lookup-reader.ts';
import { StoreError } from '../../../base/errors.ts';

/** How often a lookup is reread if the keyspace's feed is unavailable, and as a backstop if it is live. */
const rereadMs = { withoutFeed: 750, withFeed: 60_000 };
/** The feed may report a write before it reaches a quorum, so the key is reread until a read starts this much later. */
const replicationMs = 1_000;
const retentionMs = 10_000;
const resubscribeMs = 5_000;
/** Bounds the values that wait for the next poll. */
const maxStateChars = 1_048_576;
/** The number of polls whose states are kept for the views that are still opening. */
const keptPolls = 5;

/** The latest state of a key that the feed has reported. */
interface Report {
  readonly atMs: number;
  readonly writeIds: string;
  /** When a lookup last lacked this state. */
  missedAtMs: number;
}

type Subscribe = (onLogged: (state: LoggedState) => void) => ReturnType<Feed['subscribe']>;

/** The states that a key has had between two polls. Undefined stands for states that are not known. */
export type StatesOf = (key: string) => readonly LookupResult[] | undefined;

/**
 * Follows the change feed of a keyspace or a key that rules look up, to find the lookups that need rereading. Rereading
 * all of them every second would take a core for 10,000 subscribers. Hints only trigger gaps: no event is decided on
 * them.
 */
export class ChangeHints {
  /** Resolves once the first attempt to follow the feed has succeeded or failed. */
  readonly started: Promise<void>;
  /** True while the feed reaches too few replicas. It reports the missed changes afterward. */
  isStalled = false;
  readonly #clock: Clock;
  readonly #subscribe: Subscribe;
  /** Oldest first. */
  readonly #changes = new Map<string, Report>();
  /** The last time that any replica logged each key, with or without an event. Oldest first. */
  readonly #logged = new Map<string, Omit<Report, 'missedAtMs'>>();
  /** Null for a key whose states did not fit. */
  #states = new Map<string, LookupResult[] | null>();
  #taken: readonly StatesOf[] = [];
  #stateChars = 0;
  #hasLostStates = false;
  #events: AsyncIterableIterator<ChangeEvent> | undefined;
  /** No change since this time has been missed. Infinity while the feed is not live. */
  #completeSinceMs = Infinity;
  #lastChangeMs = -Infinity;
  /** Each change of the keyspace causes a gap for the views that do not know all their lookups. */
  readonly #repairs: RepairBudget;
  #retryAtMs = Infinity;
  #isClosed = false;

  constructor(clock: Clock, subscribe: Subscribe) {
    this.#clock = clock;
    this.#subscribe = subscribe;
    this.#repairs = new RepairBudget(clock, () => (this.#lastChangeMs = clock.monotonicMs()));
    this.started = new Promise((resolve) => void this.#follow(resolve));
  }

  get isLive(): boolean {
    return this.#completeSinceMs < Infinity;
  }

  /** Subscribes again if necessary, and discards old changes. Call it periodically. */
  maintain(): void {
    const nowMs = this.#clock.monotonicMs();
    for (const [key, { atMs, missedAtMs }] of this.#changes) {
      if (nowMs - atMs < retentionMs) break;
      if (nowMs - missedAtMs >= retentionMs) this.#changes.delete(key);
    }
    for (const [key, { atMs }] of this.#logged) {
      if (nowMs - atMs < retentionMs) break;
      this.#logged.delete(key);
    }
    // The changes since the last reread were not reported.
    if (nowMs >= this.#retryAtMs) void this.#follow(() => (this.#hasLostStates ||= this.isLive));
  }

  /** Returns true if the feed is live, but the key may have a state that it will not report, and that the lookup lacks. */
  isAheadOf(lookup: Lookup): boolean {
    return this.isLive && (lookup.readMs < this.#completeSinceMs || this.#lacksReport(lookup));
  }

  /** Returns the states that recent polls have taken, unless the lookup has the latest one. */
  statesMissedBy(lookup: Lookup): readonly LookupResult[] {
    if (!this.#lacksReport(lookup)) return [];
    return this.#taken.flatMap((statesOf) => statesOf(lookup.key) ?? []);
  }

  shouldReread(lookup: Lookup): boolean {
    const { key, readMs, expiresAtMs } = lookup;
    const ageMs = this.#clock.monotonicMs() - readMs;
    if (readMs < this.#completeSinceMs) return ageMs > rereadMs.withoutFeed;
    const changedAtMs = Math.max(
      this.#changes.get(key)?.atMs ?? -Infinity,
      this.#logged.get(key)?.atMs ?? -Infinity,
    );
    const hasExpired = expiresAtMs <= this.#clock.nowMs();
    const maxAgeMs = this.#lacksReport(lookup) ? rereadMs.withoutFeed : rereadMs.withFeed;
    return readMs < changedAtMs + replicationMs || hasExpired || ageMs > maxAgeMs;
  }

  /** A write can stay on a minority for long, and any read that asks one of those replicas returns it. */
  #lacksReport({ key, writeIds }: Lookup): boolean {
    const report = this.#changes.get(key);
    if (!report || report.atMs < this.#completeSinceMs || report.writeIds === writeIds)
      return false;
    report.missedAtMs = this.#clock.monotonicMs();
    return true;
  }

  /** Returns whether any key of the keyspace may have changed since that time. */
  mayHaveChangedSince(atMs: number): boolean {
    return atMs < this.#completeSinceMs || atMs <= this.#lastChangeMs;
  }

  /** Returns the states that were reported since the last call. A reread would miss those that have ended. */
  takeStates(): StatesOf {
    const [states, hasLost] = [this.#states, this.#hasLostStates];
    this.#states = new Map();
    this.#stateChars = 0;
    this.#hasLostStates = false;
    const statesOf: StatesOf = (key) =>
      hasLost || states.get(key) === null ? undefined : (states.get(key) ?? []);
    this.#taken = [...this.#taken, statesOf].slice(-keptPolls);
    return statesOf;
  }

  close(): void {
    this.#isClosed = true;
    this.#repairs.close();
    void this.#events?.return?.();
  }

  async #follow(onAttempt: () => void): Promise<void> {
    this.#retryAtMs = Infinity;
    try {
      this.#events = await this.#subscribe((state) => this.#onLogged(state));
      if (this.#isClosed) this.close();
      this.#completeSinceMs = this.#clock.monotonicMs();
      onAttempt();
      for await (const event of this.#events) this.#record(event);
    } catch (error) {
      this.isStalled = error instanceof StoreError && error.code === 'QUORUM_UNAVAILABLE';
      // The keyspace may not exist, or may not allow subscriptions. Its lookups are polled instead.
      if (!this.isLive) onAttempt();
    }
    this.#hasLostStates ||= this.isLive;
    this.#completeSinceMs = Infinity;
    this.#retryAtMs = this.#clock.monotonicMs() + resubscribeMs;
  }

  #record(event: ChangeEvent): void {
    const nowMs = this.#clock.monotonicMs();
    if (event.__typename === 'FeedBookmark') this.isStalled = event.isStalled === true;
    if (event.__typename === 'FeedGap')
      [this.#completeSinceMs, this.#hasLostStates] = [nowMs, true];
    if (event.__typename === 'EntryLeft' && event.skipped) this.#keepState(event.skipped);
    if (event.__typename !== 'EntryChanged') return;
    const { key } = event.entry;
    this.#keepState(event.entry);
    this.#changes.delete(key);
    const writeIds = detached(writeIdsOf(event.entry));
    this.#changes.set(key, { atMs: nowMs, writeIds, missedAtMs: nowMs });
    this.#lastChangeMs = nowMs;
  }

  /** The replica may complete the quorum of a write that had its event long ago, or never. */
  #onLogged(state: LoggedState): void {
    const [key, writeIds] = [detached(state.key), detached(writeIdsOf(state))];
    const atMs = this.#clock.monotonicMs();
    const isRepair = state.toEntry !== undefined && !this.#changes.has(key);
    if (!isRepair || this.#repairs.take()) this.#lastChangeMs = atMs;
    const last = this.#logged.get(key);
    this.#logged.delete(key);
    this.#logged.set(key, { atMs, writeIds });
    if (last?.writeIds === writeIds && atMs - last.atMs < replicationMs) return;
    state.toEntry?.().then(
      (entry) => this.#keepState(entry),
      () => this.#states.set(key, null),
    );
  }

  #keepState(entry: Entry): void {
    const result = lookupResultOf(entry);
    const text = 'value' in result ? result.value?.text : undefined;
    this.#stateChars += text?.length ?? 0;
    const states = this.#states.get(entry.key);
    // A new input keeps the parsed value from staying with the feed's version.
    const state = text === undefined ? result : { ...result, value: new JsonInput(text) };
    if (states === null || this.#stateChars > maxStateChars) this.#states.set(entry.key, null);
    else if (states) states.push(state);
    else this.#states.set(entry.key, [state]);
  }
}
