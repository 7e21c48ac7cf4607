import { isRegionalLevel } from '../../data/metadata/keyspaces/keyspace-regions.ts';
import type { AuthConfig } from '../../base/config/auth.ts';
import { restrictsClaims } from '../../base/config/claim-restrictions.ts';
import type { IdentityProvider } from '../../base/config/identity-providers.ts';
import { phrase, StoreError } from '../../base/errors.ts';
import type { SchemaDirectory } from '../../data/schemas/pushes/schema-directory.ts';
import type { Store } from '../../data/service/store.ts';
import type { Clock } from '../../base/runtime/clock.ts';
import type { Log } from '../../base/runtime/log.ts';
import type { Loop } from '../../base/runtime/loop.ts';
import { repeatOnDuty } from '../../replication/gossip/scan-duty.ts';
import type { Random } from '../../base/runtime/random.ts';
import { ApiKeys, type ApiKey, type NewApiKey } from './api-keys.ts';
import { tenantNameOf, type Principal } from './principal.ts';
import { ProviderDirectory } from './providers/provider-directory.ts';
import { ProviderTokens } from './providers/provider-tokens.ts';
import { parseProviders } from './providers/provider.ts';
import { ProviderRegistry } from './providers/registry.ts';
import { TenantDirectory, type DroppedTenant, type Tenant } from './tenant-directory.ts';
import type { Feature } from '../../replication/replica/gateway-level.ts';
import type { Records } from '../../data/metadata/system/system-records.ts';
import {
  hasUserLimits,
  parseQuota,
  type ApiKeyRecord,
  type IssuerRecord,
  type Quota,
  type TenantRecord,
} from './tenant-record.ts';
import { UserTokens } from './user-tokens.ts';

export interface AdministrationDeps {
  readonly tenantRecords: Records<TenantRecord>;
  readonly apiKeyRecords: Records<ApiKeyRecord>;
  readonly issuerRecords: Records<IssuerRecord>;
  readonly auth?: Pick<AuthConfig, 'identityProviders' | 'jwt'>;
  /** Permanently locks out gateways that predate the feature (default: `users`). Rejects while one is connected. */
  readonly fenceOlderGateways: (action: string, feature?: Feature) => Promise<void>;
  readonly store: Pick<Store, 'keyspaces' | 'dropKeyspace'>;
  readonly schemas?: Pick<SchemaDirectory, 'remove'>;
  readonly signingKeys: readonly string[];
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
}

/** Requests that started before a drop may finish after it, so the sweep rechecks for at least this long. */
const dropGraceMs = 60_000;
const sweepEveryMs = 300_000;

/** Manages tenants, their API keys and their identity providers. Methods reject only with `StoreError`. */
export class TenantAdministration {
  readonly tenants: TenantDirectory;
  readonly apiKeys: ApiKeys;
  readonly userTokens: UserTokens;
  readonly providers: ProviderDirectory;
  readonly providerTokens: ProviderTokens;
  readonly registry: ProviderRegistry;
  readonly #deps: AdministrationDeps;

  constructor(deps: AdministrationDeps) {
    this.#deps = deps;
    const { clock, random, auth, fenceOlderGateways } = deps;
    const tenants = new TenantDirectory({ records: deps.tenantRecords, clock });
    const common = { tenants, clock, random };
    this.tenants = tenants;
    this.apiKeys = new ApiKeys({ ...common, records: deps.apiKeyRecords, fenceOlderGateways });
    this.userTokens = new UserTokens(deps);
    this.registry = new ProviderRegistry({ ...common, records: deps.issuerRecords });
    this.providers = new ProviderDirectory({ registry: this.registry, tenants, auth });
    this.providerTokens = new ProviderTokens(deps);
  }

  /** Returns the caller's tenant, creating its record if it exists only in the configuration. */
  async getOwnTenant(principal: Principal): Promise<Tenant> {
    const name = tenantNameOf(principal.tenant);
    return (await this.tenants.ensure(name)) ?? this.tenants.require(name);
  }

  list(): Promise<readonly Tenant[]> {
    return this.tenants.list();
  }

  /** Throws BAD_USER_INPUT if the name is taken. Reusing a dropped tenant's name does not restore its data. */
  async create(
    name: string,
    quotaInput: Readonly<Record<string, unknown>>,
    providersInput: readonly unknown[] = [],
  ): Promise<Tenant> {
    const quota = parseQuota(quotaInput);
    const providers = parseProviders(providersInput);
    if (providers.length > 0 || hasNewerLimits(quota)) {
      await this.tenants.checkAvailable(name);
      await this.#prepareToStore(name, providers, quota);
    }
    const tenant = await this.tenants.create(name, quota);
    if (providers.length === 0) return tenant;
    try {
      return await this.registry.replace(name, providers);
    } catch (error) {
      if (!(error instanceof StoreError)) throw error;
      const message = phrase`Tenant "${name}" was created, but setting its identity providers failed; use updateTenant. ${error.phrase}`;
      throw new StoreError(error.code, message, { outcome: 'UNKNOWN', retryable: false });
    }
  }

  /** Replaces the quota, the identity providers, or both. An undefined argument leaves that part unchanged. */
  async update(
    name: string,
    quotaInput: Readonly<Record<string, unknown>> | undefined,
    providersInput?: readonly unknown[],
  ): Promise<Tenant> {
    const quota = quotaInput && parseQuota(quotaInput);
    const providers = providersInput && parseProviders(providersInput);
    if (providers?.length || (quota && hasNewerLimits(quota))) {
      await this.tenants.requireLatest(name);
      await this.#prepareToStore(name, providers ?? [], quota);
    }
    if (providers) return this.registry.replace(name, providers, quota);
    return quota ? this.tenants.setQuota(name, quota) : this.tenants.require(name);
  }

  /**
   * Invalidates the tenant's credentials, then drops its keyspaces and API keys. Rows are deleted in batches. Returns
   * false if there was nothing to drop. The sweep or a second call resumes an interrupted drop.
   */
  async drop(name: string): Promise<boolean> {
    const record = await this.tenants.drop(name);
    await this.registry.release(name, record?.identityProviders ?? []);
    let didPurge = false;
    for (const dropped of await this.tenants.listDropped(name))
      didPurge = (await this.#purge(dropped)) || didPurge;
    return record !== undefined || didPurge;
  }

  createKey(options: NewApiKey): Promise<{ apiKey: ApiKey; secret: string }> {
    return this.apiKeys.create(options);
  }

  revokeKey(prefix: string): Promise<boolean> {
    return this.apiKeys.revoke(prefix);
  }

  listKeys({ record }: Tenant): Promise<readonly ApiKey[]> {
    return this.apiKeys.findAll(record.apiKeys);
  }

  /** Periodically resumes interrupted drops. */
  startSweeping(duty: { readonly isOnDuty: boolean }): Loop {
    const { clock, log } = this.#deps;
    const options = { clock, log, duty, name: 'dropped tenants', everyMs: sweepEveryMs };
    return repeatOnDuty(options, () => this.sweep());
  }

  async sweep(): Promise<void> {
    for (const dropped of await this.tenants.listDropped()) {
      const didPurge = await this.#purge(dropped);
      const isPastGrace = this.#deps.clock.nowMs() - dropped.droppedAtMs > dropGraceMs;
      if (isPastGrace && !didPurge) await this.tenants.markPurged(dropped);
    }
  }

  /** Older gateways would drop providers from a record, and cannot read a quota with per-user limits. */
  async #prepareToStore(
    name: string,
    providers: readonly IdentityProvider[],
    quota?: Quota,
  ): Promise<void> {
    await this.providers.checkAvailable(name, providers);
    if (providers.some(restrictsClaims))
      return this.#deps.fenceOlderGateways('require or refuse claims', 'claimRestrictions');
    if (quota?.allowedLevels?.some(isRegionalLevel))
      return this.#deps.fenceOlderGateways('allow LOCAL_QUORUM or EACH_QUORUM', 'regions');
    if (quota?.indexes !== undefined)
      return this.#deps.fenceOlderGateways('store an index quota', 'indexes');
    const feature = providers.length > 0 ? 'identity providers' : 'per-user quotas';
    await this.#deps.fenceOlderGateways(`store ${feature}`);
  }

  /** Deletes a dropped tenant's schema, keyspaces and API keys. Returns true if any existed. */
  async #purge({ storedName, apiKeys }: DroppedTenant): Promise<boolean> {
    const { store, schemas } = this.#deps;
    const hadSchema = (await schemas?.remove(storedName)) ?? false;
    const caller = { tenant: storedName };
    const keyspaces = await store.keyspaces(caller);
    for (const { name } of keyspaces) await store.dropKeyspace(caller, name);
    let hadKeys = false;
    for (const prefix of apiKeys) hadKeys = (await this.apiKeys.remove(prefix)) || hadKeys;
    return keyspaces.length > 0 || hadKeys || hadSchema;
  }
}

/** Returns true if an older gateway could not read a tenant record with this quota. */
function hasNewerLimits(quota: Quota): boolean {
  const { indexes, allowedLevels = [] } = quota;
  return hasUserLimits(quota) || indexes !== undefined || allowedLevels.some(isRegionalLevel);
}
