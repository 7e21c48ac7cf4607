import { LRUCache } from 'lru-cache';

export interface CacheLimits {
  /** The limit for all tenants together. 0 turns the cache off. */
  readonly maxBytes: number;
  readonly maxTenantBytes: number;
}

export const defaultCacheLimits: CacheLimits = { maxBytes: 67_108_864, maxTenantBytes: 16_777_216 };

export interface Charged {
  readonly tenant: string;
  /** Called when the item is evicted or released. It may be called more than once. */
  onRemove(): void;
}

type Sizes = LRUCache<Charged, number>;

/** Evicts the least recently used items of a tenant that is over its limit, and then those of all tenants. */
export class ByteBudget {
  /** The size of the largest item that fits. */
  readonly maxItemBytes: number;
  readonly #all: Sizes;
  readonly #tenants = new Map<string, Sizes>();

  constructor({ maxBytes, maxTenantBytes }: CacheLimits) {
    this.maxItemBytes = Math.min(maxBytes, maxTenantBytes);
    this.#all = this.#createSizes(maxBytes);
  }

  get bytes(): number {
    return this.#all.calculatedSize;
  }

  /** Adds an item or changes its size. An item that is too large is removed. */
  charge(item: Charged, bytes: number): void {
    if (bytes > this.maxItemBytes) return this.release(item);
    let own = this.#tenants.get(item.tenant);
    if (!own) this.#tenants.set(item.tenant, (own = this.#createSizes(this.maxItemBytes)));
    else if (own.peek(item) === bytes) return this.touch(item);
    own.set(item, bytes);
    if (own.has(item)) this.#all.set(item, bytes);
  }

  touch(item: Charged): void {
    this.#all.get(item);
    this.#tenants.get(item.tenant)?.get(item);
  }

  release(item: Charged): void {
    const own = this.#tenants.get(item.tenant);
    own?.delete(item);
    if (own?.size === 0) this.#tenants.delete(item.tenant);
    this.#all.delete(item);
    item.onRemove();
  }

  #createSizes(maxSize: number): Sizes {
    return new LRUCache<Charged, number>({
      maxSize: Math.max(1, maxSize),
      sizeCalculation: (bytes) => bytes,
      disposeAfter: (_bytes, item, reason) => {
        if (reason === 'evict') this.release(item);
      },
    });
  }
}
