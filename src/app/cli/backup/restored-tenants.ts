import { isDeepStrictEqual } from 'node:util';
import { storedNameOf, tenantNameOf } from '../../../security/tenancy/principal.ts';
import type { TenantRecord } from '../../../security/tenancy/tenant-record.ts';
import { isSelected, type Selection, type Deployment } from './backup.ts';
import type { BackupRecord } from './records.ts';
import { checkProvidersAvailable, indexProviders } from './restored-providers.ts';

type BackupTenant = Extract<BackupRecord, { tenant: unknown }>['tenant'];
type BackupApiKey = Extract<BackupRecord, { apiKey: unknown }>['apiKey'];
type BackupKeyspace = Extract<BackupRecord, { keyspace: unknown }>['keyspace'];

export interface TenantRestoreOptions {
  readonly selection: Selection;
  /** Whether to restore data into a tenant that was recreated under the same name. */
  readonly intoRecreated?: boolean;
  /** Tenants declared in the configuration, which every cluster creates for itself. */
  readonly configured?: ReadonlySet<string>;
}

/**
 * Restores the tenants and API keys of a backup. It buffers them until the first keyspace, so that it can check all
 * selected tenants before writing any: a recreated tenant must not gain access to its predecessor's data.
 */
export class TenantRestorer {
  readonly #deployment: Deployment;
  readonly #options: TenantRestoreOptions;
  readonly #backupTenants = new Map<string, TenantRecord>();
  readonly #apiKeys: BackupApiKey[] = [];
  /** The storage name of each restored tenant in the target cluster. */
  readonly #storedNames = new Map<string, string>();
  /** Whether a tenant or an API key was written. */
  hasChanged = false;
  /** Sentences about tenants that differ from the backup. */
  readonly notes: string[] = [];

  constructor(deployment: Deployment, options: TenantRestoreOptions) {
    this.#deployment = deployment;
    this.#options = options;
  }

  add({ name, record }: BackupTenant): void {
    this.#backupTenants.set(name, record);
  }

  addApiKey(apiKey: BackupApiKey): void {
    this.#apiKeys.push(apiKey);
  }

  /**
   * Restores the keyspace's tenant if necessary and returns its storage name. Returns undefined if the keyspace is not
   * selected or belonged to a dropped tenant.
   */
  async resolveTenant(keyspace: BackupKeyspace): Promise<string | undefined> {
    const { selection } = this.#options;
    const name = tenantNameOf(keyspace.tenant);
    const isIncluded = isSelected(selection, keyspace);
    if (selection.keyspace === undefined)
      await this.#restore(
        [...this.#backupTenants.keys()].filter((tenant) => isTenantSelected(selection, tenant)),
      );
    if (!isIncluded) return undefined;
    const record = this.#backupTenants.get(name);
    if (record && storedNameOf(name, record.generation) !== keyspace.tenant) return undefined;
    await this.#restore([name]);
    return this.#storedNames.get(name);
  }

  /** Throws unless these tenants can be restored, and writes nothing. Returns those that were recreated. */
  async check(names: readonly string[]): Promise<ReadonlySet<string>> {
    const recreated = new Set<string>();
    for (const name of names) if (await this.#wasRecreated(name)) recreated.add(name);
    if (recreated.size > 0 && this.#options.intoRecreated !== true)
      throw recreatedTenantError([...recreated]);
    const incoming = new Map<string, TenantRecord>();
    for (const name of names) {
      const record = this.#backupTenants.get(name);
      if (!record || recreated.has(name)) continue;
      const restored = restoredRecord(await this.#deployment.tenants.find(name), record);
      if (restored) incoming.set(name, restored);
    }
    await checkProvidersAvailable(this.#deployment, incoming);
    return recreated;
  }

  async #restore(names: readonly string[]): Promise<void> {
    const pending = names.filter((name) => !this.#storedNames.has(name));
    const recreated = await this.check(pending);
    for (const name of pending) {
      const record = this.#backupTenants.get(name);
      if (record && !recreated.has(name)) await this.#restoreTenant(name, record);
      const existing = await this.#deployment.tenants.find(name);
      this.#storedNames.set(name, storedNameOf(name, existing?.generation ?? 1));
      if (record && existing) this.notes.push(...describeDifferences(name, existing, record));
    }
  }

  /** Returns true if the cluster's tenant of this name is not the one in the backup. */
  async #wasRecreated(name: string): Promise<boolean> {
    const existing = await this.#deployment.tenants.find(name);
    if (!existing || existing.isDropped) return false;
    if (existing.generation === 1 && this.#options.configured?.has(name)) return false;
    return existing.createdAtMs !== this.#backupTenants.get(name)?.createdAtMs;
  }

  /** Creates the tenant unless it exists, and restores its identity providers and API keys. */
  async #restoreTenant(name: string, record: TenantRecord): Promise<void> {
    const created = await this.#deployment.tenants.change(name, (before) =>
      restoredRecord(before, record),
    );
    const isIndexed = await indexProviders(this.#deployment, name);
    if (created || isIndexed) this.hasChanged = true;
    for (const apiKey of this.#apiKeys)
      if (apiKey.record.tenant === name && apiKey.record.generation === record.generation)
        await this.#restoreApiKey(apiKey);
  }

  /** Restores an API key. A key that was revoked in the target cluster stays revoked. */
  async #restoreApiKey({ prefix, record }: BackupApiKey): Promise<void> {
    const { tenants, apiKeys } = this.#deployment;
    const tenant = await tenants.find(record.tenant);
    if (!tenant) return;
    const { generation } = tenant;
    const created = await apiKeys.change(prefix, (before) =>
      before?.generation === generation ? undefined : { ...record, ...before, generation },
    );
    if (created) this.hasChanged = true;
    await tenants.change(record.tenant, (before) =>
      !before || before.apiKeys.includes(prefix)
        ? undefined
        : { ...before, version: before.version + 1, apiKeys: [...before.apiKeys, prefix] },
    );
  }
}

/** Returns the record to store for a tenant of the backup, or undefined to keep the existing one. */
function restoredRecord(
  existing: TenantRecord | undefined,
  backup: TenantRecord,
): TenantRecord | undefined {
  if (!existing || existing.isDropped) {
    // The cleanup of the dropped tenant must not delete the restored API keys.
    const left = (existing?.left ?? []).map((dropped) => ({
      ...dropped,
      apiKeys: dropped.apiKeys.filter((prefix) => !backup.apiKeys.includes(prefix)),
    }));
    return { ...backup, generation: (existing?.generation ?? 0) + 1, version: 1, left };
  }
  const { createdAtMs, quota, identityProviders } = backup;
  if (existing.createdAtMs === createdAtMs || hasSettings(existing) || !hasSettings(backup))
    return undefined;
  // A gateway created this blank record for a configured tenant. It takes the backup's creation time too, so that a
  // later restore does not bring back a provider that an operator has removed.
  return { ...existing, version: existing.version + 1, createdAtMs, quota, identityProviders };
}

function hasSettings({ quota, identityProviders = [] }: TenantRecord): boolean {
  return Object.keys(quota).length > 0 || identityProviders.length > 0;
}

function describeDifferences(name: string, kept: TenantRecord, backup: TenantRecord): string[] {
  const parts = { quota: 'quota', identityProviders: 'identity providers' } as const;
  return (['quota', 'identityProviders'] as const)
    .filter((part) => !isDeepStrictEqual(kept[part], backup[part]))
    .map((part) => `Tenant "${name}" kept its current ${parts[part]} instead of the backup's.`);
}

function isTenantSelected({ tenant }: Selection, name: string): boolean {
  return (tenant ?? name) === name;
}

function recreatedTenantError(names: readonly string[]): Error {
  const quoted = names.map((name) => `"${name}"`).join(', ');
  return new Error(
    `Nothing was restored: tenant ${quoted} was recreated after the backup, and the new tenant could read the old tenant's data. Select another tenant with --tenant, or pass --into-recreated to restore the data without the old API keys.`,
  );
}
