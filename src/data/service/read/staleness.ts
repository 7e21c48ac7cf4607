import { LRUCache } from 'lru-cache';
import type { Cell } from '../../../replication/causality/cell.ts';
import { includes, type VersionVector } from '../../../replication/causality/version-vector.ts';
import { refName, type CellRef } from '../../../replication/replica/cell-ref.ts';
import { smallCacheBytes } from '../../../base/runtime/heap.ts';

/** At `atMs` (monotonic), no write of the key beyond `seen` had been acknowledged. */
interface Confirmation {
  readonly seen: VersionVector;
  readonly atMs: number;
}

const maxCacheBytes = smallCacheBytes();

/**
 * Bounds the staleness of follower reads in LEADER keyspaces.
 *
 * Replicas do not know each other, so a follower cannot report its lag. But a majority holds every acknowledged write,
 * and the gateway knows when it last read each key from one. No clocks are compared. An evicted key only costs another
 * majority read. The age of hints would be no bound, because a gateway that crashes leaves no hint.
 */
export class StalenessTracker {
  readonly #keys = new LRUCache<string, Confirmation>({
    maxSize: maxCacheBytes,
    sizeCalculation: (_, name) => 500 + 2 * name.length,
  });

  /** Records the result of a majority read that started at `atMs`. */
  confirm(ref: CellRef, cell: Cell, atMs: number): void {
    const name = refName(ref);
    if (atMs >= (this.#keys.peek(name)?.atMs ?? atMs))
      this.#keys.set(name, { seen: cell.context, atMs });
  }

  /**
   * Returns the maximum staleness at `nowMs` of `cell`, or of the last confirmed state if `cell` is omitted. Returns
   * Infinity if no bound is known.
   */
  boundMs(ref: CellRef, nowMs: number, cell?: Cell): number {
    const confirmation = this.#keys.get(refName(ref));
    if (!confirmation || (cell && !includes(cell.context, confirmation.seen))) return Infinity;
    return Math.max(0, Math.ceil(nowMs - confirmation.atMs));
  }
}
