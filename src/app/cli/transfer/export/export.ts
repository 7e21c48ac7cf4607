import {
  createWriteStream,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import type { Writable } from 'node:stream';
import { finished } from 'node:stream/promises';
import { gzipSync } from 'node:zlib';
import type { RecordShape } from '../../../../data/models/model.ts';
import { UsageError, type Flags } from '../../args.ts';
import type { CliContext } from '../../context.ts';
import { parseBounds } from '../../data/bounds.ts';
import { createDataClient, type DataClient } from '../../data/data-client.ts';
import { scanPages } from '../../data/range.ts';
import { exitCodes } from '../../exit-codes.ts';
import { checkOutputFile } from '../../file-paths.ts';
import { formatQuantity, createProgressLine } from '../../output/progress.ts';
import { fetchRole } from '../import/destination.ts';
import { fetchShape, hasPrivateFields, suggestModel } from '../model-shape.ts';
import { retryTransient } from '../transient-errors.ts';
import { chooseFormat } from './choose-format.ts';
import { portableRows } from './portable-rows.ts';
import { currentName } from '../../../../data/models/current-names.ts';

export async function exportCommand(
  flags: Flags,
  ctx: CliContext,
  [source = '', path]: readonly string[],
): Promise<number> {
  const file = path === '-' ? undefined : path;
  if (file !== undefined) checkOutputFile(file);
  const { name, formatFor, isGzip } = chooseFormat(flags, file);
  // Each page is a complete gzip member (RFC 1952, 2.2), so --resume can append after any page.
  const encode = (text: string): Buffer => (isGzip ? gzipSync(text) : Buffer.from(text));
  const client = createRetryingClient(flags, ctx);
  const { keyspace, model, shape } = await resolveSource(flags, client, source);
  await warnAboutHiddenFields(model, client, ctx);
  const toPortable = portableRows(model);
  const format = formatFor(shape);
  const isResumed = flags['resume'] === true;
  const descriptor = JSON.stringify({
    keyspace,
    ...parseBounds(flags),
    name,
    delimiter: flags['delimiter'],
    exact: flags['exact'],
    ...(isGzip && { isGzip }),
    ...(shape && { columns: shape.fields.map(currentName) }),
  });
  const target =
    file === undefined ? streamTarget(flags, ctx) : fileTarget(file, descriptor, isResumed);
  const progress = createProgressLine(ctx);
  let [rows, conflicts, lacksExpiry] = [0, 0, false];
  if (target.after === undefined) await target.write(encode(format.header), undefined);
  const scan = { keyspace, ...parseBounds(flags), after: target.after };
  for await (const { entries, cursor } of scanPages(client, scan)) {
    await target.write(
      encode(entries.map(toPortable).map(format.row).join('')),
      cursor ?? undefined,
    );
    lacksExpiry ||= entries.some(
      ({ current }) => current.inConflict && current.siblings[0]?.expiresAt === undefined,
    );
    rows += entries.length;
    conflicts += entries.filter(({ current }) => current.inConflict).length;
    progress.show({ rows });
  }
  await target.finish();
  progress.clear();
  ctx.printErr(`Exported ${formatQuantity(rows, 'key')}.\n`);
  if (lacksExpiry)
    ctx.printErr(
      'This gateway does not report the expiry of keys in conflict, so the export lacks it. Upgrade the gateway and export again.\n',
    );
  if (conflicts === 0 || !format.losesConflicts) return exitCodes.ok;
  ctx.printErr(
    `Exported only the newest version of ${formatQuantity(conflicts, 'key')} in conflict. Use --format json${shape ? ' without --columns' : ''} to keep all versions.\n`,
  );
  return exitCodes.conflict;
}

/** Returns the keyspace that a name stands for, and its model. With `--columns`, that is also the `shape` of a row. */
async function resolveSource(
  flags: Flags,
  client: DataClient,
  name: string,
): Promise<{ keyspace: string; model?: RecordShape | undefined; shape?: RecordShape }> {
  const model = await fetchShape(client, name);
  if (flags['columns'] !== true) return { keyspace: model?.name ?? name, model };
  if (model) return { keyspace: model.name, model, shape: model };
  const problem = `--columns applies only to a model, and none is named "${name}".`;
  const advice = await suggestModel(client, name);
  throw new UsageError(advice ? `${problem} ${advice}` : problem);
}

/**
 * Returns a client that retries transient errors after its first successful request. The first request fails fast,
 * because the URL may be wrong.
 */
function createRetryingClient(flags: Flags, ctx: CliContext): DataClient {
  const client = createDataClient(flags, ctx);
  let hasResponded = false;
  return {
    ...client,
    async request(...args) {
      const send = () => client.request<never>(...args);
      const response = await (hasResponded ? retryTransient(ctx.clock, send) : send());
      hasResponded = true;
      return response;
    },
  };
}

interface Target {
  readonly after: string | undefined;
  /** Writes a page and waits for backpressure. `cursor` is the position to resume from after it. */
  readonly write: (data: Buffer, cursor: string | undefined) => Promise<void>;
  readonly finish: () => Promise<void>;
}

function streamTarget(flags: Flags, { streams }: CliContext): Target {
  if (flags['resume'] === true)
    throw new UsageError('--resume requires the FILE of the interrupted export.');
  if (!streams) throw new UsageError('Missing FILE.');
  return {
    after: undefined,
    write: (data) => writeChunk(streams.output, data),
    finish: () => Promise.resolve(),
  };
}

/**
 * The resume point of an export, stored in `FILE.part.json`. The first `bytes` bytes of the file are complete rows up
 * to the cursor `after`. `what` identifies the export's options.
 */
interface Checkpoint {
  readonly what: string;
  readonly bytes: number;
  readonly after: string;
}

/** Writes to `FILE.part` with a checkpoint after each page, and renames it to `FILE` on completion. */
function fileTarget(file: string, descriptor: string, isResumed: boolean): Target {
  const [partFile, checkpointFile] = [`${file}.part`, `${file}.part.json`];
  const checkpoint = isResumed ? readCheckpoint(checkpointFile, descriptor) : undefined;
  if (checkpoint) truncateToCheckpoint(partFile, checkpoint);
  // Remove any checkpoint left by an earlier export.
  else rmSync(checkpointFile, { force: true });
  const stream = createWriteStream(partFile, { flags: checkpoint ? 'a' : 'w', flush: true });
  // The failing write, or the next one, reports the error.
  stream.on('error', () => undefined);
  let bytes = checkpoint?.bytes ?? 0;
  return {
    after: checkpoint?.after,
    async write(data, cursor) {
      await writeChunk(stream, data);
      bytes += data.length;
      if (cursor === undefined) return;
      writeFileSync(
        checkpointFile,
        JSON.stringify({ what: descriptor, bytes, after: cursor } satisfies Checkpoint),
      );
    },
    async finish() {
      stream.end();
      await finished(stream);
      renameSync(partFile, file);
      rmSync(checkpointFile, { force: true });
    },
  };
}

/** Discards the bytes after the checkpoint, which may end in a partial row. */
function truncateToCheckpoint(partFile: string, { bytes }: Checkpoint): void {
  const size = statSync(partFile, { throwIfNoEntry: false })?.size ?? 0;
  if (size < bytes)
    throw new Error(
      `Cannot resume the export: ${partFile} is truncated. Omit --resume to start over.`,
    );
  truncateSync(partFile, bytes);
}

function readCheckpoint(checkpointFile: string, descriptor: string): Checkpoint {
  let checkpoint: Checkpoint;
  try {
    checkpoint = JSON.parse(readFileSync(checkpointFile, 'utf8')) as Checkpoint;
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    const reason = code === 'ENOENT' ? `${checkpointFile} does not exist` : message;
    throw new Error(`Cannot resume the export: ${reason}. Omit --resume to start over.`, {
      cause: error,
    });
  }
  if (checkpoint.what === descriptor) return checkpoint;
  throw new UsageError(
    `Cannot resume the export: it was started with different options (${checkpoint.what}). Omit --resume to start over.`,
  );
}

function writeChunk(stream: Writable, data: Buffer): Promise<void> {
  return new Promise((resolve, reject) => {
    stream.write(data, (error) => (error ? reject(stream.errored ?? error) : resolve()));
  });
}

async function warnAboutHiddenFields(
  model: RecordShape | undefined,
  client: DataClient,
  { printErr }: CliContext,
): Promise<void> {
  if (hasPrivateFields(model) && (await fetchRole(client)) === 'USER')
    printErr(
      'Warning: fields that are hidden from this user are exported as null, so importing the file would erase them. Use an API key for a complete export.\n',
    );
}
