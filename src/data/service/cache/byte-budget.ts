import { LRUCache } from 'lru-cache';
import type { Clock } from '../../../base/runtime/clock.ts';
import { FrequencySketch } from './frequency-sketch.ts';
import { maxWatchMs } from './moment.ts';

export interface CacheLimits {
  /** The limit for all tenants together. 0 turns the cache off. */
  readonly maxBytes: number;
  /** Default: `maxBytes`. */
  readonly maxTenantBytes?: number | undefined;
}

export const defaultCacheLimits: CacheLimits = { maxBytes: 67_108_864 };

export interface Charged {
  readonly tenant: string;
  /** The hash under which the item's reads are counted. Without one, it counts as never read. */
  readonly hash?: number;
  /** When the item was last used, in monotonic time. The budget sets it. */
  usedMs: number;
  /** Called when the item is evicted or released. It may be called more than once. */
  onRemove(): void;
}

type Sizes = LRUCache<Charged, number>;

/** A tenant that has more than this share of the memory has borrowed the rest, and is the first to lose it. */
const ownShare = 1 / 4;
/** Tenants whose sizes are within this factor count as equal, so that they do not keep evicting each other. */
const sizeTolerance = 1.25;
/** Counts of reads halve after this many reads for each item in the cache. */
const readsPerItem = 16;
const sketchBytes = { share: 1 / 64, min: 4_096, max: 16_777_216 } as const;

/**
 * Decides what the cache keeps. It evicts the least recently used items, and admits by TinyLFU: a result enters a full
 * cache only if it is read more often than the item that it would evict.
 */
export class ByteBudget {
  /** The limit of one tenant, and so the size of the largest item that fits. */
  readonly maxItemBytes: number;
  /** The size of the largest result that is kept although no staleness bound has asked for it. */
  readonly maxWatchedBytes: number;
  readonly #maxBytes: number;
  readonly #clock: Clock;
  readonly #all = createSizes();
  readonly #tenants = new Map<string, Sizes>();
  readonly #sketch: FrequencySketch;
  #largest: Sizes | undefined;
  #releasesUntilSearch = 0;

  constructor({ maxBytes, maxTenantBytes }: CacheLimits, clock: Clock) {
    const { share, min, max } = sketchBytes;
    this.maxItemBytes = Math.min(maxBytes, maxTenantBytes ?? maxBytes);
    const ownBytes = maxTenantBytes ?? ownShare * Math.max(maxBytes, defaultCacheLimits.maxBytes);
    this.maxWatchedBytes = Math.min(maxBytes, ownBytes) / 8;
    this.#maxBytes = maxBytes;
    this.#clock = clock;
    this.#sketch = new FrequencySketch(Math.min(max, Math.max(min, share * maxBytes)));
  }

  get bytes(): number {
    return this.#all.calculatedSize;
  }

  countRead(hash: number): void {
    this.#sketch.add(hash, readsPerItem * this.#all.size);
  }

  recentReads(hash: number): number {
    return this.#sketch.count(hash);
  }

  /** Returns how many recent reads a result of this size needs in order to enter the cache. */
  readsToEnter(tenant: string, bytes: number): number {
    const victim = this.#victimFor(tenant, bytes);
    if (victim?.hash === undefined || this.#isIdle(victim)) return 0;
    if (this.#isOwed(this.#bytesOf(tenant) + bytes, this.#bytesOf(victim.tenant))) return 0;
    // Storing a result costs about as much as a hit saves, so a lead that chance explains is not enough.
    return 2 * (this.recentReads(victim.hash) + 1);
  }

  /** Adds an item or changes its size. An item that is too large is removed. */
  charge(item: Charged, bytes: number): void {
    if (bytes > this.maxItemBytes) return this.release(item);
    let own = this.#tenants.get(item.tenant);
    if (!own) this.#tenants.set(item.tenant, (own = createSizes()));
    else if (own.peek(item) === bytes) return this.touch(item);
    item.usedMs = this.#clock.monotonicMs();
    own.set(item, bytes);
    this.#all.set(item, bytes);
    if (own.calculatedSize > (this.#largest?.calculatedSize ?? 0)) this.#largest = own;
    for (let victim; (victim = this.#victimFor(item.tenant, 0));) this.release(victim);
  }

  touch(item: Charged, nowMs = this.#clock.monotonicMs()): void {
    item.usedMs = nowMs;
    this.#all.get(item);
    this.#tenants.get(item.tenant)?.get(item);
  }

  release(item: Charged): void {
    const own = this.#tenants.get(item.tenant);
    own?.delete(item);
    this.#releasesUntilSearch -= 1;
    if (own?.size === 0) this.#tenants.delete(item.tenant);
    this.#all.delete(item);
    item.onRemove();
  }

  /** Returns the first item to evict before the tenant can add this many bytes, or undefined if they fit. */
  #victimFor(tenant: string, bytes: number): Charged | undefined {
    const own = this.#tenants.get(tenant);
    if (own && own.calculatedSize + bytes > this.maxItemBytes) return oldestOf(own);
    if (this.bytes + bytes <= this.#maxBytes) return undefined;
    const oldest = oldestOf(this.#all);
    if (oldest && this.#isIdle(oldest)) return oldest;
    const largest = this.#findLargest();
    const most = largest?.calculatedSize ?? 0;
    const givesBack =
      most > ownShare * this.#maxBytes || this.#isOwed(this.#bytesOf(tenant) + bytes, most);
    return largest && givesBack ? oldestOf(largest) : oldest;
  }

  /** Reports whether a tenant of the first size can take memory from one of the second, however popular that is. */
  #isOwed(bytes: number, otherBytes: number): boolean {
    return bytes * this.#tenants.size <= this.#maxBytes && sizeTolerance * bytes < otherBytes;
  }

  /** With many tenants, the result may be outdated, so that searching costs each eviction a constant time. */
  #findLargest(): Sizes | undefined {
    if (this.#releasesUntilSearch > 0 && this.#largest?.size) return this.#largest;
    this.#releasesUntilSearch = this.#tenants.size / 64;
    for (const sizes of this.#tenants.values())
      if (sizes.calculatedSize > (this.#largest?.calculatedSize ?? 0)) this.#largest = sizes;
    return this.#largest;
  }

  #bytesOf(tenant: string): number {
    return this.#tenants.get(tenant)?.calculatedSize ?? 0;
  }

  /** No poll can confirm such an item any more. */
  #isIdle({ usedMs }: Charged): boolean {
    return this.#clock.monotonicMs() - usedMs >= maxWatchMs;
  }
}

/** It only orders and sums. The budget does the evicting. */
function createSizes(): Sizes {
  return new LRUCache({ maxSize: Number.MAX_SAFE_INTEGER, sizeCalculation: (bytes) => bytes });
}

function oldestOf(sizes: Sizes): Charged | undefined {
  return sizes.rkeys().next().value ?? undefined;
}
