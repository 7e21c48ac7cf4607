import type { AssembledStore } from './store.ts';
import type { Config } from '../config/config.ts';
import { mirroredKeyspaces } from '../service/keyspaces/mirrored-keyspaces.ts';
import { withSignedWriteIds } from '../service/signing/signed-write-ids.ts';
import { toStore } from '../service/store-layer.ts';
import type { Store } from '../service/store.ts';
import { Gossip } from '../gossip/gossip.ts';
import { Admission } from '../quotas/admission.ts';
import { DemandExchange } from '../quotas/demand-exchange.ts';
import { limitStore, meterScans } from '../quotas/limited-store.ts';
import { GatewayBudget, byteLimitsFor, registerBudgetMetrics } from '../quotas/gateway-budget.ts';
import { pushQuotaCheck } from '../quotas/push-quota.ts';
import { StorageUsage } from '../quotas/storage-usage.ts';
import { UsageReport } from '../quotas/usage.ts';
import { WorkQueue } from '../quotas/work-queue.ts';
import type { GossipTable } from '../replica/gossip-table.ts';
import { meterReads } from '../quotas/metered-reads.ts';
import { heapLimitBytes, watchHeap } from '../runtime/heap.ts';
import type { IdleScheduler } from '../runtime/idle-scheduler.ts';
import type { TenantAdministration } from '../tenancy/administration.ts';

export interface Quotas {
  readonly services: {
    readonly admission: Admission;
    /** The store, wrapped so that it enforces tenant quotas. */
    readonly store: Store;
    readonly usage: UsageReport;
  };
  /** Reads that no tenant quota applies to. Long scans still count against a user's own limits. */
  readonly unlimitedStore: Pick<Store, 'get' | 'getMany' | 'range' | 'find'>;
  /** Charges reads to the gateway's budget, and applies no other limit. */
  readonly meteredStore: Store;
  readonly checkPush: ReturnType<typeof pushQuotaCheck>;
  close(): void;
}

/** Each tenant's share of a busy replica. `openQuotas` sets `of`, because replicas are opened before tenants load. */
export interface TenantWeights {
  of: (tenant: string) => number;
}

/** Sets up quota enforcement for one gateway, including the demand exchange with its peers. */
export function openQuotas(deps: {
  readonly config: Pick<Config, 'limits'>;
  readonly assembled: AssembledStore;
  readonly tenants: TenantAdministration;
  readonly weights: TenantWeights;
  readonly idle: IdleScheduler;
  readonly gossipTables: () => readonly GossipTable[];
}): Quotas {
  const { assembled, tenants, config, weights, gossipTables, idle } = deps;
  weights.of = (tenant) => tenants.tenants.quotaOf(tenant)?.weight ?? 1;
  const { clock, log, gatewayId, metrics } = assembled.deps;
  const { operationsAtOnce: operations, answerBytes, queueDelayMs } = config.limits;
  const { heldBytes } = byteLimitsFor(heapLimitBytes(), config.limits);
  const queue = new WorkQueue({
    clock,
    targetDelayMs: queueDelayMs,
    replicaDelayMs: (nowMs) => metrics.replicaBacklog.delayMs(nowMs),
  });
  const limits = { operations, bytes: heldBytes, answerBytes };
  const budget = new GatewayBudget(limits, queue, watchHeap(clock));
  registerBudgetMetrics(budget, metrics);
  const admission = new Admission({
    clock,
    budget,
    timeouts: assembled.timeouts,
    queryLimits: config.limits,
    maxSockets: config.limits.socketsMax,
    quotaOf: (tenant) => tenants.tenants.quotaOf(tenant),
    onRequest: idle.onRequest,
  });
  idle.stayActiveWhile(() => admission.longLivedCount > 0);
  const gossip =
    assembled.topology?.gossip ?? new Gossip({ clock, gatewayId, tables: gossipTables });
  const exchange = new DemandExchange({ clock, log, admission, gossip });
  const store = meterReads(withSignedWriteIds(assembled.store, assembled.signer), admission);
  const sizes = new StorageUsage({
    clock,
    log,
    region: assembled.cluster.region,
    store: {
      keyspaces: async (caller) =>
        mirroredKeyspaces(assembled.directory, caller.tenant) ?? store.keyspaces(caller),
    },
    isCutOff: () => assembled.directory.mirror?.isCutOff === true,
    get gossipTables() {
      return gossipTables();
    },
  });
  const exchangeLoop = exchange.start();
  return {
    services: {
      admission,
      store: limitStore({ store, admission, sizes }),
      usage: new UsageReport({ clock, admission, exchange, sizes, store }),
    },
    unlimitedStore: toStore({ ...store, scan: meterScans(store, admission) }),
    meteredStore: store,
    checkPush: pushQuotaCheck({ store, admission, sizes }),
    close: () => exchangeLoop.stop(),
  };
}
