import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { emptyCell, seenOf, write } from '../../src/replication/causality/cell.ts';
import { digestOf } from '../../src/replication/causality/cell-codec.ts';
import { tokenOf } from '../../src/replication/placement/token.ts';
import { fullRing } from '../../src/replication/replica/buckets.ts';
import { MemoryReplica } from '../support/memory-replica/memory-replica.ts';
import { StaleTopologyError } from '../../src/replication/replica/replica.ts';
import { systemClock } from '../../src/base/runtime/clock.ts';
import { startTestCluster } from '../support/cluster.ts';
import { openReplica } from '../support/store.ts';

const memory = async () => {
  const replicas = ['replica-1', 'replica-2'].map(
    (id) => new MemoryReplica({ id, incarnation: `only ${id}`, clock: systemClock }),
  );
  const logged = async () => replicas[1].changes.length;
  return { replicas, logged, close: async () => undefined };
};
const postgres = async () => {
  const cluster = await startTestCluster({ replicas: 2, shared: true });
  const replicas = cluster.replicas.map((one) => openReplica(one));
  const logged = async () => {
    const found = await cluster.query('replica-2', 'select count(*)::int as n from changes');
    return found[0].n;
  };
  const close = async () => {
    await Promise.all(replicas.map((replica) => replica.close()));
    await cluster.stop();
  };
  return { replicas, logged, close };
};

const scope = { tenant: 'acme', storageName: 'copied', tokens: fullRing };
const inTime = (more = {}) => ({ deadlineMs: systemClock.monotonicMs() + 20_000, ...more });
const refOf = (key, more = {}) => ({ tenant: 'acme', storageName: 'copied', key, ...more });
let counter = 0;

function cellOf(value, before = emptyCell, actor = 'a') {
  counter += 1;
  const content = { writeId: `w${counter}`, writtenAtUs: counter, value: JSON.stringify(value) };
  return write(before, seenOf(before), { dot: { actor, counter }, ...content });
}
const put = (replica, key, next, expected = 0n) =>
  replica.swap(refOf(key), { expected, next }, inTime());

describe.each(Object.entries({ memory, postgres }))('copied rows, %s', (_, open) => {
  let subject;
  beforeAll(async () => {
    subject = await open();
  });
  afterAll(() => subject.close());

  test('arrive unchanged, page by page, and are not logged', async () => {
    const [from, to] = subject.replicas;
    const cells = new Map(
      Array.from({ length: 25 }, (_unused, nth) => [
        `key "${nth}" — ключ`,
        cellOf({ nth, text: '{,"}\\' }),
      ]),
    );
    for (const [key, cell] of cells) await put(from, key, cell);
    const before = await subject.logged();
    const pages = [];
    for (let after; ;) {
      const rows = await from.copyOut({ ...scope, after, limit: 10, bytes: 1e6 }, inTime());
      pages.push(await to.copyIn(rows, inTime({ epoch: 1 })));
      after = rows.last;
      if (rows.exhausted) break;
    }
    expect(pages.reduce((sum, count) => sum + count)).toBe(25);
    for (const [key, cell] of cells) {
      const { digest, cell: found } = await to.read(refOf(key), inTime());
      expect(digest).toBe(digestOf(cell));
      expect(found.siblings).toEqual(cell.siblings);
    }
    expect(await subject.logged()).toBe(before);
    const buckets = { ...scope, bucketing: { arcs: 8 } };
    expect(await to.bucketDigests(buckets, inTime())).toEqual(
      await from.bucketDigests(buckets, inTime()),
    );
  });

  test('fill empty rows and do not overwrite others', async () => {
    const [from, to] = subject.replicas;
    const [older, other] = [cellOf('older'), cellOf('other', emptyCell, 'b')];
    await put(from, 'held', older);
    await put(to, 'held', other);
    await put(from, 'emptied', older);
    await put(to, 'emptied', older);
    await to.collect(refOf('emptied'), digestOf(older), inTime({ isHandedOver: true }));
    const rows = await from.copyOut({ ...scope, limit: 100, bytes: 1e6 }, inTime());
    expect(await to.copyIn(rows, inTime({ epoch: 1 }))).toBe(1);
    expect((await to.read(refOf('held'), inTime())).digest).toBe(digestOf(other));
    // The `emptied` count must survive, because the replica no longer has the dots that it minted.
    expect(await to.read(refOf('emptied'), inTime())).toMatchObject({
      digest: digestOf(older),
      emptied: 1,
    });
  });

  test('are paged by bytes, with at least one row per page', async () => {
    const [from] = subject.replicas;
    const large = ['large 1', 'large 2', 'large 3'];
    for (const key of large) await put(from, key, cellOf('x'.repeat(5_000)));
    const inOrder = large.toSorted((a, b) => tokenOf(a) - tokenOf(b));
    const keys = { from: 'large', to: 'largf' };
    const first = await from.copyOut({ ...scope, keys, limit: 10, bytes: 6_000 }, inTime());
    expect(first).toMatchObject({ count: 1, last: inOrder[0], exhausted: false });
    const tiny = await from.copyOut({ ...scope, keys, limit: 10, bytes: 1 }, inTime());
    expect(tiny).toMatchObject({ count: 1, exhausted: false });
  });

  test('are rejected by the fence and after their deadline', async () => {
    const [from, to] = subject.replicas;
    await put(from, 'late', cellOf('late'));
    const rows = await from.copyOut({ ...scope, limit: 100, bytes: 1e6 }, inTime());
    await expect(to.copyIn(rows, { deadlineMs: 0, epoch: 9 })).rejects.toThrow();
    await to.raiseFence(5, inTime());
    await expect(to.copyIn(rows, inTime({ epoch: 4 }))).rejects.toBeInstanceOf(StaleTopologyError);
    expect((await to.read(refOf('late'), inTime())).digest).toBe(0n);
    expect(await to.copyIn(rows, inTime({ epoch: 5 }))).toBe(4);
  });
});
