import { describe, expect, test } from '@jest/globals';
import { storedBytes } from '../../src/replication/causality/cell-codec.ts';
import { Bench, me } from '../support/bench.ts';

const at = { keyspace: 'tasks', key: 'k' };
const task = (n) =>
  JSON.stringify({ title: `${n}`.repeat(100), boardId: 'board1', assigneeId: 'person1' });

async function open(settings = {}, replicas = 3) {
  const bench = new Bench(replicas);
  const keyspace = await bench.keyspace(at.keyspace, settings);
  const holders = bench.holders(keyspace, at.key);
  let { gateway } = bench;
  const cells = () => holders.map((replica) => bench.held(replica, keyspace, at.key));
  const get = async () => {
    const { entry } = await bench.run(gateway.store.get(me, at, { level: 'ALL' }));
    return { values: entry.live.map(({ value }) => value), context: bench.store.contextOf(entry) };
  };
  /** Continues with a gateway whose clock is ahead, which is quicker than waiting. */
  const skipTo = async (minutes) => {
    gateway = bench.addGateway(undefined, minutes * 60_000);
    await bench.quiet();
  };
  return {
    ...{ bench, holders, cells, get, skipTo },
    async write(kind, args, consistency = {}) {
      await bench.run(gateway.store[kind](me, { ...at, ...args }, consistency));
      await bench.quiet();
    },
    ref: bench.place(keyspace, at.key).ref,
    records: () => cells().map((cell) => cell.outcomes?.size ?? 0),
    logged: () =>
      holders.flatMap(({ inner }) => inner.changes.filter(({ ref }) => ref.key === at.key)),
    async put(n, level = 'QUORUM', args = { overwrite: true }) {
      const write = { ...at, value: task(n), idempotencyKey: `put ${n}`, ...args };
      await bench.run(gateway.store.put(me, write, { level }));
      await bench.quiet();
    },
    async roundAt(minutes) {
      await skipTo(minutes);
      // A pass is due by the replicas' clock, which has not skipped.
      for (const replica of bench.replicas) replica.claimRepair = async () => 0;
      for (const replica of bench.replicas) replica.reportRepair = async () => true;
      await bench.run(gateway.repair.loop.round());
    },
  };
}

const twoRegions = ['eu', 'eu', 'eu', 'us', 'us', 'us'];

describe.each([
  [{ conflicts: 'SIBLINGS' }, 'QUORUM', 3],
  [{ conflicts: 'MERGE' }, 'QUORUM', 12],
  [{ conflicts: 'MERGE' }, 'LINEARIZABLE', 3],
  [{ conflicts: 'MERGE' }, 'LOCAL_QUORUM', twoRegions],
  [{ replication: 'LEADER' }, 'LINEARIZABLE', 3],
  [{ conflicts: 'LAST_WRITE_WINS', partitioner: 'RANGE' }, 'QUORUM', 3],
  [{ conflicts: 'LAST_WRITE_WINS' }, 'LOCAL_QUORUM', twoRegions],
])('a key of %j that is written at %s', (settings, level, replicas) => {
  test('loses its records once they expire, and changes in no other way', async () => {
    const key = await open(settings, replicas);
    await key.put(0, level);
    const newBytes = storedBytes(key.cells()[0]);
    for (const n of [1, 2, 3, 4, 5])
      await key.put(n, level, { context: (await key.get()).context });
    const [cells, read, logged] = [key.cells(), await key.get(), key.logged()];
    await key.roundAt(14);
    expect(key.cells()).toEqual(cells);
    await key.roundAt(16);
    expect(key.cells()).toEqual(cells.map(({ siblings, context }) => ({ siblings, context })));
    expect([await key.get(), key.logged()]).toEqual([read, logged]);
    expect(storedBytes(key.cells()[0]) / newBytes).toBeLessThanOrEqual(1.2);
    await key.put(6, level, { context: read.context });
    expect((await key.get()).values).toEqual([task(6)]);
  });
});

test.each([
  ['set', 'QUORUM', 640],
  ['set', 'LINEARIZABLE', 797],
  ['increment', 'QUORUM', 1_355],
])('five updates that %s at %s leave the %i bytes of the manual', async (kind, level, bytes) => {
  const key = await open({ conflicts: 'MERGE' });
  const value = JSON.stringify({ ...JSON.parse(task(0)), n: 0 });
  await key.write('put', { value, idempotencyKey: 'new' });
  expect(storedBytes(key.cells()[0])).toBe(599);
  for (const n of '12345') {
    const change =
      kind === 'set' ? { path: '/title', value: `"${n.repeat(100)}"` } : { path: '/n', value: '1' };
    await key.write('update', { changes: [{ kind, ...change }], idempotencyKey: n }, { level });
  }
  await key.roundAt(16);
  expect(storedBytes(key.cells()[0])).toBe(bytes);
});

test('an old key is written once, and then keeps only the new record', async () => {
  const key = await open();
  await key.put(0);
  await key.skipTo(20);
  await key.put(1);
  expect(key.logged()).toHaveLength(6);
  await key.roundAt(21);
  expect(key.records()).toEqual([1, 1, 1]);
});

const options = { deadlineMs: Infinity };

test.each([
  ['a primary is down', ({ holders }) => holders[2].all('down')],
  ['another member is down', (_, other) => other.all('down')],
  [
    'a hint waits',
    ({ ref, cells, holders }, other) => {
      other.claimHints = async () => [];
      const hint = { ref, cell: cells()[0], target: holders[0].id, stamp: '', epoch: 1 };
      return other.putHint({ ...hint, ttlMs: 1e9 }, options);
    },
  ],
  [
    'another member holds a row of the key',
    ({ ref, cells }, other) => {
      other.claimHints = async () => [];
      return other.swap(ref, { expected: 0n, next: cells()[0] }, options);
    },
  ],
])('records stay while %s', async (_, arrange) => {
  const key = await open({}, 4);
  await key.put(0);
  const other = key.bench.replicas.find((replica) => !key.holders.includes(replica));
  await key.bench.run(Promise.resolve(arrange(key, other)));
  await key.roundAt(600);
  expect(key.records()).toEqual([1, 1, 1]);
});

test('a repair after a partial trim starts no event, and the next pass finishes', async () => {
  const key = await open();
  await key.put(0);
  key.holders[2].fate = (call) => (call === 'trim' ? 'down' : undefined);
  await key.roundAt(16);
  expect(key.records()).toEqual([0, 0, 1]);
  key.holders[2].all(undefined);
  await key.roundAt(26);
  await key.roundAt(36);
  expect(key.records()).toEqual([0, 0, 0]);
  expect(key.logged().filter(({ isLock }) => !isLock)).toHaveLength(3);
});

test('a consensus write that is repeated after its record was trimmed does not hide itself', async () => {
  const key = await open();
  await key.put(0, 'LINEARIZABLE');
  await key.roundAt(16);
  await key.put(0, 'LINEARIZABLE');
  await key.put(1, 'QUORUM', {});
  expect((await key.get()).values).toEqual([task(1), task(0)]);
});

test('a late consensus retry that would stay hidden is refused, and hides nothing', async () => {
  const key = await open();
  await key.put(1, 'LINEARIZABLE');
  await key.put(2, 'QUORUM', { context: (await key.get()).context });
  await key.put(3, 'QUORUM', {});
  await key.roundAt(16);
  await expect(key.put(1, 'LINEARIZABLE')).rejects.toMatchObject({ code: 'CONFLICT' });
  expect((await key.get()).values).toEqual([task(3), task(2)]);
});

describe('a counter', () => {
  const increment = (key, value) =>
    key.write('update', {
      changes: [{ kind: 'increment', path: '/n', value }],
      idempotencyKey: value,
    });

  test('loses its records, and an old context still resets it', async () => {
    const key = await open({ conflicts: 'MERGE' });
    await increment(key, '1');
    const { context } = await key.get();
    await increment(key, '2');
    await key.roundAt(20);
    expect(key.records()).toEqual([0, 0, 0]);
    await key.write('put', { value: '{"n":100}', context });
    expect((await key.get()).values).toEqual(['{"n":102}']);
  });

  test('counts a reused idempotency key although its first swap is lost', async () => {
    const key = await open({ conflicts: 'MERGE' });
    await increment(key, '1');
    await key.roundAt(20);
    let swaps = 0;
    for (const holder of key.holders)
      holder.fate = (call) => (call === 'swap' && swaps++ === 0 ? { afterMs: 1_000 } : undefined);
    await increment(key, '1');
    expect((await key.get()).values).toEqual(['{"n":2}']);
  });

  test('is written once when it is old', async () => {
    const key = await open({ conflicts: 'MERGE' });
    await increment(key, '1');
    await key.skipTo(20);
    await increment(key, '2');
    expect(key.logged()).toHaveLength(6);
  });
});

test.each([0, 1, 2])('LWW records are trimmed if only primary %i reports them', async (only) => {
  const key = await open({ conflicts: 'LAST_WRITE_WINS' });
  await key.put(0);
  // In Postgres, a blind upsert leaves equal digests on rows with different records.
  for (const { inner } of key.holders.toSpliced(only, 1))
    for (const name of ['bucketDigests', 'summarizeKeyspaces']) {
      const call = inner[name].bind(inner);
      inner[name] = ({ recordsUpToUs: _, ...request }, options) => call(request, options);
    }
  await key.roundAt(16);
  expect(key.records()).toEqual([0, 0, 0]);
});

test('nothing is trimmed while a gateway of an older release is connected', async () => {
  const key = await open();
  await key.put(1);
  let levels = [11, 12];
  for (const { identityStore } of key.holders)
    Object.assign(identityStore, {
      excludeLegacyGateways: async () => undefined,
      connectedLevels: async () => levels,
    });
  await key.roundAt(16);
  expect(key.records()).toEqual([1, 1, 1]);
  levels = [12];
  await key.roundAt(17);
  expect(key.records()).toEqual([0, 0, 0]);
});
