import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { digestOf, encodeCell } from '../../src/replication/causality/cell-codec.ts';
import { PI } from '../../src/replication/causality/dot.ts';
import {
  acceptKind,
  isPlainAccept,
} from '../../src/replication/replica/postgres/calls/accept-calls.ts';
import { committedXid } from '../../src/replication/replica/postgres/batching/call-kind.ts';
import { runBatch } from '../../src/replication/replica/postgres/batching/run-batch.ts';
import { callKinds } from '../../src/replication/replica/postgres/calls/cell-calls.ts';
import { connect } from '../../src/replication/replica/postgres/connection/connection.ts';
import { systemClock as clock } from '../../src/base/runtime/clock.ts';
import { startTestCluster } from '../support/cluster.ts';

/** An accept uses a cheaper statement than other swaps. It may defer to the general one, but must never permit more. */
const kinds = { accept: acceptKind(clock), swap: callKinds(clock).swap };

function cellOf(ballot, version = {}, more = {}) {
  const sibling = { dot: { actor: PI, counter: ballot }, writeId: 'w', writtenAtUs: 7_000 };
  const siblings = [{ ...sibling, value: '"a \\"text\\" \\\\ ü"', ...version }];
  return { siblings, context: new Map([[PI, ballot]]), ...more };
}
const held = cellOf(10);
const fence = { fingerprint: '', applied: false, atUs: 7_000, stage: 'fenced' };

let cluster, connection, other;
const sql = (text, on = connection, values = []) => on.run({ name: '', text }, values);

beforeAll(async () => {
  cluster = await startTestCluster({ replicas: 1, shared: true });
  const options = { url: cluster.replicas[0].url, clock, connectMs: 5_000, lane: 'write' };
  connection = await connect({ ...options, onLost() {} });
  other = await connect({ ...options, onLost() {} });
  const { siblings, context } = encodeCell(held);
  await sql(
    `insert into cells (tenant, keyspace, key, siblings, context, digest, pi, promised, token, stamp)
    select 't', 'k', key, $1, $2, $3, 10, promised, token, stamp from (values
      ('a', 20, 1009084850, ''), ('b', 20, 2514386435, ''), ('promised', 60, 5, ''), ('no token', 20, null, ''), ('stamped', 20, 5, 'z')
    ) as given (key, promised, token, stamp)`,
    connection,
    [siblings, context, digestOf(held)],
  );
  await sql(`insert into cells (tenant, keyspace, key, siblings, context, digest, pi, token)
    values ('t', 'k', 'large', repeat(' ', 100000), '{}', 1, 10, 5)`);
  await sql('update replica set epoch = 3, promise_floor = 30');
});
afterAll(async () => {
  await Promise.all([connection.close(), other.close()]);
  await cluster.stop();
});

function callOf({ key = 'b', epoch = 3, leftMs = 60_000, next = cellOf(40), ...changed }) {
  const acceptedBy = connection.identity.incarnation;
  const request = { next, expected: digestOf(held), acceptedBy, promises: 50, ...changed };
  const ref = { tenant: 't', storageName: 'k', key, epoch };
  return { ref, request, next, stamp: '', deadlineMs: clock.monotonicMs() + leftMs };
}

const tables = `
  select (select json_agg(to_jsonb(c) - 'updated_at' order by key) from cells c),
    (select json_agg(to_jsonb(c) - 'seq' - 'xid' - 'at' order by key) from changes c)`;

/** Returns a statement's replies and the rows that it leaves. */
async function tried(kind, calls) {
  await sql('begin');
  const rows = await runBatch(connection, kind, calls);
  const [[cells, changes]] = await sql(tables);
  await sql('rollback');
  const tellsTransaction = committedXid(kind, rows) !== undefined;
  return { replies: kind.replies(rows, calls), tellsTransaction, cells, changes };
}

describe.each([
  ['alone', []],
  ['behind another one', [{ key: 'a' }]],
])('an accept sent %s', (_, before) => {
  const batchWith = (changed) => [...before, changed].map(callOf);

  test.each([
    ['as it should be', {}, 'swapped'],
    ['without a further promise', { promises: undefined }, 'swapped'],
    ['of a deletion', { next: cellOf(40, { value: null }) }, 'swapped'],
    ['of a version that expires', { next: cellOf(40, { expiresAtMs: 99 }) }, 'swapped'],
    ['with a fence', { next: cellOf(40, {}, { outcomes: new Map([['x', fence]]) }) }, 'swapped'],
    ['below the promise', { key: 'promised' }, 'promised'],
    ['below the floor of a readmitted replica', { next: cellOf(25) }, 'promised'],
    ['that expects another state', { expected: 9n }, 'mismatch'],
  ])('%s has the same result as an ordinary swap', async (_, changed, status) => {
    const calls = batchWith(changed);
    const found = await tried(kinds.accept, calls);
    expect(found).toEqual(await tried(kinds.swap, calls));
    expect(found.replies.at(-1).status).toBe(status);
    expect(found.changes?.length ?? 0).toBe(before.length + Number(status === 'swapped'));
  });

  async function expectLeft(changed) {
    const { replies, cells, changes } = await tried(kinds.accept, batchWith(changed));
    expect(replies.at(-1)).toBeUndefined();
    const taken = replies.filter(Boolean).length;
    expect(cells.filter(({ pi }) => pi !== 10)).toHaveLength(taken);
    expect(changes ?? []).toHaveLength(taken);
  }

  test.each([
    ['of a key without a row', { key: 'other' }],
    ['of the ballot that the row has', { next: cellOf(10, { value: null }) }],
    ['of a row without a token', { key: 'no token' }],
    ['of a row with a stamp', { key: 'stamped' }],
    ['that a large cell refuses', { key: 'large', expected: 9n }],
    ['for another incarnation', { acceptedBy: 'another' }],
    ['after its deadline', { leftMs: -1_000 }],
    ['by a closed topology', { epoch: 2 }],
  ])('%s falls back to an ordinary swap', (_, changed) => expectLeft(changed));

  test('never waits for a row lock, so it cannot take effect after its deadline', async () => {
    await sql('begin', other);
    await sql(`select from cells where key = 'b' for update`, other);
    await expectLeft({}).finally(() => sql('rollback', other));
  });
});

test.each([
  ['that repairs', { acceptedBy: undefined }],
  ['that mints', { mintedBy: 'one' }],
  ['of a new key', { expected: 0n }],
  ['that retires a deletion', { retires: true }],
  ['with a stamp', { stamp: 'z' }],
  ['of a large cell', { next: cellOf(40, { value: 'x'.repeat(100_000) }) }],
])('a swap %s is not a plain accept', (_, changed) => {
  expect([{}, changed].map((one) => isPlainAccept(callOf(one).request))).toEqual([true, false]);
});
