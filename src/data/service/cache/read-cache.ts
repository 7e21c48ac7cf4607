import type { Deps } from '../../../replication/coordinator/deps.ts';
import type { Plan } from '../../../replication/coordinator/plan.ts';
import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';
import type { Caller, KeyRef } from '../store.ts';
import { ByteBudget, defaultCacheLimits, type CacheLimits } from './byte-budget.ts';
import { CacheLookup, type Reuse } from './cache-lookup.ts';
import { KeyspaceCache } from './keyspace-cache.ts';
import { TenantLogs, type LogDeps } from './tenant-logs.ts';

export interface ReadCacheOptions extends Partial<CacheLimits> {
  /** Breaks the bound. It exists so that the simulator can show that its checker notices. */
  readonly datesByEnd?: boolean;
}

interface ReadCacheDeps extends LogDeps {
  readonly coordinator: Pick<Deps, 'clock' | 'hedging' | 'metrics'>;
}

interface TenantCache {
  readonly logs: TenantLogs;
  /** By name. A tenant without keyspaces is deleted. */
  readonly keyspaces: Map<string, KeyspaceCache>;
}

export interface CachedRead {
  readonly keyspace: Keyspace;
  readonly plan: Plan;
  /** Undefined if the read does not use the cache. */
  readonly reuse: Reuse | undefined;
}

/**
 * Keeps the results of reads, and serves one again if its replicas confirm it or it is within a staleness bound. See
 * docs/internals/validated-reads.md.
 */
export class ReadCache {
  readonly isEnabled: boolean;
  readonly #deps: ReadCacheDeps;
  readonly #budget: ByteBudget;
  readonly #tenants = new Map<string, TenantCache>();
  readonly #datesByEnd: boolean;

  constructor(deps: ReadCacheDeps, options: ReadCacheOptions = {}) {
    const { datesByEnd = false, ...overrides } = options;
    this.#deps = deps;
    this.#datesByEnd = datesByEnd;
    this.#budget = new ByteBudget({ ...defaultCacheLimits, ...overrides }, deps.coordinator.clock);
    this.isEnabled = this.#budget.maxItemBytes > 0;
    deps.coordinator.metrics.readCacheSizes.add(this.#budget);
  }

  /** Returns one read's view of the cache, or undefined if the read must neither use nor fill it. */
  lookup<T, R>(kind: 'key' | 'page', read: CachedRead): CacheLookup<T, R> | undefined {
    const { keyspace, plan, reuse } = read;
    if (!this.isEnabled || !reuse || (!reuse.validates && reuse.maxAgeMs === undefined))
      return undefined;
    const { clock, metrics } = this.#deps.coordinator;
    const cache = this.#open(keyspace);
    cache.payoff.countRead();
    const validates = reuse.validates && cache.mayValidate(clock.monotonicMs());
    if (!validates && reuse.maxAgeMs === undefined) {
      metrics.readCacheLookups.inc({ kind, result: 'paused' });
      return undefined;
    }
    const { cluster } = this.#deps;
    const deps = { clock, metrics, cluster, budget: this.#budget, datesByEnd: this.#datesByEnd };
    return new CacheLookup(deps, { cache, kind, plan, reuse: { ...reuse, validates } });
  }

  /** Invalidates the keys once `writing` has settled, whatever its outcome, and before its caller continues. */
  invalidateAfter<T>(writing: Promise<T>, { tenant }: Caller, keys: readonly KeyRef[]): Promise<T> {
    const invalidate = (): void => {
      const keyspaces = this.#tenants.get(tenant)?.keyspaces;
      if (keyspaces) for (const { keyspace, key } of keys) keyspaces.get(keyspace)?.onWritten(key);
    };
    writing.then(invalidate, invalidate);
    return writing;
  }

  #open(keyspace: Keyspace): KeyspaceCache {
    const { tenant, name } = keyspace;
    const known = this.#tenants.get(tenant)?.keyspaces.get(name);
    if (known?.isFor(keyspace)) return known;
    if (known) this.#budget.release(known);
    const own = this.#tenants.get(tenant) ?? {
      logs: new TenantLogs(this.#deps, tenant),
      keyspaces: new Map<string, KeyspaceCache>(),
    };
    const onRemoved = (): void => {
      own.keyspaces.delete(name);
      if (own.keyspaces.size === 0) this.#tenants.delete(tenant);
    };
    const { clock } = this.#deps.coordinator;
    const { cluster } = this.#deps;
    const deps = { clock, cluster, budget: this.#budget, logs: own.logs, onRemoved };
    const created = new KeyspaceCache(deps, keyspace);
    this.#tenants.set(tenant, own);
    own.keyspaces.set(name, created);
    created.touch();
    return created;
  }
}
