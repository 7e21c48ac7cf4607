import { LRUCache } from 'lru-cache';
import { heapShareBytes } from '../../../base/runtime/heap.ts';

export interface PersistedQueryLimits {
  readonly documentsPerTenant: number;
  readonly bytesPerTenant: number;
  /** Limit for all tenants combined. */
  readonly bytes: number;
}

type TenantCache = LRUCache<string, string>;

/** Approximate memory used by an entry's hash and map slot. */
const entryOverheadBytes = 256;

/**
 * Caches automatic persisted queries by hash. Each tenant has its own LRU cache and cannot read another's documents.
 * Gateways do not share the cache, because that would cost a write to save one round trip.
 *
 * When the total exceeds its limit, the largest cache evicts first, so a tenant below its fair share loses nothing.
 */
export class PersistedQueryCache {
  readonly #limits: PersistedQueryLimits;
  readonly #caches = new Map<string, TenantCache>();
  #bytes = 0;

  constructor(limits: PersistedQueryLimits) {
    this.#limits = { ...limits, bytes: Math.min(limits.bytes, heapShareBytes() / 4) };
  }

  get(tenant: string, hash: string): string | undefined {
    return this.#caches.get(tenant)?.get(hash);
  }

  /** The caller must have verified that `hash` matches `text`. */
  set(tenant: string, hash: string, text: string): void {
    const size = sizeOf(text);
    const { documentsPerTenant, bytesPerTenant, bytes } = this.#limits;
    if (size > bytesPerTenant || this.get(tenant, hash) !== undefined) return;
    const cache = this.#caches.get(tenant) ?? this.#createCache(tenant);
    this.#bytes += size;
    cache.set(hash, text, { size });
    // The `max` option would preallocate that many slots for every tenant.
    if (cache.size > documentsPerTenant) cache.pop();
    while (this.#bytes > bytes) this.#evictFromLargest();
  }

  #createCache(tenant: string): TenantCache {
    const cache: TenantCache = new LRUCache({
      maxSize: this.#limits.bytesPerTenant,
      dispose: (text) => void (this.#bytes -= sizeOf(text)),
    });
    this.#caches.set(tenant, cache);
    return cache;
  }

  #evictFromLargest(): void {
    const [tenant, cache] = [...this.#caches].reduce((largest, entry) =>
      entry[1].calculatedSize > largest[1].calculatedSize ? entry : largest,
    );
    cache.pop();
    if (cache.size === 0) this.#caches.delete(tenant);
  }
}

function sizeOf(text: string): number {
  return text.length * 2 + entryOverheadBytes;
}
