import { compareKeys } from '../../placement/key-order.ts';
import {
  absentCell,
  InFlightLimitError,
  ReplicaError,
  type CallOptions,
  type PageDigest,
  type ScanPage,
  type ScanRequest,
  type SharedPages,
  type StoredCell,
  type Trimming,
} from '../../replica/replica.ts';
import { isCutShort } from '../../replica/guard/size-estimator.ts';
import type { Clock } from '../../../base/runtime/clock.ts';
import { keyAfter, type KeyBounds } from '../../placement/key-bounds.ts';
import type { Target } from '../plan.ts';
import { roundedMs, skippedOutcome } from '../attempt.ts';
import type { ReplicaOutcome, ReplicaStatus } from '../receipt.ts';
import type { PlacedRange, Scanner } from './placed-range.ts';

/**
 * The state of one replica in a range read.
 *
 * - IDLE: not called yet.
 * - IN_FLIGHT: a call is in flight.
 * - DIGEST_ONLY: sent only the digest of its first page, which is not yet a response.
 * - READY: has sent a page.
 * - FAILED: unusable for the rest of this request.
 */
export type SourceState = 'IDLE' | 'IN_FLIGHT' | 'DIGEST_ONLY' | 'READY' | 'FAILED';

export type SummedPage = ScanPage & { readonly sum: PageDigest };

export interface FetchOptions {
  readonly clock: Clock;
  readonly deadlineMs: number;
  readonly limit: number;
  readonly bytes: number;
  /** Keys up to and including this one are decided and need not be fetched. */
  readonly notBefore: string | undefined;
  /** Whether to return the page's digest with it. */
  readonly summed?: boolean;
}

interface SourceOptions extends Trimming {
  readonly reverse: boolean;
  readonly shared: SharedPages;
}

interface ScanBounds extends KeyBounds, Pick<PlacedRange, 'scannerOf' | 'distinct'> {
  readonly tenant: string;
  readonly storageName: string;
  readonly epoch: number;
  readonly index?: string;
}

/**
 * One replica's part in a range read: the pages it has sent, and how far they reach. Pages are shared only within a
 * request; a cache across requests cost more in garbage collection than it saved in reads.
 */
export class RangeSource {
  readonly target: Target;
  readonly #bounds: ScanBounds;
  readonly #scanner: Scanner;
  readonly #reverse: boolean;
  readonly #shared: SharedPages;
  readonly #trims: boolean | undefined;
  /** Cells by key. The latest page is added lazily, on the first lookup. */
  readonly #cells = new Map<string, StoredCell>();
  #latest: ScanPage['cells'] = [];
  #error: ReplicaError | undefined;
  #elapsedMs = 0;
  state: SourceState = 'IDLE';
  /** The last key scanned. Undefined before the first page. */
  reached: string | undefined;
  exhausted = false;
  hasResponded = false;
  /** The digest of the first page, if received. */
  sum: PageDigest | undefined;
  /** The first page, if it was fetched with its digest. */
  firstPage: SummedPage | undefined;
  /** True once a full page has been requested, rather than only a digest. */
  isFetchingPage = false;
  sentMs = -Infinity;
  /** Resolves when the in-flight call succeeds or fails. */
  pending: Promise<void> | undefined;
  /** The number of pages requested. */
  pages = 0;
  receivedPages = 0;
  receivedRows = 0;
  /** True if the byte limit ended the latest page. */
  wasCutByBytes = false;
  /** Responses to all but the latest call are ignored. */
  #callId = 0;

  constructor(target: Target, bounds: ScanBounds, args: SourceOptions) {
    this.target = target;
    this.#bounds = bounds;
    this.#scanner = bounds.scannerOf?.(target.replica) ?? target.replica;
    this.#reverse = args.reverse;
    this.#shared = args.shared;
    this.#trims = args.trims;
    const { votes, state, reason } = target.replica;
    if (!votes) {
      this.state = 'FAILED';
      this.#error = new ReplicaError(state === 'DOWN' ? 'DOWN' : 'REFUSED', reason, false);
    }
  }

  get id(): string {
    return this.target.replica.id;
  }

  get error(): ReplicaError | undefined {
    return this.#error;
  }

  get wasOverloaded(): boolean {
    return this.#error instanceof InFlightLimitError;
  }

  get isLive(): boolean {
    return this.target.replica.votes;
  }

  /** The received page, as long as no key has been looked up. */
  get unreadPage(): ScanPage['cells'] | undefined {
    return this.#cells.size === 0 ? this.#latest : undefined;
  }

  keys(): Iterable<string> {
    return this.#byKey().keys();
  }

  /**
   * Returns the cell of a covered key, or undefined if the replica did not list it. An unlisted key is either absent or
   * a retired tombstone; `readKeys` finds out which.
   */
  stored(key: string): StoredCell | undefined {
    return this.#byKey().get(key);
  }

  drop(key: string): void {
    this.#byKey().delete(key);
  }

  dropAll(): void {
    this.#cells.clear();
    this.#latest = [];
  }

  hasCovered(key: string, reverse: boolean): boolean {
    if (this.exhausted) return true;
    if (this.reached === undefined) return false;
    const order = compareKeys(key, this.reached);
    return reverse ? order >= 0 : order <= 0;
  }

  /** Fetches the page after `reached` or `notBefore`, whichever is further. Never rejects. */
  fetch(args: FetchOptions): Promise<void> {
    const position = this.#further(this.reached, args.notBefore);
    this.isFetchingPage = true;
    this.pages += 1;
    return this.#call(args, {
      call: (options) => this.#scanner.scan(this.#requestFrom(position, args), options),
      onResponse: (page) => {
        this.#byKey();
        if (position === undefined) this.#storeFirstPage(page);
        this.#applyPage(page, position);
        this.receivedRows += page.cells.length;
        this.wasCutByBytes = isCutShort(args, page);
      },
    });
  }

  /** Fetches only the digest of the first page. Never rejects. */
  fetchDigest(args: FetchOptions): Promise<void> {
    return this.#call(args, {
      call: (options) => this.#scanner.pageDigest(this.#requestFrom(undefined, args), options),
      onResponse: (sum) => {
        this.sum = sum;
        this.state = 'DIGEST_ONLY';
      },
    });
  }

  /** Reads keys in full, listed or not. Never rejects; on failure, the source no longer covers any key. */
  readKeys(keys: readonly string[], args: FetchOptions): Promise<void> {
    const { tenant, storageName, epoch } = this.#bounds;
    const refs = keys.map((key) => ({ tenant, storageName, key, epoch }));
    return this.#call(args, {
      call: (options) => this.target.replica.readMany(refs, options),
      onResponse: (results) => {
        const cells = this.#byKey();
        keys.forEach((key, index) => cells.set(key, results[index] ?? absentCell));
        this.state = 'READY';
      },
    }).then(() => {
      if (this.state !== 'FAILED') return;
      this.exhausted = false;
      this.reached = undefined;
    });
  }

  /** Takes another replica's first page as this one's response, because their digests match. */
  adopt(page: ScanPage): void {
    this.#callId += 1;
    this.#storeFirstPage(page);
    this.#applyPage(page, undefined);
  }

  /** True if the digest of the first page was received without the page. Later pages may have arrived. */
  get hasDigestOnly(): boolean {
    return this.sum !== undefined && this.firstPage === undefined;
  }

  #requestFrom(position: string | undefined, args: FetchOptions): ScanRequest {
    const { tenant, storageName, epoch, index, distinct, from, to } = this.#bounds;
    const { limit, bytes, summed = false } = args;
    const reverse = this.#reverse;
    return {
      tenant,
      storageName,
      epoch,
      index,
      distinct,
      from: reverse || position === undefined ? from : keyAfter(position),
      to: reverse ? (position ?? to) : to,
      reverse,
      limit,
      bytes,
      summed,
      shared: this.#shared,
      trims: this.#trims,
      expected: undefined,
    };
  }

  #storeFirstPage({ cells, exhausted, sum }: ScanPage): void {
    this.sum = sum;
    this.firstPage = sum && { cells, exhausted, sum };
  }

  #applyPage({ cells, exhausted }: ScanPage, before: string | undefined): void {
    this.receivedPages += 1;
    this.#latest = cells;
    this.reached = cells.at(-1)?.key ?? before;
    this.exhausted = exhausted;
    this.hasResponded = true;
    this.state = 'READY';
  }

  #call<T>(
    { clock, deadlineMs }: FetchOptions,
    args: { call: (options: CallOptions) => Promise<T>; onResponse: (response: T) => void },
  ): Promise<void> {
    const startedMs = clock.monotonicMs();
    this.sentMs = startedMs;
    this.state = 'IN_FLIGHT';
    this.#callId += 1;
    const callId = this.#callId;
    this.pending = args
      .call({ deadlineMs })
      .then(
        (response) => {
          if (callId === this.#callId) args.onResponse(response);
        },
        (error: unknown) => {
          if (callId === this.#callId) this.#fail(error);
        },
      )
      .finally(() => {
        this.#elapsedMs += clock.monotonicMs() - startedMs;
        if (callId === this.#callId) this.pending = undefined;
      });
    return this.pending;
  }

  #fail(error: unknown): void {
    const isReplicaError = error instanceof ReplicaError;
    this.#error = isReplicaError ? error : new ReplicaError('REFUSED', String(error), false);
    this.state = 'FAILED';
  }

  /** Returns the replica's entry for a receipt. `pendingStatus` applies if its page has not arrived. */
  outcome(pendingStatus: 'PENDING' | 'TIMEOUT', override?: 'REPAIRED' | 'STALE'): ReplicaOutcome {
    const { replica, role } = this.target;
    return {
      replica: replica.id,
      ...(replica.region === undefined ? {} : { region: replica.region }),
      ...(replica.zone === undefined ? {} : { zone: replica.zone }),
      role: role === 'primary' ? 'PRIMARY' : 'FALLBACK',
      status: override ?? this.#status(pendingStatus),
      ...(this.#elapsedMs > 0 ? { elapsedMs: roundedMs(this.#elapsedMs) } : {}),
      ...(this.#error ? { reason: this.#error.message } : {}),
      ...(this.state === 'IDLE' && !override ? skippedOutcome(replica) : {}),
    };
  }

  #byKey(): Map<string, StoredCell> {
    for (const { key, stored } of this.#latest) this.#cells.set(key, stored);
    this.#latest = [];
    return this.#cells;
  }

  #status(pendingStatus: 'PENDING' | 'TIMEOUT'): ReplicaStatus {
    if (this.state === 'FAILED') return this.#error?.fault ?? 'REFUSED';
    if (this.state === 'IDLE') return 'NOT_ASKED';
    return this.hasResponded && !this.hasDigestOnly ? 'OK' : pendingStatus;
  }

  #further(a: string | undefined, b: string | undefined): string | undefined {
    if (a === undefined || b === undefined) return a ?? b;
    const order = compareKeys(a, b);
    return (this.#reverse ? order < 0 : order > 0) ? a : b;
  }
}
