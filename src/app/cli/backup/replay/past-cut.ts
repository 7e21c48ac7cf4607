import { postgresLogScanner } from '../../../../replication/replica/postgres/changes/log-scanner.ts';
import type { LogScanner } from '../../../../replication/replica/log-scanner.ts';
import type { Clock } from '../../../../base/runtime/clock.ts';
import type { Cut } from '../../../../data/cuts/cut.ts';
import type { Keyspace } from '../../../../data/metadata/keyspaces/keyspace.ts';
import { UsageError, stringFlag, type Flags } from '../../args.ts';
import type { CliContext } from '../../context.ts';
import type { Databases, OpenDatabases } from '../../databases.ts';
import { printable } from '../../output/printable.ts';
import { openBackup } from '../backup-source.ts';
import { parsePastMoment } from '../past-time.ts';
import type { BaseSelection } from './base.ts';
import { formatTime } from './reach.ts';

const maxSkewMs = 60_000;

/** The options `--base` and `--at`. */
export interface PastTime {
  readonly base: string;
  readonly resolve: (nowMs: number) => number;
}

/** Returns undefined if the backup is of the present. */
export function parsePastTime(flags: Flags): PastTime | undefined {
  const [base, at] = [stringFlag(flags, 'base'), stringFlag(flags, 'at')];
  if (base === undefined && at === undefined) return undefined;
  if (base === undefined || at === undefined)
    throw new UsageError('--base and --at must be used together.');
  return { base, resolve: parsePastMoment('at', at) };
}

interface PastCutOptions {
  readonly databases: Databases;
  readonly deployment: OpenDatabases;
  readonly timeoutMs: number;
  readonly selection: BaseSelection;
  readonly isWanted: (keyspace: Keyspace) => boolean;
}

/** Rebuilds the cut that `backup --at` writes, and reports its mark. */
export async function openPastCut(
  { base, resolve }: PastTime,
  { databases, deployment: { assembled, marks }, timeoutMs, ...selected }: PastCutOptions,
  ctx: CliContext,
): Promise<Cut> {
  // Other commands do not load SQLite.
  const { replay } = await import('./replay.ts');
  const nowMs = assembled.deps.clock.nowMs();
  const atMs = resolve(nowMs);
  if (atMs > nowMs + maxSkewMs)
    throw new UsageError(
      `--at is in the future: it means ${formatTime(atMs)}, and the time is ${formatTime(nowMs)}. Check its UTC offset.`,
    );
  const sources = sourcesOf(databases, assembled.deps.clock, timeoutMs);
  const file = await openBackup(base, ctx);
  try {
    const all = await marks.list();
    const options = { assembled, sources, marks: all, atMs, ...selected };
    const { cut, mark } = await replay(file, options);
    ctx.printErr(
      `Using the mark of ${formatTime(mark.atMs)} (${printable(mark.reason)}), the last one up to ${formatTime(atMs)}.\n`,
    );
    const next = all.find((one) => one.atMs > atMs);
    if (next)
      ctx.printErr(`The next mark is of ${formatTime(next.atMs)} (${printable(next.reason)}).\n`);
    return cut;
  } finally {
    await file.close();
  }
}

export function sourcesOf({ replicas }: Databases, clock: Clock, connectMs: number): LogScanner[] {
  return replicas.map(({ id, url }) => postgresLogScanner({ id, url, clock, connectMs }));
}
