import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { systemClock as clock } from '../../src/base/runtime/clock.ts';
import { deadlineIn } from '../../src/base/runtime/deadline.ts';
import {
  createLwwCell,
  keepSiblings,
  lastWriteWins,
} from '../../src/replication/causality/convergence.ts';
import { withIdempotencyRecord } from '../../src/replication/coordinator/write/change.ts';
import { joinInto } from '../../src/replication/repair/join-into.ts';
import { postgresLogScanner } from '../../src/replication/replica/postgres/changes/log-scanner.ts';
import { startTestCluster } from '../support/cluster.ts';
import { eventually, openReplica } from '../support/store.ts';

const hourMs = 3_600_000;
const keyspaces = [{ tenant: 't', storageName: 'wanted' }];
let cluster, replica, positions;

const query = (sql) => cluster.query(replica.id, sql);
/** Logs a row for each number, with that number as its key. Only even ones are wanted. */
const log = (first, last, hoursAgo) =>
  query(`insert into changes (at, tenant, keyspace, key, siblings, context)
    select now() - interval '${hoursAgo} hours', 't', case n % 2 when 0 then 'wanted' else 'other' end, n, '[]', '{}'
    from generate_series(${first}, ${last}) n`);
const evens = (first, last) =>
  Array.from({ length: (last - first) / 2 + 1 }, (_, index) => first + 2 * index);

/** A replica ends a barrier within a second, which a busy machine can miss. */
const cut = () =>
  eventually(async () => {
    const options = deadlineIn(clock, 20_000);
    const barrier = await replica.openBarrier(options);
    return barrier.hold(options).finally(() => barrier.close());
  });

async function scan(window, stepRows) {
  const scanner = postgresLogScanner({
    ...cluster.replicas[0],
    clock,
    connectMs: 10_000,
    stepRows,
  });
  const rows = [];
  const gap = await scanner.scan({ keyspaces, ...window }, (row) => rows.push(row));
  return { gap, rows, keys: rows.map(({ key }) => Number(key)) };
}

beforeAll(async () => {
  cluster = await startTestCluster({ replicas: 1, shared: true });
  replica = openReplica(cluster.replicas[0]);
  positions = [await cut()];
  for (const [first, last, hoursAgo] of [
    [1, 10, 3],
    [11, 2_510, 2],
    [2_511, 2_520, 0],
  ]) {
    await log(first, last, hoursAgo);
    // A transaction that rolls back leaves a hole in the sequence.
    await query(
      "select nextval(pg_get_serial_sequence('changes', 'seq')) from generate_series(1, 5)",
    );
    positions.push(await cut());
  }
}, 60_000);
afterAll(async () => {
  await replica.close();
  await cluster.stop();
});

test.each([undefined, 301])('a window has exactly its rows, in steps of %s', async (stepRows) => {
  for (const [from, to, expected] of [
    [0, 0, []],
    [0, 1, evens(2, 10)],
    [1, 2, evens(12, 2_510)],
    [2, undefined, evens(2_512, 2_520)],
  ]) {
    const { gap, keys } = await scan({ from: positions[from], to: positions[to] }, stepRows);
    expect([gap, keys]).toEqual([undefined, expected]);
  }
});

test('a window can start at a time and end at a row, and its rows have their times', async () => {
  const from = clock.nowMs() - 2.5 * hourMs;
  const { rows } = await scan({ from });
  expect(Math.round((clock.nowMs() - rows[0].atMs) / hourMs)).toBe(2);
  expect((await scan({ from, to: rows[2].seq })).keys).toEqual([12, 14, 16]);
});

test('another incarnation and trimmed rows are gaps', async () => {
  const foreign = { ...positions[1], incarnation: 'other' };
  for (const window of [{ from: foreign }, { from: 0, to: foreign }])
    expect(await scan(window)).toMatchObject({ gap: 'incarnation', keys: [] });
  await query(`with gone as (delete from changes where key::int <= 2510 returning xid, at)
    update changes_trimmed set (xid, at) = (select (max(xid::text::numeric) + 1)::text::xid8, max(at) from gone)`);
  const rest = evens(2_512, 2_520);
  expect(await scan({ from: positions[1] })).toMatchObject({ gap: 'trimmed', keys: [] });
  expect(await scan({ from: 0 })).toMatchObject({ gap: 'trimmed', keys: rest });
  expect(await scan({ from: clock.nowMs() - hourMs })).toMatchObject({
    gap: undefined,
    keys: rest,
  });
});

test.each([
  ['last-write-wins', lastWriteWins],
  ['siblings', keepSiblings],
])(
  'a new %s row has the record of a write whose version it never held',
  async (key, convergence) => {
    const from = await cut();
    const [first, second] = ['first', 'second'].map((name, index) => {
      const counter = index + 1;
      const version = { dot: { actor: 'a', counter }, writtenAtUs: counter, value: '1' };
      const cell = createLwwCell({ ...version, writeId: `retryable-${name}-f` });
      return withIdempotencyRecord(
        cell,
        { retryable: { id: `retryable-${name}`, fingerprint: 'f' } },
        counter,
      );
    });
    const request = {
      ref: { ...keyspaces[0], key },
      convergence,
      cell: convergence.join(first, second),
    };
    await joinInto(replica, request, deadlineIn(clock, 20_000));
    const { rows } = await scan({ from, to: await cut() });
    expect(rows.map(({ cell }) => [...(cell.outcomes?.keys() ?? [])])).toEqual([
      ['retryable-first'],
    ]);
  },
);

test('a row has the records of the last-write-wins writes that lost on arrival, and no other', async () => {
  const from = await cut();
  const write = (key, name, counter) => {
    const version = { dot: { actor: 'a', counter }, writtenAtUs: counter, value: '1' };
    const cell = createLwwCell({ ...version, writeId: `retryable-${name}-f` });
    const change = { retryable: { id: `retryable-${name}`, fingerprint: 'f' } };
    const request = { ref: { ...keyspaces[0], key }, convergence: lastWriteWins };
    const keyed = withIdempotencyRecord(cell, change, counter);
    return joinInto(replica, { ...request, cell: keyed }, deadlineIn(clock, 20_000));
  };
  await Promise.all(['1', '2', '3'].map((key) => write(key, 'first', 5)));
  await Promise.all([write('1', 'winner', 6), write('2', 'late', 4), write('3', 'later', 3)]);
  const { rows } = await scan({ from, to: await cut() });
  const records = rows.flatMap(({ key, cell }) =>
    [...(cell.outcomes?.keys() ?? [])].map((id) => [key, id]),
  );
  expect([rows.length, records.sort()]).toEqual([
    6,
    [
      ['2', 'retryable-late'],
      ['3', 'retryable-later'],
    ],
  ]);
});
