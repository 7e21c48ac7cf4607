import { deletedAtMs } from '../../../replication/causality/deleted-at.ts';
import type { Cancel, Clock } from '../../../base/runtime/clock.ts';
import type { Entry } from '../../service/store.ts';

export interface ExpiriesOptions {
  readonly clock: Clock;
  readonly maxKeys: number;
  /** Called at each check until the key is watched again or unwatched. */
  readonly onExpired: (key: string) => void;
  /** Called instead of `onExpired` if a sibling of a key that is not tracked may have expired. */
  readonly onUntracked: () => void;
}

/** Each check scans all keys, so checks are spaced out. The upper limit allows for a wall clock that jumps. */
const checkMs = { min: 100, max: 60_000 };

/**
 * Times the expiries of a live query's keys, because the logs miss some. A replica logs an expiry only when the whole
 * cell has expired, and not at all if a write replaces the cell first.
 */
export class Expiries {
  readonly #options: ExpiriesOptions;
  readonly #expiresAtMs = new Map<string, number>();
  #untrackedAtMs = Infinity;
  #nextMs = Infinity;
  #cancel: Cancel | undefined;
  #isRunning = false;
  #isChecking = false;

  constructor(options: ExpiriesOptions) {
    this.#options = options;
  }

  /** No unreported expiry is before this time (ms since 1970). Infinity if there is none. */
  get nextMs(): number {
    return this.#nextMs;
  }

  watch({ key, cell, live }: Entry): void {
    const atMs = Math.min(...live.map(({ expiresAtMs = Infinity }) => expiresAtMs));
    this.#expiresAtMs.delete(key);
    if (atMs === Infinity) return;
    if (this.#expiresAtMs.size < this.#options.maxKeys) this.#expiresAtMs.set(key, atMs);
    // A query with this many keys follows the whole keyspace, so the logs cover the expiry of a whole cell.
    else if (atMs < (deletedAtMs(cell) ?? Infinity))
      this.#untrackedAtMs = Math.min(this.#untrackedAtMs, atMs);
    if (atMs < this.#nextMs) this.#schedule(atMs);
  }

  /** Calls `onUntracked` at this time (ms since 1970) at the latest. */
  watchUntracked(atMs: number): void {
    this.#untrackedAtMs = Math.min(this.#untrackedAtMs, atMs);
    if (atMs < this.#nextMs) this.#schedule(atMs);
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
    this.#isRunning = false;
    this.#expiresAtMs.clear();
    this.#untrackedAtMs = Infinity;
    this.#cancel?.();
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
