import type { StoreError } from '../../base/errors.ts';
import { TokenBucket, type BucketShape } from '../../base/runtime/token-bucket.ts';
import {
  countNames,
  rateNames,
  retryAfterMsByQuota,
  type Account,
  type CountName,
  type RateName,
} from './account.ts';
import type { ByteHolder } from './gateway-budget.ts';
import { userLimitExceeded } from './rejection.ts';
import type { UserKind, UserLimits } from './user-limits.ts';

interface UserAccountOptions {
  readonly kind: UserKind;
  readonly parent: Account;
  readonly limits: UserLimits;
  /** Called when the last open request, socket or subscription closes. */
  readonly onIdle: () => void;
}

/**
 * The usage and limits of one signed-in user, or of all of a tenant's visitors, at this gateway. Its checks run before
 * the tenant's, so a rejected request uses none of the tenant's quota.
 */
export class UserAccount implements ByteHolder {
  /** The tenant's account. */
  readonly parent: Account;
  readonly #kind: UserKind;
  readonly #onIdle: () => void;
  readonly #buckets: Readonly<Record<RateName, TokenBucket>>;
  readonly #counts: Record<CountName, number> = {
    concurrentRequests: 0,
    sockets: 0,
    subscriptions: 0,
  };
  #limits: UserLimits;
  heldBytes = 0;
  spareBytes = 0;

  constructor({ kind, parent, limits, onIdle }: UserAccountOptions, nowMs: number) {
    this.parent = parent;
    this.#kind = kind;
    this.#onIdle = onIdle;
    this.#limits = limits;
    this.#buckets = {
      requestsPerSecond: new TokenBucket(shapeOf(limits.requestsPerSecond), nowMs),
      costPerSecond: new TokenBucket(shapeOf(limits.costPerSecond), nowMs),
    };
  }

  get inFlight(): number {
    return this.#counts.concurrentRequests;
  }

  get hasOpen(): boolean {
    return countNames.some((name) => this.#counts[name] > 0);
  }

  /** Applies new limits. Anything already open stays open. */
  setLimits(limits: UserLimits, nowMs: number): void {
    if (limits === this.#limits) return;
    this.#limits = limits;
    for (const name of rateNames) this.#buckets[name].reshape(shapeOf(limits[name]), nowMs);
  }

  /** Throws LIMIT_EXCEEDED if `amount` is not available. Charges nothing. */
  checkRate(name: RateName, amount: number, nowMs: number): void {
    const waitMs = this.#buckets[name].waitMs(amount, nowMs);
    if (waitMs > 0) throw this.#reject(name, waitMs);
  }

  charge(name: RateName, amount: number): void {
    this.#buckets[name].take(amount);
  }

  /** Throws LIMIT_EXCEEDED if no more can be opened. */
  checkCount(name: CountName): void {
    if (this.#counts[name] >= this.#limits[name])
      throw this.#reject(name, retryAfterMsByQuota[name]);
  }

  open(name: CountName): void {
    this.#counts[name] += 1;
  }

  close(name: CountName): void {
    this.#counts[name] -= 1;
    if (!this.hasOpen) this.#onIdle();
  }

  #reject(name: keyof UserLimits, retryAfterMs: number): StoreError {
    this.parent.totals.refused += 1;
    return userLimitExceeded({ kind: this.#kind, name, limit: this.#limits[name], retryAfterMs });
  }
}

function shapeOf(perSecond: number): BucketShape {
  return { perSecond, burst: perSecond };
}
