import { existsSync, readFileSync } from 'node:fs';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import pg from 'pg';
import { emptyCell } from '../../src/replication/causality/cell.ts';
import { connect } from '../../src/replication/replica/postgres/connection/connection.ts';
import { migrate } from '../../src/replication/replica/postgres/migrate.ts';
import { systemClock } from '../../src/base/runtime/clock.ts';
import { silentLog } from '../../src/base/runtime/log.ts';
import { queryOnce, startTestCluster, type TestCluster } from '../support/cluster.ts';
import { eventually, openReplica } from '../support/store.ts';

const id = 'replica-1';
let cluster: TestCluster;
beforeAll(async () => {
  cluster = await startTestCluster({ replicas: 1 });
});
afterAll(() => cluster.stop());

const soon = () => ({ deadlineMs: systemClock.monotonicMs() + 20_000 });
const open = (url: string) =>
  connect({ url, connectMs: 5_000, lane: 'write', clock: systemClock, onLost: () => undefined });

/** Creates and migrates another database on the same server. */
async function newDatabase(name: string, options = ''): Promise<string> {
  await cluster.query(id, `create database ${name} ${options}`);
  const url = new URL(cluster.url(id));
  url.pathname = `/${name}`;
  await migrate(url.href, { replica: id, log: silentLog, timeoutMs: 20_000 });
  return url.href;
}

test('URL options apply but do not override required settings', async () => {
  const url = new URL(cluster.url(id));
  url.searchParams.set('options', '-c temp_buffers=7MB -c synchronous_commit=off');
  const connection = await open(url.href);
  const names = ['temp_buffers', 'synchronous_commit', 'statement_timeout', 'lock_timeout'];
  const text = `select ${names.map((name) => `current_setting('${name}')`).join(', ')}`;
  expect(await connection.run({ name: 'settings', text }, [])).toEqual([
    ['7MB', 'on', '30s', '5s'],
  ]);
  await connection.close();
});

test('PGSSLMODE and PGOPTIONS of the environment do not reach local databases', async () => {
  Object.assign(process.env, { PGSSLMODE: 'require', PGOPTIONS: '-c search_path=nowhere' });
  try {
    const connection = await open(cluster.url(id));
    await connection.close();
    await migrate(cluster.url(id), { replica: id, log: silentLog, timeoutMs: 20_000 });
  } finally {
    delete process.env['PGSSLMODE'];
    delete process.env['PGOPTIONS'];
  }
});

const table = '/proc/self/net/tcp';
// Only Linux exposes socket timers in a file.
const onLinux = existsSync(table) ? test : test.skip;
onLinux('an idle connection sends a keepalive within 350 s', async () => {
  const connection = await open(cluster.url(id));
  const port = Number(new URL(cluster.url(id)).port)
    .toString(16)
    .toUpperCase()
    .padStart(4, '0');
  // Columns: remote address, state (01: established), queues, and timer (02: keepalive) with its due time in 1/100 s.
  const rows = readFileSync(table, 'utf8')
    .split('\n')
    .map((row) => row.trim().split(/\s+/));
  const ours = rows.filter(([, , remote, state]) => remote?.endsWith(`:${port}`) && state === '01');
  const timers = ours.map(([, , , , , timer = '']) => timer.split(':'));
  expect(timers.length).toBeGreaterThan(0);
  for (const [kind, due = ''] of timers) {
    expect(kind).toBe('02');
    expect(Number.parseInt(due, 16) / 100).toBeLessThan(350);
  }
  await connection.close();
});

test('a service that hides its system identifier and timeline still works', async () => {
  const url = await newDatabase('managed');
  // Imitates Aurora. With pg_catalog last in the search path, these functions shadow the real ones.
  const raise = `language plpgsql as $$ begin raise 'not supported here' using errcode = '55000'; end $$`;
  await queryOnce(url, `create function pg_control_system(out system_identifier int8) ${raise}`);
  await queryOnce(url, `create function pg_walfile_name(pg_lsn) returns text ${raise}`);
  await queryOnce(url, 'alter database managed set search_path = public, pg_catalog');
  const warnings: string[] = [];
  const warn = (_: object, said: string) => warnings.push(said);
  const log = Object.assign(Object.create(silentLog), { warn });
  const replica = openReplica({ id, zone: undefined, url }, { log });
  const { location } = await replica.ping(soon());
  expect(location).toEqual({ server: '', timeline: 0 });
  await replica.ping(soon());
  expect(warnings.filter((text) => /does not expose its system id/.test(text))).toHaveLength(1);
  await replica.close();
});

test('new tables hide their rows from sessions that switch roles', async () => {
  const url = await newDatabase('published');
  await queryOnce(url, `create role anon; grant select on all tables in schema public to anon`);
  const seen = `select count(*)::int as rows from replica`;
  expect(await queryOnce(url, seen)).toEqual([{ rows: 1 }]);
  const names = await queryOnce<{ name: string }>(
    url,
    `select relname as name from pg_class where relkind = 'r' and relnamespace = 'public'::regnamespace and not relrowsecurity`,
  );
  expect(names).toEqual([]);
  const asAnon = new URL(url);
  asAnon.searchParams.set('options', '-c role=anon');
  expect(await queryOnce(asAnon.href, seen)).toEqual([{ rows: 0 }]);
});

test('rows are locked in byte order in any locale', async () => {
  const locale = `template template0 locale_provider icu icu_locale 'en-US' encoding 'UTF8'`;
  const url = await newDatabase('mixed_case', locale);
  expect(await queryOnce(url, `select 'a' < 'B' as "inEnglish"`)).toEqual([{ inEnglish: true }]);
  const rows = `select 't', 'k', key, '[]', '{}', 5 from unnest(array['B', 'a']) as key`;
  await queryOnce(
    url,
    `insert into cells (tenant, keyspace, key, siblings, context, digest) ${rows}`,
  );
  const replica = openReplica({ id, zone: undefined, url });
  await replica.ping(soon());
  // Lock the first row in byte order. A batch that waits for it must not have locked the other yet.
  const holder = new pg.Client(url);
  await holder.connect();
  await holder.query(`begin; select 1 from cells where key = 'B' for update`);
  const waiting = (event: string) => async () =>
    expect(
      await queryOnce(
        url,
        `select 1 from pg_stat_activity where datname = 'mixed_case' and ${event}`,
      ),
    ).not.toEqual([]);
  const swaps = ['a', 'B'].map((key) =>
    replica.swap({ tenant: 't', storageName: 'k', key }, { expected: 1n, next: emptyCell }, soon()),
  );
  await eventually(waiting(`wait_event_type = 'Lock'`));
  const free = `select key from cells where key = 'a' for update skip locked`;
  expect(await queryOnce(url, free)).toEqual([{ key: 'a' }]);
  await Promise.all([holder.end(), ...swaps]);
  await replica.close();
});
