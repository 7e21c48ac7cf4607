import { StoreError } from '../../../base/errors.ts';
import type { Clock } from '../../../base/runtime/clock.ts';
import { FailureLog } from '../../../base/runtime/failure-log.ts';
import type { Log } from '../../../base/runtime/log.ts';
import type { RecordCache } from './record-cache.ts';

/** The records of one kind, by key. */
export type RecordRows<R> = readonly (readonly [key: string, record: R])[];

/** All records of one kind, with the monotonic time at which they were last known to be current. */
export interface Listing<R> {
  readonly rows: RecordRows<R>;
  readonly readMs: number;
  /** False if there are more records than a mirror holds. */
  readonly isComplete: boolean;
}

export interface MirrorSource<R> {
  /** Returns up to `limit` visible records, read at QUORUM, and more only to show that the limit is exceeded. */
  list(limit: number): Promise<RecordRows<R>>;
  /**
   * Returns a value that changes whenever a record does. Calls `onQuorum` once a majority of every record's replicas has
   * responded, and rejects if that does not happen.
   */
  fingerprint(onQuorum: () => void): Promise<string>;
}

export interface MirrorDeps<R extends object> {
  readonly clock: Clock;
  readonly log: Log;
  readonly name: string;
  readonly cache: RecordCache<R>;
  readonly source: MirrorSource<R>;
  /** How long records stay usable while the gateway is cut off. */
  readonly maxCutOffMs: number;
}

/** The limit for each kind of record. Further records are loaded when they are used. */
export const maxMirroredRecords = 20_000;
/** A poll without a quorum after this long means that the gateway is cut off. Round trips take up to 300 ms. */
const overdueMs = 400;
/** Bounds the effect of a change that the fingerprint missed because a replica came and went between two polls. */
const relistMs = 60_000;

/**
 * Keeps all records of one kind in a cache, so that no request waits for another region.
 *
 * Each poll fetches one digest per replica. If none has changed, every listed record counts as read at that time;
 * otherwise the records are listed again. While polls fail, the cache serves what it has without waiting.
 */
export class RecordMirror<R extends object> {
  readonly #deps: MirrorDeps<R>;
  readonly #failures: FailureLog;
  #listing: Listing<R> | undefined;
  #keys: ReadonlySet<string> = new Set();
  /** The fingerprint taken before the last listing. Undefined if the records must be listed again. */
  #baseline: string | undefined;
  #listedMs = -Infinity;
  #loading: Promise<void> | undefined;
  /** The start of the poll that still waits for a quorum. */
  #waitingSinceMs = Infinity;
  #hasFailed = false;

  constructor(deps: MirrorDeps<R>) {
    this.#deps = deps;
    this.#failures = new FailureLog(deps);
    deps.cache.follow(this);
  }

  get name(): string {
    return this.#deps.name;
  }

  get maxCutOffMs(): number {
    return this.#deps.maxCutOffMs;
  }

  /** Undefined until the records are listed or restored. `rows` keeps its identity until the next listing. */
  get listing(): Listing<R> | undefined {
    return this.#listing;
  }

  /** True while a majority of some record's replicas does not respond. */
  get isCutOff(): boolean {
    return this.#hasFailed || this.#deps.clock.monotonicMs() - this.#waitingSinceMs >= overdueMs;
  }

  /** The time as of which every listed record is current. */
  get confirmedMs(): number {
    return this.#listing?.isComplete ? this.#listing.readMs : -Infinity;
  }

  has(key: string): boolean {
    return this.#keys.has(key);
  }

  /** Checks for changes, and starts loading them. Never rejects. */
  async poll(): Promise<void> {
    const { clock, source } = this.#deps;
    const startMs = (this.#waitingSinceMs = clock.monotonicMs());
    const onQuorum = (): void => void (this.#waitingSinceMs = Infinity);
    const fingerprint = await source.fingerprint(onQuorum).catch(() => undefined);
    this.#waitingSinceMs = Infinity;
    this.#hasFailed = fingerprint === undefined;
    if (fingerprint === undefined) return void (this.#baseline = undefined);
    const listing = this.#listing;
    const isCurrent = listing?.isComplete === true && fingerprint === this.#baseline;
    if (isCurrent) this.#listing = { ...listing, readMs: Math.max(listing.readMs, startMs) };
    const isSettled = isCurrent || (listing?.isComplete === false && this.#baseline !== undefined);
    if (isSettled && startMs - this.#listedMs < relistMs) return;
    // Polls continue during the listing, so that they notice a cut.
    this.#loading ??= this.#load(fingerprint).finally(() => (this.#loading = undefined));
  }

  /** Resolves when no listing is in flight. */
  async idle(): Promise<void> {
    await this.#loading;
  }

  /** Fills the cache from a saved listing, unless the records have been listed. */
  restore(listing: Listing<R>): void {
    if (!this.#listing) this.#adopt(listing);
  }

  async #load(fingerprint: string): Promise<void> {
    const { clock, log, name, source } = this.#deps;
    const readMs = clock.monotonicMs();
    try {
      const rows = await source.list(maxMirroredRecords);
      const isComplete = rows.length <= maxMirroredRecords;
      if (!isComplete && this.#listing?.isComplete !== false)
        log.warn(
          { records: name, limit: maxMirroredRecords },
          'too many system records to load ahead of use; requests for the others wait for other regions',
        );
      this.#adopt({ rows: rows.slice(0, maxMirroredRecords), readMs, isComplete });
      this.#baseline = fingerprint;
      this.#listedMs = readMs;
    } catch (error) {
      const reason = error instanceof Error ? error.message : String(error);
      this.#failures.failed({ records: name, reason }, 'cannot load system records; retrying');
    }
  }

  #adopt(listing: Listing<R>): void {
    this.#keys = new Set(listing.rows.map(([key]) => key));
    this.#deps.cache.fill(listing, (key) => this.#keys.has(key));
    this.#listing = listing;
  }
}

/**
 * Reads from the replicas, unless the gateway is cut off and has a complete mirror. It also uses the mirror if the cut
 * starts during the read.
 */
export async function readOrUseMirror<T>(
  mirror: Pick<RecordMirror<object>, 'isCutOff' | 'listing'> | undefined,
  { read, useMirror }: { read: () => Promise<T>; useMirror: () => T | Promise<T> },
): Promise<T> {
  const canUseMirror = (): boolean => mirror?.listing?.isComplete === true && mirror.isCutOff;
  if (canUseMirror()) return useMirror();
  try {
    return await read();
  } catch (error) {
    if (error instanceof StoreError && canUseMirror()) return useMirror();
    throw error;
  }
}
