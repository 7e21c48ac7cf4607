import { hash, timingSafeEqual } from 'node:crypto';
import type { ApiKeyConfig } from '../../base/config/config.ts';
import type { ApiKey, ApiKeys } from './api-keys.ts';
import type { Principal } from './principal.ts';
import { awaitDirectory, type TenantLookup } from './tenant-lookup.ts';

/** One source of API keys. `find` throws OVERLOADED and the errors of `TenantLookup`. */
export interface CredentialSource {
  /** Returns the principal for a secret, or undefined if this source does not have it. */
  find(secret: string): Promise<Principal | undefined>;
  /** Synchronous fast path of `find`. Returns undefined on a cache miss. */
  findCached(secret: string): Principal | undefined;
  /** See `Authenticator.lastTenantOf`. */
  lastTenantOf(secret: string): string | undefined;
}

interface ConfiguredKey {
  readonly hash: Buffer;
  readonly grant: Omit<ApiKeyConfig, 'secretHash'>;
  readonly credential: string;
}

export function configuredKeys(
  apiKeys: readonly ApiKeyConfig[],
  lookup: TenantLookup,
): CredentialSource & { has(credential: string): boolean } {
  const configured = indexByHash(apiKeys);
  const credentials = new Set([...configured.values()].map(({ credential }) => credential));
  const verified = new Map<string, ConfiguredKey>(); // bounded by the number of keys

  function findKey(secret: string): ConfiguredKey | undefined {
    const cached = verified.get(secret);
    if (cached) return cached;
    const digest = hash('sha256', secret, 'buffer');
    // Look up one candidate by half of the hash, then compare in constant time. Timing can reveal only that 128 bits of
    // the hash matched, which an attacker cannot achieve without the key.
    const key = configured.get(lookupKeyOf(digest));
    if (!key || !timingSafeEqual(key.hash, digest)) return undefined;
    verified.set(secret, key);
    return key;
  }

  function principalOf({ grant, credential }: ConfiguredKey, tenant: string): Principal {
    const { role, keyspaces } = grant;
    return { tenant, role, keyspaces, credential, configuredKey: credential };
  }

  return {
    has: (credential) => credentials.has(credential),
    lastTenantOf: (secret) => verified.get(secret)?.grant.tenant,
    async find(secret) {
      const key = findKey(secret);
      return key && principalOf(key, await lookup.resolveTenant(key.grant.tenant, true));
    },
    findCached(secret) {
      const key = verified.get(secret);
      if (!key) return undefined;
      const tenant = lookup.resolveTenantCached(key.grant.tenant, true);
      return tenant === undefined ? undefined : principalOf(key, tenant);
    },
  };
}

function lookupKeyOf(digest: Buffer): string {
  return digest.toString('latin1', 0, 16);
}

function indexByHash(apiKeys: readonly ApiKeyConfig[]): ReadonlyMap<string, ConfiguredKey> {
  return new Map(
    apiKeys.map(({ secretHash, ...grant }) => {
      const digest = Buffer.from(secretHash, 'hex');
      const credential = `config:${digest.toString('hex').slice(0, 12)}`;
      return [lookupKeyOf(digest), { hash: digest, grant, credential }];
    }),
  );
}

/** The source is empty if there is no tenant directory. */
export function directoryKeys(
  apiKeys: ApiKeys | undefined,
  lookup: TenantLookup,
): CredentialSource {
  function principalOf({ prefix, record }: ApiKey, tenant: string): Principal {
    const { role, keyspaces, expiresAtMs } = record;
    return { tenant, role, keyspaces, expiresAtMs, apiKey: prefix, credential: prefix };
  }

  return {
    lastTenantOf: (secret) => apiKeys?.lastTenantOf(secret),
    async find(secret) {
      const key = await awaitDirectory(apiKeys?.verify(secret));
      return key && principalOf(key, await lookup.resolveKeyTenant(key.record));
    },
    findCached(secret) {
      const key = apiKeys?.verifyCached(secret);
      if (!key) return undefined;
      const tenant = lookup.resolveKeyTenantCached(key.record);
      return tenant === undefined ? undefined : principalOf(key, tenant);
    },
  };
}
