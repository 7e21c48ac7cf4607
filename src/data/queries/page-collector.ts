import type { Scalar } from './query.ts';
import type { SortKey, SortOrder } from './sort-order.ts';

export interface Sortable<Content> {
  readonly id: string;
  readonly key: SortKey;
  /** The size that counts toward the page. */
  readonly bytes: number;
  /** Undefined once it has been shed. The caller must read it again if the item ends up on the page. */
  content: Content | undefined;
  /** The memory of `content`. */
  readonly contentBytes: number;
  readonly digest?: number | undefined;
}

/** The approximate memory of a value in a set, a map or a list. */
export function memberBytes(value: Scalar | null): number {
  return 64 + (typeof value === 'string' ? 2 * value.length : 0);
}

function memoryOf({ key, content, contentBytes }: Sortable<unknown>): number {
  let bytes = content === undefined ? 100 : 100 + contentBytes;
  for (const value of key) bytes += memberBytes(value);
  return bytes;
}

export interface PageSize {
  readonly offset: number;
  readonly limit: number;
  /** The page ends with the record that reaches this size. */
  readonly bytes: number;
}

const maxSkipped = 50;

/**
 * Builds a page from matches that arrive in any order, and keeps only those that can still be on it. This is the ordered
 * union if the frontier advances with the scans, and a top-k sort if it moves only at their end.
 */
export class PageCollector<Item extends Sortable<unknown>> {
  /** The start of the page, which is final. */
  readonly items: Item[] = [];
  readonly #order: SortOrder;
  readonly #limit: number;
  readonly #maxPageBytes: number;
  /** Two scans can both list a record, and one scan can meet it again after it has moved. */
  readonly #ids = new Set<string>();
  #pending: Item[] = [];
  /** The last items that the offset has passed. A late match pushes one onto the page. */
  readonly #skipped: Item[] = [];
  /** The key of the skipped item before those. */
  #forgottenUpTo: SortKey | undefined;
  #forgottenDigest = 0;
  #toSkip: number;
  #toTake: number;
  #pageBytes = 0;
  #heldBytes = 0;

  constructor(order: SortOrder, { offset, limit, bytes }: PageSize) {
    this.#order = order;
    this.#toSkip = offset;
    this.#toTake = this.#limit = limit;
    this.#maxPageBytes = bytes;
  }

  /** The number of matches that the offset and the page still need. */
  get missing(): number {
    return this.#toSkip + this.#toTake;
  }

  get isPastOffset(): boolean {
    return this.#toSkip === 0;
  }

  get hasPending(): boolean {
    return this.#pending.length > 0;
  }

  /** The memory of the page, of its candidates, and of the IDs that it has skipped. */
  get heldBytes(): number {
    return this.#heldBytes;
  }

  /** The key at which the page would end if no more matches arrived. Undefined if there are too few to fill it. */
  get lastCandidate(): SortKey | undefined {
    return this.#pending[this.missing - 1]?.key;
  }

  /** The key after which the page starts, if it has an offset. */
  get lastSkipped(): SortKey | undefined {
    return this.#skipped.at(-1)?.key;
  }

  /** The sum of the digests of the items that the offset has passed. */
  get skippedDigest(): number {
    return this.#skipped.reduce((sum, { digest = 0 }) => sum + digest, this.#forgottenDigest);
  }

  has(id: string): boolean {
    return this.#ids.has(id);
  }

  /** Like `advance`, after matches were added behind the frontier. Returns false if too many precede the page. */
  rearrange(frontier: SortKey | undefined): boolean {
    const floor = this.#forgottenUpTo;
    this.#toSkip += this.#skipped.length;
    this.#pending.push(...this.#skipped.splice(0), ...this.items.splice(0));
    [this.#toTake, this.#pageBytes] = [this.#limit, 0];
    this.advance(frontier);
    // The page must start after a skipped item whose place is known.
    return !floor || this.#order.compare(this.lastSkipped ?? [], floor) > 0;
  }

  add(item: Item): void {
    if (this.#ids.has(item.id)) return;
    this.#ids.add(item.id);
    this.#pending.push(item);
    this.#heldBytes += memoryOf(item);
  }

  /** Moves matches into the page. All those up to `frontier` must have been added, or all if it is undefined. */
  advance(frontier: SortKey | undefined): void {
    const sorted = this.#pending.sort((a, b) => this.#order.compare(a.key, b.key));
    let passed = 0;
    for (const item of sorted) {
      if (this.missing === 0 || (frontier && this.#order.compare(item.key, frontier) > 0)) break;
      passed += 1;
      this.#pass(item);
    }
    // One more shows that there is a next page.
    const end = passed + this.missing + 1;
    for (const item of sorted.slice(end)) {
      this.#ids.delete(item.id);
      this.#heldBytes -= memoryOf(item);
    }
    this.#pending = sorted.slice(passed, end);
  }

  /** After `advance`, keeps only the keys of the candidates that would not be on the page if it ended now. */
  shed(): void {
    let pageBytes = this.#pageBytes;
    for (const [at, item] of this.#pending.entries()) {
      if (at >= this.#toSkip && pageBytes < this.#maxPageBytes) {
        pageBytes += item.bytes;
      } else {
        this.#shed(item);
      }
    }
    for (const item of this.#skipped) this.#shed(item);
  }

  #shed(item: Item): void {
    if (item.content !== undefined) this.#heldBytes -= item.contentBytes;
    item.content = undefined;
  }

  #pass(item: Item): void {
    if (this.#toSkip > 0) {
      this.#toSkip -= 1;
      const oldest = this.#skipped.push(item) > maxSkipped ? this.#skipped.shift() : undefined;
      if (oldest) this.#heldBytes += memberBytes(oldest.id) - memoryOf(oldest);
      this.#forgottenDigest += oldest?.digest ?? 0;
      this.#forgottenUpTo = oldest?.key ?? this.#forgottenUpTo;
      return;
    }
    this.items.push(item);
    this.#pageBytes += item.bytes;
    this.#toTake = this.#pageBytes < this.#maxPageBytes ? this.#toTake - 1 : 0;
  }
}
