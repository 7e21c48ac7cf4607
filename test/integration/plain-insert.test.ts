import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { systemClock as clock } from '../../src/base/runtime/clock.ts';
import { digestOf } from '../../src/replication/causality/cell-codec.ts';
import { PI } from '../../src/replication/causality/dot.ts';
import { committedXid } from '../../src/replication/replica/postgres/batching/call-kind.ts';
import { runBatch } from '../../src/replication/replica/postgres/batching/run-batch.ts';
import { callKinds } from '../../src/replication/replica/postgres/calls/cell-calls.ts';
import {
  insertKind,
  isPlainInsert,
} from '../../src/replication/replica/postgres/calls/insert-calls.ts';
import { connect } from '../../src/replication/replica/postgres/connection/connection.ts';
import { DeadlinePassedError } from '../../src/replication/replica/replica.ts';
import { startTestCluster } from '../support/cluster.ts';
import { openReplica } from '../support/store.ts';

// A new key uses a cheaper statement than other swaps. It may defer to the general one, but must never permit more.

function cellOf(version = {}, record = {}, actor = 'a') {
  const sibling = { dot: { actor, counter: 7 }, writeId: 'w', writtenAtUs: 7_000 };
  return {
    siblings: [{ ...sibling, value: '"a \\"text\\" \\\\ ü"', ...version }],
    context: new Map([[actor, 7]]),
    outcomes: new Map([['w', { fingerprint: '', applied: true, atUs: 7_000, ...record }]]),
  };
}

let cluster, connection, other, replica;
const sql = (text, on = connection) => on.run({ name: '', text }, []);

beforeAll(async () => {
  cluster = await startTestCluster({ replicas: 1, shared: true });
  const options = { url: cluster.replicas[0].url, clock, connectMs: 5_000, lane: 'write' };
  connection = await connect({ ...options, onLost() {} });
  other = await connect({ ...options, onLost() {} });
  replica = openReplica(cluster.replicas[0]);
  await sql('update replica set epoch = 3, promise_floor = 30');
  await sql(`insert into index_catalogs (tenant, keyspace, version, catalog, ids, total)
    values ('t', 'indexed', 1, '', '{}', 0), ('t', 'newer', 2, '', '{}', 0)`);
});
afterAll(async () => {
  await Promise.all([connection.close(), other.close(), replica.close()]);
  await cluster.stop();
});

function callOf({ storageName, key = 'b', epoch = 3, leftMs = 60_000, ...changed }) {
  const mintedBy = connection.identity.incarnation;
  const request = { next: cellOf(), stamp: '', expected: 0n, mintedBy, ...changed };
  const ref = { tenant: 't', storageName, key, epoch };
  return { ...request, ref, request, deadlineMs: clock.monotonicMs() + leftMs };
}

const tables = `
  select (select json_agg(to_jsonb(c) - 'updated_at' order by keyspace, key) from cells c),
    (select json_agg(to_jsonb(c) - 'seq' - 'xid' - 'at' order by seq) from changes c),
    (select json_agg(e order by e) from index_entries e)`;

/** Returns a statement's replies and the rows that it leaves. */
async function tried(kind, calls) {
  await sql('begin');
  const rows = await runBatch(connection, kind, calls);
  const stored = await sql(tables);
  await sql('rollback');
  const hasXid = committedXid(kind, rows) !== undefined;
  return { replies: kind.replies(rows, calls), hasXid, stored };
}

describe.each([
  ['plain', undefined],
  ['indexed', { version: 1, terms: ['y', 'x'] }],
])('in the %s keyspace, an insert', (storageName, terms) => {
  const insert = insertKind(clock, terms !== undefined);
  const swap = callKinds(clock)[terms ? 'indexedSwap' : 'swap'];
  const call = (changed) => callOf({ storageName, terms, ...changed });
  const send = (changed) => {
    const { ref, request, deadlineMs } = call(changed);
    return replica.swap(ref, request, { deadlineMs });
  };
  const swapped = { status: 'swapped' };
  const twoDots = ['a', 'b'].map((actor) => [actor, 7]);

  beforeAll(async () => {
    await send({ key: 'held' });
    await send({ key: 'large', next: cellOf({ value: '1'.repeat(5_000) }) });
    const promised = call({ key: 'promised' });
    await replica.prepare(promised.ref, 40, promised);
  });

  test.each([
    ['that mints', {}, swapped],
    ['that forwards', { mintedBy: undefined }, swapped],
    ['with a stamp', { stamp: 'z' }, swapped],
    ['without terms', { terms: terms && { version: 1, terms: [] } }, swapped],
    ['of a deletion', { next: cellOf({ value: null }) }, swapped],
    ['of a version that expires', { next: cellOf({ expiresAtMs: 99 }) }, swapped],
    ['with a fence', { next: cellOf({}, { settlement: { stage: 'fenced' } }) }, swapped],
    ['with two attempts', { next: cellOf({}, { minted: twoDots }) }, swapped],
    ['of an existing key', { key: 'held' }, expect.objectContaining({ status: 'mismatch' })],
    ['after its deadline', { leftMs: -1_000 }, expect.any(DeadlinePassedError)],
  ])('%s has the same result as an ordinary swap', async (_, changed, reply) => {
    for (const calls of [[call(changed)], [{ key: 'a' }, changed, { key: 'z' }].map(call)]) {
      const found = await tried(insert, calls);
      expect(found).toEqual(await tried(swap, calls));
      expect(found.replies[calls.length >> 1]).toEqual(reply);
    }
  });

  test.each([
    ['of a key with only a promise', { key: 'promised' }, /swapped/],
    ['that a large cell refuses', { key: 'large' }, /mismatch/],
    ['for another incarnation', { mintedBy: 'another' }, /incarnation/],
    ['for another catalog', { storageName: 'newer' }, /index/],
    ['by a closed topology', { epoch: 2 }, /topology/],
  ])('%s falls back to an ordinary swap', async (_, changed, outcome) => {
    const unchanged = { replies: [undefined], hasXid: false, stored: await sql(tables) };
    expect(await tried(insert, [call(changed)])).toEqual(unchanged);
    expect(await send(changed).then(({ status }) => status, String)).toMatch(outcome);
  });

  test('does not wait for the writer of an existing row', async () => {
    await sql('begin', other);
    await sql(`update cells set promised = 1 where key = 'held'`, other);
    await send({ key: 'held', leftMs: 3_000 }).finally(() => sql('rollback', other));
  });

  test('succeeds although an entry of its key was left behind', async () => {
    await sql(`insert into index_entries values ('t', '${storageName}', E'x\\x01stray')`);
    expect(await send({ key: 'stray' })).toEqual(swapped);
  });

  test('leaves the triggers on for the next statement', async () => {
    await runBatch(connection, insert, [call({ key: 'edited' })]);
    const edit = { key: 'edited', expected: digestOf(cellOf()), terms: { ...terms, terms: [] } };
    await runBatch(connection, swap, [call(edit)]);
    expect(await sql(`select from index_entries where position like '%edited'`)).toEqual([]);
  });

  test('that loses a race is not acknowledged', async () => {
    await sql('begin', other);
    await runBatch(other, insert, [call({ key: 'raced', next: cellOf({}, {}, 'b') })]);
    const racing = send({ key: 'raced' });
    const waiters = `select from pg_locks where not granted and transactionid = pg_current_xact_id()::xid`;
    while ((await other.run({ name: 'waiters', text: waiters }, [])).length === 0)
      await clock.sleep(5);
    await sql('commit', other);
    expect((await racing).current.digest).toBe(digestOf(cellOf({}, {}, 'b')));
  });
});

test.each([
  ['of an existing key', { expected: 1n }],
  ['that accepts', { acceptedBy: 'one' }],
  ['that promises', { promises: 9 }],
  ['of a consensus version', { next: cellOf({}, {}, PI) }],
  ['with a lock', { next: cellOf({ intent: {} }) }],
  ['that retires a deletion', { retires: true }],
  ['of an emptied row', { emptied: 1 }],
])('a swap %s is not a plain insert', (_, changed) => {
  expect([{}, changed].map((one) => isPlainInsert(callOf(one).request))).toEqual([true, false]);
});
