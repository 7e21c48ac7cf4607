import { describe, expect, test } from '@jest/globals';
import { Mirrors } from '../../../src/app/assembly/mirrors.ts';
import { targetFor } from '../../../src/data/schemas/pushes/model-state.ts';
import { compile } from '../../graphql/models/support.ts';
import { me } from '../../support/bench.ts';
import { RegionBench } from '../../support/region-bench.ts';

/** With this many counters, 44 updates reach the limit of 2,200 increments. */
const counters = Array.from({ length: 50 }, (_, index) => `c${index}`);
const updatesInLimit = 44;
const fields = counters.map((name) => `${name}: Int! @counter`).join(' ');
const [model] = compile(`type Post @model { id: ID! title: String ${fields} }`).models;
const at = { keyspace: 'Post', key: 'p' };
const fresh = JSON.stringify(Object.fromEntries(counters.map((name) => [name, 0])));

async function open(sizes = { eu: 3, us: 2 }) {
  const bench = new RegionBench(sizes);
  const { settings } = targetFor(model, undefined, { defaultFactor: 3 });
  const { regions: _, replicationFactor: __, ...unplaced } = settings;
  await bench.keyspace('Post', unplaced);
  for (const assembled of bench.gateways.values())
    await bench.run(new Mirrors(assembled, { credentials: [], maxCutOffMs: 3_600_000 }).start());
  const start = (region, level, action, write) =>
    bench
      .store(region)
      .write(
        { caller: me, options: { level } },
        { ...at, ...write, record: { action, shape: model.shape } },
      );
  const send = async (...request) => {
    await bench.run(start(...request));
    await bench.clock.advance(300);
  };
  const increments = (amount, names) => ({
    kind: 'update',
    changes: names.map((name) => ({ kind: 'increment', path: `/${name}`, value: `${amount}` })),
  });
  const create = (level) => send('eu', level, 'create', { kind: 'put', value: fresh });
  await create('ALL');
  await bench.clock.advance(1_000);
  return {
    bench,
    async add(count, amount, { region = 'us', level = 'LOCAL_QUORUM', names = ['c0'] } = {}) {
      for (let nth = 0; nth < count; nth += 1)
        await send(region, level, 'update', increments(amount, names));
    },
    addTogether(count) {
      const add = () => start('us', 'LOCAL_QUORUM', 'update', increments(1, ['c0']));
      return bench.run(Promise.all(Array.from({ length: count }, add)));
    },
    retitle() {
      const changes = [{ kind: 'set', path: '/title', value: '"new"' }];
      return send('us', 'LOCAL_QUORUM', 'update', { kind: 'update', changes });
    },
    async replace() {
      await send('eu', 'QUORUM', 'delete', { kind: 'delete' });
      await create('QUORUM');
    },
    async heal() {
      bench.isolated.clear();
      for (const { cluster } of bench.gateways.values())
        for (let probe = 0; probe < 5; probe += 1) {
          await bench.clock.advance(1_000);
          await bench.run(Promise.all(cluster.replicas.map((replica) => replica.probe(1_000))));
        }
    },
    async count() {
      const { entry } = await bench.run(bench.store('eu').get(me, at, { level: 'ALL' }));
      return JSON.parse(entry.live[0].value).c0;
    },
    /** The largest number of subtotals in a total. */
    subtotals() {
      const rows = bench.replicas.flatMap(({ inner }) => [...inner.snapshot()]);
      const versions = rows.flatMap(([, { cell }]) => cell.siblings);
      const totals = versions.flatMap(({ parts }) => parts?.more ?? []);
      return Math.max(...totals.map(({ plainSums = [] }) => plainSums.length));
    },
  };
}

test('a new record gets exactly the later increments of a region that was cut off', async () => {
  const { bench, add, replace, heal, count, subtotals } = await open();
  await add(40, 1_000_000);
  bench.isolated.add('us');
  await add(50, 1_000);
  await replace();
  await add(150, 1);
  await heal();
  expect(await count()).toBe(150);
  await add(3, 1, { region: 'eu', level: 'ALL' });
  expect([await count(), subtotals() < 5]).toEqual([153, true]);
});

test('a region that has missed a creation confirms nothing after it reconnects', async () => {
  const { bench, add, replace, heal, count } = await open();
  bench.isolated.add('us');
  await add(50, 1_000);
  await replace();
  await add(50, 1);
  await heal();
  await add(50, 1);
  expect(await count()).toBe(100);
});

test.each([
  ['all replicas respond', { eu: 3, us: 2 }, false],
  ['one of two equal regions is cut off', { eu: 3, us: 3 }, true],
])('a counter keeps few subtotals if %s', async (_name, sizes, isCut) => {
  const { bench, add, heal, count, subtotals } = await open(sizes);
  if (isCut) bench.isolated.add('us');
  await add(150, 1);
  expect(subtotals()).toBeLessThan(40);
  await heal();
  expect(await count()).toBe(150);
});

test('a quiet counter keeps few subtotals although each write has a new gateway', async () => {
  const { bench, add, count, subtotals } = await open();
  for (let nth = 0; nth < 40; nth += 1) {
    bench.gateways.set('us', bench.createGateway('us'));
    await add(1, 1);
    await bench.clock.advance(2_000);
  }
  expect([await count(), subtotals() < 15]).toEqual([40, true]);
});

test('a busy counter is confirmed without a swap of its own', async () => {
  const { bench, add } = await open();
  await add(40, 1);
  const rows = bench.replicas.flatMap(({ inner }) => [...inner.snapshot()]);
  const records = rows.flatMap(([, { cell }]) => [...(cell.outcomes?.keys() ?? [])]);
  expect(records.filter((id) => id.startsWith('generation'))).toEqual([]);
});

test('concurrent increments share a subtotal', async () => {
  const { addTogether, count, subtotals } = await open();
  await addTogether(30);
  expect([await count(), subtotals() < 5]).toEqual([30, true]);
});

describe('at the limit of increments in a region that is cut off,', () => {
  async function reachLimit() {
    const site = await open();
    await site.add(20, 0, { names: counters });
    site.bench.isolated.add('us');
    await site.add(updatesInLimit - 4, 1_000, { names: counters });
    return site;
  }

  test.each([
    ['the same record', false, (updatesInLimit - 4) * 1_000 + 5],
    ['a new record', true, 5],
  ])('only increments are refused, until it reconnects to %s', async (_name, replaces, total) => {
    const { add, retitle, replace, heal, count } = await reachLimit();
    if (replaces) await replace();
    await add(4, 1, { names: counters });
    await expect(add(1, 100)).rejects.toMatchObject({
      code: 'LIMIT_EXCEEDED',
      message: expect.stringMatching(/too many increments .* \(limit 2200\)/),
    });
    await retitle();
    await heal();
    await add(1, 1);
    expect(await count()).toBe(total);
  });
});
