import { describe, expect, test } from '@jest/globals';
import fc from 'fast-check';
import { assembleStore } from '../../src/app/assembly/store.ts';
import { silentLog } from '../../src/base/runtime/log.ts';
import { createMetrics } from '../../src/base/runtime/metrics.ts';
import { seededRandom } from '../../src/base/runtime/random.ts';
import { FetchShares } from '../../src/replication/coordinator/range/fetch-shares.ts';
import { PageOrder } from '../../src/replication/coordinator/range/range-order.ts';
import { me, UncachedBench } from '../support/bench.ts';
import { indexedKeyspace, keysOf } from './find-world.ts';

const tripMs = 1;
const numbered = (n) => `k${String(n).padStart(4, '0')}`;
const upTo = (count) => Array.from({ length: count }, (_, n) => n);
const every = (step, count) => upTo(count / step - 1).map((n) => numbered((n + 1) * step));

/** Has as many partitions as a real cluster. */
class WideBench extends UncachedBench {
  addGateway() {
    const { clock, replicas } = this;
    const runtime = { clock, random: seededRandom(1), log: silentLog, metrics: createMetrics() };
    const timeouts = { requestMs: 2_000, mintMs: 500 };
    const settings = { partitions: 256, signingKeys: ['a key'], timeouts, pageBytes: Infinity };
    this.gateways.push(
      assembleStore({ ...runtime, ...settings, replicas, readCache: this.readCache }),
    );
    return this.gateway;
  }
}

/** Stores `count` keys with their number in "n". `measure` counts what the replicas do for a read. */
async function filled(replicas, count, settings = {}) {
  const world = await indexedKeyspace(['/n'], settings, new WideBench(replicas));
  const { bench, keyspace } = world;
  const write = (method, args) => bench.store[method](me, { keyspace: 'tasks', ...args }, {});
  const put = (n) => write('put', { key: numbered(n), value: `{"n":${n}}`, overwrite: true });
  await bench.run(Promise.all(upTo(count).map(put)));
  await bench.quiet();
  let counts;
  for (const replica of bench.replicas) {
    for (const method of ['scan', 'pageDigest']) {
      const send = replica[method].bind(replica);
      replica[method] = async (request, options) => {
        if (request.storageName !== keyspace.storageName) return send(request, options);
        const own = counts;
        own.asked.add(replica.id);
        await bench.clock.sleep(tripMs);
        const page = await send(request, options);
        own.records += page.cells?.length ?? 0;
        return page;
      };
    }
  }
  async function measure(read) {
    counts = { records: 0, asked: new Set() };
    const page = await read();
    // The clock is virtual, and only calls take time.
    const trips = page.receipt.elapsedMs / tripMs;
    await bench.clock.advance(10);
    return { page, records: counts.records, asked: counts.asked.size, trips };
  }
  const remove = (numbers) =>
    bench.run(
      Promise.all(numbers.map((n) => write('delete', { key: numbered(n), overwrite: true }))),
    );
  const reads = {
    range: (n, first = 50) => world.call('range')({ from: numbered(n), first }),
    find: (n, first = 50) => world.find({ from: String(n), first }),
  };
  return { ...world, measure, remove, reads };
}

const most = (runs, name) => Math.max(...runs.map((run) => run[name]));

describe('a page of 50 that needs every replica', () => {
  test.each([
    [3, 51],
    [4, 150],
    [12, 280],
    [48, 400],
  ])('takes only a share from each of %i', async (replicas, maxRecords) => {
    const { measure, reads } = await filled(replicas, 1_000);
    for (const read of Object.values(reads)) {
      const runs = [];
      for (const n of upTo(12).map((at) => at * 50)) {
        runs.push(await measure(() => read(n)));
        expect(keysOf(runs.at(-1).page)).toEqual(upTo(50).map((at) => numbered(n + at)));
      }
      expect(most(runs, 'records')).toBeLessThanOrEqual(maxRecords);
      expect(most(runs, 'trips')).toBeLessThanOrEqual(2);
    }
  });

  test.each([
    ['one range', 200, 2],
    ['one small range after another', 8, 3],
  ])('takes few round trips if its matches are in %s', async (_name, step, maxTrips) => {
    const splitKeys = [...every(step, 400), ...upTo(100).map((n) => `z${n}`)];
    const { measure, reads } = await filled(48, 400, { partitioner: 'RANGE', splitKeys });
    const { page, trips } = await measure(() => reads.find(0));
    expect(keysOf(page)).toEqual(upTo(50).map(numbered));
    expect(trips).toBeLessThanOrEqual(maxTrips);
  });

  test('passes many deleted keys in few round trips', async () => {
    const { measure, reads, remove } = await filled(24, 800);
    await remove(upTo(700).map((n) => n + 45));
    const { page, trips } = await measure(() => reads.range(0));
    expect(keysOf(page)).toEqual([...upTo(45), 745, 746, 747, 748, 749].map(numbered));
    expect(trips).toBeLessThanOrEqual(4);
  });
});

test('a range of keys asks the replicas of as many ranges as it needs', async () => {
  const splitKeys = [...every(100, 400), ...upTo(100).map((n) => `z${n}`)];
  const { measure, reads, call } = await filled(48, 400, { partitioner: 'RANGE', splitKeys });
  const within = await measure(() => reads.range(0));
  expect(within).toMatchObject({ records: 51, trips: 1, page: { hasNextPage: true } });
  expect(within.asked).toBeLessThanOrEqual(3);
  const backward = await measure(() => call('range')({ to: numbered(400), last: 50 }));
  expect(keysOf(backward.page)).toEqual(upTo(50).map((n) => numbered(350 + n)));
  expect(backward.asked).toBeLessThanOrEqual(3);
  const across = await measure(() => reads.range(70));
  expect(keysOf(across.page)).toEqual(upTo(50).map((n) => numbered(70 + n)));
  expect(across.asked).toBeLessThanOrEqual(12);
  const last = await measure(() => reads.range(390));
  expect([last.page.edges.length, last.page.hasNextPage]).toEqual([10, false]);
});

test('a receipt reports a repair in the first range, although the page was read again', async () => {
  const settings = { partitioner: 'RANGE', splitKeys: every(10, 400) };
  const { bench, call, put, without } = await indexedKeyspace(
    ['/n'],
    settings,
    new UncachedBench(12),
  );
  const { receipt: first } = await put(numbered(0), { n: 0 }, { level: 'ALL' });
  const [lagging, down] = first.replicas.map(({ replica }) =>
    bench.replicas.find(({ id }) => id === replica),
  );
  await without([lagging], () => put(numbered(0), { n: 1 }));
  const { receipt } = await without([down], () => call('range')({ first: 50 }));
  expect(receipt).toMatchObject({ required: 2, stale: 1, repaired: 1 });
});

test('while a page waits for a slow replica, the others are not read far ahead', () => {
  const shares = new FetchShares(new Map([['a', 1]]), 51, new PageOrder(false));
  const progress = { decidedUpTo: 'k', passed: 4_000, found: 0 };
  const holding = (rows) => ({ id: 'a', receivedRows: rows, keys: () => upTo(rows).map(numbered) });
  expect([100, 1_001].map((rows) => shares.isRunningOut(holding(rows), progress))).toEqual([
    true,
    false,
  ]);
});

test('pages equal a plain filter, wherever the keys are and whichever replica lags', () => {
  const key = fc.tuple(fc.constantFrom(...'abcd'), fc.nat(30)).map((parts) => parts.join(''));
  const value = fc.option(fc.record({ s: fc.nat(1), n: fc.nat(9) }), { freq: 4 });
  const scenario = fc.record({
    replicas: fc.constantFrom(3, 4, 7, 12),
    splitKeys: fc.option(fc.uniqueArray(key, { maxLength: 12, size: 'max' }), { freq: 3 }),
    writes: fc.array(fc.tuple(key, value, fc.nat(11)), { minLength: 40, maxLength: 90 }),
    delays: fc.array(fc.nat(4), { minLength: 12, maxLength: 12 }),
    keyPrefix: fc.constantFrom(undefined, 'a', 'b1', 'd'),
    size: fc.integer({ min: 1, max: 25 }),
    reverse: fc.boolean(),
  });
  const check = async ({ replicas, splitKeys, writes, delays, keyPrefix, size, reverse }) => {
    const settings = splitKeys ? { partitioner: 'RANGE', splitKeys } : {};
    const world = await indexedKeyspace(['/s', '/n'], settings, new UncachedBench(replicas));
    const { bench, call, find, put, without } = world;
    const model = new Map();
    for (const [key, value, lagging] of writes) {
      await without([bench.replicas[lagging % replicas]], () =>
        value ? put(key, value) : call('delete')({ key, overwrite: true }),
      );
      if (value) model.set(key, value);
      else model.delete(key);
    }
    bench.replicas.forEach((replica, at) => replica.all({ afterMs: delays[at] }));
    async function walk(read, args) {
      const keys = [];
      for (let cursor, more = true; more;) {
        const paging = reverse ? { last: size, before: cursor } : { first: size, after: cursor };
        const page = await read({ ...args, ...paging });
        more = reverse ? page.hasPreviousPage : page.hasNextPage;
        if (more) expect(page.edges).toHaveLength(size);
        cursor = page.edges.at(reverse ? 0 : -1)?.cursor;
        keys[reverse ? 'unshift' : 'push'](...keysOf(page));
      }
      return keys;
    }
    const all = [...model.keys()].sort();
    const found = all
      .filter((key) => key.startsWith(keyPrefix ?? '') && model.get(key).s === 1)
      .sort((a, b) => model.get(a).n - model.get(b).n);
    const { n = 0 } = model.get(found[0]) ?? {};
    expect(await walk(find, { equal: [1, n], keyPrefix })).toEqual(
      found.filter((key) => model.get(key).n === n),
    );
    expect(await walk(find, { equal: [1], keyPrefix })).toEqual(found);
    expect(await walk(call('range'), {})).toEqual(all);
  };
  return fc.assert(fc.asyncProperty(scenario, check), { numRuns: 25 });
});

test('lists of single ranges keep twelve replicas about equally busy, although some hold more of them', async () => {
  const [ranges, rounds] = [256, 3];
  const settings = { partitioner: 'RANGE', splitKeys: every(1, ranges) };
  const { bench, call } = await filled(12, 0, settings);
  const calls = bench.replicas.map(() => 0);
  for (const [index, replica] of bench.replicas.entries())
    for (const method of ['scan', 'pageDigest'])
      replica[method] = (request, options) => {
        if (request.tenant === me.tenant) calls[index] += 1;
        return replica.inner[method](request, options);
      };
  for (const n of upTo(rounds).flatMap(() => upTo(ranges))) {
    await call('range')({ prefix: numbered(n), first: 50 });
    await bench.clock.advance(7);
  }
  const mean = calls.reduce((sum, count) => sum + count) / calls.length;
  expect(Math.max(...calls) / mean).toBeLessThan(1.1);
});
