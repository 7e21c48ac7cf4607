import { expect, test } from '@jest/globals';
import { gapReasons } from '../../../src/data/feed/resume/replica-progress.ts';
import { geographyOf } from '../../simulation/workloads/regions/geography.ts';
import { caller, follow, simulated } from '../simulated.ts';

const keyspace = 'carts';
const level = 'LOCAL_QUORUM';
const args = { keyspace, prefix: '', consistency: level };
const query = { keyspace, index: 'byOwner', equal: ['"ann"'], consistency: level };
const cart = '{"owner":"ann"}';

function inTwoRegions(body) {
  const options = { ...geographyOf({ eu: 3, us: 3 }), antiEntropyEveryMs: 0 };
  return simulated(async (world) => {
    const [eu, us] = world.gateways;
    const sleep = (ms) => eu.process.clock.sleep(ms);
    const regions = ['eu', 'us'].map((region) => ({ region, copies: 3 }));
    await eu.store.createKeyspace(caller, keyspace, { regions, replicationFactor: 6 });
    await eu.store.createIndex(caller, keyspace, { name: 'byOwner', fields: ['/owner'] });
    await sleep(6_000);
    for (const { store } of [eu, us]) await store.keyspace(caller, keyspace);
    const put = ({ store }, key, at = level) =>
      store.put(caller, { keyspace, key, value: cart }, { level: at });
    await body({ world, eu, us, sleep, put, cut: () => world.network.cutRegion('eu', 'both') });
  }, options);
}

const keysOf = ({ lines }) => lines.map((line) => line.split('=')[0]);

test.each([
  ['a subscription at LOCAL_QUORUM', args],
  ['a live query at LOCAL_QUORUM', query],
  ['a subscription at ONE', { ...args, consistency: 'ONE' }],
  ['a live query without a level', { ...query, consistency: undefined }],
])('%s works while its region is cut off, and catches up', (_, selected) =>
  inTwoRegions(async ({ eu, us, sleep, put, cut }) => {
    await put(eu, 'before');
    const global = await follow(eu, { ...args, consistency: 'QUORUM' });
    const heal = cut();
    await put(us, 'remote');
    // Longer than the allowance for clock skew, after which other levels ignore a write.
    await sleep(61_000);
    const first = await follow(eu, { ...selected, snapshot: true });
    await put(eu, 'during');
    await sleep(1_000);
    expect(keysOf(first).toSorted()).toEqual(['before', 'during']);
    await first.events.return();
    await put(eu, 'missed');
    const resumed = await follow(eu, { ...selected, after: first.cursor });
    await sleep(3_000);
    expect(keysOf(resumed)).toEqual(['missed']);
    expect(keysOf(global)).not.toContain('during');
    heal();
    await sleep(15_000);
    await eu.store.get(caller, { keyspace, key: 'remote' }, { level: 'EACH_QUORUM' });
    await sleep(3_000);
    expect(keysOf(resumed)).toEqual(['missed', 'remote']);
  }),
);

test('ONE follows all regions once its own has lost its majority, and then stays there', () =>
  inTwoRegions(async ({ world, eu, us, sleep, put }) => {
    const one = { ...args, consistency: 'ONE' };
    const raised = await follow(eu, one);
    const links = world.servers.slice(0, 2).map(({ id }) => [eu.process.name, id]);
    for (const link of links) world.network.cut(...link);
    await sleep(15_000);
    expect(raised.lines).toEqual(['QUORUM_UNAVAILABLE']);
    await put(us, 'missed');
    const resumed = await follow(eu, { ...one, after: raised.cursor });
    await sleep(5_000);
    expect(keysOf(resumed)).toContain('missed');
    await resumed.events.return();
    world.network.heal();
    await sleep(15_000);
    const again = await follow(eu, { ...one, after: resumed.cursor });
    for (const link of links) world.network.cut(...link);
    await sleep(15_000);
    expect(again.error).toBeUndefined();
  }));

test('EACH_QUORUM waits for a majority in each region', () =>
  inTwoRegions(async ({ eu, sleep, put, cut }) => {
    const each = await follow(eu, { ...args, consistency: 'EACH_QUORUM' });
    const heal = cut();
    await put(eu, 'a');
    await sleep(2_000);
    expect(each.lines).toEqual([]);
    heal();
    await sleep(10_000);
    await eu.store.get(caller, { keyspace, key: 'a' }, { level: 'EACH_QUORUM' });
    await sleep(3_000);
    expect(keysOf(each)).toEqual(['a']);
  }));

test('a local cursor resumes in another region with a gap and the changes since', () =>
  inTwoRegions(async ({ eu, us, sleep, put }) => {
    const first = await follow(eu, args);
    await first.events.return();
    await put(eu, 'missed');
    const resumed = await follow(us, { ...args, after: first.cursor });
    await sleep(3_000);
    await put(us, 'later');
    await sleep(1_000);
    expect(keysOf(resumed)).toEqual([`gap: ${gapReasons.region}`, 'missed', 'later']);
  }));
