import { constants } from 'node:buffer';
import { createReadStream, createWriteStream, renameSync, rmSync } from 'node:fs';
import { Readable, type Writable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { createGunzip, createGzip } from 'node:zlib';
import { InvalidBackup, RecordChecker } from './record-checker.ts';
import { Checksums, type BackupRecord } from './records.ts';

/** Limits the first line, so that a file that is not a backup is rejected without reading all of it. */
const maxHeaderChars = 4_096;

/** Writes a gzipped backup with checksums to a stream. */
export async function streamRecords(
  target: Writable,
  records: AsyncIterable<BackupRecord>,
  { end = true } = {},
): Promise<void> {
  const checksums = new Checksums();
  const lines = async function* () {
    for await (const record of records) {
      const isEnd = 'keyspaceEnd' in record || 'end' in record;
      const line = JSON.stringify(isEnd ? { ...record, sha256: checksums.close(record) } : record);
      if (!isEnd) checksums.add(record, line);
      yield `${line}\n`;
    }
  };
  await pipeline(Readable.from(lines()), createGzip({ level: 4 }), target, { end });
  // The process may exit next, so wait until the open stream has been flushed.
  if (!end)
    await new Promise<void>((resolve, reject) =>
      target.write('', (error) => (error ? reject(error) : resolve())),
    );
}

/** Writes a backup to a temporary file, renames it to `finalName()` and returns that name. */
export async function writeRecords(
  file: string,
  records: AsyncIterable<BackupRecord>,
  finalName = (): string => file,
): Promise<string> {
  const tempFile = `${file}.part`;
  try {
    // Flush before the rename. Otherwise a power failure could leave an empty file under the final name.
    await streamRecords(createWriteStream(tempFile, { mode: 0o600, flush: true }), records);
  } catch (error) {
    rmSync(tempFile, { force: true });
    throw error;
  }
  const name = finalName();
  renameSync(tempFile, name);
  return name;
}

/**
 * Reads and validates a backup, throwing `InvalidBackup` at the first sign of corruption. Checksums follow the data
 * they cover, so read to the end once before using any record.
 */
export async function* readRecords(
  file: string,
  bytes: AsyncIterable<Uint8Array> = createReadStream(file),
): AsyncGenerator<BackupRecord, void, void> {
  const checker = new RecordChecker(file);
  const text = createGunzip().setEncoding('utf8');
  // The loop below receives the same error.
  const decompressing = pipeline(bytes, text).catch(() => undefined);
  try {
    for await (const line of splitLines(text as AsyncIterable<string>)) yield checker.parse(line);
  } catch (error) {
    if (error instanceof InvalidBackup) throw error;
    throw new InvalidBackup(`${file} ${describeReadError(error as Error, checker)}.`, {
      cause: error,
    });
  }
  await decompressing;
  checker.finish();
}

function describeReadError(
  { code, message }: NodeJS.ErrnoException,
  { hasStarted }: RecordChecker,
): string {
  if (code === 'Z_BUF_ERROR')
    return hasStarted ? 'is truncated' : 'cannot be read as a backup: it is empty or truncated';
  if (!hasStarted && message === 'incorrect header check')
    return 'cannot be read as a backup: it is not gzip data. If it was decompressed, compress it again with gzip';
  if (code === 'Z_DATA_ERROR') return `is damaged: it cannot be decompressed (${message})`;
  return `cannot be read as a backup: ${message}`;
}

/** Splits at LF only. `node:readline` also splits at U+2028 and U+2029, which may occur in JSON strings. */
async function* splitLines(chunks: AsyncIterable<string>): AsyncGenerator<string, void, void> {
  let line = '';
  let maxChars = maxHeaderChars;
  for await (const chunk of chunks) {
    const [first = '', ...others] = chunk.split('\n');
    if (line.length + first.length > maxChars)
      throw new Error(`a line is longer than ${maxChars} characters`);
    line += first;
    for (const next of others) {
      yield line;
      line = next;
      maxChars = constants.MAX_STRING_LENGTH;
    }
  }
  if (line !== '') yield line;
}
