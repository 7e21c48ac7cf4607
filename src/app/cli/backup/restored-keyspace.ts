import type { Keyspace, KeyspaceSettings } from '../../../data/metadata/keyspaces/keyspace.ts';
import { waitUntilLoaded } from '../../../data/metadata/keyspaces/propagation.ts';
import { fixableFields } from '../../../data/metadata/keyspaces/fixed-fields.ts';
import { fitToCluster } from './backup-regions.ts';
import type { Deployment } from './backup.ts';
import type { BackupRecord } from './records.ts';
import { TenantRestorer, type TenantRestoreOptions } from './restored-tenants.ts';

interface KeyspaceHeader {
  /** The tenant's storage name in the target cluster. */
  readonly tenant: string;
  readonly name: string;
  readonly settings: KeyspaceSettings;
}

/**
 * Returns the keyspace to restore into, creating it if necessary with copies that fit the cluster (`fitToCluster`).
 * An existing keyspace must have the backup's conflict policy, and no other `partitionBy` or derived IDs.
 *
 * A new keyspace rejects clients until it is fully restored, unless `staysOpen` is set. A keyspace that is already open
 * stays open, because clients may have written to it already.
 */
export async function ensureKeyspace(
  { tenant, name, settings }: KeyspaceHeader,
  { directory, cluster }: Deployment['assembled'],
  staysOpen: boolean,
): Promise<Keyspace> {
  if (staysOpen) await directory.open(tenant, name);
  const existing = await directory.find(tenant, name);
  if (existing && existing.conflicts !== settings.conflicts)
    throw new Error(
      `Keyspace ${tenant}/${name} already exists with conflict policy ${existing.conflicts}, but the backup has ${settings.conflicts}. Use --replace to drop it first.`,
    );
  checkIdsKept(existing, settings);
  if (existing) return existing;
  const adjusted = fitToCluster({ ...settings, fixedFields: undefined }, cluster.topology);
  return directory.create(tenant, name, adjusted, { isRestored: !staysOpen });
}

/**
 * Queries and rules rely on IDs that agree with their records. Replacing the keyspace does not help, because the
 * tenant's schema may stay.
 */
function checkIdsKept(existing: Keyspace | undefined, { model }: KeyspaceSettings): void {
  const { partitionBy: field, derivedFrom } = existing?.model ?? {};
  const lost =
    (field !== undefined && field !== model?.partitionBy && `partitioned by "${field}"`) ||
    (derivedFrom &&
      (derivedFrom.join() !== model?.derivedFrom?.join() || field !== model.partitionBy) &&
      `@generated(from: ${JSON.stringify(derivedFrom)})`);
  if (!existing || !lost) return;
  throw new Error(
    `Keyspace ${existing.tenant}/${existing.name} stores a model that is ${lost}, and the backup's is not. Push a schema without that model first, and then restore with --replace.`,
  );
}

/**
 * Makes users' writes to an open keyspace use consensus, because a restored record may have another owner than the
 * stored one, and reaches the replicas one by one. The gateways prepare the records again afterward.
 */
export async function unfixFields(
  keyspace: Keyspace,
  { directory, cluster, deps }: Deployment['assembled'],
): Promise<void> {
  if (keyspace.isBeingRestored || !fixableFields(keyspace)) return;
  await directory.unfixFields(keyspace);
  await waitUntilLoaded({ coordinator: deps, cluster, directory }, [keyspace]);
}

/**
 * Drops and recreates every selected keyspace, closed to clients, before any is filled. An interrupted restore can then
 * resume without dropping a keyspace that clients already use. Nothing is dropped until the backup has been read to the
 * end.
 */
export async function recreateKeyspaces(
  records: AsyncIterable<BackupRecord>,
  deployment: Deployment,
  options: TenantRestoreOptions,
): Promise<void> {
  const tenants = new TenantRestorer(deployment, options);
  const headers: Extract<BackupRecord, { keyspace: unknown }>['keyspace'][] = [];
  for await (const record of records) {
    if ('tenant' in record) tenants.add(record.tenant);
    if ('apiKey' in record) tenants.addApiKey(record.apiKey);
    if ('keyspace' in record) headers.push(record.keyspace);
  }
  const { directory } = deployment.assembled;
  const selected: KeyspaceHeader[] = [];
  for (const keyspace of headers) {
    const tenant = await tenants.resolveTenant(keyspace);
    if (tenant === undefined) continue;
    checkIdsKept(await directory.find(tenant, keyspace.name), keyspace.settings);
    selected.push({ ...keyspace, tenant });
  }
  for (const keyspace of selected) {
    await directory.drop(keyspace.tenant, keyspace.name, { evenIfModel: true });
    await ensureKeyspace(keyspace, deployment.assembled, false);
  }
}

export function interruptedRestoreError({ tenant, name }: Keyspace, error: unknown): Error {
  const reason = error instanceof Error ? error.message : String(error);
  return new Error(
    `${reason}\nKeyspace ${tenant}/${name} is partially restored and rejects clients. Run the restore again without --replace to resume, and add --open to let clients in immediately.`,
    { cause: error },
  );
}
