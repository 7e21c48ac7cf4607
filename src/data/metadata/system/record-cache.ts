import { LRUCache } from 'lru-cache';
import type { Clock } from '../../../base/runtime/clock.ts';
import { withDeadline } from '../../../base/runtime/deadline.ts';

/** Lifetimes of cached records. A record's age counts from the start of the read that returned it. */
export interface CachePolicy {
  /** How long a record is used without reloading it. */
  readonly freshMs: number;
  /** How long after `freshMs` a record is still returned immediately while it reloads in the background. */
  readonly staleWhileRevalidateMs: number;
  /** Beyond that, how long callers wait for a reload (counted from its start) before they use the stale record. */
  readonly reloadWaitMs: number;
  /** How long after a failed reload's retry was due callers still skip that wait. Default: until a reload succeeds. */
  readonly failureTtlMs?: number;
  /** The maximum age of a record that cannot be reloaded. After that, `find` rejects with the load error. */
  readonly maxAgeMs: number;
  /** How long a record's absence is cached. 0 disables negative caching. */
  readonly negativeTtlMs: number;
  /** Applies separately to records and to absences. The least recently loaded are evicted first. */
  readonly maxEntries: number;
}

/** The state of a `RecordMirror`, which applies to all records of a cache. */
export interface MirrorState {
  /** Every record that the mirror has counts as read at this time, unless it was read later. */
  readonly confirmedMs: number;
  /** While true, callers do not wait for a reload. */
  readonly isCutOff: boolean;
  /** Replaces a finite `maxAgeMs`. */
  readonly maxCutOffMs: number;
  has(key: string): boolean;
}

interface CacheEntry<R> {
  readonly key: string;
  readonly record: R;
  readonly readMs: number;
  /** Results of reads that started before this time are outdated. */
  readonly validAtMs: number;
  /** The earliest time of the next reload, after a failed one. */
  retryAtMs: number;
  /** While true, callers do not wait for a reload. */
  lastLoadFailed: boolean;
}

interface PendingLoad<R> {
  readonly readMs: number;
  readonly result: Promise<R | undefined>;
}

/**
 * A stale-while-revalidate cache for records that other gateways may change.
 *
 * Concurrent loads of a key are coalesced. A record that reloads unchanged keeps its object identity, so derived values
 * can be memoized in a `WeakMap`.
 */
export class RecordCache<R extends object> {
  readonly #clock: Clock;
  readonly #policy: CachePolicy;
  readonly #isTransient: (record: R) => boolean;
  readonly #entries: LRUCache<string, CacheEntry<R>>;
  readonly #absentUntilMs: LRUCache<string, number>;
  readonly #loading = new Map<string, PendingLoad<R>>();
  #mirror: MirrorState | undefined;
  /** The start of the last complete listing. Results of earlier reads are outdated. */
  #filledMs = -Infinity;

  /** Once a transient record is no longer fresh, callers wait for the new read, up to their deadline. */
  constructor(
    clock: Clock,
    policy: CachePolicy,
    isTransient: (record: R) => boolean = () => false,
  ) {
    this.#isTransient = isTransient;
    this.#clock = clock;
    this.#policy = policy;
    // Unlike `max`, `maxSize` does not allocate every slot up front.
    const limit = { maxSize: policy.maxEntries, sizeCalculation: () => 1 };
    this.#entries = new LRUCache<string, CacheEntry<R>>(limit);
    this.#absentUntilMs = new LRUCache<string, number>(limit);
  }

  follow(mirror: MirrorState): void {
    this.#mirror = mirror;
  }

  /** Caches the records of a listing that started at `readMs`. A complete listing also removes those that it lacks. */
  fill(
    listing: { rows: Iterable<readonly [string, R]>; readMs: number; isComplete: boolean },
    isListed: (key: string) => boolean,
  ): void {
    const times = { readMs: listing.readMs, validAtMs: listing.readMs };
    if (listing.isComplete) {
      for (const key of [...this.#entries.keys()])
        if (!isListed(key)) this.#store(key, undefined, times);
      this.#filledMs = listing.readMs;
    }
    for (const [key, record] of listing.rows) this.#store(key, record, times);
  }

  /** Reports whether a mirror shows that the record does not exist, as recently as a cached record would have to. */
  isUnlisted(key: string): boolean {
    const mirror = this.#mirror;
    if (!mirror || mirror.has(key) || this.#entries.has(key)) return false;
    const ageMs = this.#clock.monotonicMs() - mirror.confirmedMs;
    const { freshMs, staleWhileRevalidateMs } = this.#policy;
    if (!mirror.isCutOff) return ageMs <= freshMs + staleWhileRevalidateMs;
    return ageMs < this.#maxAgeMs(this.#policy);
  }

  has(key: string): boolean {
    return this.#entries.has(key);
  }

  /** Returns the cached record, however old, without loading it. */
  peek(key: string): R | undefined {
    return this.#entries.peek(key)?.record;
  }

  getFresh(key: string, { freshMs } = this.#policy): R | undefined {
    const entry = this.#entries.peek(key);
    if (!entry) return undefined;
    return this.#ageMs(entry) <= freshMs ? entry.record : undefined;
  }

  isKnown(key: string): boolean {
    return this.#entries.has(key) || this.#isAbsent(key) || this.#loading.has(key);
  }

  /**
   * Returns the record, loading it if necessary. `deadlineMs` limits the wait only if a usable record is cached. A
   * caller that needs a more recent record than usual passes its own `policy`.
   */
  find(
    key: string,
    load: () => Promise<R | undefined>,
    deadlineMs = Infinity,
    policy = this.#policy,
  ): Promise<R | undefined> {
    const freshRecord = this.getFresh(key, policy);
    if (freshRecord) return Promise.resolve(freshRecord);
    const entry = this.#entries.peek(key);
    if (!entry)
      return this.#isAbsent(key) ? Promise.resolve(undefined) : this.#load(key, load).result;
    const nowMs = this.#clock.monotonicMs();
    const staleMs = this.#ageMs(entry) - policy.freshMs;
    const isUsable = this.#ageMs(entry) <= this.#maxAgeMs(policy);
    if (nowMs <= entry.retryAtMs && isUsable) return Promise.resolve(entry.record);
    const { readMs, result } = this.#load(key, load);
    const loading = result.catch((error: unknown) => this.#useStale(entry, error, policy));
    if (!isUsable) return loading;
    const isTransient = this.#isTransient(entry.record);
    if (
      this.#isUnreachable(entry, readMs, policy) ||
      (staleMs <= policy.staleWhileRevalidateMs && !isTransient)
    ) {
      // No caller waits for this reload, so its error is ignored.
      loading.catch(() => undefined);
      return Promise.resolve(entry.record);
    }
    // The wait counts from the start of the reload, so a request that looks up a record several times waits only once.
    const waitMs = isTransient ? policy.freshMs : policy.reloadWaitMs;
    const untilMs = Math.min(readMs + waitMs, deadlineMs);
    // Wrapped, because a reload that finds no record also resolves with undefined.
    const reloaded = loading.then((record) => ({ record }));
    return withDeadline(this.#clock, reloaded, untilMs).then((latest) => (latest ?? entry).record);
  }

  /** Loads the record. A load in flight may have missed a recent write, so this waits for it and shares the next one. */
  async reload(key: string, load: () => Promise<R | undefined>): Promise<R | undefined> {
    await this.#loading.get(key)?.result.catch(() => undefined);
    return this.#load(key, load).result;
  }

  /**
   * Caches a record that this gateway wrote in a round that started at `readMs`. It takes precedence over reads in
   * flight, which may have missed the write.
   */
  recordWrite(key: string, record: R | undefined, readMs: number): void {
    this.#store(key, record, { readMs, validAtMs: this.#clock.monotonicMs() });
  }

  #store(
    key: string,
    record: R | undefined,
    { readMs, validAtMs }: { readMs: number; validAtMs: number },
  ): R | undefined {
    const before = this.#entries.peek(key);
    if (before && before.validAtMs > validAtMs) return before.record;
    if (validAtMs < this.#filledMs) return before?.record;
    this.#absentUntilMs.delete(key);
    if (record === undefined) {
      this.#entries.delete(key);
      const untilMs = readMs + this.#policy.negativeTtlMs;
      if (this.#policy.negativeTtlMs > 0) this.#absentUntilMs.set(key, untilMs);
      return undefined;
    }
    const isSame = before && JSON.stringify(before.record) === JSON.stringify(record);
    const canonical = isSame ? before.record : record;
    this.#entries.set(key, {
      key,
      record: canonical,
      readMs,
      validAtMs,
      retryAtMs: 0,
      lastLoadFailed: false,
    });
    return canonical;
  }

  #load(key: string, load: () => Promise<R | undefined>): PendingLoad<R> {
    const running = this.#loading.get(key);
    if (running) return running;
    const readMs = this.#clock.monotonicMs();
    const result = load()
      .then((record) => this.#store(key, record, { readMs, validAtMs: readMs }))
      .finally(() => this.#loading.delete(key));
    const loading = { readMs, result };
    this.#loading.set(key, loading);
    return loading;
  }

  /** Handles a failed reload. Returns the cached record, or rethrows if it is older than `maxAgeMs`. */
  #useStale(entry: CacheEntry<R>, error: unknown, policy: CachePolicy): R {
    const nowMs = this.#clock.monotonicMs();
    entry.retryAtMs = nowMs + policy.freshMs;
    entry.lastLoadFailed = true;
    if (this.#ageMs(entry) > this.#maxAgeMs(policy)) throw error;
    return entry.record;
  }

  /** The mirror does not confirm an unlisted record, which may come from one replica that missed its removal. */
  #ageMs({ key, readMs }: CacheEntry<R>): number {
    const confirmedMs = this.#mirror?.has(key) ? this.#mirror.confirmedMs : readMs;
    return this.#clock.monotonicMs() - Math.max(readMs, confirmedMs);
  }

  #maxAgeMs({ maxAgeMs }: CachePolicy): number {
    return maxAgeMs === Infinity ? maxAgeMs : (this.#mirror?.maxCutOffMs ?? maxAgeMs);
  }

  /** `readMs` is the start of the current reload, which can take longer than `failureTtlMs` to fail as well. */
  #isUnreachable(entry: CacheEntry<R>, readMs: number, policy: CachePolicy): boolean {
    const isRecent = readMs - entry.retryAtMs <= (policy.failureTtlMs ?? Infinity);
    return (entry.lastLoadFailed && isRecent) || this.#mirror?.isCutOff === true;
  }

  #isAbsent(key: string): boolean {
    return (this.#absentUntilMs.peek(key) ?? -Infinity) > this.#clock.monotonicMs();
  }
}
