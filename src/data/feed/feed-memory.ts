import type { Cell, Sibling } from '../../replication/causality/cell.ts';
import { StoreError } from '../../base/errors.ts';

/** The approximate memory of a subscription's own reference to a cell, and of a version without its value. */
const [referenceBytes, versionBytes] = [400, 300];
/** Dropping a cache costs only reads, so it goes before a subscription that holds several times less. */
const cacheWeight = 8;

const bytesOf = ({ value }: Sibling): number => versionBytes + 2 * (value?.length ?? 0);

/**
 * Bounds the cells and lookups that all subscriptions of a gateway keep. Subscriptions are not requests, which end
 * by themselves, so the largest holders give way instead of new ones being refused.
 */
export class FeedMemory {
  readonly #maxBytes: number;
  readonly #holdings = new Set<Holding>();
  /** The number of holdings of each version or looked-up value. A change reaches all subscribers as one object, which counts once. */
  readonly #holders = new Map<object, number>();
  #bytes = 0;
  #isReclaiming = false;

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** `evict` must remove most cells, or close the holding. It is never called in the middle of synchronous work. */
  open(evict: () => void, { isCache = false } = {}): Holding {
    return new Holding(this, evict, isCache ? cacheWeight : 1);
  }

  /** For `Holding`. */
  count(item: object, bytes: number, change: 1 | -1): void {
    const before = this.#holders.get(item) ?? 0;
    if (before + change === 0) this.#holders.delete(item);
    else this.#holders.set(item, before + change);
    if (before === 0 || before + change === 0) this.#bytes += change * bytes;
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

/** Returns the error that ends an evicted subscription. */
export function evictedError(): StoreError {
  const message =
    'The gateway has too little memory for this subscription. Subscribe again with your last cursor as "after".';
  return new StoreError('OVERLOADED', message, { retryAfterMs: 1_000 });
}

/** The cells of one queue or cache, or the lookups of one view. */
export class Holding {
  readonly evict: () => void;
  readonly #memory: FeedMemory;
  readonly #factor: number;
  readonly #counts = new Map<Sibling, number>();
  #values: ReadonlyMap<object, number> = new Map();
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

  /** Replaces the looked-up values, given with their sizes, and the number of references to them. */
  setValues(values: ReadonlyMap<object, number>, references: number): void {
    if (this.#isClosed) return;
    for (const [value, bytes] of values) this.#countValue(value, bytes, 1);
    for (const [value, bytes] of this.#values) this.#countValue(value, bytes, -1);
    const change = references - this.#references;
    [this.#values, this.#references] = [values, references];
    this.#memory.resize(this, change);
  }

  /** Removes everything, and ignores later calls. */
  close(): void {
    for (const [value, bytes] of this.#values) this.#countValue(value, bytes, -1);
    this.#values = new Map();
    const references = this.#references;
    for (const version of this.#counts.keys()) this.#memory.count(version, bytesOf(version), -1);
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
    this.#countValue(version, bytesOf(version), change);
  }

  #countValue(value: object, bytes: number, change: 1 | -1): void {
    this.#versionBytes += change * bytes;
    this.#memory.count(value, bytes, change);
  }
}
