import { existsSync, statSync, type Stats } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { UsageError } from './args.ts';

/** Links to an open file descriptor. They look like regular files when the shell has redirected them to one. */
const descriptorLink = /^\/(?:dev\/(?:std(?:in|out|err)$|fd\/)|proc\/[^/]+\/fd\/)/;

export function checkInputFile(file: string, label = file): Stats {
  const stats = statSync(file, { throwIfNoEntry: false });
  if (!stats) throw new Error(`Cannot read ${label}: the file does not exist.`);
  if (stats.isDirectory()) throw new Error(`Cannot read ${label}: it is a directory.`);
  return stats;
}

/** Throws if a finished file cannot be renamed to `file`. A rename would replace a device or named pipe. */
export function checkOutputFile(file: string): void {
  const stats = statSync(file, { throwIfNoEntry: false });
  if (stats?.isFile() === false || descriptorLink.test(resolve(file)))
    throw new UsageError(`${file} is not a regular file. Use "-" to write to standard output.`);
  if (!existsSync(dirname(file)))
    throw new Error(
      `Cannot write ${file}: the directory ${dirname(file)} does not exist (ENOENT).`,
    );
}
