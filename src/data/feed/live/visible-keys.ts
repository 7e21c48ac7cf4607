import { compareKeys } from '../../../replication/placement/key-order.ts';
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

/**
 * Tracks which keys a subscriber can currently see. A change carries only the new state, so this is how the feed tells
 * a key that leaves the view, which it must announce, from one that was never in it, which it must not.
 */
export class VisibleKeys {
  readonly #isVisible = new Map<string, boolean>();
  readonly #maxKeys: number;
  readonly #usage: Usage;
  /** Every visible key up to this one is tracked. Undefined means all keys. */
  #completeUpTo: string | undefined;

  /** Past `maxKeys`, or if the pool has no room for another, every key becomes unknown. */
  constructor(maxKeys = 10_000, pool = processPool) {
    this.#usage = { pool, bytes: 0 };
    collected.register(this, this.#usage);
    this.#maxKeys = maxKeys;
  }

  get isComplete(): boolean {
    return this.#completeUpTo === undefined;
  }

  /** Returns undefined if the key's last state is not known. */
  wasVisible(key: string): boolean | undefined {
    return this.#isVisible.get(key) ?? (this.#covers(key) ? false : undefined);
  }

  record(key: string, isVisible: boolean): void {
    const { pool, bytes } = this.#usage;
    const grows = isVisible ? !this.#isVisible.has(key) : !this.#covers(key);
    const isFull = grows && bytes > freeBytes && pool.bytes >= pool.maxBytes;
    if (isFull || this.#isVisible.size >= this.#maxKeys) this.forget();
    const { size } = this.#isVisible;
    if (!isVisible && this.#covers(key)) this.#isVisible.delete(key);
    else this.#isVisible.set(key, isVisible);
    resize(this.#usage, (this.#isVisible.size - size) * bytesOf(key));
  }

  /** Returns false if either side does not know all of its keys. */
  equals(other: VisibleKeys): boolean {
    if (!this.isComplete || !other.isComplete) return false;
    const [keys, otherKeys] = [this.#isVisible, other.#isVisible];
    return keys.size === otherKeys.size && [...keys.keys()].every((key) => otherKeys.has(key));
  }

  /** Marks the keys after `key` as not known. */
  truncateAfter(key: string): void {
    if (this.#covers(key)) this.#completeUpTo = key;
  }

  forget(): void {
    this.#isVisible.clear();
    resize(this.#usage, -this.#usage.bytes);
    this.#completeUpTo = '';
  }

  #covers(key: string): boolean {
    return this.#completeUpTo === undefined || compareKeys(key, this.#completeUpTo) <= 0;
  }
}
