import { integerFlag, stringFlag, type Flags } from '../../args.ts';
import type { CliContext } from '../../context.ts';
import { createDataClient } from '../../data/data-client.ts';
import { isHumanOutput } from '../../data/entry-format.ts';
import { exitCodes } from '../../exit-codes.ts';
import { stopOnInterrupt } from '../../interrupt.ts';
import { formatCount, formatQuantity, createProgressLine } from '../../output/progress.ts';
import { Notices, type Notify } from '../notices.ts';
import { choiceFlag, createRowReader } from '../row-reader.ts';
import type { Row } from '../row.ts';
import { ColumnFormats } from '../typed/column-formats.ts';
import { RowIds } from '../typed/row-ids.ts';
import type { WriteOrder } from '../write/write-order.ts';
import { markAbsentFields } from './absent-fields.ts';
import { checkRows, orderRows, type CheckedTable, type CheckOptions } from './check-file.ts';
import { cacheDestinations, resolveDestination } from './destination.ts';
import { ProblemsError } from './problems.ts';
import { openSource } from './source.ts';
import { Spool } from './spool.ts';
import { storeRows, type Progress } from './store-rows.ts';

/** Runs `quorate import`. It writes only the keys that differ from the file, so it is idempotent. */
export async function importCommand(
  flags: Flags,
  ctx: CliContext,
  [keyspace = '', file = '-']: readonly string[],
): Promise<number> {
  const skip = integerFlag(flags, 'skip', { min: 0, max: Number.MAX_SAFE_INTEGER }) ?? 0;
  const duplicates = choiceFlag(flags, 'duplicates', ['reject', 'last']);
  const spool = new Spool();
  const source = openSource(file, ctx, spool);
  const givenImportId = stringFlag(flags, 'import-id');
  const ids = new RowIds(givenImportId);
  const formats = new ColumnFormats();
  const read = createRowReader(flags, ids, formats);
  const destination = await resolveDestination(createDataClient(flags, ctx), keyspace);
  const { shape, client } = destination;
  const display = createProgressLine(ctx);
  const printed = new Set<string>();
  const printOnce = (text: string): void => {
    display.clear();
    if (!printed.has(text)) ctx.printErr(text);
    printed.add(text);
  };
  const readRows = (notify?: Notify): AsyncIterable<Row> => {
    const rows = read(source(), notify, shape);
    return skipRows(
      skip,
      shape && flags['replace'] !== true ? markAbsentFields(rows, shape) : rows,
    );
  };
  const options = {
    command: 'import' as const,
    destinationOf: cacheDestinations(ctx.clock, (name) => resolveDestination(client, name)),
    allowsOrphans: flags['allow-orphans'] === true,
    rejectsDuplicates: duplicates === 'reject',
    spool,
    clock: ctx.clock,
    notices: new Notices(printOnce),
    warn: (message: string) => printOnce(`Warning: ${message}\n`),
    onProgress: (rows: number) => display.show({ rows }),
  };
  const check = async (): Promise<CheckedTable> => {
    const { notify } = (options.notices = new Notices(printOnce));
    const [table] = await checkRows(
      [{ destination, rows: () => readRows(notify) }],
      options,
    ).finally(() => display.clear());
    return { ...(table as CheckedTable), rows: readRows };
  };
  try {
    // Reading is much faster than writing, so a first pass finds all file errors, including a bad gzip checksum, before
    // any write. That pass also learns the format of each column, which the cells above the evidence need.
    const first = await check().catch((error: unknown) => {
      if (!(error instanceof ProblemsError && error.isComplete && formats.hasChanged)) throw error;
    });
    if (formats.hasChanged) ids.reset();
    let checked = first && !formats.hasChanged ? first : await check();
    const { importId } = ids;
    const hasNewIds = importId !== undefined && importId !== givenImportId;
    if (hasNewIds) ctx.printErr(`${generatedIdsNotice} ${importIdAdvice(importId)}\n`);
    // Rows were checked without their final IDs.
    if (hasNewIds) checked = await check();
    const order = await orderRows([checked], options);
    if (flags['dry-run'] === true) {
      ctx.print(formatCheck(checked, options.notices, isHumanOutput(flags, ctx)));
      return exitCodes.ok;
    }
    return await writeFile({ checked, order, skip, options, importId }, flags, ctx);
  } finally {
    options.notices.printTotals();
    spool.close();
  }
}

interface WritePass {
  readonly checked: CheckedTable;
  readonly order: WriteOrder;
  readonly skip: number;
  readonly options: CheckOptions;
  readonly importId: string | undefined;
}

/** Writes the rows and reports the counts, also if it fails or is interrupted. Returns the exit code. */
async function writeFile(
  { checked, order, skip, options, importId }: WritePass,
  flags: Flags,
  ctx: CliContext,
): Promise<number> {
  const { random, printErr } = ctx;
  const { notices } = options;
  const { destination } = checked;
  const display = createProgressLine(ctx);
  const stop = stopOnInterrupt();
  const { error, ...progress } = await storeRows([checked], order, {
    ...options,
    random,
    clearsExpiry: flags['clear-expiry'] === true,
    notify: notices.notify,
    isStopped: stop.isStopped,
    // The bytes read would overstate the progress, because reading runs far ahead of writing.
    onProgress({ finishedRows, written, kept }) {
      const rows = Math.max(finishedRows, written + kept);
      display.show({ rows, done: rows / checked.count });
    },
  }).finally(stop.dispose);
  display.clear();
  const { written, kept, expired, conflicts, unknown, finishedRows } = progress;
  const replaced = checked.duplicates.count;
  const unwritten = checked.count - replaced - written - kept - expired - conflicts - unknown;
  const summary = {
    ...progress,
    replaced,
    unwritten,
    importId,
    skipped: notices.count('skipped rows'),
  };
  ctx.print(formatSummary(summary, isHumanOutput(flags, ctx)));
  if (destination.mode === 'last-write-wins' && written > 0) printErr(lastWriteWinsNotice);
  if (conflicts > 0) printErr(conflictAdvice);
  if (!error && !stop.isStopped()) return conflicts > 0 ? exitCodes.conflict : exitCodes.ok;
  const doubt = unknown > 0 ? `; ${formatCount(unknown)} more may have been stored` : '';
  const shortcut = skip + finishedRows > 0 ? `add --skip ${skip + finishedRows}, or ` : '';
  printErr(
    `Stopped after storing ${formatQuantity(written + kept, 'row')}${doubt}. To resume, ${shortcut}repeat the command; unchanged keys are not rewritten.\n`,
  );
  if (error && importId) error.message += `\n${importIdAdvice(importId)}`;
  if (error) throw error;
  return exitCodes.interrupted;
}

const generatedIdsNotice =
  'Rows without an ID get a generated one. Repeating this import adds nothing, but any other file adds all such rows.';

function importIdAdvice(id: string): string {
  return `If you correct this file or append to it, import it with --import-id ${id}, or its rows are added again.`;
}

const conflictAdvice =
  'Some rows were not written, because other clients changed their keys. Repeat the import to replace those changes.\n';

const lastWriteWinsNotice =
  'This keyspace is LAST_WRITE_WINS: if another client wrote one of these keys at the same moment, only the later write is kept.\n';

function formatCheck(
  { count: rows, duplicates }: CheckedTable,
  notices: Notices,
  isText: boolean,
): string {
  if (isText) return `Checked ${formatQuantity(rows, 'row')}. Nothing was written.\n`;
  const skipped = notices.count('skipped rows');
  return `${JSON.stringify({ checked: rows, replaced: duplicates.count, skipped })}\n`;
}

/** Each row of the file is in exactly one count. */
interface Summary extends Progress {
  /** Rows superseded by a later row with the same key. */
  readonly replaced: number;
  /** Rows that hold no data, such as titles. */
  readonly skipped: number;
  /** Rows that were refused or not sent, because the import stopped. */
  readonly unwritten: number;
  readonly importId: string | undefined;
}

function formatSummary(summary: Summary, isText: boolean): string {
  const { written, kept, expired, replaced, skipped, conflicts, unknown, unwritten } = summary;
  if (!isText) {
    const optional = Object.entries({ skipped, conflicts, unknown, unwritten }).filter(
      ([, count]) => count > 0,
    );
    const counts = { written, kept, expired, replaced, ...Object.fromEntries(optional) };
    return `${JSON.stringify({ ...counts, importId: summary.importId })}\n`;
  }
  const parts = [
    `Imported ${formatQuantity(written, 'key')}`,
    kept > 0 && `${formatCount(kept)} unchanged`,
    expired > 0 && `${formatCount(expired)} already expired`,
    replaced > 0 && `${formatQuantity(replaced, 'duplicate row')} superseded`,
    skipped > 0 && `${formatQuantity(skipped, 'row')} skipped`,
    conflicts > 0 && `${formatCount(conflicts)} changed by another client and not written`,
    unknown > 0 && `${formatCount(unknown)} with an unknown outcome`,
    unwritten > 0 && `${formatCount(unwritten)} not written`,
  ];
  return `${parts.filter((part) => part !== false).join(', ')}.\n`;
}

async function* skipRows(count: number, rows: AsyncIterable<Row>): AsyncGenerator<Row, void, void> {
  let remaining = count;
  for await (const row of rows) {
    if (remaining > 0) remaining -= 1;
    else yield row;
  }
}
