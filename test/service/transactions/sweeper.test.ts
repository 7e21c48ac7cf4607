import { describe, expect, test } from '@jest/globals';
import { registerSystemKeyspace } from '../../../src/data/metadata/system/system-keyspace.ts';
import { Bench, me } from '../../support/bench.ts';
import { plantIntent, unsweptBank } from './storage-support.ts';
import { consensusOnly, openBank, stall } from './support.ts';

const thrice = (value) => [value, value, value];
const listed = async ({ bench }) =>
  (await Promise.all(bench.replicas.map(({ inner }) => inner.listIntents({ limit: 1e6 })))).flat();
async function sweptCount({ gateways }) {
  const counters = await Promise.all(gateways.map(({ deps }) => deps.metrics.intents.get()));
  const values = counters.flatMap((counter) => counter.values);
  return values.reduce((sum, { labels, value }) => sum + (labels.by === 'sweeper' ? value : 0), 0);
}

test.each([
  ['are finished in the background, once', openBank, 0, 2],
  ['stay without a sweeper (control)', unsweptBank, 6, 0],
])('the intents of a gateway that died after its commit %s', async (_, open, left, swept) => {
  const bank = await open();
  await stall(bank, 'committed');
  await bank.bench.clock.advance(2_100);
  expect(await listed(bank)).toHaveLength(left);
  expect(await sweptCount(bank.bench)).toBe(swept);
  expect(await bank.balances()).toEqual([70, 130]);
});

test('a new intent is left to its gateway, and an older one is applied', async () => {
  const bank = await unsweptBank();
  await stall(bank, 'committed');
  await bank.sweep();
  expect(bank.stored('ada')).toEqual(thrice('100'));
  await bank.bench.clock.advance(1_000);
  await bank.sweep();
  expect(bank.stored('ada')).toEqual(thrice('70'));
});

describe('an undecided transaction', () => {
  test('can still commit after a sweep before its deadline', async () => {
    const bank = await unsweptBank();
    const resume = await stall(bank, 'prepared');
    await bank.bench.clock.advance(1_500);
    await bank.sweep();
    expect(bank.intentsOn('ada')).toBe(3);
    expect((await resume()).applied).toBe(true);
  });

  test('is aborted after its deadline', async () => {
    const bank = await unsweptBank();
    await stall(bank, 'prepared');
    bank.bench.clock.skewMs += 21_000;
    await bank.sweep();
    expect(await listed(bank)).toEqual([]);
    expect(await bank.balances()).toEqual([100, 100]);
  });
});

describe('an intent that only one replica holds', () => {
  test('is replaced if that replica missed the finish', async () => {
    const bank = await unsweptBank();
    const resume = await stall(bank, 'committed');
    const lagging = bank.bench.holders(bank.keyspace, 'ada')[2];
    const before = lagging.inner.save();
    await resume();
    await bank.bench.quiet();
    lagging.inner.restore(before);
    expect(bank.intentsOn('ada')).toBe(1);
    await bank.sweep();
    expect(await listed(bank)).toEqual([]);
    expect(bank.stored('ada')).toEqual(thrice('70'));
  });

  test.each(
    [0, 2].flatMap((nth) => [[nth, 'ada', 100] as const, [nth, 'new', undefined] as const]),
  )('is dropped if it was never chosen (replica %i of "%s")', async (nth, key, value) => {
    const bank = await unsweptBank();
    await plantIntent(bank, key, [bank.bench.holders(bank.keyspace, key)[nth]]);
    await bank.bench.clock.advance(1_000);
    expect(bank.intentsOn(key)).toBe(1);
    // The first pass may adopt it.
    await bank.sweep();
    await bank.sweep();
    expect(await listed(bank)).toEqual([]);
    expect(await bank.balances([key])).toEqual([value]);
  });

  test('is left to the handover if that replica no longer owns the key', async () => {
    const bench = new Bench(4);
    const keyspace = await bench.keyspace('accounts', consensusOnly);
    const former = bench.replica(bench.place(keyspace, 'a').fallbacks[0].replica.id);
    await plantIntent({ bench, keyspace }, 'a', [former]);
    await bench.clock.advance(2_100);
    expect(former.calls('intents')).toHaveLength(2);
    expect(bench.replicas.flatMap(({ seen }) => seen).filter(({ key }) => key === 'a')).toEqual([]);
  });
});

test('the intents of a dropped keyspace are skipped, and those of a system keyspace are not', async () => {
  const bench = new Bench();
  const dropped = await bench.keyspace('old', consensusOnly);
  await bench.run(bench.gateway.directory.drop(me.tenant, 'old'));
  await bench.run(bench.gateway.directory.idle());
  await plantIntent({ bench, keyspace: dropped }, 'late', [bench.replicas[0]]);
  const system = registerSystemKeyspace(bench.gateway.cluster, 'hidden');
  await plantIntent({ bench, keyspace: system }, 'claim');
  await bench.clock.advance(2_100);
  expect((await listed({ bench })).map(({ ref }) => ref.key)).toEqual(['late']);
  await bench.run(bench.gateway.directory.dropped.sweep());
  expect(await listed({ bench })).toEqual([]);
});

test('one pass clears a backlog of several pages, although one key keeps failing', async () => {
  const bank = await unsweptBank();
  const { bench } = bank;
  for (let nth = 0; nth < 1_050; nth += 1) await plantIntent(bank, `key-${nth}`);
  const stuck = (await listed(bank))[0].ref.key;
  for (const replica of bench.replicas)
    replica.fate = (call, key) => (call === 'read' && key === stuck ? 'refuse' : undefined);
  bench.clock.skewMs += 2_000;
  await expect(bank.sweep()).rejects.toThrow('disk full');
  expect((await listed(bank)).map(({ ref }) => ref.key)).toEqual(thrice(stuck));
});

test('a gateway sweeps while a replica is down', async () => {
  const bank = await unsweptBank();
  await stall(bank, 'committed');
  bank.bench.replicas[0].all('down');
  await bank.bench.clock.advance(1_000);
  await bank.sweep();
  expect(bank.stored('ada')).toEqual(['100', '70', '70']);
});

test('no replica is asked before the first transaction', async () => {
  const bench = new Bench();
  const [replica] = bench.replicas;
  const setLevel = (minGatewayLevel) => {
    for (const { identityStore } of bench.replicas) {
      identityStore.excludeLegacyGateways = async () => undefined;
      const value = { ...identityStore.latest, minGatewayLevel };
      Object.defineProperty(identityStore, 'latest', { value, configurable: true });
    }
  };
  setLevel(3);
  await bench.run(bench.gateway.sweeper.sweep());
  expect(replica.calls('intents')).toHaveLength(0);
  setLevel(4);
  await bench.run(bench.gateway.sweeper.sweep());
  expect(replica.calls('intents')).toHaveLength(1);
  expect(replica.calls('ledger')).toHaveLength(0);
});

test.each([
  [true, 0],
  [false, 1],
])('only a store that is not passive sweeps (isPassive: %s)', async (isPassive, passes) => {
  const bench = new Bench(3, { enabled: false }, Infinity, { isPassive });
  await bench.clock.advance(1_100);
  expect(bench.replicas[0].calls('intents')).toHaveLength(passes);
});
