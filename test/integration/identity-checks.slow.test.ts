import { appendFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from '@jest/globals';
import { systemClock as clock } from '../../src/base/runtime/clock.ts';
import { deadlineIn } from '../../src/base/runtime/deadline.ts';
import { silentLog as log } from '../../src/base/runtime/log.ts';
import { createMetrics } from '../../src/base/runtime/metrics.ts';
import { systemRandom as random } from '../../src/base/runtime/random.ts';
import { nextBallot } from '../../src/replication/causality/ballot.ts';
import { emptyCell } from '../../src/replication/causality/cell.ts';
import { fullRing } from '../../src/replication/replica/buckets.ts';
import { Incarnations } from '../../src/replication/repair/identity/incarnations.ts';
import { GuardedReplica } from '../../src/replication/replica/guard/guarded-replica.ts';
import { queryOnce, startTestCluster } from '../support/cluster.ts';
import { eventually, openReplica } from '../support/store.ts';

// No background loop runs here, so each test decides the order of heartbeats and connections.
let cluster, database, replica, incarnations;
const soon = () => deadlineIn(clock, 20_000);
const beat = () => incarnations.heartbeat();
const reconnect = () => eventually(() => database.ping(soon()));
const databaseName = () => new URL(cluster.url(replica.id)).pathname.slice(1);
const storedHeartbeat = async () =>
  (await cluster.query(replica.id, 'select fence from replica'))[0].fence;

function write(to = database) {
  const ref = { tenant: 'acme', storageName: 'carts', key: random.uuid() };
  const next = { ...emptyCell, context: new Map([['actor', 1]]) };
  return to.swap(ref, { expected: 0n, next }, soon());
}

/** Does what another gateway would, which leaves this one's connections open. */
async function assignIncarnation(state) {
  const sql = `update replica set incarnation = gen_random_uuid(), fence = fence + 1, state = $1
    returning incarnation::text`;
  return (await cluster.query(replica.id, sql, [state]))[0].incarnation;
}

async function copyDisk() {
  const copy = await cluster.disks.copyDisk(replica.id);
  await reconnect();
  await eventually(write);
  return () => cluster.disks.restoreDisk(replica.id, copy);
}

beforeEach(async () => {
  cluster = await startTestCluster({ replicas: 1 });
  database = openReplica(cluster.replicas[0]);
  replica = new GuardedReplica(database, { clock, metrics: createMetrics() });
  incarnations = new Incarnations({ clock, random, log, replicas: [replica], epoch: () => 1 });
  await reconnect();
  await write();
  await beat();
}, 120_000);
afterEach(async () => {
  await database.close();
  await cluster.stop();
});

test('a replica that gets another incarnation during its repair votes once it is admitted', async () => {
  await assignIncarnation('repairing');
  await reconnect();
  expect(replica.state).toBe('REPAIRING');
  const incarnation = await assignIncarnation('admitted');
  await eventually(async () => {
    await beat();
    expect([replica.votes, replica.incarnation]).toEqual([true, incarnation]);
  });
}, 60_000);

test('writes that a new incarnation acknowledges count toward its watermark', async () => {
  const identity = replica.identityStore.latest;
  await assignIncarnation('admitted');
  await reconnect();
  await write();
  // A response on a connection to the former incarnation arrives late.
  replica.identityStore.recordCommit(1n, { identity });
  expect(replica.identityStore.watermark).toBeGreaterThan(0n);
});

test('a copy that lacks only the writes since the last heartbeat does not vote', async () => {
  const restore = await copyDisk();
  // The restored server may use a few transaction IDs by itself.
  for (let nth = 0; nth < 50; nth += 1) await write();
  expect(replica.state).toBe('UP');
  await restore();
  await reconnect();
  expect(replica.state).toBe('REPAIRING');
});

/** Stands for gossip, and for anything else that writes to the server without examining it. */
async function useTransactionIds(sql = 'perform pg_current_xact_id()') {
  const loop = `do $$ begin for i in 1..200 loop ${sql}; commit; end loop; end $$`;
  await eventually(() => cluster.query(replica.id, loop));
}
const logRow = `insert into changes (tenant, keyspace, key, siblings, context) values ('t', 's', 'k', '[]', '{}')`;

test.each([
  ['gossip', undefined],
  ['a gateway that has not seen the lost write', logRow],
])('a copy whose transaction IDs %s has used again does not vote', async (_user, sql) => {
  const restore = await copyDisk();
  for (let nth = 0; nth < 20; nth += 1) await write();
  await restore();
  await useTransactionIds(sql);
  await reconnect();
  expect(replica.state).toBe('REPAIRING');
});

test.each([
  ['its whole log', 'select'],
  [
    'a trimmed log',
    `with gone as (delete from changes where seq > (select min(seq) from changes) returning xid)
     update changes_trimmed set xid = (select max(xid::text::int8) + 1 from gone)::text::xid8`,
  ],
  ['a log that was emptied by hand', 'truncate changes'],
])('a database that restarts with %s keeps its vote', async (_log, sql) => {
  await write();
  await database.prepare({ tenant: 'acme', storageName: 'carts', key: 'unlogged' }, 4_097, soon());
  await cluster.query(replica.id, sql);
  await cluster.restart(replica.id);
  await useTransactionIds(logRow);
  await reconnect();
  expect(replica.state).toBe('UP');
});

test('a copy that lacks only a promise keeps its vote, and refuses the ballots below it', async () => {
  const ref = { tenant: 'acme', storageName: 'carts', key: 'promised' };
  const ballotNow = (number) => nextBallot(0, { number, nowMs: clock.nowMs() });
  const isPromised = async (ballot) => (await database.prepare(ref, ballot, soon())).promised;
  const copy = await cluster.disks.copyDisk(replica.id);
  await reconnect();
  const [lower, promised] = [ballotNow(1), ballotNow(2)];
  expect(await eventually(() => isPromised(promised))).toBe(true);
  await cluster.disks.restoreDisk(replica.id, copy);
  await useTransactionIds();
  await reconnect();
  expect([replica.state, await isPromised(lower)]).toEqual(['UP', false]);
  expect(await isPromised(ballotNow(1))).toBe(true);
});

test('a complete copy that starts in recovery does not vote, as the runbook says', async () => {
  const copy = await cluster.disks.copyDisk(replica.id);
  writeFileSync(join(copy, 'recovery.signal'), '');
  appendFileSync(join(copy, 'postgresql.auto.conf'), "restore_command = 'false'\n");
  await cluster.disks.restoreDisk(replica.id, copy);
  await reconnect();
  expect(replica.state).toBe('REPAIRING');
});

test('a heartbeat does not advance a restored copy that has not been examined', async () => {
  const restore = await copyDisk();
  const copied = await storedHeartbeat();
  await eventually(async () => {
    await write();
    await beat();
    expect(await storedHeartbeat()).not.toBe(copied);
  });
  await write();
  // A refused write makes each heartbeat probe the database too.
  await cluster.query(
    replica.id,
    `alter database ${databaseName()} set default_transaction_read_only = on`,
  );
  await cluster.restart(replica.id);
  await eventually(async () => {
    await replica.probe(20_000);
    await write(replica).catch(() => undefined);
    expect(replica.acceptsWrites).toBe(false);
  });
  await restore();
  replica.identityStore.verify = () => Promise.reject(new Error('no connection is free'));
  await eventually(() => replica.identityStore.readIdentity(soon()));
  for (let nth = 0; nth < 3; nth += 1) await beat();
  expect(await storedHeartbeat()).toBe(copied);
});

test('a copy that replaces the database while its server keeps running does not vote', async () => {
  const name = databaseName();
  const administer = (sql) => queryOnce(new URL('/template1', cluster.url(replica.id)).href, sql);
  await administer(`alter database ${name} allow_connections false`);
  await administer(
    `select pg_terminate_backend(pid, 20000) from pg_stat_activity where datname = '${name}'`,
  );
  await administer(`create database restored template ${name}`);
  await administer(`drop database ${name}`);
  await administer(`alter database restored rename to ${name}`);
  await reconnect();
  expect(replica.state).toBe('REPAIRING');
});

test('a change of status that names a boot does not apply after a restart', async () => {
  const { identityStore } = replica;
  const change = (from) =>
    identityStore.changeStatus({ ...from, from, to: 'admitted', promiseFloor: 0 }, soon());
  const before = identityStore.latest;
  await cluster.restart(replica.id);
  const after = await reconnect();
  expect([await change(before), await change(after)]).toEqual([false, true]);
});

test('a row copy that stores nothing leaves the watermark, because a crash may forget its ID', async () => {
  const { watermark } = replica.identityStore;
  const request = { tenant: 'acme', storageName: 'carts', tokens: fullRing, limit: 9, bytes: 1e6 };
  const rows = await database.copyOut(request, soon());
  expect([rows.count, await database.copyIn(rows, { ...soon(), epoch: 1 })]).toEqual([1, 0]);
  expect(replica.identityStore.watermark).toBe(watermark);
});
