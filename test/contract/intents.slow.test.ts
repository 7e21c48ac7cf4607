import { afterAll, afterEach, beforeAll, describe, expect, test } from '@jest/globals';
import { digestOf, storedBytes } from '../../src/replication/causality/cell-codec.ts';
import { keepSiblings } from '../../src/replication/causality/convergence.ts';
import { tokenOf } from '../../src/replication/placement/token.ts';
import { joinInto } from '../../src/replication/repair/join-into.ts';
import { fullRing } from '../../src/replication/replica/buckets.ts';
import { charsOf } from '../../src/replication/replica/guard/traffic.ts';
import { systemClock } from '../../src/base/runtime/clock.ts';
import { startTestCluster } from '../support/cluster.ts';
import { consensusCell, intentFor } from '../support/intent-cells.ts';
import { MemoryReplica } from '../support/memory-replica/memory-replica.ts';
import { openReplica } from '../support/store.ts';

const memory = async () => ({
  replicas: ['r1', 'r2'].map(
    (id) => new MemoryReplica({ id, incarnation: id, clock: systemClock }),
  ),
  close: async () => undefined,
});
const postgres = async () => {
  const cluster = await startTestCluster({ replicas: 2, shared: true });
  const replicas = cluster.replicas.map((one) => openReplica(one));
  const close = async () => {
    await Promise.all(replicas.map((replica) => replica.close()));
    await cluster.stop();
  };
  return { replicas, close };
};

const inTime = (more = {}) => ({ deadlineMs: systemClock.monotonicMs() + 30_000, ...more });
const scope = { tenant: 'acme', storageName: 'accounts' };
const otherScope = { tenant: '$system', storageName: 'claims' };
const refOf = (key, within = scope) => ({ ...within, key });
const locked = (ballot, id = 't1', fields = {}) =>
  consensusCell(ballot, { intent: intentFor(id), ...fields });
const placeholder = { value: null, isPlaceholder: true };
const store = (replica, ref, cell) =>
  joinInto(replica, { ref, cell, convergence: keepSiblings }, inTime());
const listed = async (replica) =>
  (await replica.listIntents({ limit: 100 }, inTime())).map(
    ({ ref, transaction }) => `${ref.key} ${transaction}`,
  );

describe.each(Object.entries({ memory, postgres }))('the list of intents, %s', (_, open) => {
  let subject, replica, other;
  beforeAll(async () => {
    subject = await open();
    [replica, other] = subject.replicas;
    await replica.ping(inTime());
  });
  afterEach(async () => {
    for (const each of subject.replicas)
      for (const keyspace of [scope, otherScope]) await each.deleteKeyspace(keyspace, inTime());
  });
  afterAll(() => subject.close());

  test('has only the cells with an intent, even if a value looks like one', async () => {
    const lookalike = JSON.stringify({ intent: intentFor('t2') });
    await store(replica, refOf('plain'), consensusCell(1, { value: lookalike }));
    await store(replica, refOf('new'), locked(1, 'an id', placeholder));
    expect(await replica.listIntents({ limit: 100 }, inTime())).toEqual([
      { ref: refOf('new'), transaction: 'an id', attemptUs: intentFor('').attemptUs },
    ]);
  });

  test.each([
    ['swaps', false, undefined],
    ['accepts', true, undefined],
    ['indexed swaps', false, { version: 1, terms: ['1:a'] }],
    ['indexed accepts', true, { version: 1, terms: ['1:a'] }],
  ])('follows %s', async (_name, isAccept, terms) => {
    const catalog = { version: 1, indexes: [{ id: '1', fields: [] }] };
    if (terms) await replica.installIndexes(scope, catalog, inTime());
    const acceptedBy = isAccept ? replica.incarnation : undefined;
    let expected = 0n;
    const write = async (next) => {
      const result = await replica.swap(
        refOf('a'),
        { expected, next, acceptedBy, terms },
        inTime(),
      );
      expect(result.status).toBe('swapped');
      expected = digestOf(next);
      return listed(replica);
    };
    expect(await write(consensusCell(1))).toEqual([]);
    expect(await write(locked(2))).toEqual(['a t1']);
    expect(await write(locked(3, 't2'))).toEqual(['a t2']);
    expect(await write(consensusCell(4))).toEqual([]);
  });

  test('is not changed by a promise, a failed swap or a late copy of a finished intent', async () => {
    await store(replica, refOf('a'), locked(2));
    await replica.prepare(refOf('a'), 4_097, inTime());
    await replica.swap(refOf('a'), { expected: 1n, next: consensusCell(4_097) }, inTime());
    expect(await listed(replica)).toEqual(['a t1']);
    await store(replica, refOf('a'), consensusCell(4_097));
    await store(replica, refOf('a'), locked(2));
    expect(await listed(replica)).toEqual([]);
  });

  test('is paged across keyspaces in token order', async () => {
    const refs = ['a', 'b', 'c', 'd'].flatMap((key) => [refOf(key, otherScope), refOf(key)]);
    await Promise.all(refs.map((ref) => store(replica, ref, locked(1))));
    const pages = [];
    while (pages.length < 3) {
      const request = { after: pages.at(-1)?.at(-1), limit: 3 };
      pages.push((await replica.listIntents(request, inTime())).map(({ ref }) => ref));
    }
    expect(pages.map(({ length }) => length)).toEqual([3, 3, 2]);
    expect(pages.flat()).toEqual(refs.toSorted((a, b) => tokenOf(a.key) - tokenOf(b.key)));
  });

  test('gains copied rows, and loses those that are handed over', async () => {
    const cell = locked(1, 't1', placeholder);
    for (const key of ['a', 'b']) await store(replica, refOf(key), cell);
    // Leaves an empty row, which the copy must fill.
    await store(other, refOf('b'), consensusCell(1));
    await other.collect(refOf('b'), digestOf(consensusCell(1)), inTime());
    const request = { ...scope, tokens: fullRing, limit: 10, bytes: 1e6 };
    await other.copyIn(await replica.copyOut(request, inTime()), inTime({ epoch: 1 }));
    expect((await listed(other)).sort()).toEqual(['a t1', 'b t1']);
    expect((await other.read(refOf('b'), inTime())).cell).toEqual(cell);
    await replica.collect(refOf('a'), digestOf(cell), inTime({ isHandedOver: true }));
    expect(await listed(replica)).toEqual(['b t1']);
  });

  test('gains a hinted intent only when the hint is delivered', async () => {
    const cell = locked(1, 't1', placeholder);
    const hint = { target: 'x', ref: refOf('a'), cell, stamp: '', epoch: 1, ttlMs: 600_000 };
    await other.putHint(hint, inTime());
    expect(await listed(other)).toEqual([]);
    const claim = { target: 'x', owner: 'g', limit: 10, bytes: 1e6, claimMs: 600_000 };
    const [claimed] = await other.claimHints(claim, inTime());
    expect(claimed.cell).toEqual(cell);
    await store(replica, claimed.ref, claimed.cell);
    expect(await listed(replica)).toEqual(['a t1']);
  });

  test('a deleted key is neither a tombstone nor retired while it holds an intent', async () => {
    const cells = {
      free: consensusCell(1, { value: null }),
      held: locked(1, 't1', { value: null }),
    };
    for (const [key, cell] of Object.entries(cells)) await store(replica, refOf(key), cell);
    const request = { ...scope, beforeMs: systemClock.nowMs(), limit: 10 };
    expect(await replica.listTombstones(request, inTime())).toMatchObject([{ key: 'free' }]);
    const retire = (key) =>
      replica.retire(
        { ref: refOf(key), digest: digestOf(cells[key]), hasExpired: false },
        inTime(),
      );
    expect([await retire('free'), await retire('held')]).toEqual([true, false]);
  });

  test('a 1 MiB value with a 1 MiB intent is stored, and counts in full', async () => {
    // Backslashes double in the stored form of an intent.
    const value = JSON.stringify('\\'.repeat(524_287));
    const cell = consensusCell(1, { value, intent: intentFor('t1', value) });
    expect(charsOf(cell)).toBe(2 * 1_048_576);
    for (const key of ['a', 'b']) await store(replica, refOf(key), cell);
    expect((await replica.read(refOf('a'), inTime())).digest).toBe(digestOf(cell));
    const request = { ...scope, reverse: false, limit: 10, bytes: 1.5 * storedBytes(cell) };
    const { cells } = await replica.scan(request, inTime());
    expect(cells).toHaveLength(1);
    expect(cells[0].stored.cell.siblings[0].intent.write.version.value === value).toBe(true);
  });
});
