import { deletedAtMs } from '../../../replication/causality/deleted-at.ts';
import type { Cancel, Clock } from '../../../base/runtime/clock.ts';
import type { Entry, RangeResult } from '../../service/store.ts';
import type { Limiter } from '../../../base/runtime/limiter.ts';

export interface ExpiryScan {
  readonly limiter: Limiter;
  /** Reads at least those of the query's matches that have a sibling that expires early, in pages of this size. */
  readonly read: (first: number) => AsyncIterable<RangeResult>;
}

export interface ExpiriesOptions {
  readonly clock: Clock;
  readonly limits: Readonly<Record<'maxKeys' | 'maxScannedKeys' | 'maxStaleMs', number>>;
  /** Set if keys can have siblings. */
  readonly scan: ExpiryScan | undefined;
  /** Called at each check until the key is watched again or unwatched. */
  readonly onExpired: (key: string) => void;
  /** Called instead of `onExpired` if a sibling of a key that is not tracked may have expired. */
  readonly onUntracked: () => void;
}

/** Each check scans all keys, so checks are spaced out. The upper limit allows for a wall clock that jumps. */
const checkMs = { min: 100, max: 60_000 };
const pageSize = 500;
const retryMs = 5_000;

type ScanOutcome = 'COMPLETE' | 'TOO_LONG' | 'FAILED';

/**
 * Times the expiries of a live query's keys, because a replica logs an expiry only when the whole cell has expired.
 * A key can leave before that, with one of its siblings.
 */
export class Expiries {
  readonly #options: ExpiriesOptions;
  readonly #expiresAtMs = new Map<string, number>();
  #untrackedAtMs = Infinity;
  #nextMs = Infinity;
  #cancel: Cancel | undefined;
  #cancelRetry: Cancel | undefined;
  #isRunning = false;
  #isChecking = false;
  #isClosed = false;
  #needsScan = true;
  #isScanIncomplete = false;

  constructor(options: ExpiriesOptions) {
    this.#options = options;
  }

  /** No unreported expiry is before this time (ms since 1970). Infinity if there is none. */
  get nextMs(): number {
    return this.#isScanIncomplete ? 0 : this.#nextMs;
  }

  watch({ key, cell, live }: Entry): void {
    const atMs = Math.min(...live.map(({ expiresAtMs = Infinity }) => expiresAtMs));
    this.#expiresAtMs.delete(key);
    if (atMs === Infinity) return;
    if (this.#expiresAtMs.size < this.#options.limits.maxKeys) this.#expiresAtMs.set(key, atMs);
    else if (atMs < (deletedAtMs(cell) ?? Infinity))
      this.#untrackedAtMs = Math.min(this.#untrackedAtMs, atMs);
    if (atMs < this.#nextMs) this.#schedule(atMs);
  }

  /** Finds the siblings that will expire, at the start and after `clear`. If it cannot, `onUntracked` follows. */
  load(): Promise<void> | undefined {
    const { scan, clock, limits } = this.#options;
    if (!scan || !this.#needsScan) return undefined;
    [this.#needsScan, this.#isScanIncomplete] = [false, true];
    return this.#scan(scan).then((outcome) => {
      this.#isScanIncomplete = outcome !== 'COMPLETE' || this.#needsScan;
      if (outcome === 'FAILED') this.#retry(scan);
      if (outcome === 'COMPLETE') return;
      this.#untrackedAtMs = Math.min(this.#untrackedAtMs, clock.nowMs() + limits.maxStaleMs);
      this.#scheduleNext();
    });
  }

  /** `nowMs` is ahead of the clock if a replica has reported the expiry first. */
  unwatch(key: string, nowMs: number): void {
    const wasNext = this.#expiresAtMs.get(key) === this.#nextMs;
    this.#expiresAtMs.delete(key);
    if (wasNext && this.#nextMs <= nowMs && !this.#isChecking) this.#scheduleNext();
  }

  /** No callback runs before this call, or after `close`. */
  start(): void {
    this.#isRunning = true;
    this.#schedule(this.#nextMs);
  }

  close(): void {
    [this.#isRunning, this.#isClosed] = [false, true];
    this.clear();
  }

  clear(): void {
    this.#cancelRetry?.();
    this.#cancelRetry = undefined;
    this.#expiresAtMs.clear();
    [this.#untrackedAtMs, this.#needsScan] = [Infinity, true];
    this.#isScanIncomplete = this.#options.scan !== undefined;
    this.#schedule(Infinity);
  }

  /** Waits until a scan succeeds, so that an outage causes one gap. */
  #retry(scan: ExpiryScan): void {
    const { clock, onUntracked } = this.#options;
    const attempt = async (): Promise<void> => {
      const outcome = await this.#scan(scan);
      if (this.#cancelRetry !== cancel) return;
      if (outcome === 'FAILED') this.#retry(scan);
      else onUntracked();
    };
    this.#cancelRetry?.();
    if (this.#isClosed) return;
    const cancel = (this.#cancelRetry = clock.after(retryMs, () => void attempt()));
  }

  #scan(scan: ExpiryScan): Promise<ScanOutcome> {
    return scan.limiter.run(() => this.#watchSiblings(scan)).catch(() => 'FAILED');
  }

  async #watchSiblings(scan: ExpiryScan): Promise<ScanOutcome> {
    if (this.#isClosed) return 'FAILED';
    const { maxScannedKeys } = this.#options.limits;
    let count = 0;
    for await (const { edges, hasNextPage } of scan.read(Math.min(pageSize, maxScannedKeys))) {
      for (const { entry } of edges)
        if (entry.live.length > 1 && !this.#expiresAtMs.has(entry.key)) this.watch(entry);
      count += edges.length;
      if (count + Number(hasNextPage) > maxScannedKeys) return 'TOO_LONG';
    }
    return 'COMPLETE';
  }

  #schedule(atMs: number): void {
    const { clock } = this.#options;
    this.#cancel?.();
    this.#nextMs = atMs;
    if (atMs === Infinity || !this.#isRunning) return;
    const delayMs = Math.min(Math.max(atMs - clock.nowMs(), checkMs.min), checkMs.max);
    this.#cancel = clock.after(delayMs, () => this.#check());
  }

  /** `nextMs` advances only after the callbacks, because finding it scans all keys. */
  #check(): void {
    const { clock, onExpired, onUntracked } = this.#options;
    const nowMs = clock.nowMs();
    if (this.#untrackedAtMs <= nowMs) return onUntracked();
    this.#isChecking = true;
    for (const [key, atMs] of [...this.#expiresAtMs]) {
      if (atMs <= nowMs && this.#expiresAtMs.has(key)) onExpired(key);
    }
    this.#isChecking = false;
    this.#scheduleNext();
  }

  #scheduleNext(): void {
    this.#schedule(
      this.#expiresAtMs.values().reduce((a, b) => Math.min(a, b), this.#untrackedAtMs),
    );
  }
}
