import { afterAll, beforeAll, expect, test } from '@jest/globals';
import type {
  ChangePosition,
  ChangeSession,
  RecentQuery,
  RecentChanges,
} from '../../src/replication/replica/change-source.ts';
import { keyAfter, prefixBounds } from '../../src/replication/placement/key-bounds.ts';
import {
  changesSince,
  firstPage,
  firstPageUntil,
  nextPage,
  recentChanges,
  recentChangesOfKeys,
  recentChangesOfRanges,
} from '../../src/replication/replica/postgres/statements/change-statements.ts';
import { recentChanges as readRecent } from '../../src/replication/replica/postgres/changes/recent-changes.ts';
import type { Statement } from '../../src/replication/replica/postgres/statements/statements.ts';
import { A, ChangesCluster } from '../feed/changes-cluster.ts';
import { chain } from '../feed/support.ts';

let cluster: ChangesCluster;
let session: ChangeSession;
beforeAll(async () => {
  cluster = await ChangesCluster.start();
  const [source] = cluster.sources();
  session = await source!.open({ onWake: () => undefined, onLost: () => undefined });
});
afterAll(async () => {
  session.close();
  await cluster.stop();
});

const asking = (tenant: string, key: string, position: ChangePosition): RecentQuery => ({
  position,
  range: { tenant, storageName: 'k', key, from: key, to: keyAfter(key) },
  ageMs: 60_000,
});
const told = (answers: readonly RecentChanges[]): string[] =>
  answers.map(({ changes, complete }) =>
    [...changes.map(({ key, cell }) => `${key}=${cell.siblings[0]?.value}`), complete].join(' '),
  );

test('batched queries return the same results as separate ones, each for its own key and position', async () => {
  const [one, two] = ['recent-1', 'recent-2'];
  const put = async (tenant: string, key: string, cells: ReturnType<typeof chain>) => {
    for (const cell of cells) await cluster.put(A, { tenant, key, cell }, { quiet: true });
  };
  await put(one, 'x', chain('a', ['v1']));
  const early = await session.head();
  // This transaction is open at `middle`, although its row has a lower `seq` than rows before `middle`.
  const client = await cluster.pools[A]!.connect();
  await client.query('begin');
  await cluster.put(A, { tenant: one, key: 'z', cell: chain('c', ['w'])[0]! }, { client });
  await put(one, 'x', chain('a', ['v1', 'v2']).slice(1));
  await put(two, 'x', chain('b', ['u1', 'u2']));
  const middle = await session.head();
  await client.query('commit');
  client.release();
  await put(one, 'x', chain('a', ['v1', 'v2', 'v3']).slice(2));
  await put(one, 'y', chain('a', ['s1']));
  const window = await session.read(early, {
    ranges: [{ tenant: one, storageName: 'k', from: '', to: undefined }],
  });
  const inside = window.kind === 'page' ? window.changes.map(({ position }) => position) : [];
  const places = [early, middle, await session.head(), ...inside];
  const asked = places.flatMap((place) => [
    ...['x', 'y', 'z'].map((key) => asking(one, key, place)),
    asking(two, 'x', place),
    asking(two, 'nothing', place),
  ]);
  const together = told(await session.recent(asked));
  const alone = await Promise.all(asked.map((ask) => session.recent([ask])));
  expect(together).toEqual(alone.flatMap(told));
  // Each query must be cut off at its own position.
  expect(together.slice(0, 15)).toEqual(
    [
      ...['x="v1"', '', '', '', ''],
      ...['x="v1" x="v2"', '', '', 'x="u1" x="u2"', ''],
      ...['x="v1" x="v2" x="v3"', 'y="s1"', 'z="w"', 'x="u1" x="u2"', ''],
    ].map((changes) => `${changes} true`.trim()),
  );
});

test('a key with too many changes does not truncate the other results in its batch', async () => {
  const tenant = 'recent-many';
  await cluster.put(A, { tenant, key: 'quiet', cell: chain('a', ['v'])[0]! }, { quiet: true });
  await cluster.query(
    A,
    `insert into changes (tenant, keyspace, key, siblings, context) select $1, 'k', 'loud', '[]', '{}' from generate_series(1, 10500)`,
    [tenant],
  );
  const now = await session.head();
  const asked = ['loud', 'quiet', 'absent'].map((key) => asking(tenant, key, now));
  const answers = await session.recent(asked);
  expect(answers.map(({ complete, changes }) => [complete, changes.length])).toEqual([
    [false, 10_000],
    [true, 1], // This key is complete only because an oversized batch is split in half.
    [true, 0],
  ]);
});

const rangeQuery = (tenant: string, bounds, position: ChangePosition): RecentQuery => ({
  position,
  range: { tenant, storageName: 'k', from: '', to: undefined, ...bounds },
  ageMs: 60_000,
});

test('batched range queries return the same results as separate ones, however they overlap', async () => {
  const [one, two] = ['recent-ranges-1', 'recent-ranges-2'];
  // Byte order differs here from both dictionary order and UTF-16 order.
  const keys = ['B', 'a', 'a/1', 'a0', 'b', 'b/"{,}\\', 'c', 'NULL', '\uffff', '😀'];
  const positions: ChangePosition[] = [];
  for (const cell of chain('a', ['v1', 'v2'])) {
    for (const key of keys) await cluster.put(A, { tenant: one, key, cell }, { quiet: true });
    await cluster.put(A, { tenant: two, key: 'a/2', cell }, { quiet: true });
    positions.push(await session.head());
  }
  const selections = [
    ...['a/', 'absent', '', ...keys].map((prefix) => prefixBounds(prefix)),
    ...[{ to: 'a' }, { from: 'a', to: 'b' }, { from: 'b', to: 'c' }, { from: 'c' }],
  ];
  const queries = positions.flatMap((position) => [
    ...selections.map((bounds) => rangeQuery(one, bounds, position)),
    ...selections.map((bounds) => rangeQuery(two, bounds, position)),
    asking(one, 'a', position),
  ]);
  const together = told(await session.recent(queries));
  const alone = await Promise.all(queries.map((query) => session.recent([query])));
  expect(together).toEqual(alone.flatMap(told));
  expect(together.slice(0, 2)).toEqual(['a/1="v1" true', 'true']);
  expect(together).toContain('a/2="v1" a/2="v2" true');
});

test('1,000 disjoint prefixes share one log scan, and overlapping ones do not', async () => {
  const position = await session.head();
  const countScans = async (prefixes: readonly string[]): Promise<number> => {
    let scans = 0;
    const queries = prefixes.map((prefix) => rangeQuery('t', prefixBounds(prefix), position));
    await readRecent(queries, async () => {
      scans += 1;
      return [];
    });
    return scans;
  };
  const own = Array.from({ length: 1_000 }, (_, user) => `users/${user}/`);
  expect(await countScans(own)).toBe(1);
  expect(await countScans([...own, ...own, 'users/'])).toBe(3);
});

test('a range with too many changes does not truncate the other ranges in its batch', async () => {
  const tenant = 'recent-many-ranges';
  await cluster.put(A, { tenant, key: 'quiet/1', cell: chain('a', ['v'])[0]! }, { quiet: true });
  await cluster.query(
    A,
    `insert into changes (tenant, keyspace, key, siblings, context) select $1, 'k', 'loud/' || n, '[]', '{}' from generate_series(1, 10500) n`,
    [tenant],
  );
  const now = await session.head();
  const results = await session.recent(
    ['loud/', 'quiet/', 'absent/'].map((prefix) => rangeQuery(tenant, prefixBounds(prefix), now)),
  );
  expect(results.map(({ complete, changes }) => [complete, changes.length])).toEqual([
    [false, 10_000],
    [true, 1],
    [true, 0],
  ]);
});

/** Explains a statement as a log reader runs it: with a generic plan and without statistics. */
async function planOf({ text }: Statement, parameters: number): Promise<string> {
  const client = await cluster.pools[A]!.connect();
  await client.query('set enable_seqscan = off; set plan_cache_mode = force_generic_plan');
  await client.query(`prepare looked as ${text}`);
  const nothing = Array.from({ length: parameters }, () => 'null').join(', ');
  const { rows } = await client.query<{ 'QUERY PLAN': string }>(
    `explain execute looked (${nothing})`,
  );
  await client.query('deallocate looked; reset all');
  client.release();
  return rows.map((row) => row['QUERY PLAN']).join('\n');
}

test.each([
  { ...recentChanges, n: 10 },
  { ...recentChangesOfKeys, n: 6 },
  { ...recentChangesOfRanges, n: 6 },
  { ...changesSince, n: 1 },
])('$name uses the time index instead of scanning the log', async (statement) => {
  // Comparing with the volatile `clock_timestamp()` would prevent use of the index.
  const plan = await planOf(statement, statement.n);
  expect(plan).toMatch(/Bitmap Index Scan on changes_by_time/);
  expect(plan).not.toMatch(/Seq Scan on changes c/);
});

test.each([
  { ...firstPage, n: 8, index: /Index Scan on changes_by_xid/ },
  { ...firstPageUntil, n: 9, index: /Index Scan on changes_by_xid/ },
  { ...nextPage, n: 9, index: /Index Scan using changes_pkey/ },
])('$name uses an index regardless of the Bloom filter', async (statement) => {
  const plan = await planOf(statement, statement.n);
  expect(plan).toMatch(statement.index);
  expect(plan).not.toMatch(/Seq Scan on changes c/);
});
