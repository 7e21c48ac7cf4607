import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from '@jest/globals';
import pg from 'pg';
import { digestOf } from '../../src/replication/causality/cell-codec.ts';
import { emptyCell, seenOf, write, type Cell } from '../../src/replication/causality/cell.ts';
import { MemoryReplica } from '../support/memory-replica/memory-replica.ts';
import {
  ReplicaError,
  StaleTopologyError,
  type CellRef,
  type Replica,
} from '../../src/replication/replica/replica.ts';
import type { DeadCell } from '../../src/replication/replica/retirement.ts';
import { migrate } from '../../src/replication/replica/postgres/migrate.ts';
import { systemClock } from '../../src/base/runtime/clock.ts';
import { silentLog } from '../../src/base/runtime/log.ts';
import { startTestCluster, type TestCluster } from '../support/cluster.ts';
import { openReplica, pause } from '../support/store.ts';

interface Subject {
  readonly replica: Replica;
  /** Saves the replica's state and returns a function that restores it. */
  copy(): Promise<() => Promise<void>>;
  close(): Promise<void>;
}

const memory = async (): Promise<Subject> => {
  const options = { id: 'replica-1', incarnation: 'only-one', clock: systemClock };
  const replica = new MemoryReplica(options);
  const copy = async () => {
    const saved = replica.save();
    return async () => replica.restore(saved);
  };
  return { replica, copy, close: () => replica.close() };
};

const postgres = async (): Promise<Subject> => {
  const cluster = await startTestCluster({ replicas: 1 });
  const replica = openReplica(cluster.replicas[0]!);
  const copy = async () => {
    const saved = await cluster.disks.copyDisk('replica-1');
    return () => cluster.disks.restoreDisk('replica-1', saved);
  };
  const close = async () => {
    await replica.close();
    await cluster.stop();
  };
  return { replica, copy, close };
};

const inTime = (ms = 20_000) => ({ deadlineMs: systemClock.monotonicMs() + ms });
let keyspaces = 0;
let counter = 0;
/** The fence never drops, so each test uses higher epochs. */
let fence = 0;

/** Returns the cell after a write that replaces all of its versions. */
function next(cell: Cell, value: string | null = `"${counter}"`): Cell {
  counter += 1;
  const version = { dot: { actor: 'a', counter }, writeId: `w${counter}`, writtenAtUs: counter };
  return write(cell, seenOf(cell), { ...version, value });
}

/** Retries while the replica is DOWN. The first calls after a restart hit closed connections. */
async function persistently<T>(call: () => Promise<T>): Promise<T> {
  for (;;) {
    try {
      return await call();
    } catch (error) {
      if (!(error instanceof ReplicaError) || error.fault !== 'DOWN') throw error;
      await pause(50);
    }
  }
}

const stale = (epoch: number) => ({
  name: 'StaleTopologyError',
  ...{ epoch, fault: 'REFUSED', maybeApplied: false },
});

describe.each([
  ['in memory', memory],
  ['in Postgres', postgres],
])('the fence of a replica %s', (_, open) => {
  let subject: Subject;
  let replica: Replica;
  let storageName: string;
  beforeAll(async () => {
    subject = await open();
    replica = subject.replica;
    await replica.ping(inTime());
  });
  afterAll(() => subject.close());
  beforeEach(() => {
    storageName = `k${(keyspaces += 1)}`;
    fence += 10;
  });

  const ref = (key: string, epoch?: number): CellRef => {
    return { tenant: 't', storageName, key, ...(epoch === undefined ? {} : { epoch }) };
  };
  const put = (key: string, epoch?: number, cell = next(emptyCell)) =>
    replica.swap(ref(key, epoch), { expected: 0n, next: cell }, inTime());
  const read = (key: string, epoch?: number) => replica.read(ref(key, epoch), inTime());

  /** Returns every call that the fence applies to, by name. */
  const calls = (epoch: number | undefined, cells: { gone: Cell; held: Cell }) => {
    const stretch = { tenant: 't', storageName, reverse: false, limit: 9, bytes: 1_000_000 };
    const request = { ...stretch, ...(epoch === undefined ? {} : { epoch }) };
    const ended = { digest: digestOf(cells.gone), deadSinceMs: 0, hasExpired: false };
    const newest = { cell: next(emptyCell), stamp: 's' };
    return {
      swap: () => put('swapped', epoch),
      keepNewest: () => replica.keepNewest(ref('kept', epoch), newest, inTime()),
      prepare: () => replica.prepare(ref('promised', epoch), 4096, inTime()),
      retire: () => replica.retire({ ref: ref('gone', epoch), ...ended } as DeadCell, inTime()),
      collect: () => replica.collect(ref('held', epoch), digestOf(cells.held), inTime()),
      read: () => read('held', epoch),
      readMany: () => replica.readMany([ref('a', epoch), ref('b', epoch)], inTime()),
      readDigests: () => replica.readDigests([ref('a', epoch)], inTime()),
      scan: () => replica.scan(request, inTime()),
      pageDigest: () => replica.pageDigest(request, inTime()),
    };
  };
  const prepared = async () => {
    const cells = { gone: next(next(emptyCell), null), held: next(emptyCell) };
    await put('gone', undefined, cells.gone);
    await put('held', undefined, cells.held);
    return cells;
  };

  test('rejects calls of an older epoch and writes nothing', async () => {
    const cells = await prepared();
    await replica.raiseFence(fence, inTime());
    for (const [name, call] of Object.entries(calls(fence - 1, cells))) {
      const outcome = await call().catch((error: unknown) => error);
      expect([name, outcome]).toEqual([name, expect.any(StaleTopologyError)]);
      expect(outcome).toMatchObject(stale(fence));
    }
    const listed = { tenant: 't', storageName, reverse: false, limit: 9, bytes: 1_000_000 };
    const { cells: found } = await replica.scan(listed, inTime());
    expect(found.map(({ key }) => key)).toEqual(['gone', 'held']);
    expect((await read('promised')).promised).toBe(0);
  });

  test.each([
    ['the current epoch', () => fence],
    ['a newer epoch', () => fence + 1],
    ['no epoch', () => undefined],
  ])('accepts calls with %s', async (__, epoch) => {
    const cells = await prepared();
    await replica.raiseFence(fence, inTime());
    const { swap, keepNewest, prepare, retire, collect, ...reads } = calls(epoch(), cells);
    expect(await swap()).toEqual({ status: 'swapped' });
    expect(await keepNewest()).toEqual({ stored: true });
    expect(await prepare()).toMatchObject({ promised: true });
    expect([await retire(), await collect()]).toEqual([true, true]);
    for (const call of Object.values(reads)) await call();
  });

  test('rejects an older hint only if it counts as an acknowledgement', async () => {
    await replica.raiseFence(fence, inTime());
    const hints = [
      { epoch: fence - 1, counts: true },
      { epoch: fence - 1 },
      { epoch: fence, counts: true },
    ].map((terms, nth) => ({
      ...terms,
      target: 'replica-2',
      ref: ref(`h${nth}`),
      cell: next(emptyCell),
      stamp: '',
      ttlMs: 60_000,
    }));
    const [refused] = await Promise.allSettled(
      hints.map((hint) => replica.putHint(hint, inTime())),
    );
    expect(refused).toMatchObject({ reason: stale(fence) });
    const kept = await Promise.all(hints.map((hint) => replica.hasHintFor(hint.ref, inTime())));
    expect(kept).toEqual([false, true, true]);
  });

  test('is reported in the identity', async () => {
    await replica.raiseFence(fence, inTime());
    expect(await replica.identityStore.readIdentity(inTime())).toMatchObject({ epoch: fence });
  });

  test('is never lowered, and raising it is idempotent', async () => {
    await replica.raiseFence(fence, inTime());
    await replica.raiseFence(fence - 5, inTime());
    await replica.raiseFence(fence, inTime());
    await expect(put('a', fence - 1)).rejects.toMatchObject(stale(fence));
    expect(await put('a', fence)).toEqual({ status: 'swapped' });
  });

  test('checks each read in a batch against its own epoch', async () => {
    await put('a');
    await replica.raiseFence(fence, inTime());
    const asked = [fence, fence - 1, undefined].map((epoch) => read('a', epoch));
    const outcomes = await Promise.allSettled(asked);
    expect(outcomes.map(({ status }) => status)).toEqual(['fulfilled', 'rejected', 'fulfilled']);
  });

  test('checks each write in a batch against its own epoch', async () => {
    await replica.raiseFence(fence, inTime());
    const epochs = [fence, fence - 1, undefined, fence + 1];
    const outcomes = await Promise.allSettled(epochs.map((epoch) => put(`to ${epoch}`, epoch)));
    const refused = { status: 'rejected', reason: stale(fence) };
    const swapped = { status: 'fulfilled', value: { status: 'swapped' } };
    expect(outcomes).toMatchObject([swapped, refused, swapped, swapped]);
  });

  test('does not coalesce a fenced write with a newer write to the same key', async () => {
    await replica.raiseFence(fence, inTime());
    const keep = (epoch: number, stamp: string) =>
      replica.keepNewest(ref('a', epoch), { cell: next(emptyCell), stamp }, inTime());
    const [older, newer] = await Promise.allSettled([keep(fence - 1, '1'), keep(fence, '2')]);
    expect(older).toMatchObject({ status: 'rejected', reason: stale(fence) });
    expect(newer).toMatchObject({ status: 'fulfilled', value: { stored: true } });
  });

  // This is why a restored replica must be fenced before it votes again.
  test('is rolled back by restoring an older copy', async () => {
    await replica.raiseFence(fence, inTime());
    const putBack = await subject.copy();
    await persistently(() => replica.raiseFence(fence + 1, inTime()));
    await expect(put('a', fence)).rejects.toMatchObject(stale(fence + 1));
    await putBack();
    expect(await persistently(() => put('a', fence))).toEqual({ status: 'swapped' });
    await expect(put('b', fence - 1)).rejects.toMatchObject(stale(fence));
  }, 60_000);
});

describe('raising the fence in Postgres', () => {
  let cluster: TestCluster;
  let replica: Replica;
  const ref = (key: string, epoch: number) => ({ tenant: 't', storageName: 'k', key, epoch });
  const sessions: pg.Client[] = [];

  /** Opens a separate session and runs `sql` in an open transaction. */
  async function beginning(name: string, sql: string): Promise<pg.Client> {
    const connectionString = cluster.url('replica-1');
    const client = new pg.Client({ connectionString, application_name: name });
    client.on('error', () => undefined);
    sessions.push(client);
    await client.connect();
    await client.query('begin');
    await client.query(sql);
    return client;
  }
  const waiting = async () => {
    const sql = `select 1 from pg_stat_activity where wait_event_type = 'Lock'`;
    while ((await cluster.query('replica-1', sql)).length === 0) await pause(10);
  };

  beforeAll(async () => {
    cluster = await startTestCluster({ replicas: 1 });
    replica = openReplica(cluster.replicas[0]!);
  });
  afterEach(async () => {
    for (const session of sessions.splice(0)) await session.end();
  });
  afterAll(async () => {
    await replica.close();
    await cluster.stop();
  });

  // Guard: `raiseFence` waits for `currentWriters`. Without that, the swap commits after `raiseFence` resolves.
  test('waits for a write that is blocked on a row lock', async () => {
    const before = next(emptyCell);
    await replica.swap(ref('a', 1), { expected: 0n, next: before }, inTime());
    const holder = await beginning('other', `select 1 from cells where key = 'a' for update`);
    const events: string[] = [];
    const swap = { expected: digestOf(before), next: next(before) };
    const written = replica
      .swap(ref('a', 1), swap, inTime())
      .then(({ status }) => events.push(status));
    await waiting();
    const closed = replica.raiseFence(2, inTime()).then(() => events.push('closed'));
    await pause(200);
    expect(events).toEqual([]);
    // Meanwhile, the fence already applies to other calls, and they do not wait.
    const late = { expected: 0n, next: next(emptyCell) };
    await expect(replica.swap(ref('b', 1), late, inTime())).rejects.toMatchObject(stale(2));
    expect(await replica.swap(ref('b', 2), late, inTime())).toEqual({ status: 'swapped' });
    await holder.query('commit');
    await Promise.all([written, closed]);
    expect(events).toEqual(['swapped', 'closed']);
  });

  test('times out on an unfinished write and stays raised', async () => {
    const writer = await beginning('other', `update cells set updated_at = now() where key = 'a'`);
    await expect(replica.raiseFence(3, inTime(2_000))).rejects.toThrow('(1 still open)');
    await expect(replica.read(ref('a', 2), inTime())).rejects.toMatchObject(stale(3));
    await writer.query('commit');
    await replica.raiseFence(3, inTime());
  });

  test('does not wait for backups or other readers', async () => {
    await beginning('pg_dump', `lock table cells in access share mode`);
    await beginning('quorate-gateway', `select count(*) from cells`);
    await replica.raiseFence(4, inTime());
  });

  test('fails while a legacy gateway is connected, then locks such gateways out', async () => {
    // Version 1 uses this application name and ignores the fence.
    const earlier = await beginning('quorate', `select count(*) from cells`);
    await replica.raiseFence(1, inTime());
    await expect(replica.raiseFence(4, inTime())).rejects.toThrow('an earlier version');
    await earlier.end();
    await replica.raiseFence(4, inTime());
    // That version refuses to start if `migrations` has an entry that it does not know.
    const named = await cluster.query('replica-1', `select name from migrations order by name`);
    expect(named.at(-1)).toEqual({ name: '0018_epoch.sql' });
    const { url } = cluster.replicas[0]!;
    expect(await migrate(url, { replica: 'replica-1', log: silentLog, timeoutMs: 20_000 })).toEqual(
      [],
    );
  });

  test('needs only ordinary table privileges', async () => {
    const url = new URL(cluster.url('replica-1'));
    await cluster.query('replica-1', `create role plain login password 'plain'`);
    for (const sql of [
      `grant usage on schema public to plain`,
      `grant select, insert, update, delete on all tables in schema public to plain`,
      `grant usage on all sequences in schema public to plain`,
    ])
      await cluster.query('replica-1', sql);
    Object.assign(url, { username: 'plain', password: 'plain' });
    const other = openReplica({ ...cluster.replicas[0]!, url: url.href });
    const writer = await beginning('other', `update cells set updated_at = now() where key = 'a'`);
    await expect(other.raiseFence(5, inTime(2_000))).rejects.toThrow('(1 still open)');
    await writer.query('commit');
    await other.raiseFence(5, inTime());
    await other.close();
  });

  test('persists across connections and gateways', async () => {
    await replica.raiseFence(6, inTime());
    const other = openReplica(cluster.replicas[0]!);
    await expect(other.read(ref('a', 5), inTime())).rejects.toMatchObject(stale(6));
    const swap = { expected: 0n, next: next(emptyCell) };
    await expect(other.swap(ref('c', 5), swap, inTime())).rejects.toMatchObject(stale(6));
    expect(await other.swap(ref('c', 6), swap, inTime())).toEqual({ status: 'swapped' });
    await other.close();
  });
});
