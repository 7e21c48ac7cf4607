import { StoreError } from '../../../base/errors.ts';
import type { RepairProgress } from '../../../replication/repair/anti-entropy/anti-entropy.ts';
import type { RepairSummary } from '../../../replication/repair/anti-entropy/repair-summary.ts';
import { plural } from '../../../base/runtime/plural.ts';
import { UsageError, integerFlag, stringFlag, type Flags } from '../args.ts';
import type { CliContext } from '../context.ts';
import { resolveDatabases, openDatabases } from '../databases.ts';
import { clearLine, formatBar } from '../output/progress.ts';
import { alignRight, formatTable } from '../output/table.ts';

/** Runs one anti-entropy pass directly against the databases. Concurrent writes are safe. */
export async function repairCommand(flags: Flags, ctx: CliContext): Promise<number> {
  const timeoutMs = integerFlag(flags, 'timeout-ms', { min: 1, max: 600_000 }) ?? 2_000;
  const scope = {
    tenant: stringFlag(flags, 'tenant'),
    keyspace: stringFlag(flags, 'keyspace'),
    replica: stringFlag(flags, 'replica'),
  };
  const databases = resolveDatabases(flags, ctx);
  if (scope.replica !== undefined && !databases.replicas.some(({ id }) => id === scope.replica))
    throw new UsageError(`Replica "${scope.replica}" not found.`);
  ctx.printErr(
    `Comparing ${plural(databases.replicas.length, 'replica')}. This can take a while.\n`,
  );
  const { assembled } = await openDatabases(databases, ctx, timeoutMs);
  try {
    const selected = (await assembled.repair.keyspaces()).filter(
      ({ tenant, name }) =>
        (scope.tenant ?? tenant) === tenant && (scope.keyspace ?? name) === name,
    );
    if (selected.length === 0)
      throw new Error('No matching keyspace found. Check --tenant and --keyspace.');
    const onProgress = (progress: RepairProgress): void => showProgress(progress, ctx);
    const summary = await assembled.repair.antiEntropy.run(scope, { onProgress });
    if (ctx.color) ctx.print(clearLine);
    ctx.print(formatSummary(summary, selected.length));
    return summary.failed === 0 ? 0 : 1;
  } catch (error) {
    if (!(error instanceof StoreError)) throw error;
    throw new Error(`Cannot read the list of keyspaces: ${error.message}`, {
      cause: error,
    });
  } finally {
    await assembled.close();
  }
}

/** Draws a progress bar on a color terminal. Scripts get only the summary. */
function showProgress({ keyspace, done, total, summary }: RepairProgress, ctx: CliContext): void {
  if (!ctx.color) return;
  const label = `${keyspace.tenant}/${keyspace.name}`;
  const counts = `${summary.compared} compared, ${summary.different} different`;
  ctx.print(`${clearLine}${formatBar(done / Math.max(1, total))}  ${label}  ${counts}`);
}

function formatSummary(summary: RepairSummary, keyspaces: number): string {
  const { compared, different, repaired, refused, cellsRead, bytes, failed, elapsedMs } = summary;
  const titles = [
    'KEYSPACES',
    'COMPARED',
    'DIFFERENT',
    'REPAIRED',
    'CELLS READ',
    'BYTES',
    'SECONDS',
  ];
  const columns = titles.map(alignRight);
  const stats = [keyspaces, compared, different, repaired, cellsRead, Math.round(bytes)].map(
    String,
  );
  const lines = [formatTable(columns, [[...stats, (elapsedMs / 1_000).toFixed(1)]])];
  if (refused > 0)
    lines.push(
      `Skipped ${plural(refused, 'key')} with a consensus round in progress. Run the repair again.\n`,
    );
  if (failed > 0) lines.push(`Failed to compare or repair ${plural(failed, 'token range')}:\n`);
  for (const [replica, reason] of summary.errors) lines.push(`  ${replica}: ${reason}\n`);
  return lines.join('');
}
