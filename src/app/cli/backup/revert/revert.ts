import { tenantNameOf } from '../../../../security/tenancy/principal.ts';
import { repeatedFlag, stringFlag, UsageError, type Flags } from '../../args.ts';
import type { CliContext } from '../../context.ts';
import { createDataClient, type DataClient } from '../../data/data-client.ts';
import { exitCodes } from '../../exit-codes.ts';
import { stopOnInterrupt } from '../../interrupt.ts';
import { printable } from '../../output/printable.ts';
import { formatQuantity } from '../../output/progress.ts';
import { Spool } from '../../transfer/import/spool.ts';
import { fetchShapes } from '../../transfer/model-shape.ts';
import { openBackup, type BackupSource } from '../backup-source.ts';
import {
  isIncomplete,
  keyspaceLabel,
  reportCoverage,
  verifyRecords,
  type BackupSummary,
  type KeyspaceSummary,
} from '../verify.ts';
import { Plan } from './plan.ts';
import { RevertReport } from './report.ts';
import {
  candidatesOf,
  childKeyspaces,
  findAncestors,
  findNewKeys,
  isInScope,
  readSavedKeys,
  type SavedKeyspace,
  type Scope,
} from './saved-keys.ts';
import { Schedule } from './schedule.ts';
import { Targets } from './targets.ts';

interface Revert {
  readonly flags: Flags;
  readonly ctx: CliContext;
  readonly source: BackupSource;
  readonly spool: Spool;
  readonly targets: Targets;
  readonly scope: Scope;
  /** The keyspaces that `--with-children` adds. */
  readonly children: ReadonlySet<string>;
  readonly report: RevertReport;
}

interface Caller {
  readonly tenant: string;
  readonly role: string;
  readonly keyspaces: readonly string[] | null;
}

/**
 * Runs `quorate restore --revert`. It writes a backup's values through a gateway as new writes, so they outrank later
 * deletions, and indexes, unique values and subscriptions follow as for any write.
 */
export async function revertCommand(flags: Flags, ctx: CliContext, file: string): Promise<number> {
  const names = repeatedFlag(flags, 'keyspace');
  checkFlags(flags, names);
  const prefix = stringFlag(flags, 'prefix');
  const keys = repeatedFlag(flags, 'key');
  const client = createDataClient(flags, ctx);
  const source = await openBackup(file, ctx);
  const spool = new Spool();
  try {
    const summary = await verifyRecords(source.records());
    const caller = await checkCaller(client, summary, flags);
    const targets = new Targets(client, ctx.clock, await fetchShapes(client));
    const keyspaces = new Set<string>();
    for (const name of names) keyspaces.add((await targets.get(name)).keyspace);
    const scope = { keyspaces, prefix, keys: keys.length > 0 ? new Set(keys) : undefined };
    const children =
      flags['with-children'] === true ? childKeyspaces(scope, targets) : new Set<string>();
    const report = new RevertReport(flags, ctx);
    const revert = { flags, ctx, source, spool, targets, scope, children, report };
    const saved = selectKeyspaces(summary, caller.tenant, revert);
    const plan = await createPlan(saved, revert);
    const code = await applyPlan(plan, caller, revert);
    report.printLimits(summary);
    const coverageCode = reportCoverage(saved, ctx);
    return code === exitCodes.ok ? coverageCode : code;
  } finally {
    spool.close();
    await source.close();
  }
}

function checkFlags(flags: Flags, keyspaces: readonly string[]): void {
  if (keyspaces.length === 0) throw new UsageError('--revert needs at least one --keyspace.');
  if (flags['prefix'] !== undefined && flags['key'] !== undefined)
    throw new UsageError('Use either --prefix or --key.');
  // Ignoring --config could change another cluster than the one that it names.
  const misplaced = ['config', 'data-dir', 'replace', 'open'].find(
    (name) => flags[name] !== undefined,
  );
  if (misplaced !== undefined)
    throw new UsageError(
      `--${misplaced} does not apply to --revert, which writes through the gateway at --url with a key of the tenant.`,
    );
}

/** Throws unless the credential can see every key, and belongs to the tenant that was backed up. */
async function checkCaller(
  client: DataClient,
  { time }: BackupSummary,
  flags: Flags,
): Promise<Caller> {
  const { caller } = await client.request<{ caller: Caller }>(
    '{ caller { tenant role keyspaces } }',
    {},
  );
  if (caller.role === 'USER' || (caller.role === 'READER' && flags['dry-run'] !== true))
    throw new Error(`--revert needs the WRITER role, or READER for a dry run; got ${caller.role}.`);
  const named = stringFlag(flags, 'tenant') ?? caller.tenant;
  if (named !== caller.tenant)
    throw new Error(
      `--tenant is "${named}", but the credential belongs to "${caller.tenant}". Use a key of "${named}".`,
    );
  const { tenant } = await client.request<{ tenant: { createdAt: string } }>(
    '{ tenant { createdAt } }',
    {},
  );
  if (Date.parse(tenant.createdAt) > Date.parse(time) && flags['into-recreated'] !== true)
    throw new Error(
      `Nothing was changed: tenant "${named}" was created after the backup, so the data may belong to an earlier tenant of that name. Add --into-recreated to write it anyway.`,
    );
  return caller;
}

/** Returns the backup's keyspaces that the revert reads. Throws if it lacks one, or cannot be trusted to have all keys. */
function selectKeyspaces(
  summary: BackupSummary,
  tenant: string,
  { flags, scope, children }: Revert,
): readonly KeyspaceSummary[] {
  const saved = summary.keyspaces.filter(
    (one) =>
      tenantNameOf(one.tenant) === tenant &&
      (scope.keyspaces.has(one.name) || children.has(one.name)),
  );
  const missing = [...scope.keyspaces].find((name) => !saved.some((one) => one.name === name));
  if (missing !== undefined)
    throw new Error(
      `Nothing was changed: the backup has no keyspace ${keyspaceLabel({ tenant, name: missing })}. "quorate backup verify FILE" lists its keyspaces.`,
    );
  const incomplete = saved.filter(isIncomplete).map(keyspaceLabel);
  if (incomplete.length > 0 && flags['only-deleted'] !== true)
    throw new Error(
      `Nothing was changed: the backup of ${incomplete.join(', ')} is incomplete, so a revert could delete keys that it lacks, or write outdated values. Use another backup, or add --only-deleted.`,
    );
  return saved;
}

async function createPlan(selected: readonly KeyspaceSummary[], revert: Revert): Promise<Plan> {
  const { flags, ctx, source, spool, targets, scope, children, report } = revert;
  const lists = await readSavedKeys(source.records(), {
    tenant: selected[0]?.tenant ?? '',
    spool,
    wants: (keyspace, key) => children.has(keyspace) || isInScope(scope, keyspace, key),
  });
  for (const name of [...children].filter((child) => !lists.has(child)))
    ctx.printErr(
      `Warning: the backup has no keyspace "${printable(name)}", so its records cannot be brought back.\n`,
    );
  const saved: SavedKeyspace[] = [];
  for (const { name } of selected)
    saved.push({ target: await targets.get(name), keys: lists.get(name) ?? [] });
  const ancestors = children.size > 0 ? findAncestors(saved, scope, targets) : new Set<string>();
  const onlyDeleted = flags['only-deleted'] === true;
  const policy = { onlyDeleted, keepsNew: flags['keep-new'] === true, nowMs: ctx.clock.nowMs() };
  const plan = new Plan(targets, report, spool);
  for (const one of saved) {
    const { target, keys } = one;
    if (scope.keyspaces.has(target.keyspace) && !onlyDeleted && !policy.keepsNew) {
      if (!scope.keys && target.listLevel === 'LINEARIZABLE')
        throw new Error(
          `Nothing was changed: the keys of "${target.keyspace}" cannot be listed, because its minimumReadLevel is LINEARIZABLE. Add --keep-new, --only-deleted or --key.`,
        );
      const live = scope.keys ?? targets.keysOf(target, scope.prefix);
      await plan.add(target, await findNewKeys(live, keys, spool), policy);
    }
    await plan.add(target, candidatesOf(one, scope, ancestors), policy);
    report.notInBackup.push(...(await findUnrecoverable(one, revert)));
  }
  return plan;
}

/** Returns the IDs of the deleted keys that `--key` names and the backup lacks. A range cannot list deleted keys. */
async function findUnrecoverable(
  { target: { keyspace }, keys }: SavedKeyspace,
  { scope, spool, targets }: Revert,
): Promise<Iterable<string>> {
  if (!scope.keys || !scope.keyspaces.has(keyspace)) return [];
  const absent = [...(await findNewKeys(scope.keys, keys, spool))];
  return targets.findDeleted(absent.map(({ key }) => ({ keyspace, key })));
}

function checkLossless({ losses: { replaced, deleted }, unconditional }: Plan): void {
  const [keyspace] = unconditional;
  if (keyspace !== undefined)
    throw new Error(
      `Nothing was changed: keyspace "${keyspace}" uses LAST_WRITE_WINS, which has no conditional write, so the revert could discard a write that a client makes meanwhile. List the changes with --dry-run, stop the keyspace's writers, and add --accept-loss.`,
    );
  if (replaced + deleted > 0)
    throw new Error(
      `Nothing was changed: the revert would discard later writes, by replacing ${formatQuantity(replaced, 'key')} and deleting ${formatQuantity(deleted, 'key')}. List them with --dry-run. Then add --accept-loss, or --only-deleted to keep them.`,
    );
}

/** Writes the plan, or only reports it in a dry run. Prints the counts even if it stops early. Returns the exit code. */
async function applyPlan(
  plan: Plan,
  caller: Caller,
  { flags, ctx, targets, report, spool }: Revert,
): Promise<number> {
  const isDryRun = flags['dry-run'] === true;
  if (!isDryRun && flags['accept-loss'] !== true) checkLossless(plan);
  const { isStopped, dispose } = stopOnInterrupt();
  const schedule = new Schedule(plan, {
    targets,
    report,
    command: 'revert',
    destinationOf: targets.get,
    spool,
    clock: ctx.clock,
    random: ctx.random,
    warn: (message) => ctx.printErr(`Warning: ${message}\n`),
    isDryRun,
    allowsOrphans: flags['allow-orphans'] === true,
    seesAllModels: caller.keyspaces === null,
    isStopped,
  });
  const error = await schedule.run().finally(dispose);
  report.printSummary();
  const { conflicts, skipped } = report.counts;
  if (!isDryRun && (error || isStopped()))
    ctx.printErr('The revert stopped early. Repeat the command to finish it.\n');
  if (error) throw error;
  if (isStopped()) return exitCodes.interrupted;
  if (conflicts === 0) return skipped > 0 ? exitCodes.noMatch : exitCodes.ok;
  ctx.printErr(
    'Some keys were changed during the revert, and were left alone. Repeat the command to revert them too.\n',
  );
  return exitCodes.conflict;
}
