import { existsSync, mkdtempSync, statfsSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

const memory = '/dev/shm';
/** Enough for the clusters of all workers. A container has only 64 MB by default. */
const neededBytes = 4 * 2 ** 30;

/**
 * Creates a temporary directory for databases. A replica has over a thousand files, which take a disk seconds to create
 * and remove, so Jest's tests keep them in memory if there is room. Benchmarks and `npm run soak` use the disk.
 */
export function makeDataDirectory(prefix: string): string {
  const isInMemory = 'JEST_WORKER_ID' in process.env && freeBytes(memory) >= neededBytes;
  return mkdtempSync(join(isInMemory ? memory : tmpdir(), prefix));
}

function freeBytes(directory: string): number {
  if (!existsSync(directory)) return 0;
  const { bavail, bsize } = statfsSync(directory);
  return bavail * bsize;
}
