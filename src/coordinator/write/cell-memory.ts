import { LRUCache } from 'lru-cache';
import type { Cell } from '../../causality/cell.ts';
import type { StoredCell } from '../../replica/replica.ts';

export type Known = Pick<StoredCell, 'cell' | 'digest' | 'emptied'>;

/**
 * The cells that were stored last, each at one replica: guesses that save a read before a swap. A
 * wrong one costs a round trip, and one that was forgotten no more.
 *
 * Bounded in bytes; the longest unused goes first.
 */
export class CellMemory {
  readonly #cells: LRUCache<string, Known>;

  constructor(bytesMax: number) {
    this.#cells = new LRUCache({
      maxSize: bytesMax,
      sizeCalculation: ({ cell }) => weightOf(cell),
    });
  }

  get(name: string): Known | undefined {
    return this.#cells.peek(name);
  }

  keep(name: string, known: Known): void {
    // A copy: the texts in which it was sent hang on the object, and are as large again.
    this.#cells.set(name, { ...known, cell: { ...known.cell } });
  }

  forget(name: string): void {
    this.#cells.delete(name);
  }
}

/** About what it takes on the heap, its name with it. */
function weightOf({ siblings, outcomes }: Cell): number {
  const own = 450 + 250 * (outcomes?.size ?? 0);
  return siblings.reduce((sum, { value }) => sum + (value?.length ?? 0) + 450, own);
}
