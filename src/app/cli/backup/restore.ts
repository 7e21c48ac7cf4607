import type { IndexInput } from '../../../data/metadata/indexes/catalog-changes.ts';
import { keyspaceCacheMs } from '../../../data/metadata/keyspaces/directory.ts';
import type { Keyspace } from '../../../data/metadata/keyspaces/keyspace.ts';
import { fixableFields } from '../../../data/metadata/keyspaces/fixed-fields.ts';
import { integerFlag, repeatedFlag, UsageError, type Flags } from '../args.ts';
import type { CliContext } from '../context.ts';
import { resolveDatabases, openDatabases } from '../databases.ts';
import { exitCodes } from '../exit-codes.ts';
import { printable } from '../output/printable.ts';
import { createProgressLine } from '../output/progress.ts';
import { revertOptions } from '../specs/maintenance-commands.ts';
import { checkIndexes } from './backup-indexes.ts';
import { restoreSchemas, startPreparation, type BackupSchema } from './backup-schemas.ts';
import { openBackup, type BackupSource } from './backup-source.ts';
import {
  isSelected,
  parseSelection,
  withModelNames,
  type Selection,
  findUnavailable,
  type Deployment,
} from './backup.ts';
import { CellLoader } from './cell-loader.ts';
import { InvalidBackup } from './record-checker.ts';
import type { BackupRecord } from './records.ts';
import { prepareCluster, selectRecords } from './restore-checks.ts';
import { RestoreReport } from './restore-report.ts';
import { allowsRestore, finishIndexes, startIndexes } from './restored-indexes.ts';
import {
  recreateKeyspaces,
  ensureKeyspace,
  interruptedRestoreError,
  unfixFields,
} from './restored-keyspace.ts';
import { TenantRestorer, type TenantRestoreOptions } from './restored-tenants.ts';
import { revertCommand } from './revert/revert.ts';
import { checkUserFeatures, lookupsOf } from './user-features.ts';
import {
  isIncomplete,
  keyspaceLabel,
  reportCoverage,
  verifyRecords,
  type KeyspaceSummary,
} from './verify.ts';

/**
 * Runs `quorate restore`. Cells are joined with the existing data, so a restore is idempotent and preserves newer
 * writes. Gateways can keep serving meanwhile.
 */
export async function restoreCommand(
  given: Flags,
  ctx: CliContext,
  [file]: readonly string[],
): Promise<number> {
  if (given['revert'] === true) return revertCommand(given, ctx, file);
  const misplaced = Object.keys(revertOptions).find((name) => given[name] !== undefined);
  if (misplaced !== undefined) throw new UsageError(`--${misplaced} requires --revert.`);
  if (file === undefined) throw new UsageError('Missing FILE.');
  // Only a revert takes several keyspaces. Otherwise the last one counts, as for any repeated option.
  const flags = { ...given, keyspace: repeatedFlag(given, 'keyspace').at(-1) };
  const timeoutMs = integerFlag(flags, 'timeout-ms', { min: 1, max: 600_000 }) ?? 5_000;
  const databases = resolveDatabases(flags, ctx);
  const source = await openBackup(file, ctx);
  try {
    const open = async (): Promise<Deployment> => {
      const deployment = await openDatabases(databases, ctx, timeoutMs);
      if (given['replace'] !== true) return deployment;
      await findUnavailable(timeoutMs, deployment, ({ state }) => state === 'DOWN');
      // The gateways may have another configuration than this command, as under `quorate dev`.
      const marks = await deployment.marks.list().catch(() => []);
      if (databases.markEverySeconds || marks.some(({ reason }) => reason === 'periodic'))
        await deployment.marker.take('before restore --replace').catch((error: unknown) => {
          ctx.printErr(`Warning: no mark was taken. ${(error as Error).message}\n`);
        });
      return deployment;
    };
    return await restoreBackup(
      source,
      { open, timeoutMs, configured: databases.tenants },
      { flags, ctx },
    );
  } finally {
    await source.close();
  }
}

export interface RestoreTarget extends Pick<TenantRestoreOptions, 'configured'> {
  /** Called only after the backup is verified, because opening a database can migrate it. */
  readonly open: () => Promise<Deployment>;
  readonly timeoutMs: number;
}

/** Verifies and restores a backup, then prints the result once clients can use the data. Returns the exit code. */
export async function restoreBackup(
  source: BackupSource,
  { open, timeoutMs, ...tenantOptions }: RestoreTarget,
  { flags, ctx }: { readonly flags: Flags; readonly ctx: CliContext },
): Promise<number> {
  const { selection, keyspaces, selected } = await verifySelection(source, flags);
  const deployment = await open();
  const progress = createProgressLine(ctx);
  let done = 0;
  try {
    const options = {
      ...tenantOptions,
      selection,
      intoRecreated: flags['into-recreated'] === true,
      staysOpen: flags['open'] === true,
      onCells: (cells: number): void => progress.show({ rows: cells, done }),
    };
    const shouldReplace = flags['replace'] === true;
    if (shouldReplace) await requireAllReplicas(deployment, timeoutMs);
    await prepareCluster(selected, deployment, options);
    if (shouldReplace) await recreateKeyspaces(source.records(), deployment, options);
    const report = await restoreRecords(
      source.records((fraction) => (done = fraction)),
      deployment,
      options,
    );
    // Until their caches expire, gateways may reject clients or write to a replaced keyspace.
    if (shouldReplace || report.hasChangedRecords) await ctx.clock.sleep(keyspaceCacheMs);
    progress.clear();
    ctx.print(report.text());
    const code = reportCoverage(keyspaces, ctx);
    return code === exitCodes.ok && report.hasUniqueConflict ? exitCodes.noMatch : code;
  } finally {
    await deployment.assembled.close();
  }
}

/** Verifies the entire file and returns the selected keyspaces and definitions. */
async function verifySelection(
  source: BackupSource,
  flags: Flags,
): Promise<{
  selection: Selection;
  keyspaces: readonly KeyspaceSummary[];
  selected: readonly BackupRecord[];
}> {
  const verify = async () => {
    const summary = await verifyRecords(source.records());
    const schemas = summary.definitions.flatMap((one) => ('schema' in one ? one.schema : []));
    const selection = withModelNames(parseSelection(flags), summary.keyspaces, schemas);
    const selected = selectRecords(summary.definitions, selection);
    selected.forEach(checkUserFeatures);
    selected.forEach(checkIndexes);
    return { summary, selection, selected };
  };
  const { summary, selection, selected } = await verify().catch((error: unknown) => {
    if (!(error instanceof InvalidBackup)) throw error;
    throw new InvalidBackup(`${error.message} Nothing was changed.`, { cause: error });
  });
  const keyspaces = summary.keyspaces.filter((candidate) => isSelected(selection, candidate));
  const { tenant = '', keyspace } = selection;
  if (keyspaces.length === 0 && (keyspace !== undefined || !summary.tenants.includes(tenant)))
    throw new Error(
      'Nothing was restored: no keyspace in the backup matches --tenant and --keyspace. "quorate backup verify FILE" lists its keyspaces.',
    );
  const incomplete = keyspaces.filter(isIncomplete).map(keyspaceLabel);
  if (incomplete.length > 0 && flags['replace'] === true && flags['accept-loss'] !== true)
    throw new Error(
      `Nothing was changed: the backup of ${incomplete.join(', ')} is incomplete, so --replace would drop keys that it cannot restore. Restore without --replace, select other keyspaces, or add --accept-loss.`,
    );
  return { selection, keyspaces, selected };
}

/**
 * Throws if a replica is down. A restore writes to every replica of a key, so `--replace` must not drop data that it
 * cannot write back.
 */
async function requireAllReplicas(deployment: Deployment, timeoutMs: number): Promise<void> {
  const down = await findUnavailable(timeoutMs, deployment, ({ state }) => state === 'DOWN');
  if (down.length > 0)
    throw new Error(
      `Nothing was changed: --replace needs every replica, and these are unavailable: ${down.join(', ')}. Start them, or remove them with "quorate topology plan --remove".`,
    );
}

export interface RestoreOptions extends TenantRestoreOptions {
  /** Whether clients may use a keyspace before it is fully restored. */
  readonly staysOpen?: boolean;
  readonly onCells: (cells: number) => void;
}

export async function restoreRecords(
  records: AsyncIterable<BackupRecord>,
  deployment: Deployment,
  options: RestoreOptions,
): Promise<RestoreReport> {
  const tenants = new TenantRestorer(deployment, options);
  const report = new RestoreReport();
  const { assembled } = deployment;
  const staysOpen = options.staysOpen === true;
  let keyspace: Keyspace | undefined;
  let loader: CellLoader | undefined;
  let indexes: readonly IndexInput[] = [];
  const restored: Keyspace[] = [];
  const schemas: BackupSchema[] = [];
  const modelTenants = new Map<string, string>();
  const start = async (
    header: Extract<BackupRecord, { keyspace: unknown }>['keyspace'],
  ): Promise<void> => {
    const tenant = await tenants.resolveTenant(header);
    if (tenant === undefined) return;
    if (header.settings.model) modelTenants.set(header.tenant, tenant);
    const target = await ensureKeyspace({ ...header, tenant }, assembled, staysOpen);
    if (!allowsRestore(target, report)) return;
    if (target.isBeingRestored || staysOpen) report.hasChangedRecords = true;
    const partitioner = assembled.cluster.partitionerOf(target);
    report.compareSettings({ ...target, partitioner }, header.settings);
    await unfixFields(target, assembled);
    indexes = header.indexes ?? [];
    keyspace = await startIndexes(target, indexes, { assembled, report });
    restored.push(keyspace);
    loader = new CellLoader(keyspace, deployment, report);
  };
  const finish = async (): Promise<void> => {
    await loader?.flush();
    if (keyspace) await finishIndexes(keyspace, indexes, { assembled, report });
    if (keyspace?.isBeingRestored) await assembled.directory.open(keyspace.tenant, keyspace.name);
    // A preparation that has run meanwhile has missed some records.
    else if (keyspace && fixableFields(keyspace)) await assembled.directory.unfixFields(keyspace);
    [keyspace, loader] = [undefined, undefined];
  };
  try {
    for await (const record of records) {
      // Any record other than a cell ends the current keyspace.
      await ('key' in record ? loader?.add(record) : finish());
      if ('tenant' in record) tenants.add(record.tenant);
      if ('apiKey' in record) tenants.addApiKey(record.apiKey);
      if ('schema' in record) schemas.push(record.schema);
      if ('keyspace' in record) await start(record.keyspace);
      options.onCells(report.total);
    }
  } catch (error) {
    throw keyspace?.isBeingRestored ? interruptedRestoreError(keyspace, error) : error;
  }
  await restoreSchemas(schemas, modelTenants, restored, { assembled, report });
  await startPreparation(restored, { assembled, report });
  report.hasChangedRecords ||= tenants.hasChanged;
  report.notes.push(...tenants.notes, ...(await findMissingLookups(restored, deployment)));
  return report;
}

/** Describes the rules that look up a missing keyspace, as after restoring a single keyspace. */
async function findMissingLookups(
  keyspaces: readonly Keyspace[],
  { assembled: { directory } }: Deployment,
): Promise<readonly string[]> {
  const notes: string[] = [];
  for (const keyspace of keyspaces)
    for (const name of lookupsOf(keyspace))
      if (!(await directory.find(keyspace.tenant, name)))
        notes.push(
          `The rules of ${keyspaceLabel(keyspace)} look up keyspace "${printable(name)}", which does not exist. They deny access until you restore or create it.`,
        );
  return notes;
}
