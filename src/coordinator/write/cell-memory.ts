import { LRUCache } from 'lru-cache';
import { emptyCell, type Cell } from '../../causality/cell.ts';
import type { StoredCell } from '../../replica/replica.ts';

export type Known = Pick<StoredCell, 'cell' | 'digest' | 'emptied'>;

/**
 * The cells that were stored last, each at one replica: guesses that save a read before a swap. A
 * wrong one costs a round trip, and one that was forgotten no more.
 *
 * Bounded in bytes; the longest unused goes first.
 */
export class CellMemory {
  readonly #cells: LRUCache<string, { known: Known | undefined }>;

  constructor(bytesMax: number) {
    this.#cells = new LRUCache({
      maxSize: bytesMax,
      sizeCalculation: ({ known }) => weightOf(known?.cell ?? emptyCell),
    });
  }

  get(name: string): Known | undefined {
    return this.#cells.peek(name)?.known;
  }

  keep(name: string, known: Known): void {
    // A copy: the texts in which it was sent hang on the object, and are as large again.
    this.#cells.set(name, { known: { ...known, cell: { ...known.cell } } });
  }

  /** Its name stays: a `Map` from which one name is deleted again and again looks at each of those holes. */
  forget(name: string): void {
    const entry = this.#cells.peek(name);
    if (entry) entry.known = undefined;
  }
}

/** About what it takes on the heap, its name with it. */
function weightOf({ siblings, outcomes }: Cell): number {
  const own = 450 + 250 * (outcomes?.size ?? 0);
  return siblings.reduce((sum, { value }) => sum + (value?.length ?? 0) + 450, own);
}
