import type { Clock } from '../runtime/clock.ts';
import type { Quota } from '../tenancy/tenant-record.ts';
import { Account, type StandingName, type Weight } from './account.ts';
import { limitExceeded, type Refusal } from './refusal.ts';
import { GatewayBudget, type Reservation } from './gateway-budget.ts';

interface Parts {
  readonly clock: Clock;
  /**
   * What a tenant, as filed, may use: from memory, at once. Authentication keeps that memory young, so
   * a change of an operator's counts within seconds.
   */
  readonly quotaOf: (tenant: string) => Quota | undefined;
  /** Left out: one of the usual size. */
  readonly budget?: GatewayBudget;
  /** Called whenever a tenant asks for something. */
  readonly onAsked?: () => void;
  /** Left out: 20,000. */
  readonly accountsMax?: number;
}

/** Accounts that are looked at for one that can be forgotten. */
const lookedAtMax = 32;

/**
 * THE GATE: whatever a tenant asks of this gateway is charged here, once, before anything is done for
 * it, by whichever transport it came. What the gateway does of itself — repair, hints, background
 * reads — never comes by.
 */
export class Admission {
  readonly #parts: Parts;
  readonly #accounts = new Map<string, Account>();
  /** What this gateway has in hand, of all tenants. */
  readonly budget: GatewayBudget;
  /** How many gateways there are, as far as is known. */
  gateways = 1;
  /** Sockets and subscriptions that are open here, of all tenants. */
  standing = 0;
  /** Tells the other gateways of a tenant, and then hears from them; undefined where none are. */
  look: ((account: Account) => Promise<void>) | undefined;

  constructor(parts: Parts) {
    this.#parts = parts;
    this.budget = parts.budget ?? new GatewayBudget();
  }

  /** The account of a tenant, as filed, with what it may use now. */
  of(tenant: string): Account {
    const { clock, quotaOf, onAsked } = this.#parts;
    onAsked?.();
    const account = this.#accounts.get(tenant) ?? this.#open(tenant);
    const quota = quotaOf(tenant);
    // A tenant of which nothing is remembered has what it had.
    if (quota !== undefined && quota !== account.quota)
      account.setQuota(quota, clock.monotonicMs());
    return account;
  }

  /**
   * Charges a request, in the turn in which it comes. Undefined: it is let in, and the caller calls
   * `leave` of the account when it is answered.
   */
  admit(account: Account, weight: Weight): Refusal | undefined {
    return account.admit(weight, this.#parts.clock.monotonicMs());
  }

  /**
   * Before a request of this tenant is even read: its bytes are then counted in the reservation that
   * this answers.
   * Errors: LIMIT_EXCEEDED, OVERLOADED.
   */
  checkBeforeBody(tenant: string): Reservation {
    const account = this.of(tenant);
    const refusal = account.checkBeforeBody(this.#parts.clock.monotonicMs());
    if (refusal) throw limitExceeded(refusal);
    this.budget.checkOperations(account.underWay);
    return this.budget.reserve(account).begin();
  }

  /**
   * `admit` for callers that throw; they call the answer when the request is answered. Errors:
   * LIMIT_EXCEEDED; OVERLOADED, for which no tenant is charged.
   */
  enter(account: Account, weight: Weight): () => void {
    const { budget } = this;
    const { bytes = 0 } = weight;
    budget.checkOperations(account.underWay);
    if (bytes > 0) budget.checkBytes(account);
    const refusal = this.admit(account, weight);
    if (refusal) throw limitExceeded(refusal);
    budget.enter();
    budget.keep(account, bytes);
    return () => {
      account.leave();
      budget.leave();
      budget.keep(account, -bytes);
    };
  }

  /**
   * One more of what stays open; first the gateway publishes that it wants one more, then it looks up
   * what the other gateways have open. Errors: LIMIT_EXCEEDED. The answer closes it again, however
   * often it is called.
   */
  async open(tenant: string, name: StandingName): Promise<() => void> {
    const account = this.of(tenant);
    const count = account.counts[name];
    if (this.look && count.limit !== undefined && count.hasRoom) {
      count.want(1);
      await this.look(account).finally(() => count.want(-1));
    }
    const refusal = account.open(name, this.#parts.clock.monotonicMs());
    if (refusal) throw limitExceeded(refusal);
    let isOpen = true;
    this.standing += 1;
    return () => {
      if (!isOpen) return;
      isOpen = false;
      account.close(name);
      this.standing -= 1;
    };
  }

  accounts(): IterableIterator<Account> {
    return this.#accounts.values();
  }

  #open(tenant: string): Account {
    const { clock, accountsMax = 20_000 } = this.#parts;
    const nowMs = clock.monotonicMs();
    if (this.#accounts.size >= accountsMax) this.#forgetOne(nowMs);
    const account = new Account(tenant, { nowMs, gateways: this.gateways });
    this.#accounts.set(tenant, account);
    return account;
  }

  /**
   * The first of those that were looked at longest ago and are idle. Only a few are looked at, and
   * those that are not idle go behind the others: so many more than `accountsMax` may be remembered as
   * were busy within the last seconds.
   */
  #forgetOne(nowMs: number): void {
    let left = lookedAtMax;
    for (const [tenant, account] of this.#accounts) {
      this.#accounts.delete(tenant);
      if (account.isIdle(nowMs)) return;
      this.#accounts.set(tenant, account);
      left -= 1;
      if (left === 0) return;
    }
  }
}
