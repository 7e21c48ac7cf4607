import { describe, expect, test } from '@jest/globals';
import { me, rejectionOf } from '../support/bench.ts';
import { RegionBench } from '../support/region-bench.ts';

const ref = { keyspace: 'carts', key: 'ann' };

describe('a keyspace with regions', () => {
  test('has the requested number of primaries in each region', async () => {
    const bench = new RegionBench({ eu: 5, us: 3 });
    const regions = [
      { region: 'eu', copies: 3 },
      { region: 'us', copies: 2 },
    ];
    const keyspace = await bench.keyspace('carts', { regions });
    for (let index = 0; index < 50; index += 1) {
      const { targets } = bench.gateways.get('us')!.cluster.placeKey(keyspace, `key ${index}`);
      expect(targets.map(({ replica }) => replica.region)).toEqual(['eu', 'eu', 'eu', 'us', 'us']);
    }
  });

  test('serves LOCAL_QUORUM in a region that is cut off, and refuses QUORUM', async () => {
    const bench = new RegionBench();
    await bench.keyspace('carts');
    bench.isolated.add('us');
    const store = bench.store('us');
    const level = 'LOCAL_QUORUM';
    const put = await bench.timed(() => store.put(me, { ...ref, value: '1' }, { level }));
    const get = await bench.timed(() => store.get(me, ref, { level }));
    expect([put.crossings, get.crossings]).toEqual([0, 0]);
    expect(get.result.entry.live.map(({ value }) => value)).toEqual(['1']);
    const error = await rejectionOf(bench.run(store.get(me, ref, { level: 'QUORUM' })));
    expect(error.code).toBe('READ_TIMEOUT');
  });
});
