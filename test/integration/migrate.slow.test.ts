import {
  copyFileSync,
  mkdtempSync,
  readFileSync,
  readdirSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, afterEach, beforeAll, beforeEach, expect, test } from '@jest/globals';
import { migrate } from '../../src/replication/replica/postgres/migrate.ts';
import { emptyCell } from '../../src/replication/causality/cell.ts';
import { systemClock } from '../../src/base/runtime/clock.ts';
import { silentLog } from '../../src/base/runtime/log.ts';
import { type TestCluster, queryOnce, startTestCluster } from '../support/cluster.ts';
import { runProgram } from '../support/process.ts';
import { eventually, openReplica } from '../support/store.ts';

const own = fileURLToPath(new URL('../../migrations/', import.meta.url));
const names = readdirSync(own).filter((name) => name.endsWith('.sql'));

let cluster: TestCluster;
let directory: string;
let url: string;
let databases = 0;

beforeAll(async () => {
  cluster = await startTestCluster({ replicas: 1, migrated: false });
});
afterAll(() => cluster.stop());

beforeEach(async () => {
  const database = `m${(databases += 1)}`;
  await cluster.query('replica-1', `create database ${database}`);
  url = cluster.url('replica-1').replace(/\/quorate(?=\?|$)/, `/${database}`);
  directory = mkdtempSync(join(tmpdir(), 'quorate-migrations-'));
  for (const name of names) copyFileSync(join(own, name), join(directory, name));
});
afterEach(() => rmSync(directory, { recursive: true, force: true }));

const options = (timeoutMs = 10_000) => ({ replica: 'r', log: silentLog, timeoutMs, directory });

test('migrations create the tables once', async () => {
  expect(await migrate(url, { replica: 'r', log: silentLog, timeoutMs: 10_000 })).toEqual(names);
  expect(await migrate(url, options())).toEqual([]);
  const recorded = await queryOnce(
    url,
    'select name from migrations union all select name from additions order by name',
  );
  expect(recorded).toEqual(names.map((name) => ({ name })));
  expect(await queryOnce(url, 'select count(*)::int as rows from replica')).toEqual([{ rows: 1 }]);
});

test('each migration is applied once when six processes start concurrently', async () => {
  const programs = Array.from({ length: 6 }, () =>
    runProgram('test/local-cluster/migrate-once.ts', [url]),
  );
  const counts = await Promise.all(
    programs.map((program) => program.waitForOutput(/applied (\d+)/)),
  );
  const total = counts.reduce((sum, found) => sum + Number(found[1]), 0);
  expect(total).toBe(names.length);
  expect(await Promise.all(programs.map(({ ended }) => ended))).toEqual([0, 0, 0, 0, 0, 0]);
});

test('rejects a migration that was changed after it was applied', async () => {
  await migrate(url, options());
  writeFileSync(join(directory, names[0]!), 'select 1;');
  await expect(migrate(url, options())).rejects.toThrow(
    `Migration ${names[0]} was changed after it was applied to r. Restore the file`,
  );
});

test('rejects a database with a foreign migrations table, and leaves it unchanged', async () => {
  await queryOnce(url, 'create table migrations (id int, name text)');
  await expect(migrate(url, options())).rejects.toThrow(
    '"migrations" table that belongs to another application',
  );
  const tables = await queryOnce(
    url,
    "select tablename from pg_tables where schemaname = 'public'",
  );
  expect(tables).toEqual([{ tablename: 'migrations' }]);
});

test('line endings do not affect the checksum', async () => {
  writeFileSync(join(directory, '9000_lines.sql'), 'create table a (b int);\n\n');
  await migrate(url, options());
  writeFileSync(join(directory, '9000_lines.sql'), 'create table a (b int);\r\n\r\n');
  expect(await migrate(url, options())).toEqual([]);
});

test('accepts an unknown additive migration from a newer version', async () => {
  writeFileSync(join(directory, '9999_future.sql'), 'create table future (a int);');
  expect(await migrate(url, options())).toContain('9999_future.sql');
  rmSync(join(directory, '9999_future.sql'));
  expect(await migrate(url, options())).toEqual([]);
});

test('gateways of commit 6282a67 find no migration that they do not know', async () => {
  // Those gateways refuse to start if this table has a name that they do not know.
  await migrate(url, options());
  const recorded = await queryOnce<{ name: string }>(url, 'select name from migrations');
  expect(recorded.filter(({ name }) => name >= '0014')).toEqual([]);
});

test('every destructive migration is marked as breaking', () => {
  const takesAway = /\b(drop (table|column)|rename|alter column \w+ (type|set not null))\b/i;
  const silent = names.filter((name) => {
    const sql = readFileSync(join(own, name), 'utf8');
    return name >= '0014' && takesAway.test(sql) && !sql.startsWith('-- breaking');
  });
  expect(silent).toEqual([]);
});

test('rejects an unknown breaking migration from a newer version', async () => {
  writeFileSync(join(directory, '9999_future.sql'), '-- breaking\ncreate table future (a int);');
  await migrate(url, options());
  rmSync(join(directory, '9999_future.sql'));
  await expect(migrate(url, options())).rejects.toThrow(
    'r was migrated by a newer Quorate (unknown migration 9999_future.sql)',
  );
});

test('rejects a migration numbered before an applied one', async () => {
  await migrate(url, options());
  writeFileSync(join(directory, '0000_late.sql'), 'select 1;');
  await expect(migrate(url, options())).rejects.toThrow('Give it a higher number');
});

test('rolls back a failed migration and keeps the earlier ones', async () => {
  const broken = join(directory, '9001_broken.sql');
  writeFileSync(broken, 'create table half (a int); select nonsense();');
  await expect(migrate(url, options())).rejects.toThrow(
    /^Migration 9001_broken.sql failed on r: function nonsense\(\) does not exist/,
  );
  expect(await queryOnce(url, `select to_regclass('half') as half`)).toEqual([{ half: null }]);
  writeFileSync(broken, 'create table half (a int);');
  expect(await migrate(url, options())).toEqual(['9001_broken.sql']);
});

test('times out waiting for the lock without disturbing its holder', async () => {
  await migrate(url, options());
  const slow = join(directory, '9002_slow.sql');
  await queryOnce(url, 'create table gate (a int)');
  writeFileSync(
    slow,
    'do $$ begin while not exists (select from gate) loop perform pg_sleep(0.05); end loop; end $$;',
  );
  const first = migrate(url, options(60_000));
  const locks = `select count(*)::int as n from pg_locks where locktype = 'advisory' and granted`;
  await eventually(async () => expect(await queryOnce(url, locks)).toEqual([{ n: 1 }]));
  await expect(migrate(url, options(3_000))).rejects.toThrow(
    'another process has held the migration lock for more than 3000 ms',
  );
  await queryOnce(url, 'insert into gate values (1)');
  expect(await first).toEqual(['9002_slow.sql']);
});

test('reports an unreachable database without its password', async () => {
  const nowhere = 'postgres://quorate:secret@127.0.0.1:1/quorate';
  const failure = await migrate(nowhere, options()).catch((error: unknown) => error);
  expect(String(failure)).toMatch(/Replica r is unreachable: .*ECONNREFUSED/);
  expect(String(failure)).not.toContain('secret');
});

test('times out on a frozen database', async () => {
  await cluster.freeze('replica-1');
  try {
    await expect(migrate(url, options(500))).rejects.toThrow(
      /^Replica r is unreachable: .*timeout/,
    );
  } finally {
    await cluster.thaw('replica-1');
  }
});

// Covers the newest column in replication/replica/postgres/statements/identity-statements.ts, which triggers the migration. Without
// it, every later write fails.
test('migrates again if a database is restored to an older schema under a running gateway', async () => {
  const replica = openReplica({ id: 'r', zone: 'z', url });
  const ref = { tenant: 't', storageName: 'k', key: 'a' };
  const nothing = { expected: 1n, next: emptyCell };
  const swap = () => replica.swap(ref, nothing, { deadlineMs: systemClock.monotonicMs() + 5_000 });
  expect(await swap()).toMatchObject({ status: 'mismatch' });
  await queryOnce(url, 'alter table changes drop column expired');
  await queryOnce(url, 'alter table replica drop column paused, drop column epoch');
  await queryOnce(url, 'alter table replica drop column min_gateway_level');
  await queryOnce(url, 'drop function quorate_reject_older_gateway cascade');
  await queryOnce(url, 'drop function quorate_update_index_entries cascade');
  await queryOnce(url, 'alter table cells drop column terms, drop column intent');
  await queryOnce(url, 'drop table additions, index_catalogs, index_entries');
  await queryOnce(
    url,
    `select pg_terminate_backend(pid) from pg_stat_activity where datname = current_database() and pid <> pg_backend_pid()`,
  );
  await eventually(async () => expect(await swap()).toMatchObject({ status: 'mismatch' }));
  await replica.close();
});
