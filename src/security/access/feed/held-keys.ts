import { compareKeys } from '../../../replication/placement/key-order.ts';
import { detached } from '../../../base/runtime/detached.ts';
import { heapShareBytes } from '../../../base/runtime/heap.ts';

/** The memory of the keys of all subscriptions. */
export interface KeyPool {
  bytes: number;
  readonly maxBytes: number;
}

const processPool: KeyPool = { bytes: 0, maxBytes: heapShareBytes() / 2 };
/** Keys up to this size are part of what a subscription is charged when it opens. */
const freeBytes = 8_192;
const bytesOf = (key: string): number => 64 + 2 * key.length;

/** The owners replace their keys on every seed and have no moment at which they close them. */
const collected = new FinalizationRegistry<Usage>((usage) => resize(usage, -usage.bytes));

interface Usage {
  readonly pool: KeyPool;
  bytes: number;
}

function resize(usage: Usage, change: number): void {
  const before = Math.max(usage.bytes, freeBytes);
  usage.bytes += change;
  usage.pool.bytes += Math.max(usage.bytes, freeBytes) - before;
}

/** The keys that a subscriber may hold, from an event or from its own read. A key is held, not held, or unknown. */
export class HeldKeys {
  /** The link of each held key (see `LiveFilter.linkOf`). False is a key that is not held, and null an unknown one. */
  readonly #links = new Map<string, string | false | null>();
  readonly #maxKeys: number;
  readonly #usage: Usage;
  /** Every held key up to this one is listed. Undefined means all keys. */
  #completeUpTo: string | undefined;
  #listsUnknown = false;

  /** Past `maxKeys`, or if the pool has no capacity for another, every key becomes unknown. */
  constructor(maxKeys = 10_000, pool = processPool) {
    this.#usage = { pool, bytes: 0 };
    collected.register(this, this.#usage);
    this.#maxKeys = maxKeys;
  }

  get isComplete(): boolean {
    return this.#completeUpTo === undefined && !this.#listsUnknown;
  }

  get size(): number {
    return this.#links.size;
  }

  keys(): Iterable<string> {
    return this.#links.keys();
  }

  /** Returns undefined if the key is unknown. */
  has(key: string): boolean | undefined {
    const link = this.#links.get(key);
    if (link === null) return undefined;
    return link === undefined && !this.#covers(key) ? undefined : typeof link === 'string';
  }

  hasLink(key: string, link = ''): boolean {
    return this.#links.get(key) === link;
  }

  add(key: string, link: string | false | null = ''): void {
    this.#listsUnknown ||= link === null;
    if (this.#links.has(key)) return void this.#links.set(key, link);
    const { pool, bytes } = this.#usage;
    const isFull = bytes > freeBytes && pool.bytes >= pool.maxBytes;
    if (isFull || this.size >= this.#maxKeys) this.forget();
    this.#links.set(detached(key), link);
    resize(this.#usage, bytesOf(key));
  }

  remove(key: string): void {
    if (!this.#covers(key)) this.add(key, false);
    else if (this.#links.delete(key)) resize(this.#usage, -bytesOf(key));
  }

  /** Returns false if either side has unknown keys. */
  equals(other: HeldKeys | undefined): boolean {
    if (!this.isComplete || !other?.isComplete || this.size !== other.size) return false;
    return this.#links.entries().every(([key, link]) => other.#links.get(key) === link);
  }

  /** Marks the keys after `key` as unknown, unless they are listed. */
  truncateAfter(key: string): void {
    if (this.#covers(key)) this.#completeUpTo = key;
  }

  forget(): void {
    this.#links.clear();
    resize(this.#usage, -this.#usage.bytes);
    this.#completeUpTo = '';
  }

  #covers(key: string): boolean {
    return this.#completeUpTo === undefined || compareKeys(key, this.#completeUpTo) <= 0;
  }
}
