import { spawn } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { afterAll, afterEach, beforeAll, describe, expect, test } from '@jest/globals';
import pg from 'pg';
import { emptyCell, seenOf, write } from '../../src/replication/causality/cell.ts';
import { barrierLimits } from '../../src/replication/replica/barrier.ts';
import { fullRing } from '../../src/replication/replica/buckets.ts';
import { ReplicaError } from '../../src/replication/replica/replica.ts';
import { systemClock as clock } from '../../src/base/runtime/clock.ts';
import { startTestCluster } from '../support/cluster.ts';
import { MemoryReplica } from '../support/memory-replica/memory-replica.ts';
import { eventually, openReplica } from '../support/store.ts';

const inTime = () => ({ deadlineMs: clock.monotonicMs() + 20_000 });
const replicas = { memory: new MemoryReplica({ id: 'replica-1', incarnation: 'one', clock }) };
const cleanups = [];
let cluster;
let counter = 0;

beforeAll(async () => {
  cluster = await startTestCluster({ replicas: 1 });
  replicas.postgres = openReplica(cluster.replicas[0]);
  await replicas.postgres.ping(inTime());
}, 60_000);
afterEach(async () => {
  for (const cleanup of cleanups.splice(0)) await cleanup();
});
afterAll(async () => {
  await replicas.postgres.close();
  await cluster.stop();
});

const newRef = () => ({ tenant: 't', storageName: `s${(counter += 1)}`, key: 'k' });
function store(replica, ref) {
  const version = { dot: { actor: 'a', counter: 1 }, writeId: 'w', writtenAtUs: 1, value: '1' };
  const next = write(emptyCell, seenOf(emptyCell), version);
  return replica.swap(ref, { expected: 0n, next }, inTime());
}
async function open(replica) {
  const barrier = await replica.openBarrier(inTime());
  cleanups.push(() => barrier.close());
  return barrier;
}

describe.each(['memory', 'postgres'])('a barrier in %s', (name) => {
  test('gives a snapshot with the writes before it, and none after it', async () => {
    const replica = replicas[name];
    const barrier = await open(replica);
    const before = newRef();
    const after = { ...before, key: 'later' };
    await store(replica, before);
    const position = await barrier.hold(inTime());
    const writing = store(replica, after);
    const snapshot = await barrier.release(inTime());
    await writing;
    expect(position).toMatchObject({ incarnation: replica.incarnation, fence: 0 });
    const cells = await snapshot.readMany([before, after], inTime());
    expect(cells.map(({ cell }) => cell.siblings.length)).toEqual([1, 0]);
    const page = await snapshot.keyDigests({ ...before, tokens: [fullRing], limit: 9 }, inTime());
    expect(page.keys.map(({ key }) => key)).toEqual(['k']);
  });

  test('blocks a write until it expires, and then cannot be released', async () => {
    const barrier = await open(replicas[name]);
    await barrier.hold(inTime());
    await store(replicas[name], newRef());
    await expect(barrier.release(inTime())).rejects.toBeInstanceOf(ReplicaError);
  });
});

describe('in Postgres', () => {
  const query = (sql) => cluster.query('replica-1', sql);
  const barrierLocks = () =>
    query(`select from pg_locks where locktype = 'advisory' and mode = 'ExclusiveLock'`);
  const waitUntilBlocked = (count) =>
    eventually(async () => {
      expect(await query('select from pg_locks where not granted')).toHaveLength(count);
    });

  test('concurrent reads of a snapshot cause no warning', async () => {
    const barrier = await open(replicas.postgres);
    await barrier.hold(inTime());
    const snapshot = await barrier.release(inTime());
    const warnings = [];
    const onWarning = ({ message }) => warnings.push(message);
    process.on('warning', onWarning);
    await Promise.all([1, 2, 3].map(() => snapshot.readMany([newRef()], inTime())));
    process.off('warning', onWarning);
    expect(warnings).toEqual([]);
  });

  test('a position omits later transactions that logged nothing, whose IDs a crash can reuse', async () => {
    await store(replicas.postgres, newRef());
    const [{ id }] = await query('select pg_current_xact_id()::text as id');
    const { seen } = await (await open(replicas.postgres)).hold(inTime());
    expect(await query(`select pg_visible_in_snapshot('${id}', '${seen}') as it`)).toEqual([
      { it: false },
    ]);
  });

  async function begin(sql) {
    const client = new pg.Client(cluster.url('replica-1'));
    await client.connect();
    cleanups.push(() => client.end());
    await client.query(`begin; ${sql}`);
    return client;
  }
  /** The holder's session is the only one that has sent `hold`, and it may have ended already. */
  async function holdUntil(signal) {
    const script = fileURLToPath(new URL('barrier-holder.ts', import.meta.url));
    const child = spawn(process.execPath, [script, cluster.url('replica-1'), signal]);
    cleanups.push(() => child.kill('SIGKILL'));
    const sent = `select from pg_stat_activity where pid <> pg_backend_pid() and query like '%commit and chain%'`;
    await eventually(async () => {
      expect(child.signalCode === signal || (await query(sent)).length > 0).toBe(true);
    }, 30_000);
  }

  test('its limits add up to less than a second', () => {
    expect(barrierLimits.drainMs + barrierLimits.holdMs).toBeLessThan(1_000);
  });

  test.each([
    ['SIGSTOP', 'holds the barrier', 'select'],
    ['SIGSTOP', 'waits for a slow writer', 'delete from cells where false'],
    ['SIGKILL', 'waits for a slow writer', 'delete from cells where false'],
  ])(
    'writes continue after %s of a process that %s',
    async (signal, _state, slowWriter) => {
      await begin(slowWriter);
      await holdUntil(signal);
      expect(await store(replicas.postgres, newRef())).toEqual({ status: 'swapped' });
      expect(await barrierLocks()).toEqual([]);
    },
    40_000,
  );

  test.each([
    'delete from cells where false',
    'update cells set promised = 1 where false',
    'insert into cells select * from cells where false',
    `insert into changes (tenant, keyspace, key, siblings, context) values ('t', 's', 'k', '[]', '{}')`,
  ])('it stops plain SQL, and so the gateways of every release: %s', async (sql) => {
    const client = await begin('set local lock_timeout = 1');
    const lastRow = `select pg_sequence_last_value(pg_get_serial_sequence('changes', 'seq')::regclass)`;
    const before = await query(lastRow);
    await (await open(replicas.postgres)).hold(inTime());
    await expect(client.query(sql)).rejects.toThrow('lock timeout');
    expect(await query(lastRow)).toEqual(before);
  });

  test('its snapshot has the write that it waited for', async () => {
    // On a slow machine, the wait can end before the write commits.
    await eventually(async () => {
      const ref = newRef();
      const writer = await begin(
        `insert into cells (tenant, keyspace, key, siblings, context, digest) values ('t', '${ref.storageName}', 'k', '[]', '{"a":1}', 1)`,
      );
      const barrier = await open(replicas.postgres);
      await Promise.all([barrier.hold(inTime()), writer.query('select pg_sleep(0.05); commit')]);
      const [{ cell }] = await (await barrier.release(inTime())).readMany([ref], inTime());
      expect(cell.context.size).toBe(1);
    }, 20_000);
  }, 30_000);

  test('it does not wait for a vacuum, which Postgres would cancel for it', async () => {
    await begin('lock table cells, changes in share update exclusive mode');
    const barrier = await open(replicas.postgres);
    await barrier.hold(inTime());
    await expect(barrier.release(inTime())).resolves.toBeDefined();
  });

  test('it does not wait for writes that wait for a row, and its snapshot lacks them', async () => {
    const ref = newRef();
    await store(replicas.postgres, ref);
    const row = `keyspace = '${ref.storageName}'`;
    const holder = await begin(`select from cells where ${row} for update`);
    const deleting = query(`delete from cells where ${row}`);
    await waitUntilBlocked(1);
    const barrier = await open(replicas.postgres);
    await barrier.hold(inTime());
    const snapshot = await barrier.release(inTime());
    await holder.query('commit');
    await deleting;
    expect((await snapshot.readMany([ref], inTime()))[0].cell.siblings).toHaveLength(1);
  });

  // A gateway learns the outcome of a write after its deadline by taking its row lock.
  const next = { ...emptyCell, context: new Map([['a', 2]]) };
  const withRecord = { ...next, outcomes: new Map([['id', { applied: true, atUs: 1 }]]) };
  const keepNewest = (replica, ref) =>
    replica.keepNewest(ref, { cell: next, stamp: '1' }, inTime());
  const swap = (request) => async (replica, ref) => {
    const { digest: expected } = await replica.read(ref, inTime());
    return replica.swap(ref, { expected, next, ...request }, inTime());
  };
  test.each([
    ['a swap of a new key', false, swap({})],
    ['a swap', true, swap({})],
    ['an insert', false, swap({ next: withRecord })],
    ['an accept', true, (replica, ref) => swap({ acceptedBy: replica.incarnation })(replica, ref)],
    ['a last-write-wins write of a new key', false, keepNewest],
    ['a last-write-wins write', true, keepNewest],
  ])('%s holds its row while it waits', async (_name, exists, send) => {
    const ref = newRef();
    if (exists) await store(replicas.postgres, ref);
    const lock = await begin('select pg_advisory_xact_lock(31927672937510003)');
    const writing = send(replicas.postgres, ref);
    await waitUntilBlocked(1);
    const other = openReplica(cluster.replicas[0]);
    cleanups.push(() => other.close());
    const preparing = other.prepare(ref, 0, inTime());
    await waitUntilBlocked(2);
    const waits = await query('select locktype from pg_locks where not granted order by 1');
    await lock.query('commit');
    await Promise.all([writing, preparing]);
    expect(waits).toEqual([{ locktype: 'advisory' }, { locktype: 'transactionid' }]);
  });

  test.each(['cells', 'changes'])('it is refused without the trigger on %s', async (table) => {
    await query(`alter table ${table} disable trigger quorate_barrier`);
    cleanups.push(() => query(`alter table ${table} enable trigger quorate_barrier`));
    await expect(open(replicas.postgres)).rejects.toThrow('missing or disabled');
  });

  test('an open snapshot holds back neither vacuum locks nor the cursors of the log', async () => {
    const barrier = await open(replicas.postgres);
    await barrier.hold(inTime());
    await barrier.release(inTime());
    await store(replicas.postgres, newRef());
    await begin('lock table cells in share update exclusive mode nowait');
    const sql = 'select max(xid) < pg_snapshot_xmin(pg_current_snapshot()) as passed from changes';
    await eventually(async () => expect(await query(sql)).toEqual([{ passed: true }]));
  });

  test('it works in a read-only database', async () => {
    await query('alter database postgres set default_transaction_read_only = on');
    cleanups.push(() =>
      begin('set transaction read write; alter database postgres reset all; commit').then(
        (client) => client.end(),
      ),
    );
    const barrier = await open(replicas.postgres);
    await barrier.hold(inTime());
    await expect(barrier.release(inTime())).resolves.toBeDefined();
  });
});
