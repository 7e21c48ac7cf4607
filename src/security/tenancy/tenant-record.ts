import { z } from 'zod';
import { isTombstone, type Cell } from '../../replication/causality/cell.ts';
import { claimValuesSchema } from '../../base/config/claim-restrictions.ts';
import { levels, type LevelName } from '../../data/metadata/levels.ts';
import type { CachePolicy } from '../../data/metadata/system/record-cache.ts';
import type { RecordKind } from '../../data/metadata/system/system-records.ts';
import { badInput } from '../../base/errors.ts';
import { roles } from './principal.ts';

const amount = z.number().min(0);
const atLeastOne = z.int().min(1);

const quotaSchema = z.strictObject({
  requestsPerSecond: atLeastOne.optional(),
  costPerSecond: atLeastOne.optional(),
  storedBytes: amount.optional(),
  keys: amount.optional(),
  keyspaces: z.int().min(0).optional(),
  indexes: z.int().min(0).optional(),
  valueBytes: atLeastOne.optional(),
  concurrentRequests: atLeastOne.optional(),
  sockets: z.int().min(0).optional(),
  subscriptions: z.int().min(0).optional(),
  userRequestsPerSecond: atLeastOne.optional(),
  userSubscriptions: z.int().min(0).optional(),
  documentTokens: atLeastOne.optional(),
  documentDepth: atLeastOne.optional(),
  documentCost: atLeastOne.optional(),
  /** The tenant's share of a busy replica, relative to other tenants. Default: 1. */
  weight: z.int().min(1).max(100).optional(),
  allowedLevels: z.array(z.enum(Object.keys(levels) as [LevelName])).optional(),
});

/** Only checks types, so that a provider stays readable if a later release validates new ones differently. */
export const storedProviderSchema = z.object({
  issuer: z.string(),
  audience: z.string().optional(),
  jwksUrl: z.string().optional(),
  keys: z.array(z.record(z.string(), z.unknown())).readonly().optional(),
  secret: z.string().optional(),
  requiredClaims: claimValuesSchema.optional(),
  refusedClaims: claimValuesSchema.optional(),
});

const reservationSchema = z.object({
  audience: z.string().optional(),
  tenant: z.string(),
  id: z.string(),
});

const issuerSchema = z.object({ reservations: z.array(reservationSchema) });

const tenantSchema = z.object({
  /** Incremented each time a tenant with this name is created. */
  generation: z.int(),
  version: z.int(),
  createdAtMs: z.number(),
  isDropped: z.boolean(),
  quota: quotaSchema,
  /** Prefixes of the API keys, oldest first. */
  apiKeys: z.array(z.string()),
  identityProviders: z.array(storedProviderSchema).readonly().optional(),
  /** Dropped generations that may not be fully purged. */
  left: z.array(
    z.object({ generation: z.int(), droppedAtMs: z.number(), apiKeys: z.array(z.string()) }),
  ),
});

const apiKeySchema = z.object({
  /** Hex SHA-256 of the whole key. The key itself is never stored. */
  hash: z.string(),
  tenant: z.string(),
  /** The tenant's generation when the key was created. */
  generation: z.int(),
  name: z.string().optional(),
  role: z.enum(['USER', ...roles]),
  keyspaces: z.array(z.string()).optional(),
  createdAtMs: z.number(),
  expiresAtMs: z.number().optional(),
  revokedAtMs: z.number().optional(),
});

/** A tenant's limits. An omitted limit means unlimited. */
export type Quota = z.output<typeof quotaSchema>;
/** The stored record of a tenant. It is never deleted, because the generation must survive a drop. */
export type TenantRecord = z.output<typeof tenantSchema>;
/** The stored record of an API key, keyed by its public prefix. */
export type ApiKeyRecord = z.output<typeof apiKeySchema>;
/** A tenant's hold on one audience of an issuer. See `ProviderRegistry`. */
export type Reservation = z.output<typeof reservationSchema>;
/** An entry of the index that finds the tenant for a token, keyed by a hash of the issuer. */
export type IssuerRecord = z.output<typeof issuerSchema>;

/**
 * With this policy, changes reach every gateway within 2 s, or 3 s if replicas are slow. A gateway that cannot reach a
 * majority uses its cached records for 5 minutes, or for `maxCutOffMinutes` if the cluster has several regions.
 */
const cachePolicy: CachePolicy = {
  freshMs: 1_000,
  staleWhileRevalidateMs: 1_000,
  reloadWaitMs: 1_000,
  failureTtlMs: 1_000,
  maxAgeMs: 300_000,
  negativeTtlMs: 1_000,
  maxEntries: 20_000,
};

export const tenantRecords: RecordKind<TenantRecord> = {
  name: 'tenants',
  decode: decoder(tenantSchema),
  // Dropped tenants stay visible, to distinguish them from ones that never existed.
  isVisible: () => true,
  cache: cachePolicy,
};

export const apiKeyRecords: RecordKind<ApiKeyRecord> = {
  name: 'api-keys',
  decode: decoder(apiKeySchema),
  isVisible: () => true,
  cache: cachePolicy,
};

export const issuerRecords: RecordKind<IssuerRecord> = {
  name: 'issuers',
  decode: decoder(issuerSchema),
  unlisted: { reservations: [] },
  isVisible: () => true,
  cache: cachePolicy,
};

/** Validates a quota and drops its null fields. Throws BAD_USER_INPUT naming the invalid field. */
export function parseQuota(input: Readonly<Record<string, unknown>>): Quota {
  const entries = Object.entries(input).filter(([, value]) => (value ?? null) !== null);
  const parsed = quotaSchema.safeParse(Object.fromEntries(entries));
  if (parsed.success) return parsed.data;
  const [issue] = parsed.error.issues;
  const field = issue?.path.join('.') ?? 'quota';
  throw badInput(`Argument "quota.${field}" is invalid: ${issue?.message ?? ''}`, field);
}

export function hasUserLimits({ userRequestsPerSecond, userSubscriptions }: Quota): boolean {
  return userRequestsPerSecond !== undefined || userSubscriptions !== undefined;
}

/** Records are written through consensus, so a cell has at most one live version. */
function decoder<R>(schema: z.ZodType<R>): (cell: Cell) => R | undefined {
  return (cell) => {
    const live = cell.siblings.find((sibling) => !isTombstone(sibling, 0));
    return live && schema.parse(JSON.parse(live.value ?? 'null'));
  };
}
