import { spawn } from 'node:child_process';
import {
  appendFileSync,
  chownSync,
  existsSync,
  mkdirSync,
  readFileSync,
  readdirSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { phrase } from '../../base/errors.ts';
import { ClusterError, dataDirOption } from './cluster.ts';
import { explainPostgresFailure } from './explain.ts';
import { openDirectoryHandle, postgresEnvironment } from './directory-handle.ts';
import type { PostgresBinaries } from './postgres-binaries.ts';
import type { UnprivilegedUser } from './unprivileged-user.ts';

/** Name of both the database and its owner in every local replica. */
export const databaseName = 'quorate';

export interface DirectorySpec {
  readonly id: string;
  /** Path of the Postgres data directory. */
  readonly directory: string;
  readonly logFile: string;
  readonly password: string;
  readonly binaries: PostgresBinaries;
  readonly user: UnprivilegedUser | undefined;
}

/** Populates an empty directory with a stopped Postgres cluster. */
export type FillDirectory = (spec: DirectorySpec) => Promise<void>;

/**
 * Creates a replica's data directory if it does not exist.
 *
 * The directory is built under a temporary name and then renamed, so an interrupted start leaves no partial directory.
 */
export async function ensureDirectory(
  spec: DirectorySpec,
  fill: FillDirectory = initialize,
): Promise<void> {
  const { id, directory, binaries } = spec;
  const versionFile = join(directory, 'PG_VERSION');
  if (existsSync(versionFile)) {
    const major = Number.parseInt(readFileSync(versionFile, 'utf8'), 10);
    if (major === binaries.major) return;
    throw new ClusterError(
      phrase`The data of ${id} in ${directory} was written by Postgres ${major}, but Postgres ${binaries.major} is installed. Move the data aside, upgrade it with pg_upgrade, or choose another ${dataDirOption}.`,
    );
  }
  if (existsSync(directory) && readdirSync(directory).length > 0) {
    throw new ClusterError(
      `Cannot create ${id}: ${directory} is not empty and is not a Postgres data directory.`,
    );
  }
  const unfinished = `${directory}.unfinished`;
  rmSync(unfinished, { recursive: true, force: true });
  mkdirSync(unfinished, { mode: 0o700 });
  try {
    await fill({ ...spec, directory: unfinished });
    rmSync(directory, { recursive: true, force: true }); // Empty, if it exists at all.
    renameSync(unfinished, directory);
  } catch (error) {
    rmSync(unfinished, { recursive: true, force: true });
    throw error;
  }
}

/** Preserves owners and modes, which Postgres checks. */
export async function copyDirectory(from: string, to: string): Promise<void> {
  const code = await new Promise((done) => {
    const child = spawn('cp', ['-a', from, to], { stdio: 'ignore' });
    child.on('error', done);
    child.on('close', done);
  });
  if (code !== 0) throw new ClusterError(`Cannot copy ${from} to ${to}.`);
}

/** Runs `initdb` with UTF-8 and the C locale, sets the password and creates the database. */
export async function initialize(spec: DirectorySpec): Promise<void> {
  const { directory, binaries, user, password } = spec;
  if (user !== undefined) chownSync(directory, user.uid, user.gid);
  // No server runs before pg_hba.conf is replaced below, so "trust" is safe.
  const options = ['--auth=trust', '--encoding=UTF8', '--locale=C', '--no-instructions'];
  await run(spec, {
    program: binaries.initdb,
    options: [`--username=${databaseName}`, ...options],
  });
  writeFileSync(
    join(directory, 'pg_hba.conf'),
    '# Written by Quorate: this machine only, with a password.\nhost all all 127.0.0.1/32 scram-sha-256\n',
  );
  await run(spec, {
    program: binaries.postgres,
    options: ['--single', '-c', 'log_statement=none'],
    last: 'template1',
    // Pass the password on stdin, because any user can read a command line.
    input: `alter role ${databaseName} password '${password}';\ncreate database ${databaseName};\n`,
  });
}

interface Command {
  readonly program: string;
  readonly options: readonly string[];
  readonly last?: string;
  readonly input?: string;
}

async function run(spec: DirectorySpec, { program, options, last, input }: Command): Promise<void> {
  const handle = openDirectoryHandle(spec.directory, spec.user);
  const [first = '', ...rest] = options;
  const parameters = [first, '-D', handle.path, ...rest, ...(last === undefined ? [] : [last])];
  try {
    const { code, output } = await new Promise<{ code: number | null; output: string }>((done) => {
      const child = spawn(program, parameters, {
        ...spec.user,
        cwd: spec.directory,
        env: postgresEnvironment,
        stdio: ['pipe', 'pipe', 'pipe', ...handle.stdio],
        detached: true, // Ctrl-C must not interrupt it halfway.
      });
      let output = '';
      child.stdout?.on('data', (chunk: Buffer) => (output += chunk.toString()));
      child.stderr?.on('data', (chunk: Buffer) => (output += chunk.toString()));
      child.on('error', (error) => done({ code: null, output: `error: ${error.message}` }));
      child.on('close', (code) => done({ code, output }));
      child.stdin?.on('error', () => undefined); // It exited early; the exit code reports that.
      child.stdin?.end(input ?? '');
    });
    // The single-user backend continues after an error and exits with 0.
    if (code === 0 && !/\b(ERROR|FATAL|PANIC):/.test(output)) return;
    appendFileSync(spec.logFile, output, { mode: 0o600 });
    throw new ClusterError(explainPostgresFailure(output, spec));
  } finally {
    handle.release();
  }
}
