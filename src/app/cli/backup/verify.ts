import type { Coverage } from '../../../data/cuts/coverage.ts';
import { tenantNameOf } from '../../../security/tenancy/principal.ts';
import type { CliContext } from '../context.ts';
import { exitCodes } from '../exit-codes.ts';
import { printable } from '../output/printable.ts';
import { formatCount, formatQuantity } from '../output/progress.ts';
import { alignRight, formatTable } from '../output/table.ts';
import { readRecords } from './backup-file.ts';
import { inputName, openInput } from './backup-source.ts';
import type { BackupRecord, Moment } from './records.ts';
import { UniqueChecker, type UniqueFinding } from './unique-checker.ts';
import { checkUserFeatures } from './user-features.ts';

/** One keyspace of a backup. Older backups have no `coverage`, `sha256` or `moment`. */
export interface KeyspaceSummary {
  readonly tenant: string;
  readonly name: string;
  cells: number;
  coverage?: Coverage;
  sha256?: string | undefined;
  /** The moment of the whole backup. */
  moment?: Moment | undefined;
}

const unknownMoment = 'an earlier release wrote it';

export class BackupSummary {
  startedAt = '';
  hasChecksums = false;
  moment: Moment | undefined;
  readonly tenants: string[] = [];
  readonly keyspaces: KeyspaceSummary[] = [];
  /** The tenant, API key and keyspace records. */
  readonly definitions: BackupRecord[] = [];

  get cells(): number {
    return this.keyspaces.reduce((sum, { cells }) => sum + cells, 0);
  }

  add(record: BackupRecord): void {
    const last = this.keyspaces.at(-1);
    if ('key' in record && last) last.cells += 1;
    if (isDefinition(record)) this.definitions.push(record);
    if ('backup' in record) this.startedAt = record.backup.begunAt;
    if ('tenant' in record) this.tenants.push(record.tenant.name);
    if ('keyspace' in record)
      this.keyspaces.push({ tenant: record.keyspace.tenant, name: record.keyspace.name, cells: 0 });
    if ('keyspaceEnd' in record && last) {
      last.coverage = record.keyspaceEnd.coverage;
      last.sha256 = record.sha256;
    }
    if (!('end' in record)) return;
    this.hasChecksums = record.sha256 !== undefined;
    this.moment = record.end.moment;
    for (const keyspace of this.keyspaces) keyspace.moment = this.moment;
  }

  /** The time whose data the backup has. A file from `backup --at` was started later than that. */
  get time(): string {
    return this.moment && 'at' in this.moment ? this.moment.at : this.startedAt;
  }

  /** The output of `--json`. */
  toJSON() {
    const { startedAt, cells, moment = { reason: unknownMoment } } = this;
    const keyspaces = this.keyspaces.map((keyspace) => ({
      tenant: tenantNameOf(keyspace.tenant),
      name: keyspace.name,
      keys: keyspace.cells,
      complete: !isIncomplete(keyspace),
      unavailable: keyspace.coverage?.unavailable ?? [],
    }));
    return { startedAt, keys: cells, oneMoment: 'at' in moment, moment, keyspaces };
  }
}

function isDefinition(record: BackupRecord): boolean {
  return 'tenant' in record || 'apiKey' in record || 'schema' in record || 'keyspace' in record;
}

/** Reads a backup to its end, which runs every check, and returns its contents. */
export async function verifyRecords(records: AsyncIterable<BackupRecord>): Promise<BackupSummary> {
  const summary = new BackupSummary();
  for await (const record of records) summary.add(record);
  return summary;
}

/** Runs `quorate backup verify`, which checks a file as a restore would, without a database. */
export async function verifyCommand(
  file: string,
  ctx: CliContext,
  { json = false } = {},
): Promise<number> {
  const name = inputName(file);
  const summary = new BackupSummary();
  const unique = new UniqueChecker(ctx.clock.nowMs());
  for await (const record of readRecords(name, openInput(file, ctx))) {
    summary.add(record);
    unique.add(record);
  }
  summary.definitions.forEach(checkUserFeatures);
  const { findings } = unique;
  if (json) ctx.print(`${JSON.stringify({ ...summary.toJSON(), uniqueIndexes: findings })}\n`);
  else printContents(name, summary, ctx);
  for (const finding of findings) ctx.printErr(describeFinding(finding));
  const code = reportBackup(summary, ctx);
  const hasDuplicates = findings.some(({ duplicates }) => duplicates > 0);
  return code === exitCodes.ok && hasDuplicates ? exitCodes.noMatch : code;
}

function printContents(name: string, summary: BackupSummary, ctx: CliContext): void {
  const { keyspaces, startedAt, cells, hasChecksums } = summary;
  const rows = keyspaces.map((keyspace) => [
    keyspaceLabel(keyspace),
    formatCount(keyspace.cells),
    keyspace.sha256 ?? '-',
  ]);
  ctx.print(formatTable(['KEYSPACE', alignRight('KEYS'), 'SHA-256'], rows));
  ctx.print(summary.definitions.map(describeIndexes).join(''));
  const verdict = hasChecksums
    ? 'is intact'
    : 'was written by an earlier version and has no SHA-256 checksums. Its gzip checksum, structure and total count are correct';
  ctx.print(
    `${name} ${verdict}: ${keyCount(cells)}, from a backup started at ${printable(startedAt)}.\n`,
  );
  ctx.print(describeMoment(summary));
}

function describeFinding(finding: UniqueFinding): string {
  const { duplicates, keys, unchecked } = finding;
  const index = `Unique index ${printable(finding.index)} of ${keyspaceLabel(finding)}`;
  return duplicates > 0
    ? `${index} is VIOLATED by ${keyCount(duplicates)}, such as ${printable(keys.join(', '))}. After a restore, it is not enforced.\n`
    : `${index} is too large to check completely: ${formatQuantity(unchecked, 'value')} could repeat each other. A restore checks all.\n`;
}

/** Returns '' unless the backup is one moment. */
export function describeMoment({ moment }: Pick<BackupSummary, 'moment'>): string {
  if (!moment || !('at' in moment)) return '';
  return `It shows the cluster at one moment, ${printable(moment.at)}.\n`;
}

export function reportBackup(summary: BackupSummary, ctx: Pick<CliContext, 'printErr'>): number {
  return reportCoverage(summary.keyspaces, ctx);
}

function warnUnlessOneMoment({ moment }: KeyspaceSummary, printErr: CliContext['printErr']): void {
  if (moment && 'at' in moment) return;
  const verdict = moment
    ? `is NOT one moment of the cluster: ${printable(moment.reason)}`
    : `is not known to be one moment of the cluster, because ${unknownMoment}`;
  printErr(`The backup ${verdict}. It can hold part of a transaction, or a unique value twice.\n`);
}

function describeIndexes(record: BackupRecord): string {
  if (!('keyspace' in record) || !record.keyspace.indexes?.length) return '';
  const names = record.keyspace.indexes.map(({ name }) => name).join(', ');
  return `Indexes of ${keyspaceLabel(record.keyspace)}: ${names}.\n`;
}

/** Returns true if the keyspace may be missing writes that a majority acknowledged. */
export function isIncomplete({ coverage }: KeyspaceSummary): boolean {
  return (coverage?.incompletePartitions ?? 0) > 0;
}

/** Warns about keyspaces that were backed up without some of their replicas, or not at one moment. Returns the exit code. */
export function reportCoverage(
  keyspaces: readonly KeyspaceSummary[],
  { printErr }: Pick<CliContext, 'printErr'>,
): number {
  const degraded = new Map<string, string[]>();
  for (const keyspace of keyspaces) {
    const { coverage } = keyspace;
    if (!coverage || coverage.unavailable.length === 0) continue;
    const missing = printable(coverage.unavailable.join(', '));
    if (isIncomplete(keyspace))
      printErr(
        `The backup of ${keyspaceLabel(keyspace)} is INCOMPLETE: without ${missing}, keys may be missing or outdated in ${coverage.incompletePartitions} of ${formatQuantity(coverage.partitions, 'partition')}.\n`,
      );
    else degraded.set(missing, [...(degraded.get(missing) ?? []), keyspaceLabel(keyspace)]);
  }
  for (const [missing, labels] of degraded)
    printErr(
      `Backed up without ${missing}: ${labels.join(', ')}. Every write that a majority acknowledged is included; writes at weaker levels may be missing.\n`,
    );
  if (keyspaces[0]) warnUnlessOneMoment(keyspaces[0], printErr);
  return keyspaces.some(isIncomplete) ? exitCodes.incomplete : exitCodes.ok;
}

export function keyspaceLabel({ tenant, name }: Pick<KeyspaceSummary, 'tenant' | 'name'>): string {
  return printable(`${tenantNameOf(tenant)}/${name}`);
}

export function keyCount(count: number): string {
  return formatQuantity(count, 'key');
}
