import { UsageError, integerFlag, stringFlag, type Flags } from '../args.ts';
import type { CliContext } from '../context.ts';
import { openDatabases, resolveDatabases } from '../databases.ts';
import { checkInputFile } from '../file-paths.ts';
import { printable } from '../output/printable.ts';
import { formatTable } from '../output/table.ts';
import { readRecords } from './backup-file.ts';
import { findUnavailable } from './backup.ts';
import { readBase } from './replay/base.ts';
import { sourcesOf } from './replay/past-cut.ts';
import { formatTime, Reach } from './replay/reach.ts';

/** Runs `quorate marks`. */
export async function marksCommand(
  flags: Flags,
  ctx: CliContext,
  [subcommand = 'list']: readonly string[],
): Promise<number> {
  const timeoutMs = integerFlag(flags, 'timeout-ms', { min: 1, max: 600_000 }) ?? 5_000;
  const file = stringFlag(flags, 'base');
  if (subcommand === 'take' && file !== undefined)
    throw new UsageError('--base applies only to "quorate marks list".');
  if (file !== undefined) checkInputFile(file, `the backup ${file}`);
  const databases = resolveDatabases(flags, ctx);
  const base = file === undefined ? file : await readBase(readRecords(file));
  const deployment = await openDatabases(databases, ctx, timeoutMs);
  const { cluster } = deployment.assembled;
  try {
    await findUnavailable(timeoutMs, deployment, ({ votes }) => !votes);
    const marks =
      subcommand === 'take'
        ? [await deployment.marker.take('manual')]
        : await deployment.marks.list();
    const sources = sourcesOf(databases, deployment.assembled.deps.clock, timeoutMs);
    const reach = base && (await Reach.check({ base, marks, cluster, sources }));
    const rows = marks.map((mark) => ({
      at: formatTime(mark.atMs),
      reason: mark.reason,
      epoch: mark.epoch,
      replicas: Object.keys(mark.replicas).sort(),
      ...(reach && { obstacle: reach.obstacleTo(mark) ?? null }),
    }));
    if (flags['json'] === true) ctx.print(rows.map((row) => `${JSON.stringify(row)}\n`).join(''));
    else ctx.print(formatMarks(rows) + (reach ? `${reach.describe()}\n` : ''));
    return 0;
  } finally {
    await deployment.assembled.close();
  }
}

interface MarkRow {
  readonly at: string;
  readonly reason: string;
  readonly replicas: readonly string[];
  /** Null if the base reaches the mark, and absent without a base. */
  readonly obstacle?: string | null;
}

function formatMarks(rows: readonly MarkRow[]): string {
  if (rows.length === 0)
    return 'There are no marks. Set markEverySeconds, or run "quorate marks take".\n';
  const hasBase = rows.some(({ obstacle }) => obstacle !== undefined);
  return formatTable(
    ['TIME', 'REASON', 'REPLICAS', ...(hasBase ? ['REACHABLE'] : [])],
    rows.map(({ at, reason, replicas, obstacle }) =>
      [at, reason, replicas.join(','), obstacle ? `No. ${obstacle}` : 'Yes'].map(printable),
    ),
  );
}
