import { describe, expect, test } from '@jest/globals';
import { backupRecords } from '../../../../src/app/cli/backup/backup.ts';
import { statesAtMark } from '../../../../src/app/cli/backup/replay/logged-cell.ts';
import { restoreRecords } from '../../../../src/app/cli/backup/restore.ts';
import { ballotOf } from '../../../../src/replication/causality/cell.ts';
import { keepSiblings } from '../../../../src/replication/causality/convergence.ts';
import { PI } from '../../../../src/replication/causality/dot.ts';
import { joinInto } from '../../../../src/replication/repair/join-into.ts';
import { me } from '../../../support/bench.ts';
import { regionsOf } from '../../../topology/region-world.ts';
import { changesOf, idsOf, openMovingSite } from './changes.ts';
import { valuesIn } from './site.ts';

/** Six replicas, of which the first three are members, and the keyspace "carts". */
async function openShop(settings = {}, members = idsOf(1, 2, 3), replicas = 6) {
  const site = await openMovingSite(replicas, members);
  const { bench } = site;
  const run = async (work) => {
    const result = await bench.run(work);
    await bench.clock.advance(5);
    return result;
  };
  const carts = await bench.keyspace('carts', settings);
  const changes = changesOf(bench, carts);
  const at = (key) => ({ keyspace: 'carts', key });
  return {
    ...{ ...site, carts, changes, run },
    put: (key, value, level) =>
      run(bench.store.put(me, { ...at(key), value: `${value}`, overwrite: true }, { level })),
    delete: (key, level = 'ALL') => run(bench.store.delete(me, at(key), { level })),
    start: (name, ...args) => run(changes[name](...args)),
    /** Pauses the change at the start of a stage. */
    pauseIn: (stage) => run(changes.reach(stage).then(() => changes.pause())),
    /** Runs `work` while the replicas with these numbers are down. */
    async without(numbers, work) {
      const down = idsOf(...numbers).map((id) => bench.replica(id));
      for (const replica of down) replica.all('down');
      const result = await work();
      await bench.clock.advance(500);
      for (const replica of down) replica.all(undefined);
      await bench.clock.advance(2_000);
      return result;
    },
    change: (name, ...args) => run(changes[name](...args).then(changes.finish)),
    backUp: () => run(site.backUp()),
    mark: () => run(site.mark()),
    at: (base, { atMs }, overrides) => run(site.backUpAt(base, atMs, overrides)),
    unconfigure(...ids) {
      const kept = site.sources.filter(({ id }) => !ids.includes(id));
      site.sources.splice(0, Infinity, ...kept);
    },
    async purge(key) {
      bench.clock.skewMs += 3_600_000;
      const { ref } = bench.place(carts, key);
      for (const { inner } of bench.holders(carts, key))
        await inner.collect(ref, (await inner.read(ref)).digest, { deadlineMs: Infinity });
    },
  };
}

describe.each(['SIBLINGS', 'LAST_WRITE_WINS'])('a key that moves (%s)', (conflicts) => {
  /** With one copy on each side, only the logs of former primaries have what was copied. */
  test.each([
    ['move delete purge move put', { a: 2 }],
    ['put move delete purge', {}],
    ['delete move purge put move', { a: 2 }],
    ['delete purge restore move', { a: 1 }],
    ['delete move purge restore move', { a: 1 }],
    ['delete base purge move restore move', { a: 1 }],
    ['delete base move move', {}],
  ])('%s', async (steps, expected) => {
    const settings = { conflicts, partitioner: 'RANGE', replicationFactor: 1 };
    const shop = await openShop(settings);
    const holder = () => shop.bench.holders(shop.carts, 'a')[0];
    await shop.put('a', 1);
    const first = await shop.backUp();
    let [base, point] = [first, 0];
    const actions = {
      put: () => shop.put('a', 2),
      delete: () => shop.delete('a'),
      purge: () => shop.purge('a'),
      base: async () => (base = await shop.backUp()),
      restore: () => shop.run(restoreRecords(first, shop, { selection: {}, onCells: () => 0 })),
      async move() {
        for (const before = holder(); holder() === before;)
          await shop.change('move', () => (point += 100_000_000));
      },
    };
    for (const step of steps.split(' ')) await actions[step]();
    expect(valuesIn(await shop.backUp()).carts).toEqual(expected);
    expect(valuesIn(await shop.at(base, await shop.mark())).carts).toEqual(expected);
  });
});

describe('whichever logs cannot be read, the result is exact or refused', () => {
  const inRegions = (copies) => [
    { regions: regionsOf(copies), partitioner: 'RANGE' },
    idsOf(1, 2, 3, 4, 5, 6, 7),
    ['eu', 'eu', 'eu', 'us', 'us', 'us', 'us'],
  ];
  const cancel = async (shop, members) => {
    await shop.start('members', members);
    await shop.change('cancel');
  };
  /** Replica 3 misses the deletion of "a". An hour later, repair passes its value to `receiver`. */
  async function missDeletion(shop) {
    const { bench, carts } = shop;
    await shop.put('a', 1, 'ALL');
    const cell = bench.held(bench.replica('replica-3'), carts, 'a');
    await shop.without([3], () => shop.delete('a', 'QUORUM'));
    bench.clock.skewMs += 3_600_000;
    return (receiver) =>
      joinInto(
        bench.replica(receiver).inner,
        { ...bench.place(carts, 'a'), cell },
        { deadlineMs: Infinity },
      );
  }

  /** Each has the arguments of `openShop`, the steps after the base, which can return the mark, and the values. */
  const cases = {
    'a region has a write, and loses its copies': [
      inRegions({ eu: 3, us: 3 }),
      async (shop) => {
        await shop.without([3, 4, 5, 6, 7], () => shop.put('a', 1, 'LOCAL_QUORUM'));
        await shop.change('copies', { us: 3 });
      },
      { a: 1 },
    ],
    'a region has a write of NEW, and the mark is still in JOINT': [
      inRegions({ eu: 1, us: 3 }),
      async (shop) => {
        const old = shop.bench.holders(shop.carts, 'a').find(({ region }) => region === 'eu');
        await shop.start('copies', { eu: 3, us: 3 });
        await shop.pauseIn('NEW');
        await shop.run(shop.bench.gateway.directory.reload(me.tenant, 'carts'));
        await shop.without([old.id.at(-1), 4, 5, 6, 7], () => shop.put('a', 1, 'LOCAL_QUORUM'));
        const mark = await shop.mark();
        return { ...mark, epoch: mark.epoch - 1 };
      },
      { a: 1 },
    ],
    'replicas are down in every stage': [
      [],
      async (shop) => {
        await shop.start('members', idsOf(1, 2, 4));
        for (const [stage, down] of Object.entries({ FILL: 1, JOINT: 2, NEW: 1 })) {
          await shop.pauseIn(stage);
          await shop.without([down], () => shop.put(stage, 1));
          await shop.start('pause', false);
        }
        await shop.run(shop.changes.finish());
      },
      { FILL: 1, JOINT: 1, NEW: 1 },
    ],
    'a move is canceled in JOINT': [
      [],
      async (shop) => {
        await shop.start('members', idsOf(1, 4, 5));
        await shop.pauseIn('JOINT');
        await shop.without([1], () => shop.put('a', 1));
        await shop.change('cancel');
        await shop.without([2], () => shop.put('b', 1));
      },
      { a: 1, b: 1 },
    ],
    'a canceled move receives a value that was deleted long ago': [
      [],
      async (shop) => {
        const repair = await missDeletion(shop);
        await shop.start('members', idsOf(1, 2, 4));
        await shop.pauseIn('FILL');
        await repair('replica-4');
        await shop.change('cancel');
        await shop.change('members', idsOf(4, 5, 6));
      },
      {},
    ],
    'a lost replica had logged an earlier move': [
      [],
      async (shop) => {
        await shop.without([1, 2], () => shop.put('a', 1, 'ONE'));
        await cancel(shop, idsOf(1, 2, 3, 4));
        await shop.without([3], () => shop.change('members', idsOf(1, 2, 4), idsOf(3)));
      },
      {},
    ],
    'a lost replica returns during its removal': [
      [],
      async (shop) => {
        await shop.without([1, 2], () => shop.put('a', 1, 'ONE'));
        await shop.change('members', idsOf(1, 2, 4), idsOf(3));
      },
      {},
    ],
    'more ranges move than the topology record lists': [
      [
        { partitioner: 'RANGE', splitKeys: Array.from({ length: 130 }, (_, at) => `k${at}`) },
        idsOf(1, 2, 3, 4),
        4,
      ],
      async (shop) => {
        for (const key of ['a', 'z']) await shop.put(key, 1);
        await shop.change('move', () => 2_000_000_000);
        expect(shop.bench.gateway.topology.manager.current.moved.since).toBeGreaterThan(1);
      },
      { a: 1, z: 1 },
    ],
  };

  test.each(Object.entries(cases))('%s', async (_name, [setup, steps, expected]) => {
    const shop = await openShop(...setup);
    const base = await shop.backUp();
    const mark = (await steps(shop)) ?? (await shop.mark());
    expect(valuesIn(await shop.backUp()).carts).toEqual(expected);
    const stateFrom = async (sources) =>
      valuesIn(await shop.at(base, mark, { sources, marks: [mark] })).carts;
    expect(await stateFrom(shop.sources)).toEqual(expected);
    const orRefused = (error) =>
      /Too many replicas cannot be replayed|lack a topology/.test(error.message) ? expected : error;
    for (const [index, first] of shop.sources.entries())
      for (const second of shop.sources.slice(index)) {
        const read = shop.sources.filter((source) => source !== first && source !== second);
        const state = await stateFrom(read).catch(orRefused);
        expect([first.id, second.id, state]).toEqual([first.id, second.id, expected]);
      }
  });
});

test('a removed replica is needed only with a majority, and counts only up to its removal', async () => {
  const shop = await openShop();
  const base = await shop.backUp();
  await shop.put('a', 1);
  await shop.change('members', idsOf(4, 5, 6));
  await shop.put('b', 1);
  const mark = await shop.mark();
  await shop.change('members', idsOf(1, 2, 3));
  for (const key of ['a', 'b']) await shop.put(key, 2);
  await shop.run(shop.assembled.cluster.refresh());
  shop.unconfigure('replica-1');
  expect(valuesIn(await shop.at(base, mark)).carts).toEqual({ a: 1, b: 1 });
  shop.unconfigure('replica-2');
  await expect(shop.at(base, mark)).rejects.toThrow(
    /replica-2 \(it is not in the configuration\).*even if they have left the cluster/,
  );
});

test('a lost replica is done without, unless it had the only copy', async () => {
  const shop = await openShop();
  const base = await shop.backUp();
  await shop.put('a', 1);
  shop.bench.replica('replica-3').all('down');
  await shop.change('members', idsOf(1, 2, 4), idsOf(3));
  expect(valuesIn(await shop.at(base, await shop.mark())).carts).toEqual({ a: 1 });

  const single = await openShop({ replicationFactor: 1 });
  const early = await single.backUp();
  await single.change('copies', 3);
  await single.change('members', idsOf(1, 2, 4));
  single.unconfigure('replica-3');
  await expect(single.at(early, await single.mark())).rejects.toThrow(
    /Cannot back up acme\/carts at that time.*replica-3/,
  );
});

test('a replica that joined after the base does not count for what its restored database lacks', async () => {
  const shop = await openShop({ partitioner: 'RANGE', replicationFactor: 1 });
  const base = await shop.backUp();
  await shop.change('members', idsOf(1, 2, 3, 4));
  const { id, inner } = shop.bench.replica('replica-4');
  let point = 0;
  const moveUntil = async (isHeld) => {
    while ((shop.bench.holders(shop.carts, 'a')[0].id === id) !== isHeld)
      await shop.change('move', () => (point += 100_000_000));
  };
  await moveUntil(true);
  const from = inner.changes.length;
  await shop.put('a', 1);
  await moveUntil(false);
  const to = inner.changes.length - 1;
  const mark = await shop.mark();
  expect(valuesIn(await shop.at(base, mark)).carts).toEqual({ a: 1 });
  const log = shop.sources.find((source) => source.id === id);
  const { scan } = log;
  log.scan = (window, onRow) =>
    scan(window, (row) => (row.seq <= from || row.seq > to) && onRow(row));
  await expect(shop.at(base, mark)).rejects.toThrow('replica-4 (its log does not cover epoch');
});

test('backups and periodic marks continue while a move waits for its new replicas', async () => {
  const shop = await openShop();
  for (const id of idsOf(4, 5)) shop.bench.replica(id).all('down');
  await shop.run(shop.changes.members(idsOf(3, 4, 5)));
  const base = await shop.backUp();
  await shop.put('a', 1);
  const loop = shop.marker.start(1_000);
  await shop.bench.clock.advance(1_500);
  loop.stop();
  const [mark] = await shop.run(shop.marks.list());
  expect([mark.epoch, valuesIn(await shop.at(base, mark)).carts]).toEqual([2, { a: 1 }]);
});

test('a consensus value that only a former primary adds does not count as a copy of its own', () => {
  const cellAt = (counter) => ({
    siblings: [{ dot: { actor: PI, counter }, writeId: `w${counter}`, writtenAtUs: 1, value: '1' }],
    context: new Map([[PI, counter]]),
  });
  const known = Object.entries({ stayed: 7, lagging: 5, left: 7 }).map(([source, ballot]) => {
    return { source, cell: cellAt(ballot), atMs: 10, isLast: true };
  });
  const tenures = new Map(Object.entries({ joined: 20, lagging: 0, stayed: 0 }));
  const states = statesAtMark(known, { convergence: keepSiblings, tenures });
  expect([...states.values()].map(ballotOf)).toEqual([0, 5, 7]);
});

test('a base of an earlier release leads across changes, to the ranges of the mark', async () => {
  const shop = await openShop({ partitioner: 'RANGE' }, idsOf(1, 2, 3, 4, 5));
  const base = await shop.backUp();
  delete base.at(-1).end.base.topology;
  await shop.put('a', 1);
  const marks = [await shop.mark()];
  await shop.change('split', 'm');
  await shop.change('move', () => 2_000_000_000);
  marks.push(await shop.mark());
  await shop.change('split', 't');
  await shop.run(shop.assembled.cluster.refresh());
  for (const [index, mark] of marks.entries()) {
    const records = await shop.at(base, mark);
    const { splitKeys } = records.find(({ keyspace }) => keyspace).keyspace.settings;
    expect([valuesIn(records).carts, splitKeys]).toEqual([{ a: 1 }, ['m'].slice(0, index)]);
  }
});

test.each([
  ['its snapshots', undefined],
  ['the live replicas', 'refuse'],
])('a backup from %s has every key if all move while it runs', async (_name, barriers) => {
  const shop = await openShop();
  const keys = Array.from({ length: 150 }, (_, index) => `k${index}`);
  await Promise.all(keys.map((key) => shop.put(key, 1)));
  for (const replica of shop.bench.replicas) replica.only('barrier', barriers);
  const records = [];
  const backUp = async () => {
    for await (const record of backupRecords(shop, {}, () => undefined))
      if (records.push(record) === 50)
        await shop.changes.members(idsOf(4, 5, 6)).then(shop.changes.finish);
  };
  await shop.run(backUp());
  expect(records.flatMap(({ key }) => key ?? []).sort()).toEqual(keys.sort());
  expect(records.at(-1).end.moment).toHaveProperty(barriers ? 'reason' : 'at');
});
