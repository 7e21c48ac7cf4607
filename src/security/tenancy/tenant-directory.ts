import type { Records } from '../../data/metadata/system/system-records.ts';
import type { IdentityProvider } from '../../base/config/identity-providers.ts';
import { badInput, StoreError } from '../../base/errors.ts';
import type { Clock } from '../../base/runtime/clock.ts';
import { storedNameOf, tenantNameOf } from './principal.ts';
import type { Quota, TenantRecord } from './tenant-record.ts';

export interface Tenant {
  readonly name: string;
  /** See `storedNameOf`. */
  readonly storedName: string;
  readonly record: TenantRecord;
}

/** A dropped tenant whose keyspaces and API keys may not have been purged yet. */
export interface DroppedTenant {
  readonly name: string;
  readonly storedName: string;
  readonly generation: number;
  readonly droppedAtMs: number;
  readonly apiKeys: readonly string[];
}

const namePattern = /^[A-Za-z0-9][A-Za-z0-9_-]{0,62}$/;
const maxApiKeys = 1_000;

/**
 * The registry of tenants, stored in the replicas. A dropped tenant keeps its record, so that its credentials are
 * rejected and a later tenant of the same name gets a new generation.
 */
export class TenantDirectory {
  readonly #records: Records<TenantRecord>;
  readonly #clock: Clock;

  constructor({ records, clock }: { records: Records<TenantRecord>; clock: Clock }) {
    this.#records = records;
    this.#clock = clock;
  }

  /** Returns a tenant, even a dropped one, or undefined if it never existed. May use the cache. */
  async find(name: string): Promise<Tenant | undefined> {
    if (!namePattern.test(name)) return undefined;
    const record = await this.#records.find(name);
    return record && tenantOf(name, record);
  }

  /** Synchronous fast path of `find`. Returns undefined on a cache miss. */
  findCached(name: string): TenantRecord | undefined {
    return this.#records.getFresh(name);
  }

  /**
   * Returns a tenant's cached quota. Authentication keeps the cache warm: it runs for every request, and once per
   * second for every socket.
   */
  quotaOf(storedName: string): Quota | undefined {
    return this.#records.peek(tenantNameOf(storedName))?.quota;
  }

  /** Throws BAD_USER_INPUT if the tenant does not exist or was dropped. */
  async require(name: string): Promise<Tenant> {
    const tenant = await this.find(name);
    if (tenant && isLive(tenant)) return tenant;
    throw tenantNotFoundError(name);
  }

  /** Returns a tenant's record, even a dropped one, bypassing the cache. */
  async readLatest(name: string): Promise<TenantRecord | undefined> {
    let latest: TenantRecord | undefined;
    await this.#records.change(name, (current) => {
      latest = current;
      return undefined;
    });
    return latest;
  }

  /** Like `require`, but bypasses the cache. */
  async requireLatest(name: string): Promise<TenantRecord> {
    checkName(name);
    const record = await this.readLatest(name);
    if (record && !record.isDropped) return record;
    throw tenantNotFoundError(name);
  }

  /** Throws the BAD_USER_INPUT that `create` would throw. */
  async checkAvailable(name: string): Promise<void> {
    checkName(name);
    if ((await this.readLatest(name))?.isDropped === false) throw tenantExistsError(name);
  }

  /** Returns all live tenants, sorted by name. */
  async list(): Promise<readonly Tenant[]> {
    return (await this.#listAll()).filter(isLive);
  }

  /** Returns the dropped tenants that are not purged yet, optionally only those named `onlyName`. */
  async listDropped(onlyName?: string): Promise<readonly DroppedTenant[]> {
    const tenants = onlyName === undefined ? await this.#listAll() : [await this.find(onlyName)];
    return tenants.flatMap((tenant) => {
      if (!tenant) return [];
      const { name, record } = tenant;
      return record.left.map((dropped) => ({
        name,
        storedName: storedNameOf(name, dropped.generation),
        ...dropped,
      }));
    });
  }

  /** Throws BAD_USER_INPUT if the name is invalid or taken. */
  async create(name: string, quota: Quota): Promise<Tenant> {
    checkName(name);
    const record = await this.#records.change(name, (current) =>
      current?.isDropped === false ? undefined : this.#newRecord(current, quota),
    );
    if (record) return tenantOf(name, record);
    throw tenantExistsError(name);
  }

  /**
   * Creates the record of a configured tenant if it is missing. A dropped tenant stays dropped until an operator
   * re-creates it.
   */
  async ensure(name: string): Promise<Tenant | undefined> {
    const existing = await this.find(name);
    if (existing) return existing;
    // If another gateway creates it first, the cache still says that it is missing.
    let latest: TenantRecord | undefined;
    const created = await this.#records.change(name, (current) => {
      latest = current;
      return current ? undefined : this.#newRecord(current, {});
    });
    const record = created ?? latest;
    return record && tenantOf(name, record);
  }

  async setQuota(name: string, quota: Quota): Promise<Tenant> {
    const record = await this.#updateLive(name, (current) => ({ ...current, quota }));
    return tenantOf(name, record);
  }

  /** Returns undefined, and changes nothing, if the tenant has changed since `expected`. Use `ProviderRegistry`. */
  async setProviders(
    name: string,
    expected: TenantRecord,
    { providers, quota }: { providers: readonly IdentityProvider[]; quota: Quota | undefined },
  ): Promise<Tenant | undefined> {
    const record = await this.#records.change(name, (current) => {
      if (current?.generation !== expected.generation || current.version !== expected.version)
        return undefined;
      const identityProviders = providers.length > 0 ? providers : undefined;
      const version = current.version + 1;
      return { ...current, version, quota: quota ?? current.quota, identityProviders };
    });
    return record && tenantOf(name, record);
  }

  /** Makes any `setProviders` that is in flight fail, unless `isExempt` holds. Returns false if it holds. */
  async fenceUnless(name: string, isExempt: (record: TenantRecord) => boolean): Promise<boolean> {
    let isFenced = true;
    await this.#records.change(name, (current) => {
      isFenced = !current || !isExempt(current);
      return current && isFenced ? { ...current, version: current.version + 1 } : undefined;
    });
    return isFenced;
  }

  /**
   * Adds an API key prefix to the tenant's record. If the list is full, the oldest of the `evictable` prefixes make room.
   * Throws BAD_USER_INPUT or LIMIT_EXCEEDED.
   */
  async addKey(name: string, prefix: string, evictable?: ReadonlySet<string>): Promise<Tenant> {
    const record = await this.#updateLive(name, (current) => {
      const excess = Math.max(0, current.apiKeys.length + 1 - maxApiKeys);
      const evicted = current.apiKeys.filter((key) => evictable?.has(key)).slice(0, excess);
      const kept = current.apiKeys.filter((key) => !evicted.includes(key));
      if (kept.length < maxApiKeys) return { ...current, apiKeys: [...kept, prefix] };
      throw new StoreError(
        'LIMIT_EXCEEDED',
        `Tenant "${name}" has too many API keys (limit ${maxApiKeys}). Revoke a key first.`,
        {
          limit: maxApiKeys,
          used: current.apiKeys.length,
        },
      );
    });
    return tenantOf(name, record);
  }

  /** Marks a tenant as dropped, which invalidates its credentials. Returns its last record if it existed. */
  async drop(name: string): Promise<TenantRecord | undefined> {
    if (!namePattern.test(name)) return undefined;
    let before: TenantRecord | undefined;
    const record = await this.#records.change(name, (current) => {
      if (!current || current.isDropped) return undefined;
      before = current;
      const { generation, apiKeys } = current;
      const left = [...current.left, { generation, droppedAtMs: this.#clock.nowMs(), apiKeys }];
      const cleared = { apiKeys: [], identityProviders: undefined };
      return { ...current, ...cleared, version: current.version + 1, isDropped: true, left };
    });
    return record && before;
  }

  async markPurged({ name, generation }: DroppedTenant): Promise<void> {
    await this.#records.change(name, (current) => {
      const left = current?.left.filter((dropped) => dropped.generation !== generation);
      return current && left ? { ...current, left } : undefined;
    });
  }

  async #listAll(): Promise<readonly Tenant[]> {
    const rows = await this.#records.list('');
    return rows.map(({ key, record }) => tenantOf(key, record));
  }

  #newRecord(current: TenantRecord | undefined, quota: Quota): TenantRecord {
    return {
      generation: (current?.generation ?? 0) + 1,
      version: 1,
      createdAtMs: this.#clock.nowMs(),
      isDropped: false,
      quota,
      apiKeys: [],
      left: current?.left ?? [],
    };
  }

  async #updateLive(
    name: string,
    modify: (current: TenantRecord) => TenantRecord,
  ): Promise<TenantRecord> {
    checkName(name);
    const record = await this.#records.change(name, (current) => {
      if (!current || current.isDropped) return undefined;
      return { ...modify(current), version: current.version + 1 };
    });
    if (record) return record;
    throw tenantNotFoundError(name);
  }
}

export function isLive({ record }: Tenant): boolean {
  return !record.isDropped;
}

function tenantOf(name: string, record: TenantRecord): Tenant {
  return { name, storedName: storedNameOf(name, record.generation), record };
}

function checkName(name: string): void {
  if (namePattern.test(name)) return;
  const rule = '1 to 63 letters, digits, "_" or "-", starting with a letter or digit';
  throw badInput(`Tenant name must be ${rule}.`, 'name', { value: name.slice(0, 64) });
}

function tenantExistsError(name: string): StoreError {
  return badInput(`Tenant "${name}" already exists.`, 'name', { value: name });
}

function tenantNotFoundError(name: string): StoreError {
  const value = name.slice(0, 64);
  return badInput(`Tenant "${value}" does not exist. Create it with createTenant.`, 'name', {
    value,
  });
}
