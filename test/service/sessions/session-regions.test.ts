import { describe, expect, test } from '@jest/globals';
import { StoreError } from '../../../src/base/errors.ts';
import { seededRandom } from '../../../src/base/runtime/random.ts';
import { signSession, verifySession } from '../../../src/data/service/sessions/session-token.ts';
import { me, rejectionOf } from '../../support/bench.ts';
import { RegionBench } from '../../support/region-bench.ts';

const keyspace = 'carts';
const level = 'SESSION';
const itemsOf = (prefix: string, length: number) =>
  Array.from({ length }, (_, index) => ({ key: `${prefix}${index}`, value: '1' }));

async function cutBench() {
  const bench = new RegionBench();
  await bench.keyspace(keyspace);
  bench.isolated.add('us');
  return bench;
}

/** Writes batches of listed keys, none of which may wait for the other region. */
async function fill(bench: RegionBench, region: string, batches: number, token?: string) {
  let session = token;
  for (let batch = 0; batch < batches; batch += 1) {
    const args = { keyspace, items: itemsOf(`${region}/${batch}/`, 20) };
    const options = { level: (['ONE', 'SESSION', 'LOCAL_QUORUM'] as const)[batch % 3], session };
    const { result, crossings } = await bench.timed(() =>
      bench.store(region).putMany(me, args, options),
    );
    expect([crossings, result.results.filter((item) => 'error' in item)]).toEqual([0, []]);
    expect(result.session.length).toBeLessThanOrEqual(8_192);
    ({ session } = result);
  }
  return session;
}

describe('a session in a region that is cut off', () => {
  test('writes 2,000 keys and reads them back without crossing', async () => {
    const bench = await cutBench();
    const options = { level, session: await fill(bench, 'eu', 100) } as const;
    const store = bench.store('eu');
    const get = await bench.timed(() => store.get(me, { keyspace, key: 'eu/0/0' }, options));
    const page = await bench.timed(() => store.range(me, { keyspace, prefix: 'eu/1/' }, options));
    expect([get.crossings, get.result.entry.live.length]).toEqual([0, 1]);
    expect([page.crossings, page.result.edges.length]).toEqual([0, 20]);
  });

  test('can write in the other region, but not read its unlisted keys there', async () => {
    const bench = await cutBench();
    const session = await fill(bench, 'us', 8, await fill(bench, 'eu', 15));
    const read = () =>
      bench.run(bench.store('us').get(me, { keyspace, key: 'eu/0/0' }, { level, session }));
    expect((await rejectionOf(read())).code).toBe('SESSION_UNSATISFIED');
    bench.isolated.clear();
    await bench.run(bench.clock.sleep(10_000));
    expect((await read()).entry.live).toHaveLength(1);
  });

  test('passes its region on to the readers of its writes', async () => {
    const bench = await cutBench();
    const store = bench.store('eu');
    const ref = { keyspace, key: 'note' };
    const items = itemsOf('bulk', 40);
    const { session } = await bench.run(store.putMany(me, { keyspace, items }, { level }));
    await bench.run(store.put(me, { ...ref, value: '1' }, { level, session }));
    const { result, crossings } = await bench.timed(() => store.get(me, ref, { level }));
    const inherited = verifySession(bench.gateways.get('eu')!.signer, me.tenant, result.session);
    expect([crossings, inherited.heldIn]).toEqual([0, 'eu']);
  });
});

test('a local find at SESSION can miss a LINEARIZABLE write, unless it is in the session', async () => {
  const bench = new RegionBench();
  await bench.keyspace(keyspace, { replication: 'LEADER', leaderRegion: 'us' });
  const { store, indexBuilder } = bench.gateways.get('us');
  await bench.run(store.createIndex(me, keyspace, { name: 'byValue', fields: [''] }));
  await bench.run(indexBuilder.build(await bench.run(store.keyspace(me, keyspace))));
  await bench.clock.advance(5_000);
  const lagging = [bench.replica('eu-1'), bench.replica('eu-2')];
  for (const replica of lagging) replica.only('swap', 'refuse');
  const write = store.put(me, { keyspace, key: 'k', value: '1' }, { level: 'LINEARIZABLE' });
  const { session } = await bench.run(write);
  for (const replica of lagging) replica.only('swap', undefined);
  bench.replica('eu-3').all('down');
  const found = async (options) => {
    const query = { keyspace, index: 'byValue', equal: [] };
    return (await bench.run(bench.store('eu').find(me, query, options))).edges.length;
  };
  expect(await found({ level })).toBe(0);
  expect(await found({ level, session })).toBe(1);
  expect(await found({ level: 'QUORUM' })).toBe(1);
});

/** Moves a client between regions through cuts, and counts the reads that found or missed its own writes. */
async function roam(seed: number, { claimsLocalRegion = false } = {}) {
  const random = seededRandom(seed);
  const pick = (count: number) => Math.floor(random.next() * count);
  const bench = await cutBench();
  const { signer } = bench.gateways.get('eu')!;
  const written: string[] = [];
  const counts = { found: 0, missed: 0 };
  let session: string | undefined;
  for (let step = 0; step < 20; step += 1) {
    const region = pick(2) === 0 ? 'eu' : 'us';
    if (pick(4) === 0 && !bench.isolated.delete('us')) bench.isolated.add('us');
    const seen = verifySession(signer, me.tenant, session);
    if (claimsLocalRegion && seen.isPartial)
      session = signSession(signer, me.tenant, { ...seen, heldIn: region });
    const [store, options] = [bench.store(region), { level, session }] as const;
    if (step === 0 || pick(3) === 0) {
      const items = itemsOf(`${step}/`, pick(2) === 0 ? 2 : 33);
      const result = await bench.run(store.putMany(me, { keyspace, items }, options));
      written.push(...result.results.flatMap((item) => ('error' in item ? [] : item.key)));
      ({ session } = result);
      continue;
    }
    const key = written[pick(written.length)]!;
    try {
      const result = await (pick(2) === 0
        ? bench.run(store.get(me, { keyspace, key }, options))
        : bench.run(store.range(me, { keyspace, from: key, to: `${key}!` }, options)));
      const found = 'entry' in result ? result.entry.live : result.edges;
      counts[found.length > 0 ? 'found' : 'missed'] += 1;
      ({ session } = result);
    } catch (error) {
      if (!(error instanceof StoreError) || error.code !== 'SESSION_UNSATISFIED') throw error;
    }
  }
  return counts;
}

describe('a client that moves between regions through cuts', () => {
  const total = async (options = {}) => {
    const sum = { found: 0, missed: 0 };
    for (let seed = 1; seed <= 6; seed += 1) {
      const { found, missed } = await roam(seed, options);
      Object.assign(sum, { found: sum.found + found, missed: sum.missed + missed });
    }
    return sum;
  };

  test('never misses its own writes', async () => {
    const { found, missed } = await total();
    expect(missed).toBe(0);
    expect(found).toBeGreaterThan(10);
  });

  test('control: misses them if its token names the wrong region', async () => {
    expect((await total({ claimsLocalRegion: true })).missed).toBeGreaterThan(0);
  });
});
