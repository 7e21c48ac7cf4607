import { afterAll, beforeAll, beforeEach, describe, expect, test } from '@jest/globals';
import { systemClock } from '../../src/base/runtime/clock.ts';
import { digestOf } from '../../src/replication/causality/cell-codec.ts';
import { emptyCell, seenNothing, write } from '../../src/replication/causality/cell.ts';
import { absentCell, StaleTopologyError } from '../../src/replication/replica/replica.ts';
import { startTestCluster } from '../support/cluster.ts';
import { MemoryReplica } from '../support/memory-replica/memory-replica.ts';
import { openReplica } from '../support/store.ts';

const hourMs = 3_600_000;
const inTime = () => ({ deadlineMs: systemClock.monotonicMs() + 20_000 });

function inMemory() {
  let skippedMs = 0;
  const clock = { ...systemClock, nowMs: () => systemClock.nowMs() + skippedMs };
  const replica = new MemoryReplica({ id: 'replica-1', incarnation: 'only-one', clock });
  return { replica, passTwoHours: () => (skippedMs += 2 * hourMs), close() {} };
}

async function inPostgres() {
  const cluster = await startTestCluster({ replicas: 1, shared: true });
  const replica = openReplica(cluster.replicas[0]);
  const sql = `update cells set updated_at = updated_at - interval '2 hours'`;
  return {
    replica,
    passTwoHours: () => cluster.query('replica-1', sql),
    close: () => replica.close().then(() => cluster.stop()),
  };
}

describe.each([
  ['in memory', inMemory],
  ['in Postgres', inPostgres],
])('the empty rows of a replica %s', (_, open) => {
  let subject, replica;
  /** Each test has its own keyspace, and ballots above the floors of earlier tests. */
  let [storageName, ballot] = ['', 1];

  beforeAll(async () => ({ replica } = subject = await open()), 120_000);
  afterAll(() => subject.close());
  beforeEach(() => {
    ballot += 1_000 * 4_096;
    storageName = `k${ballot}`;
  });

  const ref = (key, more = {}) => ({ tenant: 't', storageName, key, ...more });
  const read = (key) => replica.read(ref(key), inTime());
  const promise = (key, at = ballot) => replica.prepare(ref(key), at, inTime());
  const raiseFloor = (to = ballot + 4_095) => replica.raisePromiseFloor(to, inTime());
  const list = (more = {}) =>
    replica.listEmptyRows({ ...ref(), minAgeMs: hourMs, limit: 10, ...more }, inTime());
  const verdict = () => ({ promised: ballot, minAgeMs: hourMs, isNeeded: false });
  const reap = (key, more = {}) =>
    replica.reapEmptyRow(ref(key), { ...verdict(), ...more }, inTime());
  const cellAt = (counter, actor = 'pi') =>
    write(emptyCell, seenNothing, {
      dot: { actor, counter },
      writeId: 'w',
      writtenAtUs: 1,
      value: '1',
    });
  const store = (key, next, more = {}) =>
    replica.swap(ref(key), { expected: 0n, next, ...more }, inTime());
  async function handOver(key) {
    const cell = cellAt(1, 'a');
    await store(key, cell);
    await replica.collect(ref(key), digestOf(cell), { ...inTime(), isHandedOver: true });
  }

  test('are listed once they are old, whatever left them, in pages that young ones fill too', async () => {
    await promise('a');
    await promise('c');
    await handOver('e');
    for (const key of ['f', 'live']) await store(key, cellAt(ballot));
    await subject.passTwoHours();
    for (const key of ['b', 'd']) await promise(key);
    await replica.collect(ref('f'), digestOf(cellAt(ballot)), inTime());
    const [a, c, e] = [ballot, ballot, 0].map((promised, at) => ({ key: 'ace'[at], promised }));
    expect(await list()).toEqual({ rows: [a, c, e], next: undefined });
    expect(await list({ limit: 2 })).toEqual({ rows: [a], next: 'b' });
    expect(await list({ limit: 1, after: 'c' })).toEqual({ rows: [], next: 'd' });
    expect(await list({ limit: 3, after: 'd' })).toEqual({ rows: [e], next: undefined });
    await subject.passTwoHours();
    expect((await list()).rows.map(({ key }) => key).join('')).toBe('abcdef');
  });

  test('are deleted only below the floor, which then rejects the same ballots', async () => {
    await promise('a');
    await subject.passTwoHours();
    await raiseFloor(ballot);
    expect(await reap('a')).toBe(false);
    await raiseFloor();
    await raiseFloor(1);
    expect(await reap('a')).toBe(true);
    expect(await read('a')).toEqual(absentCell);
    const floor = ballot + 4_095;
    expect(await promise('a')).toEqual({
      promised: false,
      stored: { ...absentCell, promised: floor },
    });
    const accepting = store('a', cellAt(ballot), { acceptedBy: replica.incarnation });
    expect(await accepting).toMatchObject({ status: 'promised', promised: floor });
    expect((await list({ minAgeMs: 0 })).rows).toEqual([]);
    expect(await promise('a', floor + 1)).toMatchObject({ promised: true });
    // Repairs and moves must still bring old values.
    expect(await store('b', cellAt(ballot))).toEqual({ status: 'swapped' });
  });

  test.each([
    ['a later promise', () => promise('a', ballot + 4_096)],
    ['a value', () => store('a', cellAt(1, 'a'))],
    ['a handover', () => handOver('a')],
    ['a verdict that it is needed', () => reap('a', { isNeeded: true })],
  ])('stay after %s', async (_change, change) => {
    await promise('a');
    await subject.passTwoHours();
    await change();
    await raiseFloor(ballot + 100 * 4_096);
    expect(await reap('a')).toBe(false);
    expect((await read('a')).promised).toBeGreaterThanOrEqual(ballot);
  });

  test('stay if the call is late or of an older epoch', async () => {
    await promise('a');
    await subject.passTwoHours();
    await raiseFloor();
    const late = replica.reapEmptyRow(ref('a'), verdict(), { deadlineMs: 0 });
    await expect(late).rejects.toThrow();
    await replica.raiseFence(2, inTime());
    const fenced = replica.reapEmptyRow(ref('a', { epoch: 1 }), verdict(), inTime());
    await expect(fenced).rejects.toBeInstanceOf(StaleTopologyError);
    expect(await reap('a')).toBe(true);
  });
});
