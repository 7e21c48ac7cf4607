import { me } from '../../support/bench.ts';
import { RegionBench } from '../../support/region-bench.ts';

export const bounded = { maxStalenessMs: 1_000 };
export const valueOf = ({ entry }) => entry.live.map(({ value }) => JSON.parse(value))[0];
export const keysOf = ({ edges }) => edges.map(({ entry }) => entry.key);
export const isHit = ({ receipt }) => receipt.answered === 0;

/** Opens the keyspace "app" with `a` = 1, and two gateways: `here`, which takes the options, and `there`. */
export async function openCache(settings = {}, options = {}, sizes = { eu: 3 }) {
  const bench = new RegionBench(sizes, options);
  const run = (work) => bench.clock.settled(work);
  const [here, there] = [bench.gateways.get('eu'), bench.createGateway('eu')].map((gateway) => {
    const start = (method, args, consistency = {}, { caller = me, ...scope } = {}) =>
      gateway.store[method](caller, { keyspace: 'app', ...args }, consistency, scope);
    const call = (...request) => run(start(...request));
    return {
      ...{ gateway, store: gateway.store, start, call },
      get: (consistency = bounded, key = 'a') => call('get', { key }, consistency),
      range: (args = {}, consistency = bounded) => call('range', args, consistency),
      put: (key, value, args = {}, consistency = {}) =>
        call('put', { key, value: JSON.stringify(value), overwrite: true, ...args }, consistency),
    };
  });
  await run(here.store.createKeyspace(me, 'app', settings));
  await there.put('a', 1);
  await bench.clock.advance(200);
  return { bench, clock: bench.clock, run, here, there };
}

/** Makes the gateway's next quorum read take its result now, and return it `delayMs` later. */
export function delayNextRead({ bench, clock }, delayMs) {
  for (const { inner } of bench.replicas) {
    const read = inner.read.bind(inner);
    const untilMs = clock.monotonicMs() + 5;
    inner.read = async (ref, ...rest) => {
      const isDelayed = ref.tenant === me.tenant && clock.monotonicMs() < untilMs;
      const result = await read(ref, ...rest);
      if (isDelayed) await clock.sleep(delayMs);
      return result;
    };
  }
}
