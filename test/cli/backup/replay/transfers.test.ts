import { expect, test } from '@jest/globals';
import { seededRandom } from '../../../../src/base/runtime/random.ts';
import { placing } from '../../../../src/app/cli/backup/replay/topology-history.ts';
import { keyspaceId, rangesIn } from '../../../../src/data/topology/range-edits.ts';
import { at, consensusOnly, equals, put, valueOf } from '../../../service/transactions/support.ts';
import { Bench, me } from '../../../support/bench.ts';
import { regionsOf } from '../../../topology/region-world.ts';
import { changesOf, idsOf, openMovingSite } from './changes.ts';
import { openSite, valuesIn } from './site.ts';

const accounts = ['a', 'b', 'c', 'd', 'e', 'f'];
const seeds = Array.from({ length: Number(process.env.REPLAY_SEEDS ?? 3) }, (_, seed) => seed + 1);

/**
 * Runs `operate` while clients transfer money, calls are slow or break, and one replica comes and goes. Each transfer
 * also writes a receipt, so the receipts of an exact state explain its balances.
 */
async function runTransfers(seed, { site, settings, restMs, isOutage, isDown, operate }) {
  const random = seededRandom(seed);
  const below = (limit) => Math.floor(random.next() * limit);
  const { bench } = site;
  const { clock, store } = bench;
  const keyspace = await bench.keyspace('accounts', { ...consensusOnly, ...settings });
  await bench.run(store.transact(me, { checks: [], writes: accounts.map((a) => put(a, 100)) }, {}));
  const victim = bench.replicas[seed % 5];
  for (const replica of bench.replicas)
    replica.fate = () => {
      if (replica === victim && isDown?.()) return 'down';
      const isFaulty = replica === victim && isOutage();
      if (isFaulty && clock.monotonicMs() % 900 > 700) return 'down';
      return isFaulty && below(40) === 0 ? 'cut' : { afterMs: 1 + below(12) };
    };
  const transfers = [];
  let isDone = false;
  const transfer = async () => {
    const from = below(accounts.length);
    const keys = [accounts[from], accounts[(from + 1 + below(5)) % accounts.length]];
    const { entries } = await store.getMany(me, { keyspace: 'accounts', keys }, {});
    const [had, other] = entries.map(valueOf);
    const entry = { id: `receipt/${transfers.length}`, startMs: clock.monotonicMs() };
    transfers.push(entry);
    const checks = [
      equals(keys[0], had),
      equals(keys[1], other),
      { ...at(entry.id), expect: { absent: true } },
    ];
    const writes = [put(keys[0], had - 1), put(keys[1], other + 1), put(entry.id, keys)];
    const { applied } = await store.transact(me, { checks, writes }, {});
    Object.assign(entry, { applied, endMs: clock.monotonicMs() });
  };
  const client = async () => {
    while (!isDone)
      await transfer().then(
        () => restMs && clock.sleep(below(restMs)),
        () => clock.sleep(20),
      );
  };
  /** Returns the result of `work`, and when it ran. */
  const timed = async (work) => {
    const startMs = clock.monotonicMs();
    return { result: await work(), startMs, endMs: clock.monotonicMs() };
  };
  const operating = operate({ below, keyspace, timed, transfers }).finally(() => (isDone = true));
  const [found] = await clock.settled(
    Promise.all([operating, client(), client(), client()]),
    600_000,
  );
  for (const replica of bench.replicas) replica.all(replica === victim ? 'down' : undefined);
  const stateAt = async (mark, { base = found.base, ...overrides } = {}) =>
    valuesIn(await bench.run(site.backUpAt(base, mark.atMs, { marks: [mark], ...overrides })))
      .accounts;
  /** Returns the accounts and the transfers that are wrong in a state of the given time. */
  const faultsIn = (state, { startMs, endMs }) => {
    const isWrong = ({ id, applied, ...times }) =>
      id in state ? applied === false || times.startMs > endMs : applied && times.endMs < startMs;
    return [...unexplained(state), ...transfers.filter(isWrong)];
  };
  return { ...found, site, keyspace, transfers, stateAt, faultsIn };
}

/** Takes a base and marks on five members. */
function runInPlace(seed) {
  const site = openSite(new Bench(5));
  const { clock, replicas: all } = site.bench;
  const operate = async ({ below, timed }) => {
    const [marks, lengths] = [[], []];
    await clock.sleep(200);
    const base = await site.backUp();
    while (marks.length < 8) {
      // The control's positions are those of one clock time, on clocks that differ.
      const replicas = {};
      for (const { id, incarnation, inner } of all) {
        await clock.sleep(below(80));
        replicas[id] = { incarnation, seen: String(inner.changes.length) };
      }
      marks.push(await timed(site.mark));
      lengths.push(replicas);
    }
    return { base, marks, lengths };
  };
  return runTransfers(seed, { site, isOutage: () => true, operate });
}

/**
 * Changes the topology of seven replicas at random, and takes a mark or a backup in every stage, some of them while a
 * replica is down. Even seeds have two regions.
 */
async function runWithMoves(seed) {
  const all = idsOf(1, 2, 3, 4, 5, 6, 7);
  const hasRegions = seed % 2 === 0;
  const regions = all.map((_, index) => (index % 2 === 0 ? 'eu' : 'us'));
  const site = await openMovingSite(hasRegions ? regions : all.length, all.slice(0, 6));
  const { bench } = site;
  let isDown = false;
  const { manager } = bench.gateway.topology;
  const operate = async ({ below, keyspace, timed, transfers }) => {
    const changes = changesOf(bench, keyspace);
    const ranges = () => rangesIn(manager.current, keyspace);
    const point = () => below(2 ** 32);
    const members = () => manager.current.members.map(({ id }) => id);
    const spare = () => all.filter((id) => !members().includes(id)).slice(0, 1);
    const fewer = () => {
      const sizeOf = (id) =>
        members().filter((other) => bench.replica(other).region === bench.replica(id).region)
          .length;
      const spared = members().filter((id) => sizeOf(id) > 2);
      const leaving = spared[below(spared.length)];
      return members().filter((id) => id !== leaving);
    };
    const partition = () =>
      changes.partition(ranges().length > 0 ? [] : [{ from: '', point: point() }]);
    const ranged = (change) => () => (ranges().length > 0 ? change() : partition());
    /** Returns a point that shares few replicas with the first receipt, so that only former primaries have logged it. */
    const farPoint = () => {
      const holders = bench.holders(keyspace, 'receipt/0').map(({ id }) => id);
      const overlap = (one) => {
        const layout = { [keyspaceId(keyspace)]: [{ from: '', point: one }] };
        const cluster = placing({ ...bench.gateway.cluster.topology, ranges: layout });
        const primaries = cluster.repairView(keyspace).primariesOf(0);
        return primaries.filter(({ id }) => holders.includes(id)).length;
      };
      return Array.from({ length: 30 }, point).reduce((a, b) => (overlap(b) < overlap(a) ? b : a));
    };
    const move = ranged(() => changes.move(farPoint));
    const kinds = [
      ranged(() => (ranges()[1] ? changes.merge(ranges()[1].from) : changes.split('d'))),
      ranged(() => changes.split(`receipt/${below(1e6)}`)),
      move,
      partition,
      () => changes.copies(hasRegions && below(2) === 0 ? { eu: 2 } : 3 + below(3)),
      () => changes.members([...fewer(), ...spare()]),
      () => changes.members(spare().length > 0 ? [...members(), ...spare()] : fewer()),
      () => changes.members(members().length > 5 ? fewer() : [...members(), ...spare()]),
    ];
    const [marks, backups] = [[], [await timed(site.backUp)]];
    for (let step = 0; step < 4; step += 1) {
      await (step === 1 ? move : kinds[(3 * seed + step + below(2)) % kinds.length])();
      const canceledIn = ['FILL', 'JOINT'][[below(6), 2, seed % 2, below(6)][step]];
      for (const stage of ['FILL', 'JOINT', 'NEW']) {
        await changes.reach(stage);
        if (!manager.current.change) break;
        isDown = below(2) === 0;
        if (isDown) await bench.clock.sleep(300);
        if (below(4) === 0) backups.push(await timed(site.backUp));
        else marks.push(await timed(site.mark));
        isDown = false;
        if (stage === canceledIn) await changes.cancel();
      }
      await changes.finish();
      while (transfers.filter(({ applied }) => applied).length < 2 * (step + 1))
        await bench.clock.sleep(50);
    }
    marks.push(await timed(site.mark));
    await changes.split('z').catch(() => undefined);
    return { base: backups[0].result, marks, backups };
  };
  const settings = { partitioner: 'RANGE', splitKeys: ['r'] };
  if (hasRegions) settings.regions = regionsOf({ eu: 2, us: 2 });
  // A move waits for a replica that is down, and would never end if that happened every second.
  const faults = { isOutage: () => !manager.current.change, isDown: () => isDown };
  return runTransfers(seed, { site, settings, restMs: 800, ...faults, operate });
}

/** Returns the accounts whose balances the receipts do not explain. */
function unexplained(state) {
  const receipts = Object.values(state).filter(Array.isArray);
  const count = (account, side) => receipts.filter((keys) => keys[side] === account).length;
  return accounts.filter((name) => state[name] !== 100 - count(name, 0) + count(name, 1));
}

test.each(seeds)(
  'the state at every mark is exact, with a replica down (seed %i)',
  async (seed) => {
    const { marks, transfers, stateAt, faultsIn } = await runInPlace(seed);
    expect(transfers.filter(({ applied }) => applied).length).toBeGreaterThan(5);
    for (const mark of marks) expect(faultsIn(await stateAt(mark.result), mark)).toEqual([]);
  },
);

test('control: positions that are taken by the clock split a transfer', async () => {
  let torn = [];
  for (let seed = 1; seed <= 10 && torn.length === 0; seed += 1) {
    const { marks, lengths, stateAt } = await runInPlace(seed);
    for (const [index, { result: mark }] of marks.entries())
      torn = torn.concat(unexplained(await stateAt({ ...mark, replicas: lengths[index] })));
  }
  expect(torn).not.toEqual([]);
});

test.each(seeds.slice(0, Math.ceil(seeds.length / 2)))(
  'backups and marks are exact while the topology changes (seed %i)',
  async (seed) => {
    const { backups, marks, transfers, stateAt, faultsIn } = await runWithMoves(seed);
    expect(transfers.filter(({ applied }) => applied).length).toBeGreaterThan(5);
    for (const backup of backups) {
      expect(backup.result.at(-1).end.moment).toHaveProperty('at');
      expect(faultsIn(valuesIn(backup.result).accounts, backup)).toEqual([]);
    }
    for (const mark of marks) {
      const latest = backups.findLast(({ endMs }) => endMs <= mark.startMs);
      for (const { result: base } of new Set([backups[0], latest]))
        expect(faultsIn(await stateAt(mark.result, { base }), mark)).toEqual([]);
    }
  },
  60_000,
);

test("control: the logs of a key's last primaries lack what a move has copied", async () => {
  let faults = [];
  for (let seed = 1; seed <= 10 && faults.length === 0; seed += 1) {
    const { site, keyspace, marks, stateAt, faultsIn } = await runWithMoves(seed);
    const isKept = (id, { tenant, key }) =>
      tenant !== me.tenant || site.bench.holders(keyspace, key).some((one) => one.id === id);
    const sources = site.sources.map(({ id, scan }) => {
      return { id, scan: (window, onRow) => scan(window, (row) => isKept(id, row) && onRow(row)) };
    });
    faults = faultsIn(await stateAt(marks.at(-1).result, { sources }), marks.at(-1));
  }
  expect(faults).not.toEqual([]);
}, 60_000);
