import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { emptyCell } from '../../src/replication/causality/cell.ts';
import { acceptKind } from '../../src/replication/replica/postgres/calls/accept-calls.ts';
import { insertKind } from '../../src/replication/replica/postgres/calls/insert-calls.ts';
import { callKinds } from '../../src/replication/replica/postgres/calls/cell-calls.ts';
import { connect } from '../../src/replication/replica/postgres/connection/connection.ts';
import { sampleKind } from '../../src/replication/replica/postgres/calls/sample-calls.ts';
import * as digests from '../../src/replication/replica/postgres/calls/digest-calls.ts';
import { hintKinds } from '../../src/replication/replica/postgres/calls/hint-calls.ts';
import * as indexes from '../../src/replication/replica/postgres/calls/index-calls.ts';
import { intentsKind } from '../../src/replication/replica/postgres/calls/intent-calls.ts';
import { prepareKind } from '../../src/replication/replica/postgres/calls/prepare-calls.ts';
import { wholeRead } from '../../src/replication/replica/postgres/calls/read-calls.ts';
import {
  deadCellsKind,
  retireKind,
} from '../../src/replication/replica/postgres/calls/retirement-calls.ts';
import {
  copyInKind,
  copyOutKind,
} from '../../src/replication/replica/postgres/calls/row-copy-calls.ts';
import {
  scanKind,
  pageDigestKind,
} from '../../src/replication/replica/postgres/calls/scan-calls.ts';
import { countKind } from '../../src/replication/replica/postgres/calls/count-calls.ts';
import { systemClock as clock } from '../../src/base/runtime/clock.ts';
import { startTestCluster } from '../support/cluster.ts';

/**
 * A session keeps its plans while a table grows, and a new replica plans while empty. Whatever statistics the planner
 * had, a call must read roughly only the rows that it needs.
 */
const grownTo = 4_000;
const maxRows = 300;

const scope = { tenant: 't', storageName: 'k' };
const ref = { ...scope, key: 'key-3999' };
const deadlineMs = clock.monotonicMs() + 3_600_000;
const tokens = { from: 3_990, to: 4_010 };
const page = { ...scope, from: 'key-3', reverse: false, limit: 10, bytes: 1e6 };
const written = { ref, next: emptyCell, stamp: 'z', deadlineMs };
const hint = { target: 'r2', ref, digest: 1n };
const copied = [[ref.key], ['[]'], ['{}'], [1], [''], [0], [''], [1], [null], [null]];
const { swap, keepNewest, indexedSwap, indexedKeepNewest } = callKinds(clock);
const accept = acceptKind(clock);
const single = {
  ...accept,
  statement: accept.single,
  values: (...given) => accept.values(...given).flat(),
};
const accepted = (expected) => ({
  ...written,
  request: {
    expected,
    get acceptedBy() {
      return incarnation;
    },
  },
});
const hints = hintKinds(clock);
const indexed = { tenant: 't', storageName: 'indexed' };
const withTerms = { ref: { ...ref, ...indexed }, terms: { version: 1, terms: ['1:new'] } };
const entryPage = { ...page, ...indexed, index: '1', from: '1:3' };
const wordPage = { ...entryPage, distinct: { prefix: '1:', window: 10 } };
const backfilled = { ...indexed, version: 1, after: '', scanned: 1 };
const termsFrom = (groupAfter) => ({
  indexes: ['1'],
  ranges: [{ from: '1:3', to: '1;', groupAfter }],
  doubtful: [],
});
function countOf(given) {
  const request = { ...page, nowMs: 1, except: [], bucketing: { arcs: 1 }, ...given };
  return [countKind(request), request];
}

const calls = {
  read: [wholeRead, { refs: [ref] }],
  swap: [swap, { ...written, request: { expected: 1n } }],
  'swap that loses': [swap, { ...written, request: { expected: 2n } }],
  accept: [accept, accepted(1n)],
  'accept that loses': [accept, accepted(2n)],
  'single accept': [single, accepted(1n)],
  keepNewest: [keepNewest, written],
  prepare: [prepareKind(clock, () => 16_384), { ref, ballot: 4_097, deadlineMs }],
  scan: [scanKind([page]), [page]],
  sum: [pageDigestKind([page]), [page]],
  'indexed swap': [indexedSwap, { ...written, ...withTerms, request: { expected: 1n } }],
  'indexed accept': [acceptKind(clock, true), { ...accepted(1n), ...withTerms }],
  'insert that loses': [insertKind(clock), { ...written, request: {} }],
  'indexed insert': [
    insertKind(clock, true),
    { ...written, ...withTerms, ref: { ...indexed, key: 'new' }, request: {} },
  ],
  'indexed keepNewest': [indexedKeepNewest, { ...written, ...withTerms }],
  'postponed swap': [
    callKinds(clock).shrinkingSwap,
    { ...written, ...withTerms, request: { expected: 1n } },
  ],
  'postponed keepNewest': [callKinds(clock).shrinkingKeepNewest, { ...written, ...withTerms }],
  'index scan': [scanKind([entryPage]), [entryPage]],
  'reverse index scan': [scanKind([{ ...entryPage, reverse: true }]), [entryPage]],
  'index sum': [pageDigestKind([entryPage]), [entryPage]],
  'distinct scan': [scanKind([wordPage]), [wordPage]],
  'reverse distinct sum': [pageDigestKind([{ ...wordPage, reverse: true }]), [wordPage]],
  listIntents: [intentsKind({ limit: 1_000 })],
  'listIntents after a key': [intentsKind({ after: ref, limit: 1_000 })],
  readIndexes: [indexes.readIndexesKind(indexed)],
  readTerms: [indexes.readTermsKind({ ...indexed, after: 'key-3', limit: 10, bytes: 1e6 })],
  writeTerms: [
    indexes.writeTermsKind({
      ...backfilled,
      rows: [{ key: ref.key, digest: 1n, terms: ['1:new'] }],
    }),
  ],
  countEntries: [indexes.countEntriesKind({ ...indexed, from: '1:3', to: '1;', limit: 10 })],
  count: countOf(scope),
  'count by terms': countOf({ ...indexed, terms: termsFrom() }),
  'count by entries': countOf({ ...indexed, terms: termsFrom(), maxEntries: 20 }),
  groups: countOf({ ...indexed, terms: termsFrom('1:'), maxEntries: 20 }),
  buckets: [digests.bucketsKind({ ...scope, tokens, bucketing: { arcs: 256 } })],
  keyDigests: [digests.keysKind({ ...scope, tokens: [tokens], limit: 10 })],
  sampleSizes: [sampleKind([{ ...scope, start: 5, limit: 10, listsKeys: true }])],
  copyOut: [copyOutKind({ ...scope, tokens, limit: 10, bytes: 1e6 })],
  copyIn: [copyInKind({ ...scope, columns: copied }, { clock, deadlineMs, epoch: 1 })],
  summaries: [digests.summariesKind({ limit: 10, maxRows: 10 })],
  withoutToken: [digests.withoutTokenKind(10)],
  fillTokens: [digests.fillKind([['t'], ['k'], [ref.key], [1], [null], [1]])],
  tombstones: [digests.tombstonesKind({ ...scope, beforeMs: 9, limit: 10 })],
  deadCells: [deadCellsKind({ byMs: 9, limit: 10 })],
  retire: [retireKind(clock), { ref, dead: { digest: 1n, hasExpired: true }, deadlineMs }],
  collect: [digests.collectKind(clock), { ref, expected: 1n, isHandedOver: true, deadlineMs }],
  findHint: [hints.find, ref],
  claimHints: [
    hints.claim,
    { request: { ...hint, limit: 10, owner: 'g', claimMs: 9 }, deadlineMs },
  ],
  removeHints: [hints.remove, { request: { hints: [hint], owner: 'g' }, deadlineMs }],
  expireHints: [hints.expire, 10],
};

const estimate = [indexes.estimateKeysKind(indexed)];

const fill = (from, to) => `
  insert into cells (tenant, keyspace, key, siblings, context, digest, token, gone_at)
  select 't', 'k', 'key-' || n, '[]', '{}', 1, n, 7 from generate_series(${from}, ${to}) n;
  insert into cells (tenant, keyspace, key, siblings, context, digest, token, terms)
  select 't', 'indexed', 'key-' || n, '[]', '{}', 1, n, '1:' || n from generate_series(${from}, ${to}) n;
  insert into index_catalogs (tenant, keyspace, version, catalog, ids, backfill_after, total)
  select 't', case n when 1 then 'indexed' else 'a' || n end, 1, '{}', '{1}', '', 0 from generate_series(${from}, ${to}) n;
  insert into hints (target, tenant, keyspace, key, digest, siblings, context, outcomes, stamp, epoch, bytes, expires_at)
  select 'r2', 't', 'k', 'key-' || n, 1, '[]', '{}', '', '', 1, 4, now() + interval '1 day' from generate_series(${from}, ${to}) n`;

let cluster, incarnation;
beforeAll(async () => {
  cluster = await startTestCluster({ replicas: 1, settings: { autovacuum: 'off' } });
  [{ incarnation }] = await sql('select incarnation from replica');
});
afterAll(() => cluster.stop());

const sql = (text) => cluster.query(cluster.replicas[0].id, text);
const open = (lane) =>
  connect({ url: cluster.replicas[0].url, clock, connectMs: 5_000, lane, onLost: () => undefined });

const counted = {
  name: 'counted',
  text: `select sum(pg_stat_get_xact_tuples_returned(oid))::int from pg_class where relname ~ '^(cells|hints|index_)'`,
};

/** Returns the number of rows and index entries that a statement reads. The statement is rolled back. */
async function rowsRead(connection, statement, values) {
  await connection.run({ name: 'begin', text: 'begin' }, []);
  const [[before]] = await connection.run(counted, []);
  await connection.run(statement, values);
  const [[after]] = await connection.run(counted, []);
  await connection.run({ name: 'rollback', text: 'rollback' }, []);
  return after - before;
}

describe.each([
  ['never analyzed', undefined],
  ['analyzed without rows', 0],
  ['analyzed with one row', 1],
  ['analyzed with 8 rows', 8],
  ['analyzed with 200 rows', 200],
])('with plans cached for tables that were %s', (_, rows) => {
  const lanes = {};
  const run = ([kind, call]) => {
    const connection = kind.writes ? lanes.write : lanes.read;
    return rowsRead(connection, kind.statement, kind.values([call], connection));
  };
  const joined = {
    name: 'joined',
    text: `select count(c.key) from (select unnest($1::text[]) as key) i full join cells c on c.key = i.key`,
  };

  beforeAll(async () => {
    await sql('truncate cells, hints, index_catalogs, index_entries');
    if (rows !== undefined)
      await sql(`${fill(1, rows)}; analyze cells, hints, index_catalogs, index_entries`);
    Object.assign(lanes, { read: await open('read'), write: await open('write') });
    for (const call of [...Object.values(calls), estimate]) await run(call);
    await sql(fill((rows ?? 0) + 1, grownTo));
  });
  afterAll(() => Promise.all([lanes.read.close(), lanes.write.close()]));

  test.each(Object.keys(calls))('%s reads few rows after the tables grow', async (name) => {
    expect(await run(calls[name])).toBeLessThan(maxRows);
  });

  test('estimating the size of a keyspace reads only a sample', async () => {
    expect(await run(estimate)).toBeLessThan(grownTo);
  });

  test('control: a join that reads the table is counted', async () => {
    expect(await rowsRead(lanes.read, joined, [[ref.key]])).toBeGreaterThanOrEqual(grownTo);
  });
});

describe('the first put of an imported key', () => {
  /** Updates 20 rows on different pages and returns how many moved to another page. */
  async function moved() {
    await sql(`truncate cells;
      insert into cells (tenant, keyspace, key, siblings, context, digest, token)
      select 't', 'k', 'key-' || n, repeat('x', 350), '{}', 1, n from generate_series(1, 2000) n`);
    const pages = `select (ctid::text::point)[0] as page from cells where token % 100 = 50 order by token`;
    const before = await sql(pages);
    await sql(`update cells set digest = 2 where token % 100 = 50`);
    return (await sql(pages)).filter(({ page }, nth) => page !== before[nth].page).length;
  }

  test('stays in its page, so that no index is written', async () => {
    expect(await moved()).toBe(0);
  });

  test('control: moves if the pages are full', async () => {
    await sql('alter table cells reset (fillfactor)');
    expect(await moved()).toBe(20);
  });
});
