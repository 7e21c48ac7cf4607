import { execFileSync, spawnSync } from 'node:child_process';
import { statSync } from 'node:fs';
import { join } from 'node:path';
import { ClusterError } from './cluster.ts';

/** The user that runs Postgres when Quorate runs as root, since Postgres refuses to run as root. */
export interface UnprivilegedUser {
  readonly uid: number;
  readonly gid: number;
}

/** As root, returns the `postgres` user (created if necessary) or else `nobody`. Otherwise returns undefined. */
export function findUnprivilegedUser(): UnprivilegedUser | undefined {
  if (process.getuid?.() !== 0) return undefined;
  const user = lookUp('postgres') ?? create('postgres') ?? lookUp('nobody');
  if (user !== undefined) return user;
  throw new ClusterError(
    'Postgres cannot run as root, and creating the user "postgres" failed. Run Quorate as a non-root user.',
  );
}

/** Returns the non-root owner of an existing data directory, who takes precedence over the default user. */
export function ownerOf(directory: string): UnprivilegedUser | undefined {
  if (process.getuid?.() !== 0) return undefined;
  const stats = statSync(directory, { throwIfNoEntry: false });
  return stats === undefined || stats.uid === 0 ? undefined : { uid: stats.uid, gid: stats.gid };
}

export function canEnter(user: UnprivilegedUser, directory: string): boolean {
  return spawnSync('/bin/sh', ['-c', 'cd "$0"', directory], { ...user, cwd: '/' }).status === 0;
}

function lookUp(name: string): UnprivilegedUser | undefined {
  try {
    const id = (flag: string) =>
      Number(execFileSync('id', [flag, name], { encoding: 'utf8', stdio: 'pipe' }));
    return { uid: id('-u'), gid: id('-g') };
  } catch {
    return undefined;
  }
}

function create(name: string): UnprivilegedUser | undefined {
  const commands = [
    ['useradd', '--system', '--user-group', '--no-create-home', '--home-dir', '/nonexistent', name],
    ['adduser', '-S', '-D', '-H', name], // BusyBox
  ];
  for (const [command = '', ...options] of commands) {
    for (const directory of ['', '/usr/sbin', '/sbin']) {
      spawnSync(join(directory, command), options, { stdio: 'ignore' });
      const user = lookUp(name);
      if (user !== undefined) return user;
    }
  }
  return undefined;
}
