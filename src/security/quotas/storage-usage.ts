import { LRUCache } from 'lru-cache';
import type { Keyspace } from '../../data/metadata/keyspaces/keyspace.ts';
import type { Store } from '../../data/service/store.ts';
import type { KeyPosition, GossipTable } from '../../replication/replica/gossip-table.ts';
import type { Clock } from '../../base/runtime/clock.ts';
import { deadlineIn, withTimeout } from '../../base/runtime/deadline.ts';
import type { Log } from '../../base/runtime/log.ts';

/** The logical size of a tenant's data, counting each key once regardless of replication. */
export interface StorageSize {
  readonly keys: number;
  readonly bytes: number;
}

interface StorageUsageDeps {
  readonly clock: Clock;
  readonly log: Log;
  readonly store: Pick<Store, 'keyspaces'>;
  /** The tables of all replicas, since each replica holds only part of the data. */
  readonly gossipTables: readonly GossipTable[];
  /** This gateway's region. */
  readonly region?: string | undefined;
  readonly isCutOff?: () => boolean;
}

interface StorageCount {
  readonly size: StorageSize;
  /** Monotonic time at which the count started. */
  readonly atMs: number;
}

interface TenantStorage {
  lastCount: StorageCount | undefined;
  /** Upper bound on the data written through this gateway since the last count started. */
  growth: StorageSize;
  pendingCount: Promise<void> | undefined;
  /** Earliest start of the next count, even if the last one failed. */
  nextCountAtMs: number;
}

const pageRows = 10_000;
const pageTimeoutMs = 10_000;
/** The delay between counts is this multiple of the last count's duration, and at least `minRecountDelayMs`. */
const recountDelayFactor = 10;
const minRecountDelayMs = 1_000;
const maxTenants = 20_000;
const zero: StorageSize = { keys: 0, bytes: 0 };

/**
 * Estimates each tenant's storage as the last count in the replicas plus the writes through this gateway since then.
 *
 * A running total would be a single row on which all of a tenant's writes contend. With periodic counts, every write is
 * treated as growth until the next count.
 */
export class StorageUsage {
  readonly #deps: StorageUsageDeps;
  readonly #tenants = new LRUCache<string, TenantStorage>({ max: maxTenants });

  constructor(deps: StorageUsageDeps) {
    this.#deps = deps;
  }

  /** Returns the last count plus this gateway's writes since then, or undefined before the first count. */
  upperBound(tenant: string): StorageSize | undefined {
    const storage = this.#tenants.get(tenant);
    return storage?.lastCount && addSizes(storage.lastCount.size, storage.growth);
  }

  /** Records an upcoming write. Returns a function that undoes this if the write fails. */
  addGrowth(tenant: string, growth: StorageSize): () => void {
    const storage = this.#storageOf(tenant);
    storage.growth = addSizes(storage.growth, growth);
    const { pendingCount, lastCount } = storage;
    return () => {
      // Skip the undo if a newer count has already taken over this growth.
      const isSame = storage.pendingCount === pendingCount && storage.lastCount === lastCount;
      if (isSame) storage.growth = subtractSizes(storage.growth, growth);
    };
  }

  /** Starts a count if one is due, and waits up to `timeoutMs` for a running count. */
  async refresh(tenant: string, timeoutMs: number): Promise<void> {
    const { clock } = this.#deps;
    const storage = this.#storageOf(tenant);
    if (!storage.pendingCount && clock.monotonicMs() >= storage.nextCountAtMs) {
      storage.pendingCount = this.#count(tenant, storage).finally(
        () => (storage.pendingCount = undefined),
      );
    }
    const { pendingCount } = storage;
    if (pendingCount && timeoutMs > 0) await withTimeout(clock, pendingCount, timeoutMs);
  }

  msUntilRecount(tenant: string): number {
    const nowMs = this.#deps.clock.monotonicMs();
    return Math.max(0, (this.#tenants.get(tenant)?.nextCountAtMs ?? 0) - nowMs);
  }

  lastCount(tenant: string): { size: StorageSize; ageMs: number } | undefined {
    const lastCount = this.#tenants.get(tenant)?.lastCount;
    return (
      lastCount && { size: lastCount.size, ageMs: this.#deps.clock.monotonicMs() - lastCount.atMs }
    );
  }

  #storageOf(tenant: string): TenantStorage {
    const cached = this.#tenants.get(tenant);
    if (cached) return cached;
    const storage: TenantStorage = {
      lastCount: undefined,
      growth: zero,
      pendingCount: undefined,
      nextCountAtMs: 0,
    };
    this.#tenants.set(tenant, storage);
    return storage;
  }

  async #count(tenant: string, storage: TenantStorage): Promise<void> {
    const { clock, log } = this.#deps;
    const atMs = clock.monotonicMs();
    const growthBefore = storage.growth;
    try {
      const size = await this.#countAll(tenant);
      storage.lastCount = { size, atMs };
      // Keep the growth recorded during the count, which may have missed it. Overcounting is the safer error.
      storage.growth = subtractSizes(storage.growth, growthBefore);
    } catch (error) {
      log.debug({ err: error, tenant }, 'failed to count tenant storage');
    }
    // Delay after a failure too, since the replicas are probably overloaded.
    const nowMs = clock.monotonicMs();
    storage.nextCountAtMs =
      nowMs + Math.max(minRecountDelayMs, recountDelayFactor * (nowMs - atMs));
  }

  /**
   * Sums the replicas' counts and divides by the number of copies that they cover. Other regions are left out if this
   * one has copies of every keyspace, or is cut off.
   */
  async #countAll(tenant: string): Promise<StorageSize> {
    const { store, gossipTables, region, isCutOff } = this.#deps;
    const keyspaces = await store.keyspaces({ tenant });
    const isLocal = ({ regions }: Keyspace) => regions?.some((copies) => copies.region === region);
    const local = gossipTables.filter((table) => region !== undefined && table.region === region);
    const staysLocal = local.length > 0 && (keyspaces.every(isLocal) || isCutOff?.() === true);
    const counts = await Promise.allSettled(
      (staysLocal ? local : gossipTables).map(async (table) => ({
        table,
        sizes: await this.#countOnReplica(table, tenant),
      })),
    );
    const responses = counts.flatMap((result) =>
      result.status === 'fulfilled' ? [result.value] : [],
    );
    if (responses.length === 0) throw new Error('no replica responded to the storage count');
    const counted = responses.map(({ table }) => table);
    let total = zero;
    for (const keyspace of keyspaces) {
      const { storageName } = keyspace;
      const stored = responses.reduce(
        (sum, { sizes }) => addSizes(sum, sizes.get(storageName)),
        zero,
      );
      const copies = copiesOn(keyspace, { counted, all: gossipTables });
      if (copies === 0) continue;
      const keys = Math.round(stored.keys / copies);
      total = addSizes(total, { keys, bytes: Math.round(stored.bytes / copies) });
    }
    return total;
  }

  async #countOnReplica(
    table: GossipTable,
    tenant: string,
  ): Promise<ReadonlyMap<string, StorageSize>> {
    const { clock } = this.#deps;
    const byKeyspace = new Map<string, StorageSize>();
    let after: KeyPosition | undefined;
    do {
      const options = deadlineIn(clock, pageTimeoutMs);
      const page = await table.sizes({ tenant, after, limit: pageRows }, options);
      for (const { storageName, ...size } of page.sizes)
        byKeyspace.set(storageName, addSizes(size, byKeyspace.get(storageName)));
      after = page.last;
    } while (after);
    return byKeyspace;
  }
}

/** Returns how many copies of a key the counted replicas hold on average. */
function copiesOn(
  { regions, replicationFactor }: Keyspace,
  { counted, all }: Record<'counted' | 'all', readonly GossipTable[]>,
): number {
  if (!regions?.length) return (counted.length / all.length) * replicationFactor;
  return regions.reduce((sum, { region, copies }) => {
    const inRegion = (table: GossipTable): boolean => table.region === region;
    return sum + (copies * counted.filter(inRegion).length) / (all.filter(inRegion).length || 1);
  }, 0);
}

function addSizes(a: StorageSize, b: StorageSize = zero): StorageSize {
  return { keys: a.keys + b.keys, bytes: a.bytes + b.bytes };
}

function subtractSizes(a: StorageSize, b: StorageSize): StorageSize {
  return { keys: a.keys - b.keys, bytes: a.bytes - b.bytes };
}
