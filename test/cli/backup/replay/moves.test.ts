import { describe, expect, test } from '@jest/globals';
import { backupRecords } from '../../../../src/app/cli/backup/backup.ts';
import { statesAtMark } from '../../../../src/app/cli/backup/replay/logged-cell.ts';
import { restoreRecords } from '../../../../src/app/cli/backup/restore.ts';
import { ballotOf } from '../../../../src/replication/causality/cell.ts';
import { keepSiblings } from '../../../../src/replication/causality/convergence.ts';
import { PI } from '../../../../src/replication/causality/dot.ts';
import { me } from '../../../support/bench.ts';
import { changesOf, idsOf, openMovingSite } from './changes.ts';
import { valuesIn } from './site.ts';

/** Six replicas, of which the first three are members, and the keyspace "carts". */
async function openShop(settings = {}, members = idsOf(1, 2, 3)) {
  const site = await openMovingSite(6, members);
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
    put: (key, value) =>
      run(bench.store.put(me, { ...at(key), value: `${value}`, overwrite: true }, {})),
    delete: (key) => run(bench.store.delete(me, at(key), { level: 'ALL' })),
    change: (name, ...args) => run(changes[name](...args).then(changes.finish)),
    backUp: () => run(site.backUp()),
    mark: () => run(site.mark()),
    at: (base, { atMs }) => run(site.backUpAt(base, atMs)),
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
