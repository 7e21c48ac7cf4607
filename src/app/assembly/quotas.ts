import type { AssembledStore } from './store.ts';
import type { Config } from '../../base/config/config.ts';
import { mirroredKeyspaces } from '../../data/metadata/keyspaces/mirrored-keyspaces.ts';
import { withSignedWriteIds } from '../../data/service/signing/signed-write-ids.ts';
import { toStore } from '../../data/service/store-layer.ts';
import type { Store } from '../../data/service/store.ts';
import { Gossip } from '../../replication/gossip/gossip.ts';
import { Admission } from '../../security/quotas/admission.ts';
import { DemandExchange } from '../../security/quotas/demand-exchange.ts';
import { limitStore, meterScans } from '../../security/quotas/limited-store.ts';
import {
  GatewayBudget,
  byteLimitsFor,
  registerBudgetMetrics,
} from '../../security/quotas/gateway-budget.ts';
import { pushQuotaCheck } from '../../security/quotas/push-quota.ts';
import { StorageUsage } from '../../security/quotas/storage-usage.ts';
import { UsageReport } from '../../security/quotas/usage.ts';
import { WorkQueue } from '../../security/quotas/work-queue.ts';
import type { GossipTable } from '../../replication/replica/gossip-table.ts';
import { meterReads } from '../../security/quotas/metered-reads.ts';
import { heapLimitBytes, watchHeap } from '../../base/runtime/heap.ts';
import type { IdleScheduler } from '../../base/runtime/idle-scheduler.ts';
import type { TenantAdministration } from '../../security/tenancy/administration.ts';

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
