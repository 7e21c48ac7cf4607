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
export class CellMemory<Kept extends Known = Known> {
  readonly #cells: LRUCache<string, { known: Kept | undefined; readonly weight: number }>;

  constructor(bytesMax: number) {
    this.#cells = new LRUCache({ maxSize: bytesMax, sizeCalculation: ({ weight }) => weight });
  }

  get(name: string): Kept | undefined {
    return this.#cells.peek(name)?.known;
  }

  keep(name: string, given: Kept): void {
    // A copy: the texts in which it was sent hang on the object, and are as large again.
    const known = { ...given, cell: { ...given.cell } };
    const weight = weightOf(known.cell);
    const entry = this.#cells.get(name);
    if (entry?.weight === weight) entry.known = known;
    else this.#cells.set(name, { known, weight });
  }

  /** Forgets the cell. Its name stays: a `Map` from which one name is deleted again and again looks at each of those holes. */
  take(name: string): Kept | undefined {
    const entry = this.#cells.peek(name);
    if (!entry) return undefined;
    const { known } = entry;
    entry.known = undefined;
    return known;
  }
}

/** About what it takes on the heap, its name with it. */
function weightOf({ siblings, outcomes }: Cell): number {
  const own = 450 + 250 * (outcomes?.size ?? 0);
  return siblings.reduce((sum, { value }) => sum + (value?.length ?? 0) + 450, own);
}
