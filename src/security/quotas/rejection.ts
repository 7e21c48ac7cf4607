import { StoreError, withoutStack } from '../../base/errors.ts';
import { plural } from '../../base/runtime/plural.ts';
import type { Caller } from '../../data/service/store.ts';
import type { Quota } from '../tenancy/tenant-record.ts';
import type { UserKind, UserLimits } from './user-limits.ts';

export type QuotaName = Exclude<keyof Quota, 'allowedLevels' | 'weight' | `user${string}`>;

/** The reason for a rejection. It is plain data rather than an Error, to keep rejections cheap. */
export interface QuotaRejection {
  readonly quota: QuotaName;
  readonly limit: number;
  readonly used: number;
  /** Undefined if retrying cannot help. */
  readonly retryAfterMs?: number;
}

const descriptions: Readonly<Record<QuotaName, (used: number) => string>> = {
  requestsPerSecond: (used) => `Rate limit exceeded: ${plural(used, 'request')} per second`,
  costPerSecond: (used) => `Rate limit exceeded: query cost of ${used} per second`,
  concurrentRequests: (used) => `Too many concurrent requests: ${used} in flight`,
  sockets: (used) => `Too many WebSocket connections: ${used} open`,
  subscriptions: (used) => `Too many subscriptions: ${used} open`,
  storedBytes: (used) => `Write would exceed the storage quota: ${plural(used, 'byte')} stored`,
  keys: (used) => `Write would exceed the key quota: ${plural(used, 'key')} stored`,
  keyspaces: (used) => `Keyspace quota reached: ${plural(used, 'keyspace')}`,
  indexes: (used) => `Index quota reached: ${used} in use`,
  valueBytes: (used) => `Value is too large for the tenant's quota: ${plural(used, 'byte')}`,
  documentTokens: (used) => `Query is too long for the tenant's quota: ${plural(used, 'token')}`,
  documentDepth: (used) => `Query is nested too deeply for the tenant's quota: depth ${used}`,
  documentCost: (used) => `Query is too expensive for the tenant's quota: cost ${used}`,
};

/** Quotas whose `used` describes the request itself. For the others, it describes the whole tenant. */
const requestQuotas: readonly QuotaName[] = [
  'valueBytes',
  'documentTokens',
  'documentDepth',
  'documentCost',
];

/** Creates the error for a tenant quota. A USER is not shown the tenant's usage, or the limit that it has reached. */
export function limitExceeded(
  rejection: QuotaRejection,
  { role }: Pick<Caller, 'role'>,
): StoreError {
  const { quota, limit, used, retryAfterMs } = rejection;
  if (role === 'USER' && !requestQuotas.includes(quota))
    return withoutUsage(
      `The application has reached its "${quota}" quota. Try again later.`,
      rejection,
    );
  const rounded = Math.ceil(used * 10) / 10;
  const message = `${descriptions[quota](rounded)} (limit ${limit}).`;
  const retry = retryAfterMs === undefined ? { retryable: false } : { retryAfterMs };
  const details = { quota, limit, used: rounded, ...retry };
  return withoutStack(() => new StoreError('LIMIT_EXCEEDED', message, details));
}

interface UserRejection {
  readonly kind: UserKind;
  readonly name: keyof UserLimits;
  readonly limit: number;
  readonly retryAfterMs: number;
}

/** For each limit: the end of its name in `extensions.quota`, and what there is too much of. */
const userLimitNames: Readonly<Record<keyof UserLimits, readonly [string, string]>> = {
  requestsPerSecond: ['RequestsPerSecond', 'Too many requests per second'],
  costPerSecond: ['CostPerSecond', 'Too much query cost per second'],
  concurrentRequests: ['ConcurrentRequests', 'Too many concurrent requests'],
  sockets: ['Sockets', 'Too many WebSocket connections'],
  subscriptions: ['Subscriptions', 'Too many subscriptions'],
};

/** Creates the error for a per-user limit. A visitor is not shown the limit, which is the usage of other visitors. */
export function userLimitExceeded({ kind, name, limit, retryAfterMs }: UserRejection): StoreError {
  const [suffix, problem] = userLimitNames[name];
  const quota = `${kind}${suffix}`;
  if (kind === 'visitor')
    return withoutUsage(`${problem} from visitors. Sign in, or try again later.`, {
      quota,
      retryAfterMs,
    });
  const advice = name.endsWith('PerSecond') ? 'Try again later.' : 'Wait for one to end.';
  const message = `${problem} for this user (limit ${limit}). ${advice}`;
  const details = { quota, limit, used: limit, retryAfterMs };
  return withoutStack(() => new StoreError('LIMIT_EXCEEDED', message, details));
}

/** Creates the error for a USER document that costs more than `maxUserDocumentCost`. */
export function userDocumentTooExpensive(cost: number, limit: number): StoreError {
  const used = Math.ceil(cost * 10) / 10;
  const message = `Query is too expensive for a user: cost ${used} (limit ${limit}). Request fewer entries or fields, or raise the tenant's "costPerSecond" quota.`;
  const details = { quota: 'userDocumentCost', limit, used, retryable: false };
  return withoutStack(() => new StoreError('LIMIT_EXCEEDED', message, details));
}

/** Rounds the delay up to whole seconds, because the exact one is proportional to the usage. */
function withoutUsage(
  message: string,
  { quota, retryAfterMs = 1_000 }: { readonly quota: string; readonly retryAfterMs?: number },
): StoreError {
  const details = { quota, retryAfterMs: Math.ceil(retryAfterMs / 1_000) * 1_000 };
  return withoutStack(() => new StoreError('LIMIT_EXCEEDED', message, details));
}

export function checkDocumentQuota(
  quota: Quota,
  document: { readonly tokens: number; readonly depth: number; readonly cost: number },
): QuotaRejection | undefined {
  const { documentTokens, documentDepth, documentCost } = quota;
  return (
    checkLimit('documentTokens', documentTokens, document.tokens) ??
    checkLimit('documentDepth', documentDepth, document.depth) ??
    checkLimit('documentCost', documentCost, document.cost)
  );
}

/** Returns a non-retryable rejection if `used` exceeds `limit`. */
export function checkLimit(
  quota: QuotaName,
  limit: number | undefined,
  used: number,
): QuotaRejection | undefined {
  return limit !== undefined && used > limit ? { quota, limit, used } : undefined;
}
