import { spawn } from 'node:child_process';
import { chownSync, existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { findFreePorts } from '../../src/app/local-cluster/free-port.ts';
import { findUnprivilegedUser } from '../../src/app/local-cluster/unprivileged-user.ts';
import { queryOnce } from './cluster.ts';
import { eventually } from './store.ts';

/** Path of the pgbouncer binary, if installed. */
export const pgbouncer = ['/usr/sbin/pgbouncer', '/usr/bin/pgbouncer'].find((path) =>
  existsSync(path),
);

/** A connection pooler in front of one database. */
export interface Pooler {
  readonly url: string;
  stop(): Promise<void>;
}

export async function startPooler(
  upstreamUrl: string,
  mode: 'session' | 'transaction' | 'statement',
): Promise<Pooler> {
  if (!pgbouncer) throw new Error('pgbouncer is not installed');
  const { hostname, port, username, password, pathname } = new URL(upstreamUrl);
  const [own = 0] = await findFreePorts([undefined]);
  const directory = mkdtempSync(join(tmpdir(), 'quorate-pgbouncer-'));
  const file = join(directory, 'pgbouncer.ini');
  const database = `host=${hostname} port=${port} user=${username} password=${password}`;
  const settings = [
    '[databases]',
    `${pathname.slice(1)} = ${database}`,
    '[pgbouncer]',
    ...['listen_addr = 127.0.0.1', `listen_port = ${own}`, 'unix_socket_dir ='],
    ...['auth_type = any', `pool_mode = ${mode}`, 'default_pool_size = 40'],
  ];
  writeFileSync(file, `${settings.join('\n')}\n`);
  const user = findUnprivilegedUser();
  if (user) for (const path of [directory, file]) chownSync(path, user.uid, user.gid);
  const child = spawn(pgbouncer, [file], { ...user, cwd: directory, stdio: 'ignore' });
  const ended = new Promise<void>((resolve) => child.once('exit', () => resolve()));
  const url = new URL(upstreamUrl);
  url.port = String(own);
  await eventually(() => queryOnce(url.href, 'select 1'));
  return {
    url: url.href,
    async stop() {
      child.kill('SIGTERM');
      await ended;
      rmSync(directory, { recursive: true });
    },
  };
}
