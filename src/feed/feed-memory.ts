import type { Cell, Sibling } from '../causality/cell.ts';

/** The approximate memory of a subscription's own reference to a cell, and of a version without its value. */
const [referenceBytes, versionBytes] = [400, 300];
/** Dropping a cache costs only reads, so it goes before a subscription that holds several times less. */
const cacheWeight = 8;

const bytesOf = ({ value }: Sibling): number => versionBytes + 2 * (value?.length ?? 0);

/**
 * Bounds the cells that all subscriptions of a gateway keep in queues, snapshots and caches. They are not requests, which
 * end by themselves, so the largest holders give way instead of new ones being refused.
 */
export class FeedMemory {
  readonly #maxBytes: number;
  readonly #holdings = new Set<Holding>();
  /** The number of holdings of each version. A change reaches all subscribers as one object, which counts once. */
  readonly #holders = new Map<Sibling, number>();
  #bytes = 0;
  #isReclaiming = false;

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** `evict` must remove all cells, or close the holding. It is never called in the middle of synchronous work. */
  open(evict: () => void, { isCache = false } = {}): Holding {
    return new Holding(this, evict, isCache ? cacheWeight : 1);
  }

  /** For `Holding`. */
  count(version: Sibling, change: 1 | -1): void {
    const before = this.#holders.get(version) ?? 0;
    if (before + change === 0) this.#holders.delete(version);
    else this.#holders.set(version, before + change);
    if (before === 0 || before + change === 0) this.#bytes += change * bytesOf(version);
  }

  /** For `Holding`, after its references have changed. */
  resize(holding: Holding, references: number): void {
    this.#bytes += references * referenceBytes;
    if (holding.weight > 0) this.#holdings.add(holding);
    else this.#holdings.delete(holding);
    if (this.#bytes <= this.#maxBytes || this.#isReclaiming) return;
    this.#isReclaiming = true;
    queueMicrotask(() => this.#reclaim());
  }

  /** Frees a quarter, so that it runs rarely. */
  #reclaim(): void {
    for (const holding of [...this.#holdings].sort((a, b) => b.weight - a.weight)) {
      if (this.#bytes <= (3 / 4) * this.#maxBytes) break;
      holding.evict();
    }
    this.#isReclaiming = false;
  }
}

/** The cells of one queue or cache. */
export class Holding {
  readonly evict: () => void;
  readonly #memory: FeedMemory;
  readonly #factor: number;
  readonly #counts = new Map<Sibling, number>();
  #references = 0;
  #versionBytes = 0;
  #isClosed = false;

  constructor(memory: FeedMemory, evict: () => void, factor: number) {
    this.#memory = memory;
    this.evict = evict;
    this.#factor = factor;
  }

  /** The heaviest holding is evicted first. */
  get weight(): number {
    return this.#factor * (this.#versionBytes + this.#references * referenceBytes);
  }

  add(cells: readonly Cell[]): void {
    this.#change(cells, 1);
  }

  remove(cells: readonly Cell[]): void {
    this.#change(cells, -1);
  }

  /** Removes all cells, and ignores later calls. */
  close(): void {
    const references = this.#references;
    for (const version of this.#counts.keys()) this.#memory.count(version, -1);
    this.#counts.clear();
    [this.#references, this.#versionBytes, this.#isClosed] = [0, 0, true];
    this.#memory.resize(this, -references);
  }

  #change(cells: readonly Cell[], change: 1 | -1): void {
    if (this.#isClosed || cells.length === 0) return;
    for (const { siblings } of cells) for (const version of siblings) this.#count(version, change);
    this.#references += change * cells.length;
    this.#memory.resize(this, change * cells.length);
  }

  #count(version: Sibling, change: 1 | -1): void {
    const before = this.#counts.get(version) ?? 0;
    if (before + change === 0) this.#counts.delete(version);
    else this.#counts.set(version, before + change);
    if (before > 0 && before + change > 0) return;
    this.#versionBytes += change * bytesOf(version);
    this.#memory.count(version, change);
  }
}
