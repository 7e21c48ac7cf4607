import { cpSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from '@jest/globals';
import pg from 'pg';
import { silentLog } from '../../src/base/runtime/log.ts';
import { migrate } from '../../src/replication/replica/postgres/migrate.ts';
import { pauseWrites, resumeWrites } from '../../src/replication/replica/postgres/pause.ts';
import { queryOnce, startTestCluster } from '../support/cluster.ts';
import { eventually } from '../support/store.ts';

/** Pauses, resumptions and migrations lock the tables of a database that gateways are using. */
const patienceMs = 60_000;
let cluster;
let url;
let directory;
let sessions = [];
let databases = 0;

beforeAll(async () => {
  cluster = await startTestCluster({ replicas: 1, migrated: false });
});
afterAll(() => cluster.stop());

beforeEach(async () => {
  const database = `locks${(databases += 1)}`;
  await cluster.query('replica-1', `create database ${database}`);
  url = cluster.url('replica-1').replace(/\/quorate(?=\?|$)/, `/${database}`);
  directory = mkdtempSync(join(tmpdir(), 'quorate-migrations-'));
  cpSync(fileURLToPath(new URL('../../migrations', import.meta.url)), directory, {
    recursive: true,
  });
  await runMigrations();
  await queryOnce(url, `update replica set state = 'admitted'`);
});
afterEach(async () => {
  await Promise.all(sessions.map((session) => session.end()));
  sessions = [];
  rmSync(directory, { recursive: true, force: true });
});

const runMigrations = (timeoutMs = patienceMs) =>
  migrate(url, { replica: 'r', log: silentLog, timeoutMs, directory });

/** Runs a statement in a transaction that stays open. */
async function begin(sql) {
  const session = new pg.Client(url);
  sessions.push(session);
  await session.connect();
  await session.query(`begin; ${sql}`);
  return session;
}

/** Resolves with "done" or with the error's message. */
const outcomeOf = (work) =>
  work.then(
    () => 'done',
    (error) => error.message,
  );

const waiters = `
  select from pg_stat_activity where datname = current_database() and wait_event_type = 'Lock'`;
const untilWaiting = (count) =>
  eventually(async () => expect(await queryOnce(url, waiters)).toHaveLength(count), patienceMs);

const write = (table) => outcomeOf(queryOnce(url, `delete from ${table} where false`));
const tables = ['cells', 'hints', 'gateways'];
const paused = expect.stringContaining('writes are paused');

describe('a pause', () => {
  test.each(tables)('waits for a write to %s while a heartbeat arrives', async (table) => {
    const writer = await begin(`delete from ${table} where false`);
    const pausing = outcomeOf(pauseWrites(url, patienceMs));
    await untilWaiting(1);
    let beat;
    const beating = outcomeOf(queryOnce(url, 'update replica set fence = fence + 1')).then(
      (outcome) => (beat = outcome),
    );
    await eventually(async () => {
      expect(beat !== undefined || (await queryOnce(url, waiters)).length === 2).toBe(true);
    });
    await writer.query('commit');
    expect([await pausing, await beating]).toEqual(['done', 'done']);
    expect(await write(table)).toEqual(paused);
  });
});

test('a pause is refused while the marker of a finished move remains', async () => {
  await pauseWrites(url, patienceMs);
  expect(await pauseWrites(url, patienceMs)).toBe(false);
  await queryOnce(url, 'update replica set incarnation = gen_random_uuid()');
  await expect(pauseWrites(url, patienceMs)).rejects.toThrow('run "quorate resume" first');
});

describe('a resumption', () => {
  const resume = () => resumeWrites(url, patienceMs);
  const state = async () => ({
    writes: await Promise.all(tables.map(write)),
    heartbeat: await outcomeOf(queryOnce(url, 'update replica set fence = fence + 1')),
    isMarked: (await queryOnce(url, 'select paused from replica'))[0].paused !== null,
  });
  const resumed = { writes: ['done', 'done', 'done'], heartbeat: 'done', isMarked: false };

  test.each([...tables, 'replica'])('does not wait for a reader of %s', async (table) => {
    await pauseWrites(url, patienceMs);
    await begin(`select from ${table}`);
    await resume();
    expect(await state()).toEqual(resumed);

    expect(await pauseWrites(url, patienceMs)).toBe(true);
    expect(await state()).toEqual({
      writes: [paused, paused, paused],
      heartbeat: paused,
      isMarked: true,
    });
  });

  test('succeeds for each of several gateways at once', async () => {
    await pauseWrites(url, patienceMs);
    await begin('select from cells');
    await Promise.all(Array.from({ length: 6 }, resume));
    expect(await state()).toEqual(resumed);
  });

  test("works for the tables' owner after a superuser's pause, and then for any role", async () => {
    const [owner, other] = ['owner', 'other'].map((name) => `${name}${databases}`);
    const as = (username) => Object.assign(new URL(url), { username, password: 'p' }).href;
    await queryOnce(
      url,
      `create role ${owner} login password 'p'; create role ${other} login password 'p';
       grant create on schema public to ${owner}; grant select, update on replica to ${other};
       ${[...tables, 'replica'].map((table) => `alter table ${table} owner to ${owner};`).join('')}`,
    );
    await pauseWrites(url, patienceMs);
    await begin('select from cells');
    await expect(resumeWrites(as(other), patienceMs)).rejects.toThrow(/denied|must be owner/);
    await resumeWrites(as(owner), patienceMs);
    await resumeWrites(as(other), patienceMs);
    expect(await state()).toEqual(resumed);
    expect(await pauseWrites(as(owner), patienceMs)).toBe(true);
  });

  test('leaves no trigger in a database that nobody is reading', async () => {
    await pauseWrites(url, patienceMs);
    await resume();
    const triggers = `select from pg_trigger where tgname = 'quorate_paused'`;
    expect(await queryOnce(url, triggers)).toEqual([]);
  });
});

describe.each([
  ['in a transaction', ''],
  ['in steps', '-- In steps\n'],
])('a migration %s', (_, marker) => {
  const add = (sql) => writeFileSync(join(directory, '9001_new.sql'), marker + sql);
  const addColumn = 'alter table cells add column if not exists extra int;';

  test('lets requests through while it waits for a backup', async () => {
    add(addColumn);
    const backup = await begin('select from cells');
    const migrating = runMigrations();
    await untilWaiting(1);
    await queryOnce(url, 'set lock_timeout = 10000; delete from cells where false');
    await backup.query('commit');
    expect(await migrating).toEqual(['9001_new.sql']);
  });

  test('names the cause if the backup outlasts it', async () => {
    add(addColumn);
    await begin('select from cells');
    await expect(runMigrations(5_000)).rejects.toThrow(
      'Migration 9001_new.sql failed on r: a table stayed in use for 5000 ms. Wait until any backup, pg_dump, manual VACUUM or long query ends, and try again.',
    );
  });

  test('outlasts slow queries that overlap', async () => {
    add(addColumn);
    let isDone = false;
    const readers = [1, 1.1, 1.2].map(async (seconds) => {
      const reader = await begin('commit');
      while (!isDone) await reader.query(`select pg_sleep(${seconds}), (select 1 from cells)`);
    });
    const sleepers = `select from pg_stat_activity where wait_event = 'PgSleep'`;
    await eventually(
      async () => expect(await queryOnce(url, sleepers)).toHaveLength(3),
      patienceMs,
    );
    const outcome = await outcomeOf(runMigrations());
    isDone = true;
    await Promise.all(readers);
    expect(outcome).toBe('done');
  });

  test.each([
    ['a table', '', 'oid'],
    ['the large values of a table', 'toast.', 'reltoastrelid'],
  ])('interrupts an autovacuum of %s', async (_name, scope, column) => {
    await queryOnce(
      url,
      `create table slow (value text) with (
         ${scope}autovacuum_vacuum_cost_delay = 100, ${scope}autovacuum_vacuum_cost_limit = 1,
         ${scope && 'autovacuum_enabled = off,'} toast.autovacuum_enabled = ${scope !== ''});
       alter table slow alter value set storage ${scope ? 'external' : 'plain'};
       insert into slow select repeat('x', 5000) from generate_series(1, 2000)`,
    );
    await queryOnce(url, 'alter system set autovacuum_naptime = 1');
    await queryOnce(url, 'select pg_reload_conf()');
    const vacuums = `select from pg_locks where mode = 'ShareUpdateExclusiveLock'
      and relation = (select ${column} from pg_class where relname = 'slow')`;
    await eventually(async () => expect(await queryOnce(url, vacuums)).toHaveLength(1), patienceMs);
    await queryOnce(url, 'alter system reset autovacuum_naptime');
    await queryOnce(url, 'select pg_reload_conf()');
    add('alter table slow set (autovacuum_enabled = off, toast.autovacuum_enabled = off);');
    expect(await runMigrations()).toEqual(['9001_new.sql']);
  });
});

test('a migration gives way to a request that locks the same tables in another order', async () => {
  const sql = 'alter table cells add column extra int; alter table hints add column extra int;';
  writeFileSync(join(directory, '9001_new.sql'), sql);
  const request = await begin('select from hints');
  const migrating = runMigrations();
  await untilWaiting(1);
  await request.query('select from cells; commit');
  expect(await migrating).toEqual(['9001_new.sql']);
});
