import { afterAll, beforeAll, beforeEach, describe, expect, test } from '@jest/globals';
import pg from 'pg';
import {
  keepNewestCells,
  prepareBallots,
  swapCells,
} from '../../src/replication/replica/postgres/statements/write-statements.ts';
import {
  acceptCells,
  acceptOneCell,
} from '../../src/replication/replica/postgres/statements/accept-statement.ts';
import { readCells } from '../../src/replication/replica/postgres/statements/statements.ts';
import {
  rowSeparator,
  scanCells,
  digestCells,
} from '../../src/replication/replica/postgres/statements/scan-statements.ts';
import { listDeadCells } from '../../src/replication/replica/postgres/statements/retirement-statements.ts';
import {
  bucketDigests,
  keyDigests,
} from '../../src/replication/replica/postgres/statements/digest-statements.ts';
import { insertCells } from '../../src/replication/replica/postgres/statements/insert-statement.ts';
import { exportRows } from '../../src/replication/replica/postgres/statements/row-copy-statements.ts';
import { startTestCluster, type TestCluster } from '../support/cluster.ts';

/**
 * Checks data path plans in a database that was never analyzed. With an index on (tenant, keyspace, …), such as the
 * former `cells_by_token`, each lookup would read the whole keyspace.
 */
let cluster: TestCluster;
let client: pg.Client;
beforeAll(async () => {
  cluster = await startTestCluster({ replicas: 1, shared: true });
  const [replica] = cluster.replicas;
  const forced =
    '-c enable_hashjoin=off -c enable_mergejoin=off -c enable_seqscan=off -c plan_cache_mode=force_generic_plan';
  client = new pg.Client({ connectionString: replica!.url, options: forced });
  await client.connect();
  // Statistics change plans, so only the tests may gather them.
  await client.query('alter table cells set (autovacuum_enabled = off)');
});
afterAll(async () => {
  await client.end();
  await cluster.stop();
});

/** Read connections also set this. See `settings` in replication/replica/postgres/connection/connection.ts. */
beforeEach(() => client.query('set enable_sort = off'));

const address = ['text[]', 'text[]', 'text[]'];
const written = [
  ...address,
  ...['text[]', 'text[]', 'int8[]', 'text[]', 'float8[]', 'int8[]', 'int8[]'],
];
const swapped = [
  ...written,
  ...['int8[]', 'text[]', 'text[]', 'int8[]', 'bool[]', 'int[]', 'int8[]', 'bool[]'],
  ...['text[]', 'bool[]', 'int8', 'text[]'],
];
const accepted = [
  ...address,
  ...['text[]', 'text[]', 'text[]', 'int8[]', 'int8[]', 'int8[]', 'int8[]', 'int8[]'],
  ...['text[]', 'bool[]', 'int8', 'text', 'float8'],
];
const inserted = [
  ...address,
  ...['float8[]', 'text[]', 'text[]', 'text[]', 'int8[]', 'text[]', 'int8[]', 'int8[]'],
  ...['int8', 'text[]'],
];
const statements = [
  [readCells, [...address, 'int4[]', 'bool[]', 'int4']],
  [swapCells, swapped],
  [insertCells, inserted],
  [acceptCells, accepted],
  [acceptOneCell, accepted.map((type) => type.replace('[]', ''))],
  [keepNewestCells, [...written, 'int8']],
  [prepareBallots, [...address, 'int8[]', 'float8[]', 'int8[]', 'int8', 'int4']],
] as const;

test.each(statements)('$name looks single keys up by the primary key', async (statement, types) => {
  await client.query(`prepare looked (${types.join(', ')}) as ${statement.text}`);
  const nothing = types.map(() => 'null').join(', ');
  const { rows } = await client.query<{ 'QUERY PLAN': string }>(
    `explain execute looked (${nothing})`,
  );
  await client.query('deallocate looked');
  const plan = rows.map((row) => row['QUERY PLAN']).join('\n');
  expect(plan).toMatch(/cells_pkey/);
  expect(plan).not.toMatch(/Index (Only )?Scan using (?!(cells|replica|index_catalogs)_pkey)/);
  expect(plan).not.toMatch(/Seq Scan on cells/);
});

test('dead cells are looked up by time', async () => {
  for (const more of [false, true]) {
    const given = ['int8', 'int', ...(more ? ['int8', 'text', 'text', 'text'] : [])];
    await client.query(`prepare ended (${given.join(', ')}) as ${listDeadCells(more).text}`);
    const { rows } = await client.query<{ 'QUERY PLAN': string }>(
      `explain execute ended (${given.map(() => 'null').join(', ')})`,
    );
    await client.query('deallocate ended');
    const plan = rows.map((row) => row['QUERY PLAN']).join('\n');
    expect(plan).toMatch(/Index Scan using cells_by_end on cells/);
  }
});

const ways = [
  { reverse: false, bounded: false },
  { reverse: false, bounded: true },
  { reverse: true, bounded: false },
  { reverse: true, bounded: true },
];

/** Runs a scan for ten rows, checks its plan and returns its result. */
async function scanned<Answer extends object>(
  text: string,
  { bounded, more = [] }: { bounded: boolean; more?: readonly (readonly [string, string])[] },
): Promise<Answer | undefined> {
  await client.query(`
    insert into cells (tenant, keyspace, key, siblings, context, digest, stamp, pi, promised)
    select 't', 'k', 'key-' || n, '[]', '{}', 1, '', 0, 0 from generate_series(100, 999) n on conflict do nothing`);
  // Surround every live cell with retired ones.
  await client.query(`
    insert into cells (tenant, keyspace, key, siblings, context, digest, stamp, pi, promised, gone_at, retired_at)
    select 't', 'k', 'key-' || n || '-' || m, '[]', '{}', 1, '', 0, 0, 7, 7 from generate_series(100, 999) n, generate_series(1, 5) m
    on conflict do nothing`);
  const given = [
    ['text[]', "'{t}'"],
    ['text[]', "'{k}'"],
    ['text[]', "'{key-100}'"],
    ['int[]', "'{10}'"],
    ['int8[]', "'{8}'"],
    ...(bounded ? [['text[]', "'{key-900}'"]] : []),
    ...more,
  ];
  await client.query(`prepare scanned (${given.map(([type]) => type).join(', ')}) as ${text}`);
  const execute = `execute scanned (${given.map(([, value]) => value).join(', ')})`;
  const { rows } = await client.query<{ 'QUERY PLAN': string }>(
    `explain (analyze, costs off, timing off) ${execute}`,
  );
  const answers = await client.query<Answer>(execute);
  await client.query('deallocate scanned');
  const plan = rows.map((row) => row['QUERY PLAN']).join('\n');
  expect(plan).toMatch(/Index Scan (Backward )?using cells_listed on cells \(actual rows=10\D/);
  expect(plan).not.toMatch(/Rows Removed by Filter/);
  expect(plan).not.toMatch(/Sort Key/);
  return answers.rows[0];
}

test.each(ways)(
  'a range page (%j) uses the index without retired cells and stops at its limit',
  async (way) => {
    const more = [
      ['bool[]', "'{t}'"],
      ['bool[]', "'{t}'"],
    ] as const;
    const answer = await scanned<{ page: string }>(scanCells(way).text, { ...way, more });
    expect(answer).toMatchObject({ found: 10 });
    // Rows beyond the byte limit are not sent.
    expect(answer?.page.split(rowSeparator)).toHaveLength(2);
  },
);

test.each(ways)('a page digest (%j) uses the same index and matches the page', async (way) => {
  const more = [
    ['bool[]', "'{t}'"],
    ['bool[]', "'{t}'"],
  ] as const;
  const page = await scanned<{ sum: string }>(scanCells(way).text, { ...way, more });
  const answer = await scanned<{ sum: string }>(digestCells(way).text, way);
  expect(answer).toMatchObject({ found: 10, '?column?': true, sum: page?.sum });
});

// Guard: no index covers a column that a put changes. Otherwise each put would write to every index.
test.each([
  ['an overwriting put', [null, null], true],
  ['a put with a different expiry', [7, 8], false],
] as const)('%s updates indexes only if necessary', async (_, goneAt, isHot) => {
  await client.query('begin');
  await client.query(`prepare swapped (${swapped.join(', ')}) as ${swapCells.text}`);
  const put = (nth: number) => {
    const gone = goneAt[nth % 2] ?? 'null';
    const state = `'{[]}', '{${nth}}', '{${nth + 1}}', '{""}', '{1e15}', '{5}', '{${gone}}'`;
    const terms = `'{0}', '{""}', '{""}', '{${nth}}', '{f}', '{null}', '{0}', '{f}', '{null}', '{f}', 9, '{}'`;
    return client.query(`execute swapped ('{t}', '{hot}', '{key}', ${state}, ${terms})`);
  };
  const counts = async () => {
    const { rows } = await client.query<{ updated: number; hot: number }>(`
      select pg_stat_get_xact_tuples_updated('cells'::regclass)::int as updated,
        pg_stat_get_xact_tuples_hot_updated('cells'::regclass)::int as hot`);
    return rows[0]!;
  };
  const before = await counts();
  for (let nth = 0; nth <= 20; nth += 1) await put(nth);
  const after = await counts();
  await client.query('rollback');
  await client.query('deallocate swapped');
  expect(after.updated - before.updated).toBe(20);
  // A row on a full page has to move once.
  const hot = after.hot - before.hot;
  if (isHot) expect(hot).toBeGreaterThanOrEqual(18);
  else expect(hot).toBe(0);
});

describe('a token range', () => {
  const whole = { tenant: 't', storageName: 'ring' };
  const scopes = [
    whole,
    { ...whole, keys: { from: 'a', to: 'z' } },
    { ...whole, modulo: { divisor: 3, remainder: 1 } },
  ];
  const bucketsUpTo = (to, scope) =>
    bucketDigests({ ...scope, tokens: { from: 0, to }, bucketing: { arcs: 256 } }, false);
  const asked = scopes.flatMap((scope) => [
    bucketsUpTo(2 ** 24, scope),
    ...[false, true].flatMap((more) => [keyDigests(scope, more), exportRows(scope, more)]),
  ]);

  test.each([
    ['without statistics', ''],
    ['after a vacuum', 'vacuum cells'],
    ['with statistics', 'begin; analyze cells'],
  ])('uses the primary key if it is wide and the key range is bounded, %s', async (_, upkeep) => {
    await client.query(upkeep);
    const { rows } = await client.query(
      `explain (generic_plan) ${bucketsUpTo(2 ** 31, scopes[1]).text}`,
    );
    // The next tests need a table without statistics, and `truncate` keeps them.
    await client.query('rollback');
    expect(rows.map((row) => row['QUERY PLAN']).join('\n')).toMatch(
      /cells_pkey.*\n\s*Index Cond:.*key >=.*key </,
    );
  });

  // A new replica plans while empty. With a primary key plan, each token range would later read the whole keyspace.
  test.each(asked)(
    '$name reads only its own tokens, even if planned on an empty table',
    async ({ text }) => {
      await client.query('truncate cells');
      const { rows } = await client.query(`explain (generic_plan) ${text}`);
      const plan = rows.map((row) => row['QUERY PLAN']).join('\n');
      expect(plan).toMatch(/cells_by_place.*\n\s*Index Cond:.*token >=.*token </);
      expect(plan).not.toMatch(/cells_pkey/);
    },
  );
});
