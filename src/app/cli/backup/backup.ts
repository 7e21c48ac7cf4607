import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import type { AssembledStore } from '../../assembly/store.ts';
import { typeNameOf } from '../../../data/models/names.ts';
import type { Topology } from '../../../replication/placement/membership.ts';
import { majority } from '../../../replication/placement/quorum.ts';
import type { GuardedReplica } from '../../../replication/replica/guard/guarded-replica.ts';
import { StaleTopologyError, type Replica } from '../../../replication/replica/replica.ts';
import { usesNewerConditions } from '../../../data/rules/compile.ts';
import { computeCoverage, type Coverage } from '../../../data/cuts/coverage.ts';
import type { Cut } from '../../../data/cuts/cut.ts';
import {
  usesRegionFeatures,
  withCopies,
} from '../../../data/metadata/keyspaces/keyspace-regions.ts';
import {
  toSettings,
  type Keyspace,
  type KeyspaceSettings,
} from '../../../data/metadata/keyspaces/keyspace.ts';
import {
  usesModelEvolution,
  usesModelSafeguards,
  usesWriteDirectives,
} from '../../../data/metadata/keyspaces/settings-fence.ts';
import type { Records } from '../../../data/metadata/system/system-records.ts';
import { storedNameOf, tenantNameOf } from '../../../security/tenancy/principal.ts';
import type {
  ApiKeyRecord,
  IssuerRecord,
  TenantRecord,
} from '../../../security/tenancy/tenant-record.ts';
import { partitionerIn } from '../../../replication/placement/preference-list.ts';
import { keyspaceId, rangesIn } from '../../../data/topology/range-edits.ts';
import { UsageError, integerFlag, stringFlag, type Flags } from '../args.ts';
import type { CliContext } from '../context.ts';
import { resolveDatabases, openDatabases } from '../databases.ts';
import { checkOutputFile } from '../file-paths.ts';
import { formatQuantity, createProgressLine } from '../output/progress.ts';
import { streamRecords, writeRecords } from './backup-file.ts';
import {
  foldsCase,
  hasModelEvolution,
  hasModelSafeguards,
  indexesOf,
  usesIndexes,
} from './backup-indexes.ts';
import { usesRegions } from './backup-regions.ts';
import {
  hasWriteDirectives,
  readSchemas,
  withSchemas,
  type BackupSchema,
} from './backup-schemas.ts';
import { committedCells } from './committed-cell.ts';
import { readMetadataAt, readLiveMetadata, type BackupMetadata } from './backup-metadata.ts';
import { fillTokens, scanCells, type KeyedCell } from './cell-scan.ts';
import { MomentReader } from './moment-reader.ts';
import {
  createHeader,
  hasClaimRestrictions,
  isNamedApiKey,
  toCellRecord,
  type BackupRecord,
  type Moment,
} from './records.ts';
import { openPastCut, parsePastTime } from './replay/past-cut.ts';
import { hasRules, usesUserFeatures } from './user-features.ts';
import {
  BackupSummary,
  describeMoment,
  isIncomplete,
  reportBackup,
  verifyCommand,
} from './verify.ts';

/** Direct connections to the cluster that is being backed up or restored. */
export interface Deployment {
  readonly assembled: AssembledStore;
  readonly tenants: Records<TenantRecord>;
  readonly apiKeys: Records<ApiKeyRecord>;
  readonly issuers: Records<IssuerRecord>;
}

/** The `--tenant` and `--keyspace` filters. An undefined filter matches everything. */
export interface Selection {
  readonly tenant?: string | undefined;
  readonly keyspace?: string | undefined;
  /** The keyspace to use instead, for each tenant (by stored name) in which `keyspace` names a renamed model. */
  readonly renamed?: ReadonlyMap<string, string>;
}

/**
 * Runs `quorate backup`. It reads the databases directly, because the API exposes neither tombstones nor raw causal
 * contexts. Gateways can keep serving meanwhile.
 */
export async function backupCommand(
  flags: Flags,
  ctx: CliContext,
  [first = '', second]: readonly string[],
): Promise<number> {
  const json = flags['json'] === true;
  const time = parsePastTime(flags);
  if (first === 'verify' && time) throw new UsageError('--base and --at do not apply to "verify".');
  if (first === 'verify' && second !== undefined) return verifyCommand(second, ctx, { json });
  if (first === 'verify')
    throw new UsageError(
      'Missing FILE after "verify". To back up to a file named verify, use ./verify.',
    );
  if (second !== undefined) throw new UsageError(`Unexpected argument "${second}" after FILE.`);
  if (time && first !== '-' && resolve(first) === resolve(time.base))
    throw new UsageError(
      'FILE would replace the base, which you may still need. Use another name.',
    );
  checkDestination(first, ctx);
  const timeoutMs = integerFlag(flags, 'timeout-ms', { min: 1, max: 600_000 }) ?? 5_000;
  const databases = resolveDatabases(flags, ctx);
  const deployment = await openDatabases(databases, ctx, timeoutMs);
  try {
    const unavailable = await findUnavailable(timeoutMs, deployment, ({ votes }) => !votes);
    if (unavailable.length > 0)
      ctx.printErr(
        `Warning: the backup will not include writes stored only on these unavailable replicas: ${unavailable.join(', ')}.\n`,
      );
    const selection = await withLiveNames(parseSelection(flags), deployment.assembled);
    const isWanted = (keyspace: Keyspace): boolean => isSelected(selection, keyspace);
    const past =
      time &&
      (await openPastCut(time, { databases, deployment, timeoutMs, selection, isWanted }, ctx));
    return await writeBackup(first, { deployment, selection, json, past }, ctx);
  } finally {
    await deployment.assembled.close();
  }
}

function checkDestination(file: string, { streams }: CliContext): void {
  if (file === '-' && streams?.columns !== undefined)
    throw new UsageError(
      '"-" writes the backup to standard output; redirect it to a file or a pipe.',
    );
  if (file !== '-') checkOutputFile(file);
}

interface BackupOptions {
  readonly deployment: Deployment;
  readonly selection: Selection;
  readonly json?: boolean;
  /** A replayed cut to write instead of the present. */
  readonly past?: Cut | undefined;
}

/** Writes the backup to a file, or to standard output for `-`, and reports what it contains. Returns the exit code. */
export async function writeBackup(
  file: string,
  { deployment, selection, json, past }: BackupOptions,
  ctx: CliContext,
): Promise<number> {
  const progress = createProgressLine(ctx);
  const summary = new BackupSummary();
  let cells = 0;
  const onCell = (): void => progress.show({ rows: (cells += 1) });
  const records = async function* () {
    for await (const record of backupRecords(deployment, selection, onCell, past)) {
      summary.add(record);
      yield record;
    }
  };
  const output = file === '-' ? ctx.streams?.output : undefined;
  if (output) await streamRecords(output, records(), { end: false });
  // An incomplete backup never replaces an earlier one, which may be complete.
  const finalName = (): string =>
    summary.keyspaces.some(isIncomplete) && existsSync(file) ? `${file}.incomplete` : file;
  const name = output ? 'standard output' : await writeRecords(file, records(), finalName);
  progress.clear();
  const report = json
    ? `${JSON.stringify({ file: output ? '-' : name, ...summary.toJSON() })}\n`
    : `Backed up ${formatQuantity(cells, 'key')} to ${name}.\n${describeMoment(summary)}`;
  (output ? ctx.printErr : ctx.print)(report);
  if (!output && name !== file)
    ctx.printErr(`Did not overwrite ${file}, because this backup is incomplete.\n`);
  return reportBackup(summary, ctx);
}

const pollIntervalMs = 50;

/** Waits up to `timeoutMs` for all members to become available. Returns the rest as "id (reason)". */
export async function findUnavailable(
  timeoutMs: number,
  { assembled }: Deployment,
  isUnavailable: (replica: GuardedReplica) => boolean,
): Promise<readonly string[]> {
  const { clock } = assembled.deps;
  const deadlineMs = clock.monotonicMs() + timeoutMs;
  // A replica counts as available until a call to it has failed.
  await Promise.allSettled(assembled.cluster.members.map((member) => member.ping({ deadlineMs })));
  for (;;) {
    const unavailable = assembled.cluster.members.filter(isUnavailable);
    if (unavailable.length === 0 || clock.monotonicMs() > deadlineMs)
      return unavailable.map(({ id, reason }) => `${id} (${reason})`);
    await clock.sleep(pollIntervalMs);
  }
}

export function parseSelection(flags: Flags): Selection {
  return { tenant: stringFlag(flags, 'tenant'), keyspace: stringFlag(flags, 'keyspace') };
}

/** Lets `--keyspace` name a model by its name in a schema. A keyspace that has this name goes first. */
export function withModelNames(
  selection: Selection,
  keyspaces: readonly Pick<Keyspace, 'tenant' | 'name'>[],
  schemas: readonly Pick<BackupSchema, 'tenant' | 'compiled'>[],
): Selection {
  const taken = new Set(keyspaces.flatMap((one) => (isSelected(selection, one) ? one.tenant : [])));
  const renamed = schemas.flatMap(({ tenant, compiled }) => {
    const model = compiled.models.find((one) => typeNameOf(one) === selection.keyspace);
    return model && !taken.has(tenant) ? [[tenant, model.name] as const] : [];
  });
  return { ...selection, renamed: new Map(renamed) };
}

/** Applies `withModelNames` with the cluster's current schemas. */
export async function withLiveNames(
  selection: Selection,
  assembled: AssembledStore,
): Promise<Selection> {
  if (selection.keyspace === undefined) return selection;
  const all = await assembled.directory.all();
  const keyspaces = all.filter((one) => isSelected({ tenant: selection.tenant }, one));
  return withModelNames(selection, keyspaces, await readSchemas(assembled, keyspaces));
}

/** Always excludes system keyspaces. Tenants and API keys are backed up as separate records. */
export function isSelected(
  selection: Selection,
  { tenant, name }: Pick<Keyspace, 'tenant' | 'name'>,
): boolean {
  if (tenant.startsWith('$')) return false;
  const { tenant: selectedTenant = tenantNameOf(tenant), keyspace = name } = selection;
  return (
    selectedTenant === tenantNameOf(tenant) && (selection.renamed?.get(tenant) ?? keyspace) === name
  );
}

/**
 * Yields all records of a backup in file order. They come from one cut as far as it covers them, and from the live
 * replicas otherwise. The last record says which. With `past`, they all come from that cut, which is closed afterward.
 */
export async function* backupRecords(
  deployment: Deployment,
  selection: Selection,
  onCell: () => void,
  past?: Cut,
): AsyncGenerator<BackupRecord, void, void> {
  const { assembled } = deployment;
  const now = (): string => new Date(assembled.deps.clock.nowMs()).toISOString();
  const startedAt = now();
  const opened = past ? new MomentReader(past, assembled) : await MomentReader.open(assembled);
  const reader = opened instanceof MomentReader ? opened : undefined;
  try {
    let uncovered: string | undefined;
    const onUncovered = (part: string): void => {
      if (past)
        throw new Error(
          `Cannot back up ${part} at that time, because too few of its replicas can be replayed. Start them, or select other keyspaces.`,
        );
      uncovered ??= part;
    };
    let contents =
      reader &&
      (await selectContents(await readMetadataAt(reader.cut, assembled), assembled, selection));
    if (!contents || !reader?.coversMetadata()) {
      onUncovered('the list of keyspaces');
      contents = await selectContents(await readLiveMetadata(deployment), assembled, selection);
    }
    const { keyspaces, records } = contents;
    checkSelected(keyspaces);
    yield createHeader(
      startedAt,
      contentsOf(keyspaces, records, (reader?.cut ?? assembled).cluster),
    );
    yield* records;
    let cells = 0;
    // A keyspace of the live metadata may be newer than the cut.
    const options = { assembled, reader: uncovered ? undefined : reader, onCell, onUncovered };
    for (const keyspace of keyspaces) cells += yield* keyspaceRecords(keyspace, options);
    const ending = await describeState(opened, { uncovered, selection, keyspaces });
    yield { end: { cells, endedAt: now(), ...ending } };
  } finally {
    reader?.cut.close();
  }
}

interface ReadContents {
  /** The first part that the cut did not cover. */
  readonly uncovered: string | undefined;
  readonly selection: Selection;
  readonly keyspaces: readonly Keyspace[];
}

/** Returns the moment that a finished backup shows, and its base if it can be one. */
async function describeState(
  opened: MomentReader | { readonly reason: string },
  { uncovered, selection, keyspaces }: ReadContents,
): Promise<{ moment: Moment; base?: unknown }> {
  if (!(opened instanceof MomentReader)) return { moment: { reason: opened.reason } };
  if (uncovered) return { moment: { reason: `too few replicas had a snapshot of ${uncovered}` } };
  const { moment } = opened;
  const base = 'at' in moment ? await opened.base.finish(keyspaces, selection) : undefined;
  return base ? { moment, base } : { moment };
}

/** Returns the selected keyspaces, and the records of their tenants, API keys and schemas. */
async function selectContents(
  metadata: BackupMetadata,
  assembled: AssembledStore,
  selection: Selection,
): Promise<{ keyspaces: readonly Keyspace[]; records: readonly BackupRecord[] }> {
  const tenantRecords = new Map(metadata.tenants.map(({ key, record }) => [key, record]));
  // A dropped tenant's keyspaces and API keys remain until the background cleanup deletes them.
  const isLive = (name: string, storedName: string): boolean => {
    const record = tenantRecords.get(name);
    return !record || (!record.isDropped && storedNameOf(name, record.generation) === storedName);
  };
  const listed = metadata.keyspaces.filter(
    (keyspace) =>
      isSelected(selection, keyspace) && isLive(tenantNameOf(keyspace.tenant), keyspace.tenant),
  );
  const schemas = await withSchemas(assembled, listed, metadata.publishedOf);
  const keyspaces = schemas.keyspaces.filter((keyspace) => isSelected(selection, keyspace));
  const tenantNames = new Set(keyspaces.map(({ tenant }) => tenantNameOf(tenant)));
  const isIncluded = (name: string): boolean =>
    selection.keyspace === undefined ? (selection.tenant ?? name) === name : tenantNames.has(name);
  const records: BackupRecord[] = [];
  for (const [name, record] of tenantRecords)
    if (isIncluded(name) && !record.isDropped) records.push({ tenant: { name, record } });
  for (const { key: prefix, record } of metadata.apiKeys) {
    const { tenant, generation } = record;
    if (isIncluded(tenant) && isLive(tenant, storedNameOf(tenant, generation)))
      records.push({ apiKey: { prefix, record } });
  }
  return { keyspaces, records: [...records, ...schemas.records] };
}

function checkSelected(keyspaces: readonly Keyspace[]): void {
  if (keyspaces.length === 0)
    throw new Error('No matching keyspace found. Check --tenant and --keyspace.');
  const restoring = keyspaces.find(({ isBeingRestored }) => isBeingRestored);
  if (restoring)
    throw new Error(
      `Cannot back up ${restoring.tenant}/${restoring.name} while it is being restored. Finish the restore, drop the keyspace, or select others with --tenant and --keyspace.`,
    );
}

interface KeyspaceOptions {
  readonly assembled: AssembledStore;
  readonly reader: MomentReader | undefined;
  readonly onCell: () => void;
  /** Called if some of the keyspace must be read from the live replicas. */
  readonly onUncovered: (keyspace: string) => void;
}

/** Yields the records of one keyspace. Returns the number of cells. */
async function* keyspaceRecords(
  keyspace: Keyspace,
  { assembled, reader, onCell, onUncovered }: KeyspaceOptions,
): AsyncGenerator<BackupRecord, number, void> {
  const { tenant, name } = keyspace;
  const settings = currentSettings(keyspace, (reader?.cut ?? assembled).cluster.topology);
  const indexes = indexesOf(keyspace);
  yield { keyspace: { tenant, name, settings, ...(indexes.length > 0 && { indexes }) } };
  let cells = 0;
  let after: string | undefined;
  const toRecords = async function* (source: AsyncIterable<KeyedCell>) {
    for await (const keyed of source) {
      onCell();
      cells += 1;
      after = keyed.key;
      yield toCellRecord(keyed);
    }
  };
  if (reader) yield* toRecords(reader.cells(keyspace));
  if (reader?.covers(keyspace)) {
    const { cluster, snapshots } = reader.cut;
    yield {
      keyspaceEnd: { cells, coverage: computeCoverage(cluster.repairView(keyspace), snapshots) },
    };
    return cells;
  }
  onUncovered(`${tenantNameOf(tenant)}/${name}`);
  let coverage: Coverage | undefined;
  for (;;) {
    const { epoch } = assembled.cluster.topology;
    const hasMoved = async (): Promise<boolean> => {
      await assembled.cluster.refresh();
      return assembled.cluster.topology.epoch !== epoch;
    };
    const live = await openLiveScan(keyspace, assembled, after);
    try {
      yield* toRecords(live.cells);
    } catch (error) {
      if (!(error instanceof StaleTopologyError && (await hasMoved()))) throw error;
    }
    // The keys that were read in an earlier epoch stay as incomplete as they were.
    if (!coverage?.incompletePartitions) coverage = live.coverage();
    // Even a scan that met no fence may have ended early, on replicas that a move has emptied.
    if (await hasMoved()) continue;
    yield { keyspaceEnd: { cells, coverage } };
    return cells;
  }
}

/** Reads the keys behind `after` from the available replicas, each at another time. Throws without a majority. */
async function openLiveScan(
  keyspace: Keyspace,
  assembled: AssembledStore,
  after: string | undefined,
): Promise<{ cells: AsyncIterable<KeyedCell>; coverage(): Coverage }> {
  const {
    cluster,
    deps: { clock },
  } = assembled;
  const { members } = cluster;
  const view = cluster.repairView(keyspace);
  const replicas = new Set<Replica>(members.filter(({ votes }) => votes));
  const unresolved = new Map<number, readonly string[]>();
  const checkedCoverage = (): Coverage => {
    const coverage = computeCoverage(view, replicas, unresolved);
    if (coverage.incompletePartitions === 0 || replicas.size >= majority(members.length))
      return coverage;
    const unavailable = members.filter((member) => !replicas.has(member));
    const reasons = unavailable
      .map(({ id, reason }) => `${id} (${reason || 'a read failed'})`)
      .join(', ');
    throw new Error(
      `Cannot back up ${keyspace.tenant}/${keyspace.name}: too many replicas are unavailable: ${reasons}.`,
    );
  };
  checkedCoverage();
  await fillTokens(replicas, clock);
  const onUnresolved = (key: string, missing: readonly string[]): void =>
    void unresolved.set(view.partitionOf(key), missing);
  const scanned = scanCells(view, { replicas, clock, after });
  const cells = committedCells(scanned, { assembled, keyspace, onUnresolved });
  return { cells, coverage: checkedCoverage };
}

/**
 * Returns the keyspace's settings with its current range boundaries. With the original split keys, a keyspace that has
 * grown would be restored as a few oversized ranges.
 */
function currentSettings(keyspace: Keyspace, topology: Topology): KeyspaceSettings {
  // These three describe the replicas of this cluster.
  const {
    fixedFields: _fixed,
    preparedCascades: _prepared,
    hasHome: _home,
    ...stored
  } = toSettings(keyspace);
  // While a move lowers the total, the stored factor is less than the sum of the regions.
  const settings = stored.regions ? withCopies(stored, stored.regions) : stored;
  const layout = topology.move?.stage === 'NEW' ? topology.move : topology;
  const partitioner = partitionerIn(layout, { ...keyspace, id: keyspaceId(keyspace) });
  const splitKeys = rangesIn(layout, keyspace).flatMap(({ from }) => from || []);
  return { ...settings, partitioner, splitKeys };
}

/** Returns the kinds of content that decide a backup's format. */
function contentsOf(
  keyspaces: readonly Keyspace[],
  records: readonly BackupRecord[],
  { topology }: AssembledStore['cluster'],
) {
  return {
    hasModelSafeguards: keyspaces.some(usesModelSafeguards) || records.some(hasModelSafeguards),
    hasModelEvolution: keyspaces.some(usesModelEvolution) || records.some(hasModelEvolution),
    hasCaseFolding: keyspaces.some((keyspace) => foldsCase(keyspace, keyspace.indexes)),
    hasWriteDirectives: keyspaces.some(usesWriteDirectives) || records.some(hasWriteDirectives),
    hasClaimRestrictions: records.some(hasClaimRestrictions),
    hasNewerConditions: keyspaces.some(({ rules }) => usesNewerConditions(rules)),
    hasApiKeyNames: records.some(isNamedApiKey),
    hasRegions:
      records.some(usesRegions) ||
      keyspaces.some((keyspace) => usesRegionFeatures(currentSettings(keyspace, topology))),
    hasModels: records.some((record) => 'schema' in record) || keyspaces.some(({ model }) => model),
    hasUserFeatures: records.some(usesUserFeatures) || keyspaces.some(hasRules),
    hasStrictContext: keyspaces.some(({ strictContext }) => strictContext),
    hasIndexes: records.some(usesIndexes) || keyspaces.flatMap(indexesOf).length > 0,
    hasUniqueIndexes: keyspaces.flatMap(indexesOf).some(({ unique }) => unique),
  };
}
