import { describe, expect, test } from '@jest/globals';
import { nextBallot } from '../../src/replication/causality/ballot.ts';
import { digestOf } from '../../src/replication/causality/cell-codec.ts';
import { emptyCell, seenNothing, write } from '../../src/replication/causality/cell.ts';
import { untilDelivered } from '../../src/replication/repair/hints/hint-settings.ts';
import { caller, simulated } from '../feed/simulated.ts';
import { skipGracePeriod } from '../simulation/workloads/erasure.ts';
import { awayMs } from '../simulation/world/disks.ts';

const key = 'ada@example.com';
const at = { keyspace: 'k', key };
const ref = { tenant: 't', storageName: 'k', key };
const inTime = { deadlineMs: Infinity };
const linearizable = { level: 'LINEARIZABLE' };

/** Runs `body` on four replicas, of which `stranger` does not own the key. */
const inCluster = (body, settings = {}) =>
  simulated(
    async (world) => {
      const keyspace = await world.createKeyspace('t', 'k', settings);
      const { store, repair, deps } = world.gateways[0].assembled;
      const owners = world.owners(keyspace, key);
      const primaries = world.servers.filter(({ id }) => owners.includes(id));
      const stranger = world.servers.find(({ id }) => !owners.includes(id));
      const rowsOf = ({ replica }) => [...replica.snapshot()];
      await body({
        ...{ world, store, repair, primaries, stranger, view: repair.viewOf(keyspace) },
        ballotNow: () => nextBallot(0, { number: 7, nowMs: deps.clock.nowMs() }),
        holders: () =>
          world.servers.filter((server) => rowsOf(server).some(([name]) => name.includes(key))),
        names: () =>
          world.servers
            .flatMap(rowsOf)
            .map(([name]) => name)
            .sort(),
        async round({ daysLater = 1 } = {}) {
          await world.sleep(3_000);
          for (let day = 0; day < daysLater; day += 1) skipGracePeriod(world);
          await repair.loop.round();
        },
      });
    },
    { replicas: 4, identity: { settleMs: 1_000 } },
  );

const cellOf = (actor, counter, value = '1') =>
  write(emptyCell, seenNothing, {
    dot: { actor, counter },
    writeId: 'w',
    writtenAtUs: 1,
    value,
  });
const plant = ({ replica }, next) => replica.swap(ref, { expected: 0n, next }, inTime);

test('transactions leave no row once their keys are deleted, whether they commit or not', () =>
  inCluster(
    async ({ store, names, round }) => {
      const transact = (checks, writes) => store.transact(caller, { checks, writes }, {});
      const before = new Set(names());
      const writes = [key, 'b'].map((one) => ({ keyspace: 'k', key: one, value: '1' }));
      const unmet = { keyspace: 'k', key: 'c', expect: { value: '1' } };
      expect(await transact([unmet], writes)).toMatchObject({ applied: false });
      expect(await transact([], writes)).toMatchObject({ applied: true });
      for (const { value: _, ...one } of writes) await store.delete(caller, one, linearizable);
      const added = () => names().filter((name) => !before.has(name));
      // A transaction's record expires, is purged, and loses its row.
      for (let step = 0; step < 3; step += 1) await round();
      expect(added()).toEqual([]);
    },
    { minimumWriteLevel: 'LINEARIZABLE', defaultWriteLevel: 'LINEARIZABLE' },
  ));

test('a purged key keeps its rows for one more grace period', () =>
  inCluster(async ({ store, holders, round }) => {
    await store.put(caller, { ...at, value: '1' }, linearizable);
    await store.delete(caller, at, linearizable);
    await round();
    await round({ daysLater: 0 });
    const rows = await Promise.all(holders().map(({ replica }) => replica.read(ref)));
    expect(rows.map(({ digest }) => digest)).toEqual([0n, 0n, 0n]);
    await round();
    expect(holders()).toEqual([]);
  }));

test('one round deletes more rows than fit in a page', () =>
  inCluster(async ({ stranger, names, ballotNow, round }) => {
    for (let nth = 0; nth < 4_200; nth += 1)
      await stranger.replica.prepare({ ...ref, key: `k${nth}` }, ballotNow(), inTime);
    await round();
    expect(names().filter((name) => name.startsWith('t\0'))).toEqual([]);
  }));

describe("a primary's old promise", () => {
  const hint = ({ stranger, primaries }, cell) =>
    stranger.replica.putHint(
      { ref, cell, stamp: '', epoch: 1, target: primaries[1].id, ttlMs: untilDelivered },
      inTime,
    );
  /** An accept that lands just before the floor of its replica rises. */
  function lateAccept({ primaries: [, other] }, cell) {
    const raise = other.replica.raisePromiseFloor.bind(other.replica);
    other.replica.raisePromiseFloor = (ballot) => plant(other, cell).then(() => raise(ballot));
  }

  // Repair ignores the floor, and could give the lower ballot a majority (rule A).
  test.each([
    ['goes if nothing else is left (control)', () => undefined, false],
    [
      'stays while another primary has a lower ballot',
      ({ primaries }, cell) => plant(primaries[1], cell),
      true,
    ],
    ['stays while a hint has one', hint, true],
    ['stays if one is accepted meanwhile', lateAccept, true],
    ['stays while another primary is down', ({ primaries }) => primaries[1].crash(), true],
  ])('%s', (_title, prepare, stays) =>
    inCluster(async (cluster) => {
      const { world, repair, view, primaries, ballotNow } = cluster;
      const [{ id, replica }] = primaries;
      const ballot = ballotNow();
      await replica.prepare(ref, ballot, inTime);
      skipGracePeriod(world);
      await prepare(cluster, cellOf('pi', ballot - 4_096));
      const holder = world.gateways[0].assembled.cluster.replica(id);
      const search = { keyspace: view, holder, proceed: async () => true };
      await repair.emptyRows.reap(search).catch(() => undefined);
      expect((await replica.read(ref)).promised).toBe(stays ? ballot : 0);
    }),
  );

  test('stays if the row has just promised again, and raises no floor', () =>
    inCluster(async ({ world, primaries: [{ replica }], ballotNow, holders, round }) => {
      await replica.prepare(ref, ballotNow(), inTime);
      skipGracePeriod(world);
      const ballot = ballotNow();
      await replica.prepare(ref, ballot, inTime);
      await round({ daysLater: 0 });
      expect(holders()).toHaveLength(1);
      expect(replica.identityStore.promiseFloor).toBeLessThan(ballot);
    }));
});

describe('a row that was handed over', () => {
  async function handOver({ primaries, stranger }, { incarnation }) {
    const cell = cellOf(incarnation, 1);
    for (const server of [...primaries, stranger]) await plant(server, cell);
    await stranger.replica.collect(ref, digestOf(cell), { ...inTime, isHandedOver: true });
  }

  test('goes if its replica minted nothing in the key', () =>
    inCluster(async (cluster) => {
      await handOver(cluster, cluster.primaries[0].replica);
      await cluster.round();
      expect(cluster.holders()).toEqual(cluster.primaries);
    }));

  test('otherwise stays until the key is purged, and is not examined in every round', () =>
    inCluster(async (cluster) => {
      const { store, stranger, holders, round } = cluster;
      await handOver(cluster, stranger.replica);
      await round();
      expect(await stranger.replica.read(ref)).toMatchObject({ emptied: 1 });
      const due = await stranger.replica.listEmptyRows({ ...ref, minAgeMs: 3_600_000, limit: 9 });
      expect(due.rows).toEqual([]);
      await store.delete(caller, at, { level: 'ALL' });
      await round();
      expect(holders()).toEqual([]);
    }));
});

test('a gateway whose clock is days behind the floor learns a ballot that passes', () =>
  inCluster(async ({ world, store, holders, round }) => {
    await store.compareAndSet(caller, { ...at, expect: { value: '0' }, value: '1' }, {});
    await round();
    expect(holders()).toEqual([]);
    const slow = world.gateways[1];
    slow.process.skewMs -= 5 * 86_400_000;
    const swap = { ...at, expect: { absent: true }, value: '2' };
    expect(await slow.store.compareAndSet(caller, swap, {})).toMatchObject({ applied: true });
  }));

test("a write to an idle key does not try its leader's reservation, which the floor has passed", () =>
  inCluster(
    async ({ world, store, primaries, ballotNow, round }) => {
      await store.put(caller, { ...at, value: '1' }, {});
      await world.sleep(1_000);
      for (const { replica } of primaries) await replica.raisePromiseFloor(ballotNow());
      await round();
      const statuses = [];
      for (const { replica } of primaries) {
        const swap = replica.swap.bind(replica);
        replica.swap = async (...args) => {
          const result = await swap(...args);
          if (args[0].key === key) statuses.push(result.status);
          return result;
        };
      }
      await store.put(caller, { ...at, value: '2', overwrite: true }, {});
      expect(new Set(statuses)).toEqual(new Set(['swapped']));
    },
    { replication: 'LEADER' },
  ));

describe.each(['ALL', 'LINEARIZABLE'])('a value that was written at %s', (level) => {
  /** Restores `stranger` from a copy that has the value and a hint for it, as it would from before a move. */
  const valuesAfterRestore = async (cluster, meanwhile) => {
    const { world, store, primaries, stranger, round } = cluster;
    await store.put(caller, { ...at, value: '1' }, { level });
    await world.sleep(1_000);
    const { cell } = await primaries[0].replica.read(ref);
    await plant(stranger, cell);
    const hint = { ref, cell, stamp: '', epoch: 1, target: primaries[1].id, ttlMs: untilDelivered };
    await stranger.replica.putHint(hint, inTime);
    const copy = stranger.replica.save();
    await stranger.replica.collect(ref, digestOf(cell), { ...inTime, isHandedOver: true });
    // These writes show that the copy is outdated.
    for (const other of 'abcdefgh')
      await store.put(caller, { ...at, key: other, value: '1' }, { level: 'ALL' });
    await meanwhile();
    stranger.crash();
    await world.sleep(awayMs);
    stranger.restore(copy);
    stranger.recover();
    await world.sleep(20_000);
    expect(stranger.replica.incarnation).not.toBe(copy.identity.incarnation);
    expect(stranger.replica.identityStore.latest.status).toBe('admitted');
    await round({ daysLater: 0 });
    await world.sleep(40_000);
    const { entry } = await store.get(caller, at, { level: 'ALL' });
    return entry.live.map(({ value }) => value);
  };
  async function erase({ store, round, holders }) {
    await store.delete(caller, at, { level });
    await round();
    await round();
    expect(holders()).toEqual([]);
  }
  const rewrite = (cluster) =>
    erase(cluster).then(() =>
      Promise.all(cluster.primaries.map((one) => plant(one, cellOf('another', 1, '2')))),
    );
  const lose = ({ primaries }) =>
    Promise.all(
      primaries.map(async ({ replica }) =>
        replica.collect(ref, (await replica.read(ref)).digest, inTime),
      ),
    );

  test.each([
    ['stays erased', erase, []],
    ['stays erased if its key is written again', rewrite, ['2']],
    ['stays if it is old and alive', ({ round }) => round(), ['1']],
    ['is delivered if it is recent and the primaries lack it', lose, ['1']],
  ])('%s when a former primary is restored', (_title, meanwhile, values) =>
    inCluster(async (cluster) => {
      expect(await valuesAfterRestore(cluster, () => meanwhile(cluster))).toEqual(values);
    }),
  );
});

test("a restored copy's old write does not erase the value that it had replaced", () =>
  inCluster(async ({ world, store, primaries: [copied, ...rest], stranger, round }) => {
    await store.put(caller, { ...at, value: '1' }, { level: 'ALL' });
    await world.sleep(1_000);
    for (const server of [...rest, stranger]) server.crash();
    await world.sleep(4_000);
    await store.put(caller, { ...at, value: '2', overwrite: true }, { level: 'ONE' });
    const copy = copied.replica.save();
    await world.sleep(3_000);
    copied.crash();
    for (const server of [...rest, stranger]) server.recover();
    await world.sleep(20_000);
    skipGracePeriod(world);
    await world.sleep(awayMs);
    copied.restore(copy);
    copied.recover();
    await world.sleep(20_000);
    expect(copied.replica.incarnation).not.toBe(copy.identity.incarnation);
    await round({ daysLater: 0 });
    const { entry } = await store.get(caller, at, { level: 'ALL' });
    expect(entry.live.map(({ value }) => value)).toEqual(['2']);
  }));
