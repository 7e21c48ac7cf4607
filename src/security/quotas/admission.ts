import type { Footprint } from '../../data/service/footprint.ts';
import { StoreError } from '../../base/errors.ts';
import type { TimeoutRules } from '../../data/service/request/request-plan.ts';
import type { Caller } from '../../data/service/store.ts';
import { userIdOf } from '../tenancy/principal.ts';
import type { Quota } from '../tenancy/tenant-record.ts';
import { Account, type LongLivedName, type RequestCost } from './account.ts';
import {
  checkLimit,
  limitExceeded,
  userDocumentTooExpensive,
  type QuotaRejection,
} from './rejection.ts';
import {
  GatewayBudget,
  overloadedError,
  type ByteHolder,
  type Reservation,
  type Workspace,
} from './gateway-budget.ts';
import type { UserAccount } from './user-account.ts';
import { UserAccounts, type UserAccountsOptions } from './user-accounts.ts';
import { maxUserDocumentCost } from './user-limits.ts';
import type { QueuedOperation } from './work-queue.ts';

interface AdmissionDeps extends UserAccountsOptions {
  /**
   * Returns the cached quota for a tenant's stored name. Authentication refreshes the cache, so changes take effect
   * within seconds.
   */
  readonly quotaOf: (tenant: string) => Quota | undefined;
  readonly budget?: GatewayBudget;
  /** The store's timeouts, which also bound how long a request waits to run. */
  readonly timeouts?: TimeoutRules;
  readonly queryLimits?: QueryLimits;
  /** Called on every tenant request. */
  readonly onRequest?: () => void;
  readonly maxAccounts?: number;
}

/** The settings of the same names in `limits`. */
interface QueryLimits {
  readonly scannedRecords: number;
  readonly pageBytes: number;
}

const maxEvictionCandidates = 32;
/** A larger request is refused immediately, to free its memory. */
const maxDelayedBytes = 8_192;

/**
 * Admission control. Every tenant request is charged here once, before any work is done, whatever its transport.
 * Internal work (repair, hints, background reads) is not charged. A USER must pass its own limits before the tenant's.
 */
export class Admission {
  readonly #deps: AdmissionDeps;
  readonly #accounts = new Map<string, Account>();
  readonly budget: GatewayBudget;
  readonly users: UserAccounts;
  readonly timeouts: TimeoutRules;
  readonly queryLimits: QueryLimits;
  /** Number of live gateways, including this one. */
  gateways = 1;
  /** Open sockets and subscriptions at this gateway, across all tenants. */
  longLivedCount = 0;
  /** Publishes the account's demand and then reads the peers' demand. Set by `DemandExchange`. */
  syncWithPeers: ((account: Account) => Promise<void>) | undefined;

  constructor(deps: AdmissionDeps) {
    this.#deps = deps;
    this.budget = deps.budget ?? new GatewayBudget();
    this.users = new UserAccounts(deps);
    this.timeouts = deps.timeouts ?? { requestMs: 2_000, requestMaxMs: 30_000 };
    this.queryLimits = deps.queryLimits ?? { scannedRecords: 50_000, pageBytes: 4 * 1_048_576 };
  }

  /** Returns the account for a tenant's stored name, updated with its current quota. */
  of(tenant: string): Account {
    const { clock, quotaOf, onRequest } = this.#deps;
    onRequest?.();
    const account = this.#accounts.get(tenant) ?? this.#createAccount(tenant);
    const quota = quotaOf(tenant);
    // If the tenant is not cached, keep its last known quota.
    if (quota !== undefined && quota !== account.quota)
      account.setQuota(quota, clock.monotonicMs());
    return account;
  }

  /** Returns the account that the caller's bytes are charged to. */
  holderOf(caller: Caller): ByteHolder {
    const account = this.of(caller.tenant);
    return this.#userOf(caller, account) ?? account;
  }

  openWorkspace(caller: Caller, footprint: Footprint | undefined): Workspace {
    return this.budget.openWorkspace(this.holderOf(caller), footprint);
  }

  /** See `Account.admit`. */
  admit(account: Account, cost: RequestCost): QuotaRejection | undefined {
    return account.admit(cost, this.#deps.clock.monotonicMs());
  }

  /**
   * Checks limits before the request body is read, and returns the reservation that counts its bytes. Throws
   * LIMIT_EXCEEDED or OVERLOADED.
   */
  checkBeforeBody(caller: Caller): Reservation {
    const nowMs = this.#deps.clock.monotonicMs();
    const account = this.of(caller.tenant);
    const user = this.#userOf(caller, account);
    user?.checkRate('requestsPerSecond', 1, nowMs);
    const rejection = account.checkBeforeBody(nowMs);
    if (rejection) throw limitExceeded(rejection, caller);
    this.budget.checkOperations(account.inFlight, user?.inFlight);
    if (this.budget.queue.refusesUnread(account)) throw overloadedError();
    return this.budget.reserve(user ?? account).start();
  }

  /** Throws the error, or rejects with it later if it is one of a flood of OVERLOADED. See `RefusalPacer`. */
  refuse(
    caller: Caller,
    error: unknown,
    request: QueuedOperation & { readonly bytes: number },
  ): Promise<never> {
    const { queue, maxDelayedRefusals } = this.budget;
    const isOverloaded = error instanceof StoreError && error.code === 'OVERLOADED';
    if (!isOverloaded || request.bytes > maxDelayedBytes) throw error;
    const delay = queue.refusals.delay(this.of(caller.tenant).queue, request, maxDelayedRefusals);
    if (!delay) throw error;
    return delay.then(() => Promise.reject(error));
  }

  /**
   * Charges a request to a USER's own rate, or throws LIMIT_EXCEEDED. Call it before parsing, so that invalid documents
   * count too. Does nothing for other roles.
   */
  chargeUser(caller: Caller): void {
    const user = this.#userOf(caller);
    user?.checkRate('requestsPerSecond', 1, this.#deps.clock.monotonicMs());
    user?.charge('requestsPerSecond', 1);
  }

  /** Charges a USER for more work of a request that was admitted. The debt delays that user's next requests. */
  chargeUserCost(caller: Caller, cost: number): void {
    this.#userOf(caller)?.charge('costPerSecond', cost);
  }

  /** Like `chargeUserCost`, and charges the tenant too. */
  chargeScan(caller: Caller, cost: number): void {
    this.of(caller.tenant).addDebt(cost, this.#deps.clock.monotonicMs());
    this.chargeUserCost(caller, cost);
  }

  /** Returns the LIMIT_EXCEEDED of a running operation that has reached a cost which its document could not have. */
  checkOperationCost(caller: Caller, cost: number): StoreError | undefined {
    const account = this.of(caller.tenant);
    const violation = checkLimit('documentCost', account.quota.documentCost, cost);
    if (violation) return limitExceeded(account.countRejection(violation), caller);
    return caller.role === 'USER' ? this.#userDocumentError(account, cost) : undefined;
  }

  /**
   * Charges a store call of a custom resolver to the cost limits of the user and the tenant, or throws LIMIT_EXCEEDED.
   * The call's operation has already been counted as a request.
   */
  chargeCall(caller: Caller, cost: number): void {
    const nowMs = this.#deps.clock.monotonicMs();
    const account = this.of(caller.tenant);
    const user = this.#userOf(caller, account);
    if (user) this.#checkUserDocument(account, cost);
    user?.checkRate('costPerSecond', cost, nowMs);
    const rejection = account.charge(cost, nowMs);
    if (rejection) throw limitExceeded(rejection, caller);
    user?.charge('costPerSecond', cost);
  }

  /**
   * Like `admit`, but also applies the user's limits and the gateway budget. Returns a function to call when the
   * request completes. Throws LIMIT_EXCEEDED, or OVERLOADED without charging the tenant.
   */
  enter(caller: Caller, account: Account, cost: RequestCost): () => void {
    const { budget } = this;
    const { bytes = 0 } = cost;
    const user = this.#userOf(caller, account);
    const holder = user ?? account;
    if (user) {
      this.#checkUserDocument(account, cost.cost);
      user.checkRate('costPerSecond', cost.cost, this.#deps.clock.monotonicMs());
      user.checkCount('concurrentRequests');
    }
    budget.checkOperations(account.inFlight, user?.inFlight);
    if (bytes > 0) budget.checkBytes(holder);
    const rejection = this.admit(account, cost);
    if (rejection) throw limitExceeded(rejection, caller);
    user?.charge('costPerSecond', cost.cost);
    user?.open('concurrentRequests');
    budget.enter();
    budget.addBytes(holder, bytes);
    return () => {
      user?.close('concurrentRequests');
      account.leave();
      budget.leave();
      budget.addBytes(holder, -bytes);
    };
  }

  /** Throws LIMIT_EXCEEDED if the caller is a USER who may not open another socket or subscription. */
  checkUserCount(caller: Caller, name: LongLivedName): void {
    this.#userOf(caller)?.checkCount(name);
  }

  /** Admits a socket or subscription and returns an idempotent function that closes it. Throws LIMIT_EXCEEDED. */
  async open(caller: Caller, name: LongLivedName): Promise<() => void> {
    const account = this.of(caller.tenant);
    const user = this.#userOf(caller, account);
    user?.checkCount(name);
    // Take the user's slot before waiting, so that concurrent attempts cannot all pass the check.
    user?.open(name);
    try {
      await this.#openForTenant(caller, account, name);
    } catch (error) {
      user?.close(name);
      throw error;
    }
    let isOpen = true;
    this.longLivedCount += 1;
    return () => {
      if (!isOpen) return;
      isOpen = false;
      user?.close(name);
      account.close(name);
      this.longLivedCount -= 1;
    };
  }

  accounts(): IterableIterator<Account> {
    return this.#accounts.values();
  }

  /** Announces the intent before reading the peers' counts (see `LongLivedLimit`). */
  async #openForTenant(caller: Caller, account: Account, name: LongLivedName): Promise<void> {
    const count = account.counts[name];
    if (this.syncWithPeers && count.limit !== undefined && count.hasCapacity) {
      count.addPending(1);
      await this.syncWithPeers(account).finally(() => count.addPending(-1));
    }
    const rejection = account.open(name, this.#deps.clock.monotonicMs());
    if (rejection) throw limitExceeded(rejection, caller);
  }

  #checkUserDocument(account: Account, cost: number): void {
    const error = this.#userDocumentError(account, cost);
    if (error) throw error;
  }

  #userDocumentError(account: Account, cost: number): StoreError | undefined {
    const limit = maxUserDocumentCost(account.quota, this.gateways);
    if (cost <= limit) return undefined;
    account.totals.refused += 1;
    return userDocumentTooExpensive(cost, limit);
  }

  /** Returns undefined for roles other than USER. */
  #userOf(caller: Caller, account?: Account): UserAccount | undefined {
    if (caller.role !== 'USER') return undefined;
    return this.users.of(account ?? this.of(caller.tenant), userIdOf(caller), this.gateways);
  }

  #createAccount(tenant: string): Account {
    const { clock, maxAccounts = 20_000 } = this.#deps;
    const nowMs = clock.monotonicMs();
    if (this.#accounts.size >= maxAccounts) this.#evictIdleAccount(nowMs);
    const account = new Account(tenant, { nowMs, gateways: this.gateways });
    this.#accounts.set(tenant, account);
    return account;
  }

  /**
   * Evicts the first idle account among the oldest few, and moves busy ones to the back.
   *
   * This is not an LRU cache, because evicting a busy account would reset its limits. The map can therefore exceed
   * `maxAccounts` by the number of recently busy tenants.
   */
  #evictIdleAccount(nowMs: number): void {
    let remaining = maxEvictionCandidates;
    for (const [tenant, account] of this.#accounts) {
      this.#accounts.delete(tenant);
      if (account.isIdle(nowMs)) return;
      this.#accounts.set(tenant, account);
      remaining -= 1;
      if (remaining === 0) return;
    }
  }
}
