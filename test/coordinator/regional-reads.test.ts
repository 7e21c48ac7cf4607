import { describe, expect, test } from '@jest/globals';
import { isGlobalQuorum } from '../../src/replication/coordinator/receipt.ts';
import { me, rejectionOf } from '../support/bench.ts';
import { RegionBench } from '../support/region-bench.ts';

const keyspace = 'tasks';
const keys = ['a', 'b', 'c', 'd'];
const ref = { keyspace, key: 'a' };
const local = { level: 'LOCAL_QUORUM' };
const index = { name: 'byOwner', fields: ['/owner', '/status'] };
const query = { keyspace, index: index.name, equal: ['"ann"', '"open"'], first: 10 };
const task = '{"owner":"ann","status":"open"}';
const keysOf = ({ edges }) => edges.map(({ entry }) => entry.key);

/** Background comparisons are off, so every replica call belongs to a request. */
async function setUp(sizes = { eu: 3, us: 3 }, settings = {}) {
  const bench = new RegionBench(sizes, { repair: { comparedPerSecond: 0 } });
  await bench.keyspace(keyspace, settings);
  const store = bench.store('eu');
  await bench.run(store.createIndex(me, keyspace, index));
  await bench.run(bench.clock.sleep(10_000));
  for (const region of Object.keys(sizes))
    await bench.run(bench.store(region).keyspace(me, keyspace));
  const put = (key, level, value = task) =>
    bench.run(store.put(me, { keyspace, key, value }, { level }));
  /** Only these replicas accept calls. */
  const keepUp = (...ids) => {
    for (const replica of bench.replicas)
      replica.fate = () => (ids.includes(replica.id) ? undefined : 'refuse');
  };
  const reads = {
    get: (options) => store.get(me, ref, options),
    getMany: (options) => store.getMany(me, { keyspace, keys }, options),
    range: (options) => store.range(me, { keyspace, first: 10 }, options),
    'short range': (options) => store.range(me, { keyspace, first: 2 }, options),
    find: (options) => store.find(me, query, options),
  };
  return { bench, store, put, keepUp, reads };
}

const paths = ['get', 'getMany', 'range', 'short range', 'find'];
const calledIn = ({ replicas }, region) =>
  replicas.filter((outcome) => outcome.region === region && outcome.status !== 'NOT_ASKED').length;

describe.each(paths)('%s', (path) => {
  test('crosses regions at most once, and calls the fewest remote replicas', async () => {
    const { bench, put, reads } = await setUp({ eu: 3, us: 3, za: 3 });
    for (const key of keys) await put(key, 'ALL');
    const costs = {};
    for (const level of ['ONE', 'LOCAL_QUORUM', 'QUORUM', 'EACH_QUORUM']) {
      const { result, crossings } = await bench.timed(() => reads[path]({ level }));
      const { receipt } = result;
      const remote = calledIn(receipt, 'us') + calledIn(receipt, 'za');
      costs[level] = { crossings, remote, required: receipt.required };
      expect([receipt.region, receipt.replicas.length]).toEqual(['eu', 9]);
      expect(receipt.answered).toBeGreaterThanOrEqual(receipt.required);
    }
    expect(costs).toEqual({
      ONE: { crossings: 0, remote: 0, required: 1 },
      LOCAL_QUORUM: { crossings: 0, remote: 0, required: 2 },
      QUORUM: { crossings: 1, remote: 2, required: 5 },
      EACH_QUORUM: { crossings: 1, remote: 4, required: 6 },
    });
  });

  test('names the region that lacks its majority, although QUORUM succeeds', async () => {
    const { bench, put, keepUp, reads } = await setUp();
    await put('a', 'ALL');
    keepUp('eu-1', 'us-1', 'us-2', 'us-3');
    await bench.run(reads[path]({ level: 'QUORUM' }));
    for (const level of ['LOCAL_QUORUM', 'EACH_QUORUM']) {
      const { result, crossings } = await bench.timed(() => rejectionOf(reads[path]({ level })));
      expect([crossings, result.details.region, result.details.required]).toEqual([0, 'eu', 2]);
      expect(result.message).toContain('in region "eu"');
    }
  });

  test('writes back locally at LOCAL_QUORUM, and to each region at EACH_QUORUM', async () => {
    const { bench, put, keepUp, reads } = await setUp({ eu: 3, us: 3 });
    keepUp('eu-1');
    await put('a', 'ONE');
    await bench.run(bench.clock.sleep(1_000));
    const holders = async () => {
      keepUp(...bench.replicas.map(({ id }) => id));
      const copies = await bench.run(bench.store('eu').copies(me, ref, {}));
      return copies.filter(({ cell }) => cell.siblings.length > 0).map((copy) => copy.replica);
    };
    keepUp('eu-1', 'eu-2', 'us-1', 'us-2', 'us-3');
    await bench.run(reads[path](local));
    await bench.run(bench.clock.sleep(1_000));
    expect((await holders()).toSorted()).toEqual(['eu-1', 'eu-2']);
    keepUp('eu-1', 'eu-2', 'us-2', 'us-3');
    await bench.run(reads[path]({ level: 'EACH_QUORUM' }));
    expect((await holders()).toSorted()).toEqual(['eu-1', 'eu-2', 'us-2', 'us-3']);
  });
});

test('a local range covers partitions with different replicas while its region is cut off', async () => {
  const { bench, store, put } = await setUp({ eu: 5, us: 4 });
  const all = Array.from({ length: 20 }, (_, nth) => `key ${10 + nth}`);
  bench.isolated.add('eu');
  for (const key of all) await put(key, 'LOCAL_QUORUM');
  bench.replica('eu-2').fate = () => 'down';
  const page = await bench.run(store.range(me, { keyspace, first: 50 }, local));
  expect(keysOf(page)).toEqual(all);
});

test('EACH_QUORUM replaces a failed replica within its region', async () => {
  const { bench, put, keepUp, reads } = await setUp();
  await put('a', 'ALL');
  const { receipt: healthy } = await bench.run(reads.get({ level: 'EACH_QUORUM' }));
  const used = healthy.replicas.find(({ region, status }) => region === 'us' && status === 'OK');
  keepUp(...bench.replicas.map(({ id }) => id).filter((id) => id !== used.replica));
  const { receipt } = await bench.run(reads.get({ level: 'EACH_QUORUM' }));
  expect([calledIn(receipt, 'eu'), calledIn(receipt, 'us')]).toEqual([2, 3]);
});

test('a deletion that only a global majority holds does not come back in a local range', async () => {
  const { bench, store, put, keepUp, reads } = await setUp();
  const us = ['us-1', 'us-2', 'us-3'];
  keepUp('eu-1', 'eu-3', ...us);
  const { entry } = await put('a', 'EACH_QUORUM');
  await bench.run(bench.clock.sleep(1_000));
  keepUp('eu-1', ...us);
  const context = store.contextOf(entry, me);
  await bench.run(store.delete(me, { ...ref, context }, { level: 'QUORUM' }));
  await bench.run(bench.clock.sleep(1_500));
  await bench.run(bench.gateways.get('us').repair.retirer.runPass());
  for (const pair of [
    ['eu-1', 'eu-2'],
    ['eu-2', 'eu-3'],
  ]) {
    keepUp(...pair);
    expect(keysOf(await bench.run(reads.range(local)))).toEqual([]);
  }
});

test.each([
  ['LOCAL_QUORUM', ['a']],
  ['ONE', []],
])('after a write at %s, a local find of the merged document returns %j', async (level, found) => {
  const { bench, store, put, keepUp } = await setUp({ eu: 3, us: 3 }, { conflicts: 'MERGE' });
  await put('a', 'ALL', '{"owner":0,"status":0}');
  bench.isolated.add('eu');
  // An increment does not read first, so it repairs no replica.
  const increment = (path, options) => {
    const changes = [{ kind: 'increment', path, value: '1' }];
    return bench.run(store.update(me, { ...ref, changes }, options));
  };
  const { cluster } = bench.gateways.get('eu');
  const { targets } = cluster.placeKey(await bench.run(store.keyspace(me, keyspace)), 'a');
  const [first, second, third] = targets.map(({ replica }) => replica.id);
  keepUp(second, third);
  await increment('/owner', local);
  keepUp(first, third);
  // A successful call makes the first replica mint again.
  await bench.run(cluster.replica(first).ping({ deadlineMs: Infinity }));
  await increment('/status', { level });
  keepUp(first, second);
  const page = await bench.run(store.find(me, { ...query, equal: ['1', '1'] }, local));
  expect(keysOf(page)).toEqual(found);
});

describe('a receipt', () => {
  test('of a local quorum is no evidence of a global majority, whatever its size', async () => {
    const { bench, reads } = await setUp({ eu: 3, us: 1 });
    const { receipt } = await bench.run(reads.get(local));
    expect(isGlobalQuorum(receipt, 3)).toBe(false);
    expect(isGlobalQuorum((await bench.run(reads.get({ level: 'QUORUM' }))).receipt, 4)).toBe(true);
  });

  test.each([
    ['LOCAL_QUORUM', { LOCAL_QUORUM: false, QUORUM: false, EACH_QUORUM: true, ALL: true }],
    ['QUORUM', { LOCAL_QUORUM: false, QUORUM: true, EACH_QUORUM: true, ALL: true }],
    ['EACH_QUORUM', { ONE: false, LOCAL_QUORUM: true, QUORUM: true, EACH_QUORUM: true }],
  ])('says whether a read overlaps writes at %s', async (defaultWriteLevel, expected) => {
    const { bench, reads } = await setUp({ eu: 3, us: 3 }, { defaultWriteLevel });
    const found = {};
    for (const level of Object.keys(expected))
      found[level] = (await bench.run(reads.get({ level }))).receipt.overlapping;
    expect(found).toEqual(expected);
  });
});

test('a replica count meets a minimum of EACH_QUORUM only if it includes each majority', async () => {
  const minimum = { minimumReadLevel: 'EACH_QUORUM', defaultReadLevel: 'EACH_QUORUM' };
  const { bench, reads } = await setUp({ eu: 3, us: 3 }, minimum);
  expect((await rejectionOf(bench.run(reads.get({ replicas: 4 })))).code).toBe('LEVEL_NOT_ALLOWED');
  expect((await bench.run(reads.get({ replicas: 5 }))).receipt.required).toBe(5);
});

test('a document that matches only with the writes of two regions is found once they have met', async () => {
  const { bench, store, put } = await setUp({ eu: 3, us: 3 }, { conflicts: 'MERGE' });
  await put('a', 'ALL', '{"owner":0,"status":0}');
  bench.isolated.add('eu');
  for (const [region, path] of Object.entries({ eu: '/owner', us: '/status' })) {
    const changes = [{ kind: 'increment', path, value: '1' }];
    await bench.run(bench.store(region).update(me, { ...ref, changes }, local));
  }
  await bench.clock.advance(100);
  bench.isolated.clear();
  const each = { level: 'EACH_QUORUM' };
  const find = async (equal) => keysOf(await bench.run(store.find(me, { ...query, equal }, each)));
  expect(await find(['1', '1'])).toEqual([]);
  // One region lists the key under its owner, so this query reads and repairs it.
  expect(await find(['1'])).toEqual(['a']);
  expect(await find(['1', '1'])).toEqual(['a']);
});
