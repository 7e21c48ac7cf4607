import { statfsSync } from 'node:fs';
import { dirname } from 'node:path';
import { marked, phrase } from '../../base/errors.ts';
import { ClusterError } from './cluster.ts';

/** Converts a file system error to a message about the data directory. */
export function explainFileError(error: unknown, directory: string): ClusterError {
  if (error instanceof ClusterError) return error;
  const { code, message } = error as NodeJS.ErrnoException;
  const where = `the data directory ${directory}`;
  switch (code) {
    case 'EACCES':
    case 'EPERM':
    case 'EROFS':
      return new ClusterError(phrase`Cannot write to ${where}: permission denied. ${advice}`);
    case 'EEXIST':
    case 'ENOTDIR':
      return new ClusterError(
        phrase`Cannot create ${where}: part of the path is a file. ${advice}`,
      );
    case 'ENOENT':
      return new ClusterError(
        phrase`Cannot create ${where}: the location does not allow new directories. ${advice}`,
      );
    case 'ENOSPC':
    case 'EDQUOT':
      return new ClusterError(`The disk that holds ${where} is full.`);
    default:
      return new ClusterError(`Cannot use ${where}: ${message}`);
  }
}

const advice = phrase`Choose another with ${marked('name', '--data-dir or QUORATE_DATA_DIR')}.`;

export function explainPostgresFailure(
  output: string,
  { id, logFile }: { id: string; logFile: string },
): string {
  if (output.includes('No space left on device') || isDiskFull(dirname(logFile)))
    return `The disk that holds ${id} is full.`;
  if (output.includes('loading shared libraries')) {
    return `Postgres for ${id} cannot run on this system: a shared library is missing (see ${logFile}).`;
  }
  const reasons = output.split('\n').filter((line) => /\b(FATAL|PANIC|ERROR|error):/.test(line));
  const reason = reasons.at(-1)?.replace(/^.*?\b(FATAL|PANIC|ERROR|error):\s*/, '');
  return `Postgres for ${id} failed to start: ${reason ?? 'no reason was logged'} (see ${logFile}).`;
}

/** On a full disk, Postgres cannot even log why it failed. It needs 16 MiB for one WAL segment. */
function isDiskFull(directory: string): boolean {
  const { bavail, bsize } = statfsSync(directory);
  return bavail * bsize < 16 * 1_048_576;
}
