import { openSchemas } from '../../assembly/schemas.ts';
import type { AssembledStore } from '../../assembly/store.ts';
import { forEachLimited } from '../../../base/runtime/limiter.ts';
import type { Keyspace, KeyspaceSettings } from '../../../data/metadata/keyspaces/keyspace.ts';
import { usesWriteDirectives } from '../../../data/metadata/keyspaces/settings-fence.ts';
import { fixableFields } from '../../../data/metadata/keyspaces/fixed-fields.ts';
import {
  hasChanges,
  isSameJson,
  targetFor,
  targetsFor,
  type KeyspaceTarget,
} from '../../../data/schemas/pushes/model-state.ts';
import { isSuperseded } from '../../../data/schemas/pushes/resume-push.ts';
import { unpackSchema, type PushedSchema } from '../../../data/schemas/pushes/schema-records.ts';
import { targetPartitioner } from '../../../data/topology/partitioner-queue.ts';
import { tenantNameOf } from '../../../security/tenancy/principal.ts';
import { printable } from '../output/printable.ts';
import type { BackupRecord } from './records.ts';
import type { RestoreReport } from './restore-report.ts';

export type BackupSchema = Extract<BackupRecord, { schema: unknown }>['schema'];

const maxConcurrentTenants = 8;

/** Returns true if a release without typed models would drop or misread part of the record. */
export function usesModels(record: BackupRecord): boolean {
  return 'keyspace' in record && record.keyspace.settings.model !== undefined;
}

/** Returns true if a release without the directives that restrict writes would not enforce the record. */
export function hasWriteDirectives(record: BackupRecord): boolean {
  if ('keyspace' in record) return usesWriteDirectives(record.keyspace.settings);
  const models = 'schema' in record ? record.schema.compiled.models : [];
  return models.some(({ shape }) => usesWriteDirectives({ model: shape }));
}

/** A tenant's published schema and its keyspaces. */
export interface PublishedSchema {
  readonly schema: PushedSchema | null;
  readonly keyspaces: readonly Keyspace[];
  /** True if a push may have changed some of the keyspaces. */
  readonly isChanging: boolean;
}

/**
 * Returns the schemas of the tenants whose `listed` keyspaces have models, and the keyspaces to back up with them. If a
 * push is changing a tenant, its keyspaces get the settings, rules and indexes of its published schema.
 */
export async function withSchemas(
  assembled: AssembledStore,
  listed: readonly Keyspace[],
  publishedOf = (tenant: string) => readPublished(assembled, tenant),
): Promise<{ records: readonly BackupRecord[]; keyspaces: readonly Keyspace[] }> {
  const tenants = [...Map.groupBy(listed, ({ tenant }) => tenant)].map(([tenant, keyspaces]) => ({
    tenant,
    keyspaces,
    schema: null as PushedSchema | null,
  }));
  await forEachLimited(tenants, maxConcurrentTenants, async (entry) => {
    if (entry.keyspaces.some(({ model }) => model))
      Object.assign(entry, asPublished(await publishedOf(entry.tenant), assembled));
  });
  return {
    records: tenants.flatMap(({ tenant, schema }) =>
      schema ? { schema: { ...schema, tenant } } : [],
    ),
    keyspaces: tenants.flatMap(({ keyspaces }) => keyspaces),
  };
}

/** Returns the published schemas of the tenants whose models are among `keyspaces`. */
export async function readSchemas(
  assembled: AssembledStore,
  keyspaces: readonly Keyspace[],
): Promise<readonly BackupSchema[]> {
  const schemas: BackupSchema[] = [];
  const tenants = new Set(keyspaces.flatMap(({ tenant, model }) => (model ? tenant : [])));
  await forEachLimited(tenants, maxConcurrentTenants, async (tenant) => {
    const schema = await openSchemas(assembled).reload(tenant);
    if (schema) schemas.push({ ...schema, tenant });
  });
  return schemas;
}

export async function readPublished(
  assembled: AssembledStore,
  tenant: string,
): Promise<PublishedSchema> {
  const { directory } = assembled;
  const schemas = openSchemas(assembled);
  // A push changes the head after it has stored its target, and before it changes a keyspace.
  const head = await schemas.readHead(tenant);
  const unfinished = await schemas.unfinished.list(tenant);
  const schema = await schemas.reload(tenant);
  const keyspaces = await directory.list(tenant);
  const isChanging = unfinished.length > 0 || !isSameJson(head, await schemas.readHead(tenant));
  return { schema, keyspaces, isChanging };
}

function asPublished(
  { schema, keyspaces, isChanging }: PublishedSchema,
  { directory }: AssembledStore,
) {
  if (!isChanging) return { schema, keyspaces };
  const targets = targetsFor(schema?.compiled.models ?? [], keyspaces, directory);
  const reverted = (keyspace: Keyspace): Keyspace => {
    const target = targets.find(({ existing }) => existing === keyspace);
    return target ? atTarget(keyspace, target) : keyspace;
  };
  return { schema, keyspaces: keyspaces.map(reverted) };
}

function atTarget(keyspace: Keyspace, target: KeyspaceTarget): Keyspace {
  const { tenant, name, storageName, isBeingRestored } = keyspace;
  const indexes = [
    ...(keyspace.indexes ?? []).filter((index) => !target.droppedIndexes.includes(index)),
    ...target.addedIndexes.map((index) => ({ ...index, id: '', isReady: false })),
  ];
  // A push does not change the copies, which may differ from those that the schema names.
  const { replicationFactor, regions } = keyspace;
  return {
    ...target.settings,
    tenant,
    name,
    storageName,
    replicationFactor,
    regions,
    indexes,
    ...(isBeingRestored && { isBeingRestored }),
  };
}

/** Restores the schemas of the tenants in `targets`, which maps their stored names in the backup to the new ones. */
export async function restoreSchemas(
  backups: readonly BackupSchema[],
  targets: ReadonlyMap<string, string>,
  restored: readonly Keyspace[],
  { assembled, report }: { readonly assembled: AssembledStore; readonly report: RestoreReport },
): Promise<void> {
  for (const backup of backups) {
    const tenant = targets.get(backup.tenant);
    if (tenant === undefined) continue;
    const own = restored.filter((one) => one.tenant === tenant);
    const names = own.map(({ name }) => name);
    const { note, isPublished } = await restoreSchema(assembled, tenant, backup, names);
    if (note !== undefined) report.notes.push(printable(note));
    report.hasChangedRecords ||= isPublished;
    report.notes.push(...(await describeOtherPartitioners(assembled, tenant, own)));
  }
}

/** A push publishes its schema before the records move, so a backup can have a keyspace with the earlier partitioner. */
async function describeOtherPartitioners(
  assembled: AssembledStore,
  tenant: string,
  restored: readonly Keyspace[],
): Promise<readonly string[]> {
  const published = await openSchemas(assembled).reload(tenant);
  return (published?.compiled.models ?? []).flatMap(({ name, settings }) => {
    const { partitioner: named }: Partial<KeyspaceSettings> = settings;
    const keyspace = restored.find((one) => one.name === name);
    const actual = keyspace && targetPartitioner(assembled.topology?.manager.current, keyspace);
    if (!named || !actual || named === actual) return [];
    return printable(
      `${name} of tenant "${tenantNameOf(tenant)}" has the partitioner ${actual}, but its schema names ${named}. Run "quorate push" with that schema to move its records.`,
    );
  });
}

/** Leaves the gateways a waiting push, so that they prepare the restored records for writes at any level. */
export async function startPreparation(
  restored: readonly Keyspace[],
  { assembled, report }: { readonly assembled: AssembledStore; readonly report: RestoreReport },
): Promise<void> {
  const schemas = openSchemas(assembled);
  const byTenant = Map.groupBy(restored.filter(fixableFields), ({ tenant }) => tenant);
  for (const [tenant, keyspaces] of byTenant) {
    const lease = await schemas.lease(tenant);
    try {
      const published = await schemas.reload(tenant);
      // The push that a tenant without a schema needs starts the preparation, and so does one that is unfinished.
      const earlier = await schemas.unfinished.read(lease);
      if (!published) continue;
      if (!earlier || isSuperseded(unpackSchema(earlier), published))
        await schemas.unfinished.store(lease, published, { storageNames: [], isWaiting: true });
    } finally {
      await lease.release();
    }
    const names = keyspaces.map(({ name }) => name).join(', ');
    report.notes.push(
      `Users' writes to ${printable(names)} of tenant "${tenantNameOf(tenant)}" may need a majority until a gateway has prepared the records. "quorate status" shows that.`,
    );
  }
}

/**
 * Publishes a backup's schema, after the keyspaces of its tenant (a stored name) have been restored. It never changes a
 * keyspace, so it publishes only a schema that they match. Returns a note for the report, if there is one.
 */
async function restoreSchema(
  assembled: AssembledStore,
  tenant: string,
  { version, sdl, compiled }: BackupSchema,
  restored: readonly string[],
): Promise<{ readonly note?: string; readonly isPublished: boolean }> {
  const schemas = openSchemas(assembled);
  const label = `tenant "${tenantNameOf(tenant)}"`;
  const lease = await schemas.lease(tenant);
  try {
    const current = await schemas.reload(tenant);
    const keyspaces = await assembled.directory.list(tenant);
    const differing = compiled.models.filter((model) => {
      const existing = keyspaces.find(({ name }) => name === model.name);
      if (!existing) return true;
      // A restore may lower the replication factor, and reports failed indexes itself.
      const { settings, ...target } = targetFor(model, existing, assembled.directory);
      const { replicationFactor } = existing;
      const unchanged = { addedIndexes: [], droppedIndexes: [] };
      return hasChanges({ ...target, ...unchanged, settings: { ...settings, replicationFactor } });
    });
    if (differing.length > 0) {
      const names = differing.map(({ name }) => name).join(', ');
      const note = `The schema of ${label} was not restored, because these keyspaces are missing or differ from it: ${names}. Run "quorate push" with the schema that you want.`;
      return { note, isPublished: false };
    }
    if (isSameJson(current?.compiled, compiled)) return { isPublished: false };
    const hasLaterModel = current?.compiled.models.some(
      ({ name }) => !compiled.models.some((model) => model.name === name),
    );
    if (hasLaterModel) {
      const note = `The schema of ${label} was kept, because it has models that the backup's lacks. Run "quorate push" with the schema that you want.`;
      return { note, isPublished: false };
    }
    // The keyspaces do not show a change to the API alone, such as a rename.
    const changed = current?.compiled.models.find(
      (model) =>
        !restored.includes(model.name) && !compiled.models.some((old) => isSameJson(old, model)),
    );
    if (changed) {
      const note = `The schema of ${label} was kept, because ${changed.name} has changed since the backup and was not restored. Run "quorate push" with the schema that you want.`;
      return { note, isPublished: false };
    }
    // Gateways and clients cache by version, so an existing one is never reused.
    const next = current ? current.version + 1 : version;
    await schemas.publish(lease, { version: next, sdl, compiled });
    return { note: `Restored the schema of ${label} as version ${next}.`, isPublished: true };
  } finally {
    await lease.release();
  }
}
