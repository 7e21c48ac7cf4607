import type { Quota } from '../tenancy/tenant-record.ts';

/** Who a limit applies to: one signed-in user, or all of a tenant's visitors together. */
export type UserKind = 'user' | 'visitor';

/** The limits at one gateway. Each bounds the use of the tenant quota with the same name. */
export interface UserLimits {
  readonly requestsPerSecond: number;
  readonly costPerSecond: number;
  readonly concurrentRequests: number;
  readonly sockets: number;
  readonly subscriptions: number;
}

export interface UserLimitInputs {
  readonly quota: Quota;
  /** Number of live gateways, including this one. */
  readonly gateways: number;
  /** The gateway's limit on WebSocket connections, across all tenants. */
  readonly maxSockets: number;
}

/** The default of both per-user quotas, and the minimum of the counts that are derived from them. */
const defaultLimit = 100;
/** The average cost that a user's requests may have. The default rate then reads about 3,000 entries per second. */
const costPerRequest = 100;

/**
 * `users` is the number of users whose limits the caller gets. `share` is the most that it gets of a tenant quota.
 * Anyone can act as a visitor, so the two shares together must leave something for the other users.
 */
const kinds = {
  user: { users: 1, share: 1 / 4 },
  visitor: { users: 100, share: 1 / 2 },
} as const;

/**
 * Returns the maximum cost of one USER document: half of a gateway's part of the tenant's rate.
 *
 * A full bucket admits any cost and goes into debt, so the per-user rate alone would let one expensive document block
 * the tenant's other requests for seconds.
 */
export function maxUserDocumentCost({ costPerSecond = Infinity }: Quota, gateways: number): number {
  return Math.max(1, Math.floor(costPerSecond / gateways / 2));
}

/**
 * Derives the limits of a signed-in user, or of all visitors, from the tenant's quota.
 *
 * Gateways do not exchange the usage of individual users, so each enforces its part of the share alone. An explicit
 * per-user quota is not reduced to the share.
 */
export function userLimitsOf(kind: UserKind, inputs: UserLimitInputs): UserLimits {
  const { quota, gateways, maxSockets } = inputs;
  const { users, share } = kinds[kind];
  const { userRequestsPerSecond, userSubscriptions } = quota;
  const requests = userRequestsPerSecond ?? defaultLimit;
  const subscriptions = userSubscriptions ?? defaultLimit;
  const shareOf = (total: number): number => Math.max(1, Math.floor(total * share));
  const limit = (name: keyof UserLimits, perUser: number): number =>
    Math.min(perUser * users, shareOf((quota[name] ?? Infinity) / gateways));
  const explicit = kind === 'user' ? quota : {};
  return {
    requestsPerSecond: explicit.userRequestsPerSecond ?? limit('requestsPerSecond', requests),
    subscriptions: explicit.userSubscriptions ?? limit('subscriptions', subscriptions),
    costPerSecond: limit('costPerSecond', Math.max(defaultLimit, requests) * costPerRequest),
    concurrentRequests: limit('concurrentRequests', Math.max(defaultLimit, requests)),
    sockets: Math.min(limit('sockets', Math.max(defaultLimit, subscriptions)), shareOf(maxSockets)),
  };
}
