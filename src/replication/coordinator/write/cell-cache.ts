import { LRUCache } from 'lru-cache';
import type { Cell } from '../../causality/cell.ts';
import type { StoredCell } from '../../replica/replica.ts';

export type CachedCell = Pick<StoredCell, 'cell' | 'digest' | 'emptied'>;

/**
 * An LRU cache of recently stored cells, bounded in bytes. It saves the read before a swap. A stale or missing entry
 * only costs a round trip.
 */
export class CellCache<T extends CachedCell = CachedCell> {
  readonly #cells: LRUCache<string, { value: T | undefined; readonly size: number }>;

  constructor(maxBytes: number) {
    this.#cells = new LRUCache({ maxSize: maxBytes, sizeCalculation: ({ size }) => size });
  }

  get(name: string): T | undefined {
    return this.#cells.peek(name)?.value;
  }

  set(name: string, stored: T): void {
    // Copy the cell so that its memoized encoding, which doubles its size, can be collected.
    const value = { ...stored, cell: { ...stored.cell } };
    const size = estimateSize(value.cell);
    const entry = this.#cells.get(name);
    if (entry?.size === size) entry.value = value;
    else this.#cells.set(name, { value, size });
  }

  /**
   * Returns and clears the value but retains the entry. Repeatedly deleting one key leaves holes in a V8 `Map` that
   * slow down lookups.
   */
  take(name: string): T | undefined {
    const entry = this.#cells.peek(name);
    if (!entry) return undefined;
    const { value } = entry;
    entry.value = undefined;
    return value;
  }
}

/** Estimates the heap size of an entry in bytes, including its key. */
function estimateSize({ siblings, outcomes }: Cell): number {
  const overhead = 450 + 250 * (outcomes?.size ?? 0);
  return siblings.reduce((sum, { value }) => sum + (value?.length ?? 0) + 450, overhead);
}
