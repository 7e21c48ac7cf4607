import { closeSync, constants, openSync } from 'node:fs';
import { canEnter, type UnprivilegedUser } from './unprivileged-user.ts';

/** A path by which a Postgres child process can reach its data directory. */
export interface DirectoryHandle {
  readonly path: string;
  /** File descriptors that the child must inherit after stdin, stdout and stderr. */
  readonly stdio: readonly number[];
  release(): void;
}

/**
 * Makes `directory` reachable for the Postgres user.
 *
 * Under root's home, the unprivileged user owns the data directory but cannot traverse its parents. Instead of
 * loosening their permissions, this opens the directory and passes the descriptor, which the child reaches as
 * /proc/self/fd/3. Linux only.
 */
export function openDirectoryHandle(
  directory: string,
  user: UnprivilegedUser | undefined,
): DirectoryHandle {
  if (user === undefined || process.platform !== 'linux' || canEnter(user, directory)) {
    return { path: directory, stdio: [], release: () => undefined };
  }
  const descriptor = openSync(directory, constants.O_RDONLY | constants.O_DIRECTORY);
  return {
    path: '/proc/self/fd/3',
    stdio: [descriptor],
    release: () => closeSync(descriptor),
  };
}

/** A minimal environment. Inherited variables such as PGDATA and PGPORT would change how Postgres behaves. */
export const postgresEnvironment: Readonly<Record<string, string>> = {
  PATH: process.env['PATH'] ?? '/usr/bin:/bin',
  LC_ALL: 'C',
  TZ: 'UTC',
};
