import { StoreError } from '../../base/errors.ts';
import type { Clock } from '../../base/runtime/clock.ts';
import { storedNameOf } from './principal.ts';
import { isLive, type TenantDirectory } from './tenant-directory.ts';
import type { ApiKeyRecord, TenantRecord } from './tenant-record.ts';

/** Checks that tenants and API keys are still valid. Throws UNAUTHENTICATED or QUORUM_UNAVAILABLE. */
export interface TenantLookup {
  /** Returns a tenant's stored name. Set `isRecordOptional` for configured tenants, which may not have a record yet. */
  resolveTenant(name: string, isRecordOptional: boolean): Promise<string>;
  /** Synchronous fast path of `resolveTenant`. Returns undefined unless the cache shows a valid tenant. */
  resolveTenantCached(name: string, isRecordOptional: boolean): string | undefined;
  /** Returns the stored name of a key's tenant. Throws if the key is revoked or expired, or the tenant was dropped. */
  resolveKeyTenant(record: ApiKeyRecord): Promise<string>;
  /** Synchronous fast path of `resolveKeyTenant`. Returns undefined unless the cache shows a valid key. */
  resolveKeyTenantCached(record: ApiKeyRecord): string | undefined;
}

interface Deps {
  readonly clock: Clock;
  /** If undefined, only tenants from the configuration exist. */
  readonly tenants: TenantDirectory | undefined;
}

export function createTenantLookup({ clock, tenants }: Deps): TenantLookup {
  const cachedLiveRecord = (name: string): TenantRecord | undefined => {
    const record = tenants?.findCached(name);
    return record?.isDropped === false ? record : undefined;
  };
  return {
    resolveTenantCached(name, isRecordOptional) {
      if (!tenants) return isRecordOptional ? name : undefined;
      const record = cachedLiveRecord(name);
      return record && storedNameOf(name, record.generation);
    },
    resolveKeyTenantCached({ tenant: name, generation, revokedAtMs, expiresAtMs = Infinity }) {
      const record = cachedLiveRecord(name);
      const isActive = revokedAtMs === undefined && expiresAtMs > clock.nowMs();
      return isActive && record?.generation === generation
        ? storedNameOf(name, generation)
        : undefined;
    },
    async resolveTenant(name, isRecordOptional) {
      const tenant = await awaitDirectory(tenants?.find(name));
      if (tenant && isLive(tenant)) return tenant.storedName;
      if (!tenant && isRecordOptional) return name;
      throw unauthenticated("The credential's tenant does not exist.");
    },
    async resolveKeyTenant({ tenant: name, generation, revokedAtMs, expiresAtMs = Infinity }) {
      if (revokedAtMs !== undefined) throw unauthenticated('The API key has been revoked.');
      if (expiresAtMs <= clock.nowMs()) throw unauthenticated('The API key has expired.');
      const tenant = await awaitDirectory(tenants?.find(name));
      if (tenant?.record.generation === generation && isLive(tenant)) return tenant.storedName;
      throw unauthenticated("The API key's tenant no longer exists.");
    },
  };
}

/** Awaits a directory read. Replaces its errors with a generic one, because the caller is not authenticated yet. */
export async function awaitDirectory<T>(
  pending: Promise<T | undefined> | undefined,
): Promise<T | undefined> {
  try {
    return await pending;
  } catch (error) {
    if (!(error instanceof StoreError) || error.code === 'OVERLOADED') throw error;
    throw new StoreError(
      'QUORUM_UNAVAILABLE',
      'Cannot verify the credential: the tenant directory is unavailable. Retry shortly.',
    );
  }
}

export function unauthenticated(message: string): StoreError {
  return new StoreError('UNAUTHENTICATED', message);
}
