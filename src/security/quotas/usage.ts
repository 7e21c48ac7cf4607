import type { Store } from '../../data/service/store.ts';
import type { Clock } from '../../base/runtime/clock.ts';
import type { Account } from './account.ts';
import type { Admission } from './admission.ts';
import type { DemandExchange } from './demand-exchange.ts';
import { addDemand, demandOf, type Demand } from './demand-report.ts';
import { countIndexes } from './index-size.ts';
import type { StorageUsage } from './storage-usage.ts';

/** A tenant's usage across all live gateways. */
export interface Usage {
  /** Requests admitted since those gateways started. */
  readonly requests: number;
  /** Requests rejected by a quota since those gateways started. */
  readonly refused: number;
  /** Recent request rate, including rejected requests. */
  readonly requestsPerSecond: number;
  readonly costPerSecond: number;
  readonly concurrentRequests: number;
  readonly sockets: number;
  readonly subscriptions: number;
  readonly storedBytes: number;
  readonly keys: number;
  readonly keyspaces: number;
  readonly indexes: number;
  /** Unix time in ms at which `storedBytes` and `keys` were counted; undefined if they never were. */
  readonly countedAtMs: number | undefined;
}

interface UsageReportDeps {
  readonly clock: Clock;
  readonly admission: Admission;
  readonly exchange: DemandExchange | undefined;
  readonly sizes: StorageUsage;
  readonly store: Pick<Store, 'keyspaces'>;
}

const countTimeoutMs = 2_000;

export class UsageReport {
  readonly #deps: UsageReportDeps;

  constructor(deps: UsageReportDeps) {
    this.#deps = deps;
  }

  /** Returns the usage for a tenant's stored name. Rejects if its keyspaces cannot be listed. */
  async of(tenant: string): Promise<Usage> {
    const { clock, admission, exchange, sizes, store } = this.#deps;
    const local = currentDemand(admission.of(tenant));
    const [peers, keyspaces] = await Promise.all([
      exchange?.peerDemand(tenant),
      store.keyspaces({ tenant }, { mayBeStale: true }),
      sizes.refresh(tenant, countTimeoutMs),
    ]);
    const stored = sizes.lastCount(tenant);
    return {
      ...(peers ? addDemand(local, peers) : local),
      keyspaces: keyspaces.length,
      indexes: countIndexes(keyspaces),
      storedBytes: stored?.size.bytes ?? 0,
      keys: stored?.size.keys ?? 0,
      countedAtMs: stored && clock.nowMs() - stored.ageMs,
    };
  }
}

/** Returns current counts instead of the last reported peaks. Rates remain moving averages. */
function currentDemand(account: Account): Demand {
  const { concurrentRequests, sockets, subscriptions } = account.counts;
  return {
    ...demandOf(account),
    concurrentRequests: concurrentRequests.open,
    sockets: sockets.open,
    subscriptions: subscriptions.open,
  };
}
