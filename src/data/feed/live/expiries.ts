import { deletedAtMs } from '../../../replication/causality/deleted-at.ts';
import type { Cancel, Clock } from '../../../base/runtime/clock.ts';
import type { Entry } from '../../service/store.ts';

export interface ExpiriesOptions {
  readonly clock: Clock;
  readonly maxKeys: number;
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

  constructor(options: ExpiriesOptions) {
    this.#options = options;
  }

  /** No unreported expiry is before this time (ms since 1970). Infinity if there is none. */
  get nextMs(): number {
    return this.#nextMs;
  }

  watch({ key, cell, live }: Entry): void {
    const atMs = Math.min(...live.map(({ expiresAtMs = Infinity }) => expiresAtMs));
    this.unwatch(key);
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

  unwatch(key: string): void {
    this.#expiresAtMs.delete(key);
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

  /** `nextMs` advances only after the callbacks, so that their events' cursors still cover the other expired keys. */
  #check(): void {
    const { clock, onExpired, onUntracked } = this.#options;
    const nowMs = clock.nowMs();
    if (this.#untrackedAtMs <= nowMs) return onUntracked();
    for (const [key, atMs] of [...this.#expiresAtMs]) {
      if (atMs <= nowMs && this.#expiresAtMs.delete(key)) onExpired(key);
    }
    this.#schedule(
      this.#expiresAtMs.values().reduce((a, b) => Math.min(a, b), this.#untrackedAtMs),
    );
  }
}
