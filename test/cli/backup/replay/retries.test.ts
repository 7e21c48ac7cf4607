import { describe, expect, test } from '@jest/globals';
import { restoreRecords } from '../../../../src/app/cli/backup/restore.ts';
import { me } from '../../../support/bench.ts';
import { at as order, twoRegions } from '../../../service/write/two-regions.ts';
import { openSite, valuesIn } from './site.ts';

const at = { keyspace: 'k', key: 'x' };

async function open(settings) {
  const site = openSite();
  const { bench } = site;
  const holders = bench.holders(await bench.keyspace(at.keyspace, settings), at.key);
  const base = await bench.run(site.backUp());
  return {
    ...{ bench, holders },
    /** Sends a write that only one replica stores. */
    async strand(send) {
      for (const other of holders.slice(1))
        other.fate = (call) => (call === 'swap' ? 'refuse' : undefined);
      holders[0].fate = (call) => (call === 'hint' ? 'refuse' : undefined);
      await expect(bench.run(send())).rejects.toMatchObject({ code: 'WRITE_UNCERTAIN' });
      for (const holder of holders) holder.all(holder === holders[0] ? 'down' : undefined);
    },
    async replayed(fault) {
      holders[0].fate = (call) => fault ?? (call === 'swap' ? 'refuse' : undefined);
      await bench.clock.advance(5_000);
      const { atMs } = await bench.run(site.mark());
      return bench.run(site.backUpAt(base, atMs));
    },
  };
}

async function restore(records) {
  const site = openSite();
  await site.bench.clock.advance(60_000);
  await site.bench.run(restoreRecords(records, site, { selection: {}, onCells: () => 0 }));
  return site.bench;
}

const put = ({ store }, n, level) =>
  store.put(me, { ...at, value: `${n}`, overwrite: true, idempotencyKey: `${n}` }, { level });

async function valuesAt(bench) {
  const { entry } = await bench.run(bench.store.get(me, at, { level: 'ALL' }));
  return entry.live.map(({ value }) => value);
}

test.each([
  [{ conflicts: 'SIBLINGS' }, 'QUORUM'],
  [{ conflicts: 'MERGE' }, 'QUORUM'],
  [{ conflicts: 'MERGE' }, 'LINEARIZABLE'],
  [{ replication: 'LEADER' }, 'LINEARIZABLE'],
  [{ conflicts: 'LAST_WRITE_WINS' }, 'QUORUM'],
])(
  'in %j at %s, a retry of a write from before the mark changes nothing',
  async (settings, level) => {
    const { bench, replayed } = await open(settings);
    // The first writes share swaps or rounds, and the others outnumber a lineage.
    await bench.run(Promise.all([0, 1, 2, 3].map((n) => put(bench, n, level))));
    for (let n = 4; n <= 24; n += 1) await bench.run(put(bench, n, level));
    const restored = await restore(await replayed());
    for (const n of [0, 1, 2, 3, 4, 23]) await restored.run(put(restored, n, level));
    expect(await valuesAt(restored)).toEqual(['24']);
  },
);

test.each(['SIBLINGS', 'MERGE'])(
  'in a %s keyspace, a retry changes nothing although only a lost replica logged its version',
  async (conflicts) => {
    const { bench, holders, replayed } = await open({ conflicts });
    const [minter, ...others] = holders;
    for (const holder of holders) holder.only(holder === minter ? 'hint' : 'swap', 'refuse');
    await expect(bench.run(put(bench, 1, 'QUORUM'))).rejects.toThrow('may or may not');
    await bench.run(bench.store.put(me, { ...at, value: '2', overwrite: true }, { level: 'ONE' }));
    await bench.quiet();
    // The others receive the first write only as the past of the second.
    for (const other of others) other.all(undefined);
    await bench.clock.advance(5_000);
    expect(await valuesAt(bench)).toEqual(['2']);
    const logged = holders.map(({ inner }) =>
      inner.changes.filter(({ ref }) => ref.key === at.key),
    );
    expect(logged.map(({ length }) => length)).toEqual([2, 1, 1]);
    const restored = await restore(await replayed('down'));
    await restored.run(put(restored, 1, 'QUORUM'));
    expect(await valuesAt(restored)).toEqual(['2']);
  },
);

test('the retry of a consensus write that was logged and lost is applied', async () => {
  const { bench, strand, replayed } = await open({});
  await strand(() => put(bench, 1, 'LINEARIZABLE'));
  await bench.run(put(bench, 2, 'LINEARIZABLE'));
  const restored = await restore(await replayed());
  await restored.run(put(restored, 1, 'LINEARIZABLE'));
  expect(await valuesAt(restored)).toEqual(['1']);
});

test('a first attempt stays hidden if its retry was replaced', async () => {
  const { bench, strand, replayed } = await open({});
  await strand(() => put(bench, 1, 'QUORUM'));
  const other = bench.addGateway();
  for (const n of [1, 2]) await bench.run(put(other, n, 'QUORUM'));
  expect(valuesIn(await replayed()).k).toEqual({ x: 2 });
});

test('the retry of a last-write-wins write that lost on arrival changes nothing', async () => {
  const { bench, replayed } = await open({ conflicts: 'LAST_WRITE_WINS' });
  const sendSwaps = delaySwaps(bench);
  const late = put(bench, 1, 'QUORUM');
  await bench.clock.advance(10);
  await bench.run(bench.addGateway().store.put(me, { ...at, value: '2' }, { level: 'ALL' }));
  sendSwaps();
  await bench.run(late);
  const restored = await restore(await replayed());
  await restored.run(put(restored, 1, 'QUORUM'));
  expect(await valuesAt(restored)).toEqual(['2']);
});

/** Holds back the swaps, which a last-write-wins write needs only with an idempotency key. */
function delaySwaps({ replicas }) {
  const { promise, resolve } = Promise.withResolvers();
  for (const replica of replicas) {
    const swap = replica.swap.bind(replica);
    replica.swap = (ref, ...rest) =>
      ref.tenant === me.tenant ? promise.then(() => swap(ref, ...rest)) : swap(ref, ...rest);
  }
  return resolve;
}

describe.each([5_000, 3_600_000])('in two regions, %i ms before a mark', (ageMs) => {
  const once = { idempotencyKey: 'once' };
  test.each([
    ['eu', {}, once, 'b'],
    ['us', {}, once, 'b'],
    ['eu', { idempotencyKey: 'other' }, once, 'b'],
    ['us', { idempotencyKey: 'other' }, once, 'b'],
    ['eu', {}, { idempotencyKey: 'not a retry' }, 'a'],
  ])('a write in %s with %j, followed by %j, leaves %j', async (region, between, last, winner) => {
    const { world, replayed } = await openRegions();
    world.cut();
    await world.eu.put('a', once);
    await world.bench.clock.advance(10);
    await world[region].put('b', between);
    await world.bench.clock.advance(10);
    await world.us.put('a', last);
    expect(await replayed(ageMs)).toBe(winner);
  });
});

test('a provisional write does not count as a retry of an earlier use of its key', async () => {
  const { world, replayed } = await openRegions();
  world.cut();
  await world.eu.put('a', { idempotencyKey: 'daily' });
  await world.eu.put('b');
  world.bench.clock.skewMs += 3_600_000;
  await world.us.put('a', { idempotencyKey: 'daily' });
  expect(await replayed(5_000)).toBe('a');
});

/** The commands reach both regions, even while the gateways do not. */
async function openRegions() {
  const world = await twoRegions({ conflicts: 'LAST_WRITE_WINS' });
  const { bench } = world;
  const addGateway = () => bench.createGateway('eu', { replicas: bench.replicas });
  const { clock, replicas } = bench;
  const site = openSite({ clock, replicas, gateway: {}, addGateway });
  const base = await bench.run(site.backUp());
  async function replayed(ageMs) {
    clock.skewMs += ageMs;
    const { atMs } = await bench.run(site.mark());
    return valuesIn(await bench.run(site.backUpAt(base, atMs)))[order.keyspace][order.key];
  }
  return { world, replayed };
}
