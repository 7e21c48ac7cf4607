import type { ClaimValues } from '../../../base/config/claim-restrictions.ts';
import { levels, type LevelName } from '../../../data/metadata/levels.ts';
import { canAccessKeyspace, coversAll } from '../../../security/tenancy/keyspace-patterns.ts';
import { tenantNameOf, type Principal } from '../../../security/tenancy/principal.ts';
import type { Quota as StoredQuota } from '../../../security/tenancy/tenant-record.ts';
import { RawJson } from '../../../base/json/raw.ts';
import { orUndefined } from './arguments.ts';
import { tenantId } from './global-id.ts';
import type {
  MutationResolvers,
  Quota,
  Resolvers,
  UpdateTenantInput,
} from '../resolver-types.generated.ts';
import { formatOptionalTime, formatTime } from './timestamps.ts';

export const tenantResolvers: Pick<
  Resolvers,
  'Tenant' | 'PushedSchema' | 'Usage' | 'Caller' | 'ApiKey' | 'IdentityProvider'
> = {
  Tenant: {
    id: ({ name }) => tenantId(name),
    quota: ({ record }) => quotaView(record.quota),
    usage: ({ storedName }, _args, { usage }) => usage.of(storedName),
    // An ADMIN that is limited to some keyspaces must not learn the names of the others.
    apiKeys: async (tenant, _args, { tenants, principal }) =>
      (await tenants.listKeys(tenant)).filter(({ record }) =>
        coversAll(principal, record.keyspaces ?? []),
      ),
    identityProviders: (tenant, _args, { tenants }) => tenants.providers.list(tenant),
    jobs: async ({ storedName }, _args, { jobs, principal }) =>
      (await jobs.report(storedName))
        .filter(isVisibleTo(principal))
        .map(({ progress = null, processed = null, backlog = null, obstacle = null, ...job }) => ({
          ...job,
          progress,
          processed,
          backlog,
          isBacklogExact: job.isBacklogExact ?? null,
          obstacle: principal.role === 'OPERATOR' ? (job.operatorObstacle ?? obstacle) : obstacle,
        })),
    createdAt: ({ record }) => formatTime(record.createdAtMs),
  },
  PushedSchema: {
    history: async ({ version: current }, { version: wanted }, { schemas, principal }) =>
      (await schemas.history(principal.tenant, current))
        .filter(({ version }) => version === (wanted ?? version))
        .filter(isVisibleTo(principal))
        .map(({ version, sdl, pushedAtMs, author = null }) => ({
          version,
          sdl,
          author,
          pushedAt: formatOptionalTime(pushedAtMs),
        })),
  },
  IdentityProvider: {
    issuer: ({ provider }) => provider.issuer,
    audience: ({ provider }) => provider.audience ?? null,
    // The query string may hold a credential.
    jwksUrl: ({ provider }) => provider.jwksUrl?.split(/[?#]/)[0] ?? null,
    keyCount: ({ provider }) => provider.keys?.length ?? 0,
    hasSecret: ({ provider }) => provider.secret !== undefined,
    requiredClaims: ({ provider }) => claimsView(provider.requiredClaims),
    refusedClaims: ({ provider }) => claimsView(provider.refusedClaims),
  },
  Usage: {
    countedAt: ({ countedAtMs }) => formatOptionalTime(countedAtMs),
  },
  Caller: {
    tenant: ({ tenant }) => tenantNameOf(tenant),
    keyspaces: ({ keyspaces }) => keyspaces ?? null,
    sub: ({ claims }) => (typeof claims?.['sub'] === 'string' ? claims['sub'] : null),
    credential: ({ credential, apiKey }) => credential ?? apiKey ?? 'anonymous',
    expiresAt: ({ expiresAtMs }) => formatOptionalTime(expiresAtMs),
  },
  ApiKey: {
    name: ({ record }) => record.name ?? null,
    role: ({ record }) => record.role,
    keyspaces: ({ record }) => record.keyspaces ?? null,
    createdAt: ({ record }) => formatTime(record.createdAtMs),
    expiresAt: ({ record }) => formatOptionalTime(record.expiresAtMs),
    expired: ({ record }, _args, { tenants }) => tenants.apiKeys.isExpired(record),
    revokedAt: ({ record }) => formatOptionalTime(record.revokedAtMs),
  },
};

type TenantMutationName =
  | 'createTenant'
  | 'updateTenant'
  | 'dropTenant'
  | 'createApiKey'
  | 'revokeApiKey'
  | 'createUserToken';

export const tenantMutations: Required<Pick<MutationResolvers, TenantMutationName>> = {
  createTenant: (_root, { input }, { tenants }) =>
    tenants.create(input.name, input.quota ?? {}, providersOf(input)),
  updateTenant: (_root, { name, input }, { tenants }) =>
    tenants.update(name, input.quota ? { ...input.quota } : undefined, providersOf(input)),
  dropTenant: async (_root, { name }, { tenants, principal, marker }) => {
    await marker?.before(principal, 'dropTenant');
    return tenants.drop(name);
  },
  createApiKey: (_root, { tenant, name, role, keyspaces, expiresAt }, { tenants }) =>
    tenants.createKey({
      tenant,
      name: orUndefined(name),
      role,
      keyspaces: orUndefined(keyspaces),
      expiresAtMs: expiresAt ? Date.parse(expiresAt) : undefined,
    }),
  revokeApiKey: (_root, { prefix }, { tenants }) => tenants.revokeKey(prefix),
  createUserToken: (_root, { claims, ttlSeconds }, { tenants, principal }) => {
    const request = { claimsJson: claims?.text, ttlSeconds };
    const { token, expiresAtMs } = tenants.userTokens.issue(principal, request);
    return { token, expiresAt: formatTime(expiresAtMs) };
  },
};

function isVisibleTo(principal: Principal) {
  return ({ keyspaces }: { readonly keyspaces: readonly string[] }): boolean =>
    keyspaces.every((name) => canAccessKeyspace(principal, name));
}

function providersOf({ identityProviders }: UpdateTenantInput): readonly unknown[] | undefined {
  const parse = ({ text }: RawJson): unknown => JSON.parse(text);
  return identityProviders?.map(({ keys, requiredClaims, refusedClaims, ...provider }) => ({
    ...provider,
    keys: keys?.map(parse),
    requiredClaims: requiredClaims && parse(requiredClaims),
    refusedClaims: refusedClaims && parse(refusedClaims),
  }));
}

function claimsView(claims: ClaimValues = {}): RawJson | null {
  return Object.keys(claims).length === 0 ? null : new RawJson(JSON.stringify(claims));
}

function quotaView(quota: StoredQuota): Quota {
  const entries = Object.entries(quota).filter(([, value]) => value !== undefined);
  return { allowedLevels: allLevels, ...Object.fromEntries(entries) };
}

const allLevels = Object.keys(levels) as LevelName[];
