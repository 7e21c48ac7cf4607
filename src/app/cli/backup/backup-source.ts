import { hash } from 'node:crypto';
import { createReadStream, statSync } from 'node:fs';
import { open, unlink, type FileHandle } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Readable } from 'node:stream';
import { UsageError } from '../args.ts';
import type { CliContext } from '../context.ts';
import { checkInputFile } from '../file-paths.ts';
import { readRecords } from './backup-file.ts';
import { InvalidBackup } from './record-checker.ts';
import type { BackupRecord } from './records.ts';

const blockBytes = 262_144;

/** A backup that can be read several times. Every pass yields the same records or throws. */
export interface BackupSource {
  /** `onProgress` receives the fraction of the file that has been read, from 0 to 1. */
  records(onProgress?: (fraction: number) => void): AsyncIterable<BackupRecord>;
  close(): Promise<void>;
}

export function inputName(file: string): string {
  return file === '-' ? 'Standard input' : file;
}

export function openInput(file: string, { streams }: CliContext): Readable {
  if (file !== '-') {
    checkInputFile(file, `the backup ${file}`);
    return createReadStream(file);
  }
  if (!streams || streams.isInputTty)
    throw new UsageError('"-" reads the backup from standard input, but nothing is piped to it.');
  return streams.input;
}

/**
 * Opens a backup for a restore, which reads it once to verify it and again to write it. Reads a private copy, because a
 * pipe can be read only once and a file can change between passes. If the copy fails, a regular file is read in place.
 */
export async function openBackup(file: string, ctx: CliContext): Promise<BackupSource> {
  const input = openInput(file, ctx);
  const folder = ctx.env['TMPDIR'] ?? tmpdir();
  const path = join(folder, `quorate-restore-${ctx.random.hex(8)}`);
  const handle = await createPrivateCopy(input, path).catch((error: unknown) => {
    input.destroy();
    if (file !== '-' && statSync(file).isFile()) return open(file);
    throw new Error(
      `Cannot copy the backup to ${folder} to verify it: ${(error as Error).message}. Set TMPDIR to a directory with enough space, or restore from a file.`,
      { cause: error },
    );
  });
  const { size } = await handle.stat();
  const name = inputName(file);
  const digests: string[] = [];
  const blocks = async function* (onProgress?: (fraction: number) => void) {
    for (let index = 0; index * blockBytes < size; index += 1) {
      const position = index * blockBytes;
      const { buffer, bytesRead } = await handle.read(Buffer.alloc(blockBytes), { position });
      const block = buffer.subarray(0, bytesRead);
      const digest = hash('sha256', block);
      // Compare before yielding, so that a later pass never uses bytes that the first pass did not verify.
      if ((digests[index] ??= digest) !== digest)
        throw new InvalidBackup(`${name} changed after it was verified.`);
      onProgress?.((position + bytesRead) / size);
      yield block;
    }
  };
  return {
    records: (onProgress) => readRecords(name, blocks(onProgress)),
    close: () => handle.close(),
  };
}

async function createPrivateCopy(input: Readable, path: string): Promise<FileHandle> {
  const handle = await open(path, 'wx+', 0o600);
  try {
    // Once unlinked, the copy cannot be opened by path, and it disappears even if this process is killed.
    await unlink(path);
    for await (const chunk of input) await handle.appendFile(chunk as Uint8Array);
    return handle;
  } catch (error) {
    await handle.close();
    throw error;
  }
}
