import { LRUCache } from 'lru-cache';
import type { ApiKeyConfig } from '../../base/config/config.ts';
import { StoreError } from '../../base/errors.ts';
import type { Clock } from '../../base/runtime/clock.ts';
import { smallCacheBytes } from '../../base/runtime/heap.ts';
import { looksLikeApiKey, type ApiKeys } from './api-keys.ts';
import { configuredKeys, directoryKeys } from './credentials.ts';
import { looksLikeToken, type TokenVerifier } from './json-web-tokens.ts';
import { tenantNameOf, type CredentialUse, type Principal, type Role } from './principal.ts';
import {
  awaitDirectory,
  createTenantLookup,
  unauthenticated,
  type TenantLookup,
} from './tenant-lookup.ts';
import { authenticateToken, type TokenDirectory } from './token-authenticator.ts';
import { maxTokenLength } from './token-format.ts';

/** Resolves a credential to a principal, for all transports. */
export interface Authenticator {
  /**
   * Authenticates the `authorization` header or `connection_init` parameter. Throws UNAUTHENTICATED, OVERLOADED, or
   * QUORUM_UNAVAILABLE if the tenant directory is needed and unreachable.
   */
  authenticate(authorization: string | undefined): Promise<Principal>;
  /** Synchronous fast path of `authenticate`. If it returns undefined, call `authenticate`. */
  authenticateCached(authorization: string | undefined): Principal | undefined;
  /**
   * Returns the name of the tenant for which a credential was last verified. It works while the directory's cache is
   * stale, and the credential may no longer be valid, so use it only to order work.
   */
  lastTenantOf(authorization: string | undefined): string | undefined;
  /**
   * Revalidates the principal of a long-lived connection. Throws UNAUTHENTICATED if it is no longer valid, or
   * QUORUM_UNAVAILABLE if the directory has been unreachable for too long. An outage of an identity provider is not an
   * error.
   */
  recheck(principal: Principal): Promise<void>;
  /** Synchronous fast path of `recheck`. If it returns false, call `recheck`. */
  isValidCached(principal: Principal): boolean;
}

interface AuthenticatorOptions {
  readonly clock: Clock;
  readonly apiKeys: readonly ApiKeyConfig[];
  /** Tenant for requests without a credential. If undefined, such requests are rejected. */
  readonly anonymousTenant?: string | undefined;
  /** Role for requests without a credential. Default: OPERATOR, which is safe only in development. */
  readonly anonymousRole?: Role | undefined;
  /** If omitted, only tenants and keys from the configuration exist. */
  readonly directory?: (TokenDirectory & { readonly apiKeys: ApiKeys }) | undefined;
  /** The verifier for `auth.jwt`. */
  readonly tokens?: TokenVerifier | undefined;
}

const bearerFormat = 'Bearer <API key or token>';

/** Limits the cache of verified tokens by their total length: up to about 16,000 typical tokens. */
const maxCachedTokenCharacters = smallCacheBytes();

/**
 * Creates an authenticator that accepts configured keys, directory keys and JWTs.
 *
 * An invalid credential is rejected even if anonymous access is enabled.
 */
export function createAuthenticator(options: AuthenticatorOptions): Authenticator {
  const { clock, apiKeys, anonymousTenant, anonymousRole = 'OPERATOR', directory } = options;
  const anonymous = { role: anonymousRole, credential: 'anonymous' } as const;
  const lookup = createTenantLookup({ clock, tenants: directory?.tenants });
  const configured = configuredKeys(apiKeys, lookup);
  const stored = directoryKeys(directory?.apiKeys, lookup);
  const validity = createValidityChecks(options, lookup);
  const tokens = cachedTokens(validity, async (token) => {
    const principal = await authenticateToken(token, { ...options, lookup });
    // Only a restart changes the configured keys, so checking once is enough.
    if (principal.configuredKey !== undefined && !configured.has(principal.configuredKey))
      throw unauthenticated('The API key no longer exists.');
    return principal;
  });

  return {
    isValidCached: validity.isValidCached,
    recheck: (principal) => validity.check(principal, 'openConnection'),

    async authenticate(authorization) {
      if (authorization === undefined || authorization === '') {
        if (anonymousTenant !== undefined) {
          const tenant = await lookup.resolveTenant(anonymousTenant, true);
          return { ...anonymous, tenant };
        }
        throw unauthenticated(
          `Authentication is required. Send "Authorization: ${bearerFormat}". For visitors, use an API key with the USER role.`,
        );
      }
      const secret = requireBearer(authorization);
      const fromConfig = await configured.find(secret);
      if (fromConfig) return fromConfig;
      if (looksLikeToken(secret)) return tokens.find(authorization, secret);
      const fromDirectory = looksLikeApiKey(secret) ? await stored.find(secret) : undefined;
      if (fromDirectory) return fromDirectory;
      throw unauthenticated('Invalid API key. Check that it is complete and for this cluster.');
    },

    authenticateCached(authorization) {
      if (authorization === undefined || authorization === '') {
        if (anonymousTenant === undefined) return undefined;
        const tenant = lookup.resolveTenantCached(anonymousTenant, true);
        return tenant === undefined ? undefined : { ...anonymous, tenant };
      }
      const fromToken = tokens.findCached(authorization);
      if (fromToken) return fromToken;
      const secret = parseBearer(authorization);
      if (secret === undefined) return undefined;
      return configured.findCached(secret) ?? stored.findCached(secret);
    },

    lastTenantOf(authorization) {
      if (authorization === undefined || authorization === '') return anonymousTenant;
      const fromToken = tokens.peek(authorization);
      if (fromToken) return tenantNameOf(fromToken.tenant);
      const secret = parseBearer(authorization);
      if (secret === undefined) return undefined;
      return configured.lastTenantOf(secret) ?? stored.lastTenantOf(secret);
    },
  };
}

interface ValidityChecks {
  readonly isValidCached: (principal: Principal) => boolean;
  readonly check: (principal: Principal, use: CredentialUse) => Promise<void>;
}

function createValidityChecks(
  { clock, directory }: AuthenticatorOptions,
  lookup: TenantLookup,
): ValidityChecks {
  return {
    isValidCached({ tenant, apiKey, trust, expiresAtMs = Infinity }) {
      if (expiresAtMs <= clock.nowMs() || trust?.isCurrent() === false) return false;
      if (apiKey === undefined)
        return lookup.resolveTenantCached(tenantNameOf(tenant), true) === tenant;
      const record = directory?.apiKeys.findCached(apiKey);
      return record !== undefined && lookup.resolveKeyTenantCached(record) !== undefined;
    },

    async check({ tenant, apiKey, trust, expiresAtMs = Infinity }, use) {
      if (expiresAtMs <= clock.nowMs()) throw unauthenticated('The credential has expired.');
      if (apiKey === undefined) {
        // A re-created tenant has a different stored name.
        if ((await lookup.resolveTenant(tenantNameOf(tenant), true)) !== tenant)
          throw unauthenticated("The credential's tenant does not exist.");
        return trust?.renew(use);
      }
      const record = await awaitDirectory(directory?.apiKeys.find(apiKey));
      if (!record) throw unauthenticated('The API key no longer exists.');
      await lookup.resolveKeyTenant(record);
    },
  };
}

/**
 * Caches verified tokens by their `authorization` header, which saves parsing it and checking the signature. Every hit
 * is revalidated.
 */
function cachedTokens(validity: ValidityChecks, verify: (token: string) => Promise<Principal>) {
  const principals = new LRUCache<string, Principal>({
    maxSize: maxCachedTokenCharacters,
    // The minimum accounts for the fixed size of an entry.
    sizeCalculation: (_principal, header) => Math.max(header.length, 512),
  });
  return {
    peek: (authorization: string) => principals.peek(authorization),
    findCached(authorization: string): Principal | undefined {
      // Skip hashing API keys, which have no dots.
      const principal = authorization.includes('.') ? principals.get(authorization) : undefined;
      return principal && validity.isValidCached(principal) ? principal : undefined;
    },
    async find(authorization: string, token: string): Promise<Principal> {
      const cached = principals.get(authorization);
      try {
        if (cached) return await validity.check(cached, 'newRequest').then(() => cached);
      } catch (error) {
        if (!(error instanceof StoreError) || error.code !== 'UNAUTHENTICATED') throw error;
        // Start over, because the token's provider may belong to another tenant now.
        principals.delete(authorization);
      }
      const principal = await verify(token);
      await validity.check(principal, 'newRequest');
      principals.set(authorization, principal);
      return principal;
    },
  };
}

function parseBearer(authorization: string): string | undefined {
  return /^Bearer (\S+)$/i.exec(authorization)?.[1];
}

function requireBearer(authorization: string): string {
  const secret = parseBearer(authorization);
  if (secret === undefined)
    throw unauthenticated(`Malformed Authorization header. Expected "${bearerFormat}".`);
  if (secret.length <= maxTokenLength) return secret;
  throw unauthenticated(
    `The credential is too long: ${secret.length} characters (limit ${maxTokenLength}). Put fewer claims in the token.`,
  );
}
