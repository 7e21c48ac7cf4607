import type { Quota } from '../tenancy/tenant-record.ts';
import { ConcurrencyLimit } from './concurrency-limit.ts';
import { LongLivedLimit } from './long-lived-limit.ts';
import { noPeers, RateLimit, type PeerDemand } from './rate-limit.ts';
import type { QuotaRejection } from './rejection.ts';
import { TenantQueue } from './tenant-queue.ts';

export interface RequestCost {
  readonly cost: number;
  /** Size of the request text, if the transport has not reserved it already. */
  readonly bytes?: number;
}

/** Quotas on the number of requests, sockets or subscriptions that are open concurrently. */
export type CountName = 'concurrentRequests' | 'sockets' | 'subscriptions';
export type RateName = 'requestsPerSecond' | 'costPerSecond';
/** Quotas on long-lived resources, where an excess would not correct itself quickly. */
export type LongLivedName = 'sockets' | 'subscriptions';
export const countNames: readonly CountName[] = ['concurrentRequests', 'sockets', 'subscriptions'];
export const rateNames: readonly RateName[] = ['requestsPerSecond', 'costPerSecond'];

/** Retry delay suggested to the client when a count quota is exhausted. */
export const retryAfterMsByQuota = {
  concurrentRequests: 100,
  sockets: 1_000,
  subscriptions: 1_000,
} as const;

/**
 * One tenant's usage and limits at this gateway.
 *
 * All methods are synchronous arithmetic on in-memory state, so a request is admitted or rejected in the event-loop
 * tick in which it arrives.
 */
export class Account {
  readonly tenant: string;
  readonly counts: Readonly<Record<LongLivedName, LongLivedLimit>> & {
    readonly concurrentRequests: ConcurrencyLimit;
  };
  readonly #rates: Record<RateName, RateLimit | undefined> = {
    requestsPerSecond: undefined,
    costPerSecond: undefined,
  };
  readonly #peerDemand: Partial<Record<RateName, PeerDemand>> = {};
  #gateways: number;
  #quota: Quota = {};
  /** Counters since the account was created. */
  readonly totals = { requests: 0, cost: 0, refused: 0 };
  /** Monotonic time of the tenant's last request. */
  lastUsedMs: number;
  /** Bytes that the tenant's requests hold in the `GatewayBudget`. */
  heldBytes = 0;
  spareBytes = 0;
  readonly queue = new TenantQueue();

  constructor(tenant: string, snapshot: { readonly nowMs: number; readonly gateways: number }) {
    this.tenant = tenant;
    this.lastUsedMs = snapshot.nowMs;
    this.#gateways = snapshot.gateways;
    const peerDemand = { ...noPeers, gateways: snapshot.gateways };
    this.counts = {
      concurrentRequests: new ConcurrencyLimit(peerDemand),
      sockets: new LongLivedLimit(),
      subscriptions: new LongLivedLimit(),
    };
  }

  get quota(): Quota {
    return this.#quota;
  }

  get inFlight(): number {
    return this.counts.concurrentRequests.open;
  }

  /** Applies a new quota. Anything already open stays open. */
  setQuota(quota: Quota, nowMs: number): void {
    if (quota === this.#quota) return;
    this.#quota = quota;
    for (const name of countNames) this.counts[name].setLimit(quota[name]);
    for (const name of rateNames) {
      const limit = quota[name];
      if (limit === undefined) this.#rates[name] = undefined;
      else if (this.#rates[name]) this.#rates[name].setLimit(limit, nowMs);
      else this.#rates[name] = new RateLimit(limit, this.#peerDemandFor(name), nowMs);
    }
  }

  /** Checks the request rate before the body is read, so that a flood is cheap to reject. Charges nothing. */
  checkBeforeBody(nowMs: number): QuotaRejection | undefined {
    this.lastUsedMs = nowMs;
    const requests = this.#rates.requestsPerSecond;
    const waitMs = requests?.waitBeforeBodyMs(nowMs) ?? 0;
    return requests && waitMs > 0
      ? this.#rejectRate('requestsPerSecond', requests, waitMs)
      : undefined;
  }

  /** Charges one request, or returns why it is rejected. An admitted request must call `leave`. */
  admit({ cost }: RequestCost, nowMs: number): QuotaRejection | undefined {
    this.lastUsedMs = nowMs;
    const { concurrentRequests } = this.counts;
    const { requestsPerSecond: requests, costPerSecond: costs } = this.#rates;
    // Query both limits even if the first rejects, because recorded demand determines each gateway's share.
    const requestWaitMs = requests?.waitMs(1, nowMs) ?? 0;
    const costWaitMs = costs?.waitMs(cost, nowMs) ?? 0;
    if (requests && requestWaitMs > 0)
      return this.#rejectRate('requestsPerSecond', requests, requestWaitMs);
    if (costs && costWaitMs > 0) return this.#rejectRate('costPerSecond', costs, costWaitMs);
    if (!concurrentRequests.hasCapacity) return this.#rejectCount('concurrentRequests');
    requests?.take(1);
    costs?.take(cost);
    concurrentRequests.add();
    this.totals.requests += 1;
    this.totals.cost += cost;
    return undefined;
  }

  /** Charges more work of an admitted request, or returns why it is rejected. */
  charge(cost: number, nowMs: number): QuotaRejection | undefined {
    this.lastUsedMs = nowMs;
    const costs = this.#rates.costPerSecond;
    const waitMs = costs?.waitMs(cost, nowMs) ?? 0;
    if (costs && waitMs > 0) return this.#rejectRate('costPerSecond', costs, waitMs);
    costs?.take(cost);
    this.totals.cost += cost;
    return undefined;
  }

  /** Charges work that has been done already. It can only delay later requests. */
  addDebt(cost: number, nowMs: number): void {
    const costs = this.#rates.costPerSecond;
    // This records the demand and refills the bucket.
    costs?.waitMs(cost, nowMs);
    costs?.take(cost);
    this.totals.cost += cost;
  }

  leave(): void {
    this.counts.concurrentRequests.remove();
  }

  /** Counts a new socket or subscription, or returns why it is rejected. Pair with `close`. */
  open(name: LongLivedName, nowMs: number): QuotaRejection | undefined {
    this.lastUsedMs = nowMs;
    const count = this.counts[name];
    if (!count.hasCapacity) return this.#rejectCount(name);
    count.add();
    return undefined;
  }

  close(name: LongLivedName): void {
    this.counts[name].remove();
  }

  countRejection(rejection: QuotaRejection): QuotaRejection {
    this.totals.refused += 1;
    return rejection;
  }

  tick(seconds: number, nowMs: number): void {
    this.counts.concurrentRequests.tick();
    for (const name of rateNames) this.#rates[name]?.tick(seconds, nowMs);
  }

  /** Returns the local demand to report to peers. */
  demand(name: CountName | RateName): number {
    return name in this.counts
      ? this.counts[name as CountName].demand
      : (this.#rates[name as RateName]?.demand ?? 0);
  }

  /** Records the combined demand at all other gateways. */
  setPeerDemand(
    others: Readonly<Record<CountName | RateName, number>>,
    snapshot: PeerSnapshot,
  ): void {
    this.#gateways = snapshot.gateways;
    for (const name of countNames)
      this.counts[name].setPeerDemand({ others: others[name], gateways: snapshot.gateways });
    for (const name of rateNames) {
      const peerDemand = { others: others[name], gateways: snapshot.gateways };
      this.#peerDemand[name] = peerDemand;
      this.#rates[name]?.setPeerDemand(peerDemand, snapshot.nowMs);
    }
  }

  /**
   * Returns true if nothing is open and all buckets are full. Evicting such an account loses only its totals and gives
   * the tenant no extra quota.
   */
  isIdle(nowMs: number): boolean {
    const hasNothingOpen = countNames.every((name) => this.counts[name].open === 0);
    const isFull = rateNames.every((name) => this.#rates[name]?.isBucketFull(nowMs) ?? true);
    return this.heldBytes + this.spareBytes === 0 && hasNothingOpen && isFull;
  }

  #peerDemandFor(name: RateName): PeerDemand {
    return this.#peerDemand[name] ?? { ...noPeers, gateways: this.#gateways };
  }

  #rejectRate(
    quota: RateName,
    { limit, totalDemand }: RateLimit,
    retryAfterMs: number,
  ): QuotaRejection {
    return this.countRejection({ quota, limit, used: Math.max(limit, totalDemand), retryAfterMs });
  }

  #rejectCount(quota: CountName): QuotaRejection {
    const { limit = 0, used } = this.counts[quota];
    return this.countRejection({ quota, limit, used, retryAfterMs: retryAfterMsByQuota[quota] });
  }
}

export interface PeerSnapshot {
  readonly gateways: number;
  readonly nowMs: number;
}
