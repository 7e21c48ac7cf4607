import { createReadStream } from 'node:fs';
import { UsageError, integerFlag, type Flags } from '../../args.ts';
import type { CliContext } from '../../context.ts';
import { createDataClient } from '../../data/data-client.ts';
import { isHumanOutput } from '../../data/entry-format.ts';
import { exitCodes } from '../../exit-codes.ts';
import { stopOnInterrupt } from '../../interrupt.ts';
import { checkInputFile } from '../../file-paths.ts';
import { formatCount, formatQuantity, createProgressLine } from '../../output/progress.ts';
import { Notices } from '../notices.ts';
import { createRowReader } from '../row-reader.ts';
import type { Row } from '../row.ts';
import { readKeys } from '../stored-keys.ts';
import { resolveDestination, type Destination } from './destination.ts';
import { findMisfit } from './model-rows.ts';
import { storeRows, type Progress } from './store-rows.ts';
import { isStored, liveVersions, storedVersions } from './versions.ts';

/** Runs `quorate import`. It writes only the keys that differ from the file, so it is idempotent. */
export async function importCommand(
  flags: Flags,
  ctx: CliContext,
  [keyspace = '', file = '-']: readonly string[],
): Promise<number> {
  const { clock, random, printErr } = ctx;
  const skip = integerFlag(flags, 'skip', { min: 0, max: Number.MAX_SAFE_INTEGER }) ?? 0;
  const source = openSource(file, ctx);
  const read = createRowReader(flags);
  const destination = await resolveDestination(createDataClient(flags, ctx), keyspace);
  const display = createProgressLine(ctx);
  const notices = new Notices((text) => {
    display.clear();
    printErr(text);
  });
  const { notify } = notices;
  // Reading is much faster than writing, so a first pass finds all file errors, including a bad gzip checksum, before
  // any write.
  let totalRows = 0;
  if (source.canReread)
    for await (const row of skipRows(skip, read(source.chunks(), notify))) {
      await checkStorable(row, destination, clock.nowMs());
      totalRows += 1;
    }
  const stop = stopOnInterrupt();
  let lastProgress: Progress | undefined;
  const onProgress = (progress: Progress): void => {
    lastProgress = progress;
    const rows = progress.storedRows;
    // The bytes read would overstate the progress, because reading runs far ahead of writing.
    display.show({ rows, done: totalRows > 0 ? Math.min(1, rows / totalRows) : undefined });
  };
  try {
    const rows = skipRows(skip, read(source.chunks(), source.canReread ? undefined : notify));
    display.show({ rows: 0 });
    const clearsExpiry = flags['clear-expiry'] === true;
    const context = { ...destination, clearsExpiry, clock, random, notify };
    const progress = await storeRows(rows, context, { isStopped: stop.isStopped, onProgress });
    display.clear();
    notices.printTotals();
    ctx.print(
      formatSummary(
        { ...progress, skipped: notices.count('skipped rows') },
        isHumanOutput(flags, ctx),
      ),
    );
    if (destination.mode === 'last-write-wins' && progress.written > 0)
      printErr(lastWriteWinsNotice);
    if (progress.conflicts > 0) printErr(conflictAdvice);
    if (!stop.isStopped()) return progress.conflicts > 0 ? exitCodes.conflict : exitCodes.ok;
    printErr(resumeAdvice(skip + progress.storedRows));
    return exitCodes.interrupted;
  } catch (error) {
    display.clear();
    notices.printTotals();
    if (lastProgress) printErr(resumeAdvice(skip + lastProgress.storedRows));
    throw error;
  } finally {
    stop.dispose();
  }
}

/** Throws `FileError` for a row that the keyspace would refuse. A record from before a schema change may stay as it is. */
async function checkStorable(row: Row, destination: Destination, nowMs: number): Promise<void> {
  const { shape } = destination;
  const versions = liveVersions(row, destination, nowMs);
  const [misfit] = shape ? versions.flatMap(({ json }) => findMisfit(shape, row, json) ?? []) : [];
  if (!misfit) return;
  const [entry] = await readKeys([row.key], destination);
  if (!entry || !isStored(versions, storedVersions(entry.current), destination)) throw misfit;
}

const conflictAdvice =
  'Some rows were not written, because other clients changed their keys. Repeat the import to replace those changes.\n';

const lastWriteWinsNotice =
  'This keyspace is LAST_WRITE_WINS: if another client wrote one of these keys at the same moment, only the later write is kept.\n';

function resumeAdvice(rows: number): string {
  return `Stopped after storing ${formatQuantity(rows, 'row')}. To resume, add --skip ${rows}, or repeat the command; unchanged keys are not rewritten.\n`;
}

function formatSummary(counts: Progress & { readonly skipped: number }, isText: boolean): string {
  const { written, kept, expired, replaced, skipped, conflicts } = counts;
  if (!isText) {
    const optional = { ...(skipped > 0 && { skipped }), ...(conflicts > 0 && { conflicts }) };
    return `${JSON.stringify({ written, kept, expired, replaced, ...optional })}\n`;
  }
  const parts = [
    `Imported ${formatQuantity(written, 'key')}`,
    ...(kept > 0 ? [`${formatCount(kept)} unchanged`] : []),
    ...(expired > 0 ? [`${formatCount(expired)} already expired`] : []),
    ...(replaced > 0 ? [`${formatQuantity(replaced, 'duplicate row')} superseded`] : []),
    ...(skipped > 0 ? [`${formatQuantity(skipped, 'row')} skipped`] : []),
    ...(conflicts > 0
      ? [`${formatCount(conflicts)} changed by another client and not written`]
      : []),
  ];
  return `${parts.join(', ')}.\n`;
}

interface Source {
  /** False for a pipe. */
  readonly canReread: boolean;
  readonly chunks: () => AsyncIterable<Uint8Array>;
}

function openSource(file: string, { streams }: CliContext): Source {
  if (file === '-') {
    if (!streams || streams.isInputTty)
      throw new UsageError('Missing FILE. Pass a file, or pipe data to standard input.');
    return {
      canReread: false,
      chunks: () => streams.input as AsyncIterable<Uint8Array>,
    };
  }
  const stats = checkInputFile(file);
  return {
    // On macOS, opening /dev/stdin again continues at the same position, even if it is a file.
    canReread: stats.isFile() && !/^\/dev\/(stdin$|fd\/)/.test(file),
    chunks: () => createReadStream(file, { highWaterMark: 262_144 }) as AsyncIterable<Uint8Array>,
  };
}

async function* skipRows(count: number, rows: AsyncIterable<Row>): AsyncGenerator<Row, void, void> {
  let remaining = count;
  for await (const row of rows) {
    if (remaining > 0) remaining -= 1;
    else yield row;
  }
}
