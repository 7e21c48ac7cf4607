import type { ChangeEvent, Feed } from '../../../data/feed/change-event.ts';
import { JsonInput } from '../../../data/rules/json-input.ts';
import type { LookupResult } from '../../../data/rules/scope.ts';
import type { Clock } from '../../../base/runtime/clock.ts';
import type { Entry } from '../../../data/service/store.ts';
import { lookupResultOf, type Lookup } from '../lookups/lookup-reader.ts';
import { StoreError } from '../../../base/errors.ts';

/** How often a lookup is reread if the keyspace's feed is unavailable, and as a backstop if it is live. */
const rereadMs = { withoutFeed: 750, withFeed: 60_000 };
/** The feed may report a write before it reaches a quorum, so the key is reread until a read starts this much later. */
const replicationMs = 1_000;
const retentionMs = 10_000;
const resubscribeMs = 5_000;
/** Bounds the values that wait for the next poll. */
const maxStateChars = 1_048_576;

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
  readonly #subscribe: () => ReturnType<Feed['subscribe']>;
  /** When each key was last reported. Oldest first. */
  readonly #changes = new Map<string, number>();
  /** Null for a key whose states did not fit. */
  #states = new Map<string, LookupResult[] | null>();
  #stateChars = 0;
  #hasLostStates = false;
  #events: AsyncIterableIterator<ChangeEvent> | undefined;
  /** No change since this time has been missed. Infinity while the feed is not live. */
  #completeSinceMs = Infinity;
  #lastChangeMs = -Infinity;
  #retryAtMs = Infinity;
  #isClosed = false;

  constructor(clock: Clock, subscribe: () => ReturnType<Feed['subscribe']>) {
    this.#clock = clock;
    this.#subscribe = subscribe;
    this.started = new Promise((resolve) => void this.#follow(resolve));
  }

  get isLive(): boolean {
    return this.#completeSinceMs < Infinity;
  }

  /** Subscribes again if necessary, and discards old changes. Call it periodically. */
  maintain(): void {
    const nowMs = this.#clock.monotonicMs();
    for (const [key, atMs] of this.#changes) {
      if (nowMs - atMs < retentionMs) break;
      this.#changes.delete(key);
    }
    // The changes since the last reread were not reported.
    if (nowMs >= this.#retryAtMs) void this.#follow(() => (this.#hasLostStates ||= this.isLive));
  }

  /** Returns true if the feed is live, but started after the lookup was read. */
  startedAfter({ readMs }: Lookup): boolean {
    return this.isLive && readMs < this.#completeSinceMs;
  }

  shouldReread({ key, readMs, expiresAtMs }: Lookup): boolean {
    const ageMs = this.#clock.monotonicMs() - readMs;
    if (readMs < this.#completeSinceMs) return ageMs > rereadMs.withoutFeed;
    const changedAtMs = this.#changes.get(key) ?? -Infinity;
    const hasExpired = expiresAtMs <= this.#clock.nowMs();
    return readMs < changedAtMs + replicationMs || hasExpired || ageMs > rereadMs.withFeed;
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
    return (key) => (hasLost || states.get(key) === null ? undefined : (states.get(key) ?? []));
  }

  close(): void {
    this.#isClosed = true;
    void this.#events?.return?.();
  }

  async #follow(onAttempt: () => void): Promise<void> {
    this.#retryAtMs = Infinity;
    try {
      this.#events = await this.#subscribe();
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
    this.#changes.set(key, nowMs);
    this.#lastChangeMs = nowMs;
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
