import { LRUCache } from 'lru-cache';
import type { Clock } from '../../base/runtime/clock.ts';
import { smallCacheBytes } from '../../base/runtime/heap.ts';
import type { Account } from './account.ts';
import { UserAccount } from './user-account.ts';
import {
  userLimitsOf,
  type UserKind,
  type UserLimitInputs,
  type UserLimits,
} from './user-limits.ts';

export interface UserAccountsOptions {
  readonly clock: Clock;
  /** The gateway's limit on WebSocket connections. Default: none. */
  readonly maxSockets?: number | undefined;
  /** Memory for the accounts of recent users. Default: `smallCacheBytes`, or up to about 20,000 users. */
  readonly userCacheBytes?: number | undefined;
}

type TenantLimits = UserLimitInputs & Readonly<Record<UserKind, UserLimits>>;

/** Approximate size of an account without its key. */
const accountBytes = 700;

/**
 * The accounts of all tenants' users at this gateway.
 *
 * Memory is bounded by the cache size plus one account per open request, socket or subscription. Evicting an account
 * refills its buckets, but that takes thousands of other users between two requests of the same one.
 */
export class UserAccounts {
  readonly #options: UserAccountsOptions;
  readonly #recent: LRUCache<string, UserAccount>;
  /** Evicted accounts that still have something open. Forgetting them would reset their counts. */
  readonly #busy = new Map<string, UserAccount>();
  readonly #limits = new WeakMap<Account, TenantLimits>();

  constructor(options: UserAccountsOptions) {
    this.#options = options;
    this.#recent = new LRUCache({
      maxSize: options.userCacheBytes ?? smallCacheBytes(),
      sizeCalculation: (_user, key) => accountBytes + 2 * key.length,
      dispose: (user, key, reason) => {
        if (reason === 'evict' && user.hasOpen) this.#busy.set(key, user);
      },
    });
  }

  get size(): number {
    return this.#recent.size + this.#busy.size;
  }

  /** Returns the account for a result of `userIdOf`, updated with its current limits. */
  of(parent: Account, userId: string, gateways: number): UserAccount {
    const nowMs = this.#options.clock.monotonicMs();
    const kind = userId === '' ? 'visitor' : 'user';
    const limits = this.#limitsOf(parent, gateways)[kind];
    const key = `${parent.tenant}/${userId}`;
    const known = this.#recent.get(key) ?? this.#busy.get(key);
    // The parent differs if the tenant's account was evicted, which happens only while nothing is open.
    if (known?.parent === parent) {
      known.setLimits(limits, nowMs);
      return known;
    }
    const onIdle = (): void => void this.#busy.delete(key);
    const created = new UserAccount({ kind, parent, limits, onIdle }, nowMs);
    this.#recent.set(key, created);
    return created;
  }

  #limitsOf(account: Account, gateways: number): TenantLimits {
    const { quota } = account;
    const cached = this.#limits.get(account);
    if (cached?.quota === quota && cached.gateways === gateways) return cached;
    const inputs = { quota, gateways, maxSockets: this.#options.maxSockets ?? Infinity };
    const limits = {
      ...inputs,
      user: userLimitsOf('user', inputs),
      visitor: userLimitsOf('visitor', inputs),
    };
    this.#limits.set(account, limits);
    return limits;
  }
}
