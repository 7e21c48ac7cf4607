import { me } from '../../support/bench.ts';
import { RegionBench } from '../../support/region-bench.ts';

export const at = { keyspace: 'orders', key: 'k' };
export const local = { level: 'LOCAL_QUORUM' };

/** One key in the regions `eu` and `us`. Requests are at LOCAL_QUORUM by default. */
export async function twoRegions(settings, sizes, gatewayOptions) {
  const bench = new RegionBench(sizes, gatewayOptions);
  const keyspace = await bench.keyspace(at.keyspace, settings);
  const clientOf = (region) => {
    const store = bench.store(region);
    const put = (value, args, options = local) =>
      store.put(me, { ...at, value: JSON.stringify(value), ...args }, options);
    const edit = (kind, value, args, options = local) =>
      store.update(
        me,
        { ...at, changes: [{ kind, path: '/field', value: JSON.stringify(value) }], ...args },
        options,
      );
    const get = (options = local) => bench.run(store.get(me, at, options));
    return {
      store,
      startEdit: edit,
      put: (...args) => bench.run(put(...args)),
      edit: (...args) => bench.run(edit(...args)),
      values: async (options) =>
        (await get(options)).entry.live.map(({ value }) => JSON.parse(value)),
      context: async () => store.contextOf((await get()).entry),
      resolve: (writeId) => bench.run(store.resolveWrite(me, { ...at, writeId }, {})),
    };
  };
  const eu = clientOf('eu');
  const reconnect = async () => {
    await bench.clock.advance(5_000);
    bench.isolated.clear();
    const replicas = [...bench.gateways.values()].flatMap(({ cluster }) => cluster.replicas);
    const check = (replica) =>
      replica.state === 'DOWN'
        ? replica.probe(1_000)
        : replica.ping({ deadlineMs: bench.clock.monotonicMs() + 1_000 });
    for (let round = 0; round < 20 && replicas.some(({ state }) => state !== 'UP'); round += 1) {
      await bench.run(Promise.all(replicas.map(check)));
      await bench.clock.advance(1_000);
    }
  };
  return {
    bench,
    eu,
    us: clientOf('us'),
    placed: bench.gateways.get('eu').cluster.placeKey(keyspace, at.key),
    cut: () => void bench.isolated.add('us'),
    reconnect,
    /** Ends the cut, repairs every replica, and returns the key's values. */
    async converge() {
      await reconnect();
      return eu.values({ level: 'ALL' });
    },
  };
}
