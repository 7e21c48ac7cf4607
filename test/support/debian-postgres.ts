import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { findFreePorts } from '../../src/app/local-cluster/free-port.ts';
import { findUnprivilegedUser } from '../../src/app/local-cluster/unprivileged-user.ts';
import { queryOnce } from './cluster.ts';

const versions = '/usr/lib/postgresql';

/**
 * The bin directory of Debian's `postgresql` package, if installed. It provides another major version, `pg_dump` and
 * `pg_upgrade`.
 */
export const debianBinaries = existsSync(versions)
  ? readdirSync(versions)
      .map((version) => join(versions, version, 'bin'))
      .find((directory) => existsSync(join(directory, 'pg_upgrade')))
  : undefined;

/** A Debian Postgres server with an empty database named `quorate`. */
export class DebianPostgres {
  readonly #place = mkdtempSync('/tmp/quorate-debian-');
  readonly #user = findUnprivilegedUser();
  #port = 0;

  constructor() {
    execFileSync('chmod', ['777', this.#place]);
    this.#initialise('data');
    // A test run that is interrupted must not leave databases running.
    process.once('exit', () => this.remove());
  }

  get url(): string {
    return `postgres://quorate@127.0.0.1:${this.#port}/quorate`;
  }

  async start(): Promise<void> {
    // Reuse the port, because running gateways know it.
    const [port] = this.#port ? [this.#port] : await findFreePorts([undefined]);
    this.#port = port!;
    const options = `-p ${this.#port} -c listen_addresses=127.0.0.1 -c unix_socket_directories= -c fsync=off`;
    const log = join(this.#place, 'log');
    this.#run('pg_ctl', '-D', this.#data, '-w', '-l', log, '-o', options, 'start');
    const all = this.url.replace(/quorate$/, 'postgres');
    const isThere = await queryOnce(all, `select from pg_database where datname = 'quorate'`);
    if (isThere.length === 0) await queryOnce(all, 'create database quorate');
  }

  /** Returns a dump as plain SQL, without psql's backslash commands. */
  dump(): string {
    const sql = this.#run('pg_dump', '--inserts', '--no-owner', '-d', this.url);
    return sql.replaceAll(/^\\.*$/gm, '');
  }

  /** Runs `pg_upgrade` into a new cluster and leaves the server stopped. */
  upgrade(): void {
    this.stop();
    this.#initialise('upgraded');
    const [from, to] = [this.#data, join(this.#place, 'upgraded')];
    const binaries = String(debianBinaries);
    const ports = ['-p', String(this.#port), '-P', String(this.#port)];
    const both = ['-b', binaries, '-B', binaries, '-d', from, '-D', to, '-U', 'quorate'];
    this.#run('pg_upgrade', ...both, ...ports);
    rmSync(from, { recursive: true });
    execFileSync('mv', [to, from]);
  }

  stop(): void {
    this.#run('pg_ctl', '-D', this.#data, '-m', 'fast', '-w', 'stop');
  }

  remove(): void {
    const stop = ['-D', this.#data, '-m', 'immediate', 'stop'];
    spawnSync(join(String(debianBinaries), 'pg_ctl'), stop, { ...this.#user, cwd: this.#place });
    rmSync(this.#place, { recursive: true, force: true });
  }

  get #data(): string {
    return join(this.#place, 'data');
  }

  #initialise(name: string): void {
    const how = ['-U', 'quorate', '-E', 'UTF8', '--locale=C', '-A', 'trust', '-N'];
    this.#run('initdb', '-D', join(this.#place, name), ...how);
  }

  #run(program: string, ...args: readonly string[]): string {
    const path = join(String(debianBinaries), program);
    const stdio = program === 'pg_ctl' ? 'ignore' : 'pipe'; // a server would keep the pipe open
    const options = { ...this.#user, cwd: this.#place, stdio, encoding: 'utf8' } as const;
    return String(execFileSync(path, args, options));
  }
}
