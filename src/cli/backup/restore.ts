import { keyspaceCacheMs } from '../../consistency/keyspaces/directory.ts';
import type { Keyspace } from '../../consistency/keyspaces/keyspace.ts';
import { numberOf, type GivenOptions } from '../command-line.ts';
import { databasesOf, openDatabases } from '../databases.ts';
import type { Surroundings } from '../surroundings.ts';
import { progressLine } from '../transfer/progress.ts';
import { openBackup, type BackupSource } from './backup-source.ts';
import { isMeant, selectionOf, unavailableAfter, type Site } from './backup.ts';
import { CellLoader } from './cell-loader.ts';
import { InvalidBackup } from './part-checker.ts';
import type { Part } from './parts.ts';
import { RestoreReport } from './restore-report.ts';
import { emptyAll, keyspaceFor, leftClosed } from './restored-keyspace.ts';
import { RestoredTenants, type TenantRules } from './restored-tenants.ts';
import {
  isIncomplete,
  labelOf,
  reportCoverage,
  verifyParts,
  type KeyspaceSummary,
} from './verify.ts';

/**
 * `quorate restore`: brings a backup to databases that gateways serve, or will. Cells are joined with what is there,
 * so that it can be repeated, and undoes nothing that was written since.
 */
export async function restoreCommand(
  given: GivenOptions,
  around: Surroundings,
  [file = '']: readonly string[],
): Promise<number> {
  const timeoutMs = numberOf(given, 'timeout-ms', { min: 1, max: 600_000 }) ?? 5_000;
  const databases = databasesOf(given, around);
  const source = await openBackup(file, around);
  try {
    const open = (): Promise<Site> => openDatabases(databases, around, timeoutMs);
    return await restoreBackup(
      source,
      { open, timeoutMs, configured: databases.tenants },
      { given, around },
    );
  } finally {
    await source.close();
  }
}

/** The cluster that a backup is restored to. */
export interface RestoreTarget extends Pick<TenantRules, 'configured'> {
  /** Called only after the backup is verified, because opening a database can migrate it. */
  readonly open: () => Promise<Site>;
  readonly timeoutMs: number;
}

/** Verifies a backup, restores it, and prints the result when clients can use it. Returns the exit code. */
export async function restoreBackup(
  source: BackupSource,
  { open, timeoutMs, ...tenantRules }: RestoreTarget,
  { given, around }: { readonly given: GivenOptions; readonly around: Surroundings },
): Promise<number> {
  const keyspaces = await verifiedKeyspaces(source, given);
  const site = await open();
  const line = progressLine(around);
  let done = 0;
  try {
    const rules = {
      ...tenantRules,
      selection: selectionOf(given),
      intoRecreated: given['into-recreated'] === true,
      staysOpen: given['open'] === true,
      onCells: (cells: number): void => line.show({ rows: cells, done }),
    };
    const replaces = given['replace'] === true;
    if (replaces) {
      await requireAllReplicas(site, timeoutMs);
      await emptyAll(source.parts(), site, rules);
    }
    const report = await restoreParts(
      source.parts((part) => (done = part)),
      site,
      rules,
    );
    // Until their caches expire, gateways may refuse clients or write to a keyspace that was replaced.
    if (replaces || report.hasChangedRecords) await around.clock.sleep(keyspaceCacheMs);
    line.clear();
    around.print(report.text());
    return reportCoverage(keyspaces, around);
  } finally {
    await site.assembled.close();
  }
}

/** Verifies the whole file and returns the selected keyspaces. */
async function verifiedKeyspaces(
  source: BackupSource,
  given: GivenOptions,
): Promise<readonly KeyspaceSummary[]> {
  const selection = selectionOf(given);
  const summary = await verifyParts(source.parts()).catch((error: unknown) => {
    if (!(error instanceof InvalidBackup)) throw error;
    throw new InvalidBackup(`${error.message} Nothing was changed.`, { cause: error });
  });
  const keyspaces = summary.keyspaces.filter((one) => isMeant(selection, one));
  const { tenant = '', keyspace } = selection;
  if (keyspaces.length === 0 && (keyspace !== undefined || !summary.tenants.includes(tenant)))
    throw new Error(
      'Nothing was restored: no keyspace in the backup matches --tenant and --keyspace. "quorate backup verify FILE" lists its keyspaces.',
    );
  const incomplete = keyspaces.filter(isIncomplete).map(labelOf);
  if (incomplete.length > 0 && given['replace'] === true && given['accept-loss'] !== true)
    throw new Error(
      `Nothing was changed: the backup of ${incomplete.join(', ')} is incomplete, so --replace would drop keys that it cannot restore. Restore without --replace, select other keyspaces, or add --accept-loss.`,
    );
  return keyspaces;
}

/** A restore writes to every replica of a key. It must not drop data that it then cannot write back. */
async function requireAllReplicas(site: Site, timeoutMs: number): Promise<void> {
  const down = await unavailableAfter(timeoutMs, site, ({ state }) => state === 'DOWN');
  if (down.length > 0)
    throw new Error(
      `Nothing was changed: --replace needs every replica, and these are unavailable: ${down.join(', ')}. Start them, or remove them with "quorate topology plan --remove".`,
    );
}

export interface RestoreRules extends TenantRules {
  /** Whether clients may use what is not whole yet. */
  readonly staysOpen?: boolean;
  readonly onCells: (cells: number) => void;
}

/** Writes verified parts to every replica of their keys, and reports the outcome. */
export async function restoreParts(
  parts: AsyncIterable<Part>,
  site: Site,
  rules: RestoreRules,
): Promise<RestoreReport> {
  const tenants = new RestoredTenants(site, rules);
  const report = new RestoreReport();
  const { assembled } = site;
  const staysOpen = rules.staysOpen === true;
  let keyspace: Keyspace | undefined;
  let cells: CellLoader | undefined;
  const start = async (found: Extract<Part, { keyspace: unknown }>['keyspace']): Promise<void> => {
    const tenant = await tenants.filedFor(found);
    if (tenant === undefined) return;
    keyspace = await keyspaceFor({ ...found, tenant }, assembled, staysOpen);
    if (keyspace.isBeingRestored || staysOpen) report.hasChangedRecords = true;
    report.compareSettings(keyspace, found.settings);
    cells = new CellLoader(keyspace, site, report);
  };
  const finish = async (): Promise<void> => {
    await cells?.flush();
    if (keyspace?.isBeingRestored) await assembled.directory.open(keyspace.tenant, keyspace.name);
    [keyspace, cells] = [undefined, undefined];
  };
  try {
    for await (const part of parts) {
      // Any line that is not a cell ends the keyspace before it.
      await ('key' in part ? cells?.add(part) : finish());
      if ('tenant' in part) tenants.add(part.tenant);
      if ('apiKey' in part) tenants.addApiKey(part.apiKey);
      if ('keyspace' in part) await start(part.keyspace);
      rules.onCells(report.total);
    }
  } catch (error) {
    throw keyspace?.isBeingRestored ? leftClosed(keyspace, error) : error;
  }
  report.hasChangedRecords ||= tenants.hasChanged;
  return report;
}
