import { cpSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import pg from 'pg';
import { inspect } from '../../src/replication/replica/postgres/inspect.ts';
import { migrate } from '../../src/replication/replica/postgres/migrate.ts';
import { silentLog } from '../../src/base/runtime/log.ts';
import { queryOnce, startTestCluster } from '../support/cluster.ts';

const id = 'replica-1';
const clients = [];
const directory = mkdtempSync(join(tmpdir(), 'quorate-granted-'));
let cluster;

function urlOf(role) {
  const url = new URL(cluster.url(id));
  if (role) url.username = role;
  url.pathname = '/granted';
  return url.href;
}

async function logIn(role, settings = []) {
  const options = settings.map((setting) => `-c ${setting}`).join(' ');
  const client = new pg.Client({ connectionString: urlOf(role), options });
  clients.push(client);
  await client.connect();
  return client;
}

beforeAll(async () => {
  cluster = await startTestCluster({ replicas: 1, migrated: false });
  const { password } = new URL(cluster.url(id));
  for (const role of ['maker', 'gateway', 'api'])
    await cluster.query(id, `create role ${role} login password '${password}'`);
  await cluster.query(id, 'create role anon; grant anon to api');
  await cluster.query(id, 'create database granted owner maker');
  await queryOnce(
    urlOf('maker'),
    'alter default privileges revoke execute on functions from public',
  );
  cpSync('migrations', directory, { recursive: true });
  writeFileSync(join(directory, '9999_later.sql'), 'create table later ()');
  await migrate(urlOf('maker'), { replica: id, log: silentLog, timeoutMs: 20_000, directory });
  await queryOnce(urlOf('maker'), 'grant all on all tables in schema public to gateway, api, anon');
});
afterAll(async () => {
  await Promise.all(clients.map((client) => client.end()));
  await cluster.stop();
  rmSync(directory, { recursive: true });
});

const both = [false, true];
const scope = { tenant: 't', storageName: 'k' };
const scopes = [
  scope,
  { ...scope, keys: { from: 'a', to: 'z' } },
  { ...scope, modulo: { divisor: 3, remainder: 1 } },
];
const scans = both.flatMap((reverse) =>
  [
    {},
    { bounded: true },
    { bounded: true, indexed: true },
    { bounded: true, indexed: true, distinct: true },
  ].map((shape) => [{ reverse, ...shape }]),
);
const cursors = both.map((hasCursor) => [hasCursor]);
const scopedCursors = scopes.flatMap((one) => both.map((hasCursor) => [one, hasCursor]));
const buckets = scopes.flatMap((one) =>
  [2 ** 24, 2 ** 32].map((to) => [
    { ...one, tokens: { from: 0, to }, bucketing: { arcs: 256 } },
    to === 2 ** 32,
  ]),
);
/** The arguments of each function that builds statements. */
const variants = {
  scanCells: scans,
  digestCells: scans,
  bucketDigests: buckets,
  keyDigests: [...scopedCursors, [{ ...scope, onlyUnmarked: true }, true]],
  exportRows: scopedCursors,
  listIntents: cursors,
  listDeadCells: cursors,
  listTombstones: cursors,
  identify: [[{ server: false, timeline: false }]],
};

const folder = new URL('../../src/replication/replica/postgres/statements/', import.meta.url);
const modules = await Promise.all(
  readdirSync(folder).map((file) => import(new URL(file, folder).href)),
);
const statements = modules
  .flatMap(Object.entries)
  .flatMap(([name, value]) => variants[name]?.map((args) => value(...args)) ?? [value])
  .filter(({ text = '' }) => /^\s*(select|with|insert|update|delete)/.test(text));

/** The planner settings of the connections. See `settings` in replication/replica/postgres/connection/connection.ts. */
const common = ['jit=off', 'enable_seqscan=off'];
const lanes = {
  read: [...common, 'enable_sort=off'],
  write: [...common, 'enable_hashjoin=off', 'enable_mergejoin=off'],
};

/** Returns how a statement finds its rows: its scans with their index conditions, and sorts of more than one page. */
async function accessPaths(client, { text }) {
  const { rows } = await client.query(`explain (generic_plan, costs off) ${text}`);
  return rows
    .map((row) => row['QUERY PLAN'].replace('->', '').trim())
    .filter((line) => /^(Seq|Tid|Index|Bitmap|Limit|(Incremental )?Sort$)/.test(line))
    .filter((line, index, lines) => line !== 'Sort' || lines[index + 1] !== 'Limit');
}

async function plansByRole(settings) {
  const plans = {};
  for (const role of ['maker', 'gateway']) {
    const client = await logIn(role, settings);
    plans[role] = {};
    for (const statement of statements)
      plans[role][statement.name] = await accessPaths(client, statement);
  }
  return plans;
}

const fill = `
  insert into cells (tenant, keyspace, key, siblings, context, digest, token, terms, gone_at)
  select 't', 'k' || n % 3, 'key-' || n, '[]', '{}', n, n * 400000::int8, 'a:' || n, case when n % 10 = 0 then n end
  from generate_series(1, 10000) n;
  insert into changes (tenant, keyspace, key, token, siblings, context)
  select tenant, keyspace, key, token, siblings, context from cells;
  analyze`;

describe.each([
  ['empty tables', 'select'],
  ['analyzed tables', fill],
])('with %s', (_, sql) => {
  beforeAll(() => queryOnce(urlOf('maker'), sql));

  test.each(Object.keys(lanes))("a granted role gets the owner's %s plans", async (lane) => {
    const { maker, gateway } = await plansByRole(lanes[lane]);
    expect(statements.length).toBeGreaterThan(80);
    expect(gateway).toEqual(maker);
  });
});

test('every table has the same policy, also one from a later migration', async () => {
  const policies = await queryOnce(urlOf(), 'select tablename, qual from pg_policies');
  expect(policies.map(({ tablename }) => tablename)).toContain('later');
  expect(new Set(policies.map(({ qual }) => qual))).toEqual(new Set(['quorate_is_own_session()']));
});

test('a plan that was made before a session switched roles shows no rows after it', async () => {
  await queryOnce(
    urlOf('maker'),
    `create function count_rows() returns int language plpgsql as 'begin return (select count(*) from replica); end';
     grant execute on function count_rows to public`,
  );
  const client = await logIn('api', ['plan_cache_mode=force_generic_plan']);
  const count = async () => {
    const text = 'select (select count(*)::int from replica), count_rows()';
    return (await client.query({ name: 'count', text, rowMode: 'array' })).rows[0];
  };
  for (const switchRole of ['set local role anon', `select set_config('role', 'anon', true)`]) {
    expect(await count()).toEqual([1, 1]);
    await client.query(`begin; ${switchRole}`);
    expect(await count()).toEqual([0, 0]);
    await expect(client.query('insert into later default values')).rejects.toThrow('row-level');
    await client.query('rollback');
  }
});

test('control: a policy that is checked per row changes the plans, and its warning has the fix', async () => {
  const warningsOf = async (role) => {
    const { warnings } = await inspect(urlOf(role), { timeoutMs: 20_000, monotonicMs: () => 0 });
    return warnings.filter((text) => text.includes('row security'));
  };
  expect(await warningsOf('gateway')).toEqual([]);
  const perRow = 'alter policy quorate_sessions on cells using (session_user = current_user)';
  await queryOnce(urlOf('maker'), perRow);
  const { maker, gateway } = await plansByRole(lanes.read);
  expect(gateway.quorate_scan_up).not.toEqual(maker.quorate_scan_up);
  expect(await warningsOf('maker')).toEqual([]);
  const [warning] = await warningsOf('gateway');
  await queryOnce(urlOf('maker'), /Run "(.*?)"/.exec(warning)[1]);
  expect(await warningsOf('gateway')).toEqual([]);
});
