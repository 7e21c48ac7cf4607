import { describe, expect, test } from '@jest/globals';
import { me } from '../support/bench.ts';
import { RegionBench } from '../support/region-bench.ts';

const keyspace = 'orders';
const value = '{"status":"open"}';
const levels = ['ONE', 'READ_YOUR_WRITES', 'SESSION', 'LOCAL_QUORUM', 'QUORUM', 'EACH_QUORUM'];

/** The round trips between two regions that each operation waits for, at each of `levels`. */
const crossings = {
  get: [0, 0, 0, 0, 1, 1],
  getMany: [0, 0, 0, 0, 1, 1],
  range: [0, 0, 0, 0, 1, 1],
  find: [0, 0, 0, 0, 1, 1],
  put: [0, 0, 0, 0, 1, 1],
  'put with a key': [0, 0, 0, 0, 1, 1],
  putMany: [0, 0, 0, 0, 1, 1],
  'increment with a key': [0, 0, 0, 0, 1, 1],
  delete: [0, 0, 0, 0, 1, 1],
  // At EACH_QUORUM, these first read what the other region has written at LOCAL_QUORUM.
  'delete without a context': [0, 0, 0, 0, 1, 2],
  update: [0, 0, 0, 0, 1, 2],
  deleteMany: [0, 0, 0, 0, 1, 2],
  // A range omits tombstones, so only a quorum shows that the keys it skips are deleted beyond this region.
  deleteRange: [0, 0, 0, 0, 2, 2],
};

const edit = (kind, path, text) => ({ changes: [{ kind, path, value: text }] });
const once = { idempotencyKey: 'once' };

const operations = {
  get: (store, { key }, options) => store.get(me, { keyspace, key }, options),
  getMany: (store, { key }, options) => store.getMany(me, { keyspace, keys: [key, 'x'] }, options),
  range: (store, { key }, options) => store.range(me, { keyspace, prefix: key }, options),
  find: (store, _, options) =>
    store.find(me, { keyspace, index: 'status', equal: ['"open"'] }, options),
  put: (store, at, options) => store.put(me, { ...at, value }, options),
  'put with a key': (store, at, options) => store.put(me, { ...at, value, ...once }, options),
  putMany: (store, { key, context }, options) =>
    store.putMany(me, { keyspace, items: [{ key, context, value }] }, options),
  'increment with a key': (store, { key }, options) =>
    store.update(me, { keyspace, key, ...edit('increment', '/count', '1'), ...once }, options),
  delete: (store, at, options) => store.delete(me, at, options),
  'delete without a context': (store, { key }, options) =>
    store.delete(me, { keyspace, key }, options),
  update: (store, { key }, options) =>
    store.update(me, { keyspace, key, ...edit('set', '/status', '"paid"') }, options),
  deleteMany: (store, { key }, options) => store.deleteMany(me, { keyspace, keys: [key] }, options),
  deleteRange: (store, { key }, options) =>
    store.deleteRange(me, { keyspace, prefix: key }, options),
};

async function open(settings) {
  const bench = new RegionBench();
  await bench.keyspace(keyspace, settings);
  const store = bench.store('eu');
  await bench.run(store.createIndex(me, keyspace, { name: 'status', fields: ['/status'] }));
  await bench.run(
    bench.gateways.get('eu').indexBuilder.build(await bench.run(store.keyspace(me, keyspace))),
  );
  let keys = 0;
  return async (name, level) => {
    const at = { keyspace, key: `key ${(keys += 1)}.` };
    const { entry } = await bench.run(store.put(me, { ...at, value }, { level: 'ALL' }));
    const context = store.contextOf(entry);
    const timed = await bench.timed(() => operations[name](store, { ...at, context }, { level }));
    expect(timed.result.failed ?? []).toEqual([]);
    expect(timed.result.results?.filter(({ error }) => error) ?? []).toEqual([]);
    await bench.clock.advance(200);
    return timed.crossings;
  };
}

describe('round trips between regions', () => {
  test.each(['SIBLINGS', 'MERGE', 'LAST_WRITE_WINS'])('with %s', async (conflicts) => {
    const count = await open({ conflicts });
    const expected = { ...crossings };
    if (conflicts !== 'MERGE') {
      delete expected.update;
      delete expected['increment with a key'];
    }
    const measured = {};
    for (const name of Object.keys(expected)) {
      measured[name] = [];
      for (const level of levels) measured[name].push(await count(name, level));
    }
    expect(measured).toEqual(expected);
  });

  test.each(levels.slice(0, 4))('large deletions at %s work during a cut', async (level) => {
    const bench = new RegionBench();
    await bench.keyspace(keyspace);
    const store = bench.store('eu');
    bench.isolated.add('eu');
    const keys = Array.from({ length: 160 }, (_, index) => `k${index}`);
    const items = keys.map((key) => ({ key, value }));
    const { session } = await bench.run(store.putMany(me, { keyspace, items }, { level }));
    const many = await bench.timed(() =>
      store.deleteMany(me, { keyspace, keys: keys.slice(0, 40) }, { level, session }),
    );
    const rest = await bench.timed(() =>
      store.deleteRange(me, { keyspace, prefix: 'k' }, { level, session: many.result.session }),
    );
    expect([many, rest]).toMatchObject([
      { crossings: 0, result: { deleted: 40, failed: [] } },
      { crossings: 0, result: { deleted: 120, failed: [] } },
    ]);
  });

  test('deleteMany at QUORUM leaves no deletion in only one region', async () => {
    const bench = new RegionBench();
    await bench.keyspace(keyspace);
    const [eu, us] = [bench.store('eu'), bench.store('us')];
    const at = { keyspace, key: 'a' };
    await bench.run(eu.put(me, { ...at, value }, { level: 'ALL' }));
    bench.isolated.add('eu');
    await bench.run(eu.delete(me, at, { level: 'LOCAL_QUORUM' }));
    await bench.clock.advance(100);
    bench.isolated.clear();
    const liveInUs = async () => (await bench.run(us.get(me, at, { replicas: 3 }))).entry.live;
    expect(await liveInUs()).toHaveLength(1);
    await bench.run(eu.deleteMany(me, { keyspace, keys: ['a'] }, { level: 'QUORUM' }));
    expect(await liveInUs()).toEqual([]);
  });

  test('control: a keyspace without regions crosses for every majority', async () => {
    const count = await open({ regions: undefined, replicationFactor: 6 });
    expect(await count('get', 'LOCAL_QUORUM')).toBe(1);
    expect(await count('put with a key', 'ONE')).toBe(2);
    expect(await count('put with a key', 'QUORUM')).toBe(2);
  });
});
