import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, describe, expect, test } from '@jest/globals';
import { ClusterError, createReplicaSpecs } from '../../src/app/local-cluster/cluster.ts';
import { readClusterRecord } from '../../src/app/local-cluster/data-directory.ts';
import {
  type EmbeddedCluster,
  embeddedProvider,
} from '../../src/app/local-cluster/embedded-cluster.ts';
import { systemClock } from '../../src/base/runtime/clock.ts';
import { silentLog } from '../../src/base/runtime/log.ts';
import { systemRandom } from '../../src/base/runtime/random.ts';
import { queryOnce } from '../support/cluster.ts';
import { copiedDatabases } from '../support/copied-database.ts';
import { debianBinaries } from '../support/debian-postgres.ts';
import { processesIn, runProgram } from '../support/process.ts';

const deps = { clock: systemClock, random: systemRandom, log: silentLog };
const undo: (() => unknown)[] = [];

afterEach(async () => {
  for (const task of undo.splice(0).reverse()) await task();
});

function temporaryDirectory(): string {
  // Include a space, to check that paths are quoted.
  const directory = mkdtempSync(join(tmpdir(), 'quorate test '));
  undo.push(() => rmSync(directory, { recursive: true, force: true }));
  return directory;
}

async function start(dataDirectory: string, replicas = 1): Promise<EmbeddedCluster> {
  const provider = embeddedProvider({
    dataDirectory,
    ...deps,
    fill: copiedDatabases(dataDirectory),
    settings: { fsync: 'off' },
  });
  const cluster = await provider.start(createReplicaSpecs(replicas));
  undo.push(() => cluster.stop());
  return cluster;
}

const urlOf = (cluster: EmbeddedCluster): string => cluster.replicas[0]!.url;

describe('embedded databases', () => {
  test('use UTF-8 and byte order, sync every commit and listen only on loopback', async () => {
    const provider = embeddedProvider({ dataDirectory: temporaryDirectory(), ...deps });
    const cluster = await provider.start(createReplicaSpecs(1));
    undo.push(() => cluster.stop());
    const [row] = await queryOnce(
      urlOf(cluster),
      `select current_database() as database, current_setting('server_encoding') as encoding,
              current_setting('listen_addresses') as addresses, current_setting('fsync') as fsync,
              current_setting('synchronous_commit') as synchronous, 'Z' < 'a' as by_bytes,
              current_setting('unix_socket_directories') as sockets`,
    );
    expect(row).toEqual({
      database: 'quorate',
      encoding: 'UTF8',
      addresses: '127.0.0.1',
      fsync: 'on',
      synchronous: 'on',
      by_bytes: true,
      sockets: '',
    });
  });

  test('keep their data, ports and password across a restart', async () => {
    const directory = temporaryDirectory();
    const before = await start(directory, 3);
    for (const { url, id } of before.replicas) {
      await queryOnce(url, 'create table kept as select $1::text as id', [id]);
    }
    await before.stop();
    expect(processesIn(directory)).toEqual([]);

    const after = await start(directory, 3);
    expect(after.replicas).toEqual(before.replicas);
    for (const { url, id } of after.replicas) {
      expect(await queryOnce(url, 'select id from kept')).toEqual([{ id }]);
      expect(readFileSync(join(directory, id, 'PG_VERSION'), 'utf8').trim()).toBe('18');
    }
    expect(statSync(join(directory, 'password')).mode & 0o077).toBe(0);
  });

  test('require the password', async () => {
    const cluster = await start(temporaryDirectory());
    const wrong = urlOf(cluster).replace(/:[0-9a-f]+@/, ':guess@');
    await expect(queryOnce(wrong, 'select 1')).rejects.toThrow('password authentication failed');
  });

  test('restart on the same URL with their committed data after kill -9', async () => {
    const cluster = await start(temporaryDirectory());
    await queryOnce(urlOf(cluster), 'create table kept as select 1 as one');
    await cluster.kill('replica-1');
    await expect(queryOnce(urlOf(cluster), 'select 1')).rejects.toThrow('ECONNREFUSED');
    await cluster.restart('replica-1');
    expect(await queryOnce(urlOf(cluster), 'select one from kept')).toEqual([{ one: 1 }]);
  });

  test('do not respond while frozen, and resume when thawed', async () => {
    const cluster = await start(temporaryDirectory());
    await cluster.freeze('replica-1');
    let answered = false;
    const answer = queryOnce(urlOf(cluster), 'select 1 as one').finally(() => (answered = true));
    await systemClock.sleep(300);
    expect(answered).toBe(false);
    await cluster.thaw('replica-1');
    expect(await answer).toEqual([{ one: 1 }]);
  });

  test('leave no process behind when stopped while frozen', async () => {
    const directory = temporaryDirectory();
    const cluster = await start(directory);
    await cluster.freeze('replica-1');
    await cluster.stop();
    expect(processesIn(directory)).toEqual([]);
  });

  test('switch to another port if theirs is in use', async () => {
    const directory = temporaryDirectory();
    const first = await start(directory);
    await first.stop();
    const port = Number(new URL(urlOf(first)).port);
    const stranger = createServer();
    await new Promise<void>((done) => stranger.listen(port, '127.0.0.1', done));
    undo.push(() => stranger.close());
    const second = await start(directory);
    expect(urlOf(second)).not.toBe(urlOf(first));
    expect(await queryOnce(urlOf(second), 'select 1 as one')).toEqual([{ one: 1 }]);
  });
});

describe('a data directory', () => {
  test('is taken over after kill -9 of its gateway, with its data', async () => {
    const directory = temporaryDirectory();
    const gateway = runProgram('test/local-cluster/hold.ts', [directory, '2']);
    const [, url = ''] = await gateway.waitForOutput(/ready (\S+)/);
    await queryOnce(url, 'create table kept as select 1 as one');
    gateway.child.kill('SIGKILL');
    await gateway.ended;
    expect(processesIn(directory)).not.toEqual([]); // The orphaned databases.

    const cluster = await start(directory, 2);
    expect(urlOf(cluster)).toBe(url);
    expect(await queryOnce(url, 'select one from kept')).toEqual([{ one: 1 }]);
    await cluster.stop();
    expect(processesIn(directory)).toEqual([]);
  });

  test('is locked against a second gateway', async () => {
    const directory = temporaryDirectory();
    const first = await start(directory);
    const second = runProgram('test/local-cluster/hold.ts', [directory]);
    await second.waitForOutput(
      /^refused The data directory .* is in use by a running Quorate \(process \d+\)/,
    );
    expect(await second.ended).toBe(1);
    expect(await queryOnce(urlOf(first), 'select 1 as one')).toEqual([{ one: 1 }]);
  });

  test.each([
    ['a lock whose PID was reused', { pid: process.pid, startedAt: '1' }],
    ['a lock of an exited process', { pid: 4_194_000, startedAt: '1' }],
    ['a corrupt lock file', 'nonsense'],
  ])('is not blocked by %s', async (_, content) => {
    const directory = temporaryDirectory();
    writeFileSync(join(directory, 'gateway.lock'), JSON.stringify(content));
    const cluster = await start(directory);
    expect(cluster.replicas).toHaveLength(1);
  });

  test('starts despite a PID file that names another process', async () => {
    const directory = temporaryDirectory();
    const cluster = await start(directory);
    const pidFile = join(directory, 'replica-1', 'postmaster.pid');
    const lines = readFileSync(pidFile, 'utf8').split('\n');
    await cluster.stop();
    writeFileSync(pidFile, [String(process.ppid), ...lines.slice(1)].join('\n'));
    expect((await start(directory)).replicas).toHaveLength(1);
  });

  test('keeps every replica until retainOnly removes it', async () => {
    const directory = temporaryDirectory();
    await (await start(directory, 1)).stop();
    const cluster = await start(directory, 2);
    expect(readClusterRecord(directory)?.replicas).toMatchObject([{}, { isNew: true }]);
    await cluster.retainOnly(['replica-1', 'replica-2']);
    await cluster.stop();
    await expect(start(directory, 1)).rejects.toThrow(
      'has replica-1, replica-2, but replica-1 was',
    );
    const again = await start(directory, 2);
    await again.retainOnly(['replica-1']);
    await again.stop();
    expect(readdirSync(directory).filter((name) => name.includes('replica-2'))).toEqual([]);
    expect((await start(directory, 1)).replicas).toHaveLength(1);
  });

  test('of another Postgres version is rejected, naming both versions', async () => {
    const directory = temporaryDirectory();
    mkdirSync(join(directory, 'replica-1'));
    writeFileSync(join(directory, 'replica-1', 'PG_VERSION'), '16\n');
    await expect(start(directory)).rejects.toThrow(/written by Postgres 16, but Postgres 18/);
  });

  test('does not overwrite existing files', async () => {
    const directory = temporaryDirectory();
    mkdirSync(join(directory, 'replica-1'));
    writeFileSync(join(directory, 'replica-1', 'thesis.txt'), 'years of work');
    await expect(start(directory)).rejects.toThrow(
      'is not empty and is not a Postgres data directory',
    );
    expect(readFileSync(join(directory, 'replica-1', 'thesis.txt'), 'utf8')).toBe('years of work');
  });

  test.each(['/proc/quorate', '/dev/null', '/dev/null/quorate'])(
    'that cannot be created at %s gives a clear error',
    async (path) => {
      const failure = await start(path).catch((error: unknown) => error);
      expect(failure).toBeInstanceOf(ClusterError);
      expect((failure as Error).message).toMatch(
        /^Cannot (create|write to) the data directory .*\.$/,
      );
    },
  );

  test('in which one replica cannot start leaves none of the others running', async () => {
    const directory = temporaryDirectory();
    const ready = await start(directory, 2);
    await ready.stop();
    rmSync(join(directory, 'replica-2', 'global'), { recursive: true });
    await expect(start(directory, 2)).rejects.toThrow(/^Postgres for replica-2 failed to start: /);
    expect(processesIn(directory)).toEqual([]);
  });
});

describe('QUORATE_POSTGRES_BIN', () => {
  function startWith(bin: string) {
    const before = process.env;
    process.env = { ...before, QUORATE_POSTGRES_BIN: bin };
    undo.push(() => (process.env = before));
    return embeddedProvider({ dataDirectory: temporaryDirectory(), ...deps }).start(
      createReplicaSpecs(1),
    );
  }

  // Skipped unless Debian's `postgresql` is installed.
  (debianBinaries ? test : test.skip)('selects the Postgres to run', async () => {
    const cluster = await startWith(debianBinaries);
    undo.push(() => cluster.stop());
    const asked = "select setting from pg_config where name = 'BINDIR'";
    expect(JSON.stringify(await queryOnce(cluster.replicas[0].url, asked))).toContain(
      debianBinaries,
    );
  });

  test('is rejected if it has no binaries', async () => {
    await expect(startWith(temporaryDirectory())).rejects.toThrow(
      /QUORATE_POSTGRES_BIN .* must contain "postgres"/,
    );
  });
});
