import { linkSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { phrase } from '../../base/errors.ts';
import { ClusterError, dataDirOption } from './cluster.ts';
import { findProcess } from './process-table.ts';

export interface DirectoryLock {
  release(): void;
}

/**
 * Locks the data directory for this process. Throws if another process holds the lock.
 *
 * The lock file records the holder's PID and start time, so a lock left by `kill -9` is recognized as stale even after
 * the PID is reused. A kernel lock would be simpler, but Node.js has none.
 */
export function lockDirectory(directory: string): DirectoryLock {
  const path = join(directory, 'gateway.lock');
  const tempPath = join(directory, `gateway.lock.${process.pid}`);
  const content = JSON.stringify({
    pid: process.pid,
    startedAt: findProcess(process.pid)?.startedAt ?? '',
  });
  writeFileSync(tempPath, content, { mode: 0o600 });
  try {
    for (let attempt = 0; attempt < 5; attempt += 1) {
      if (tryLink(tempPath, path)) return { release: () => releaseIfOwned(path, content) };
      const existing = read(path);
      const holder = parseHolder(existing);
      if (holder !== undefined && findProcess(holder.pid)?.startedAt === holder.startedAt) {
        throw new ClusterError(
          phrase`The data directory ${directory} is in use by a running Quorate (process ${holder.pid}). Stop that process, or choose another directory with ${dataDirOption}.`,
        );
      }
      removeStale(path, tempPath, existing);
    }
  } finally {
    rmSync(tempPath, { force: true });
  }
  throw new ClusterError(
    `Cannot lock the data directory ${directory}: another Quorate is starting in it.`,
  );
}

/** Creating a hard link is atomic, so no process ever reads a half-written lock. */
function tryLink(from: string, to: string): boolean {
  try {
    linkSync(from, to);
    return true;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EEXIST') return false;
    throw error;
  }
}

/** Moves a stale lock aside, and restores it if it turns out to be another process's new lock. */
function removeStale(path: string, tempPath: string, existing: string | undefined): void {
  const movedPath = `${tempPath}.stale`;
  try {
    renameSync(path, movedPath);
    if (read(movedPath) !== existing) tryLink(movedPath, path);
    rmSync(movedPath, { force: true });
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
  }
}

function releaseIfOwned(path: string, content: string): void {
  if (read(path) === content) rmSync(path, { force: true });
}

function read(path: string): string | undefined {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return undefined;
  }
}

function parseHolder(text: string | undefined): { pid: number; startedAt: string } | undefined {
  try {
    const value = JSON.parse(text ?? '') as { pid: number; startedAt: string };
    return typeof value.pid === 'number' && typeof value.startedAt === 'string' ? value : undefined;
  } catch {
    return undefined;
  }
}
