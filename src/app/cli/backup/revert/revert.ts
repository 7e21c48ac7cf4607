import { repeatedFlag, stringFlag, UsageError, type Flags } from '../../args.ts';
import type { CliContext } from '../../context.ts';
import { createDataClient, type DataClient } from '../../data/data-client.ts';
import { exitCodes } from '../../exit-codes.ts';
import { stopOnInterrupt } from '../../interrupt.ts';
import { formatQuantity } from '../../output/progress.ts';
import { Spool } from '../../transfer/import/spool.ts';
import { fetchShapes } from '../../transfer/model-shape.ts';
import { parsePastMoment } from '../past-time.ts';
import { backupSource } from './from-backup.ts';
import { logSource } from './from-logs.ts';
import { Plan } from './plan.ts';
import { RevertReport } from './report.ts';
import { childKeyspaces } from './saved-keys.ts';
import { Schedule } from './schedule.ts';
import type { Caller, Revert, RevertSource } from './source.ts';
import { Targets } from './targets.ts';

const limitedCredential =
  'The credential is limited to some keyspaces, so --with-children could miss a model. Use one without a limit, or name each model with --keyspace.';

/**
 * Runs `quorate restore --revert`. It writes earlier values through a gateway as new writes, so they outrank later
 * deletions, and indexes, unique values and subscriptions follow as for any write.
 */
export async function revertCommand(
  flags: Flags,
  ctx: CliContext,
  file: string | undefined,
): Promise<number> {
  const names = repeatedFlag(flags, 'keyspace');
  checkFlags(flags, names);
  const prefix = stringFlag(flags, 'prefix');
  const keys = repeatedFlag(flags, 'key');
  const client = createDataClient(flags, ctx);
  const source = await openSource(flags, ctx, file);
  const spool = new Spool();
  try {
    const caller = await checkCaller(client, flags);
    await source.check(caller, client);
    if (caller.keyspaces !== null && flags['with-children'] === true) {
      if (file === undefined) throw new Error(limitedCredential);
      ctx.printErr(`Warning: ${limitedCredential}\n`);
    }
    const targets = new Targets(client, ctx.clock, await fetchShapes(client));
    const keyspaces = new Set<string>();
    for (const name of names) keyspaces.add((await targets.get(name)).keyspace);
    const scope = { keyspaces, prefix, keys: keys.length > 0 ? new Set(keys) : undefined };
    const children =
      flags['with-children'] === true ? childKeyspaces(scope, targets) : new Set<string>();
    const [onlyDeleted, keepsNew] = [flags['only-deleted'] === true, flags['keep-new'] === true];
    const policy = { onlyDeleted, keepsNew, nowMs: ctx.clock.nowMs() };
    const report = new RevertReport(flags, ctx);
    const revert = { flags, ctx, caller, spool, targets, scope, children, policy, report };
    const plan = new Plan(targets, report, spool);
    await source.fill(plan, revert);
    const code = await applyPlan(plan, source, revert);
    const left = [...childKeyspaces(scope, targets)].filter(
      (name) => !keyspaces.has(name) && !children.has(name),
    );
    if (left.length > 0 && report.counts.restored > 0)
      ctx.printErr(
        `To undo what onDelete did to ${left.join(', ')} as well, add --with-children.\n`,
      );
    const sourceCode = source.explain(revert);
    return code === exitCodes.ok ? sourceCode : code;
  } finally {
    spool.close();
    await source.close();
  }
}

async function openSource(
  flags: Flags,
  ctx: CliContext,
  file: string | undefined,
): Promise<RevertSource> {
  const to = stringFlag(flags, 'to');
  if (to === undefined && file !== undefined) return backupSource(file, flags, ctx);
  if (to !== undefined && file === undefined)
    return logSource(Math.max(0, parsePastMoment('to', to)(ctx.clock.nowMs())));
  throw new UsageError(
    to === undefined
      ? '--revert needs a time, such as --to "10 minutes ago", or a backup FILE.'
      : 'Use either --to or a backup FILE. --to reads the change logs, and needs no backup. An age with spaces needs quotes.',
  );
}

function checkFlags(flags: Flags, keyspaces: readonly string[]): void {
  if (keyspaces.length === 0) throw new UsageError('--revert needs at least one --keyspace.');
  if (flags['prefix'] !== undefined && flags['key'] !== undefined)
    throw new UsageError('Use either --prefix or --key.');
  if (flags['to'] !== undefined && flags['into-recreated'] !== undefined)
    throw new UsageError('--into-recreated applies only to a backup FILE, not to --to.');
  // Ignoring --config could change another cluster than the one that it names.
  const misplaced = ['config', 'data-dir', 'replace', 'open'].find(
    (name) => flags[name] !== undefined,
  );
  if (misplaced !== undefined)
    throw new UsageError(
      `--${misplaced} does not apply to --revert, which writes through the gateway at --url with a key of the tenant.`,
    );
}

/** Throws unless the credential can see every key, and belongs to the tenant that `--tenant` names. */
async function checkCaller(client: DataClient, flags: Flags): Promise<Caller> {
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
  return caller;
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
  { repetition }: RevertSource,
  { flags, ctx, caller, targets, report, spool }: Revert,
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
    ctx.printErr(`The revert stopped early. Repeat ${repetition} to finish it.\n`);
  if (error) throw error;
  if (isStopped()) return exitCodes.interrupted;
  if (conflicts === 0) return skipped > 0 ? exitCodes.noMatch : exitCodes.ok;
  ctx.printErr(
    `Some keys were changed during the revert, and were left alone. Repeat ${repetition} to revert them too.\n`,
  );
  return exitCodes.conflict;
}
