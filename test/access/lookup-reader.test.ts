import { expect, test } from '@jest/globals';
import { LookupReader } from '../../src/security/access/lookups/lookup-reader.ts';
import { Lookups } from '../../src/security/access/lookups/lookups.ts';
import { me } from '../support/bench.ts';
import { delayNextRead, openCache } from '../service/cache/support.ts';

async function openLookups(settings) {
  const world = await openCache(settings);
  const reader = new LookupReader(world.here.store, world.clock);
  const load = async (lookups) => {
    if (!lookups.get('app', 'a')) await lookups.load();
    return lookups.get('app', 'a').value.text;
  };
  return { ...world, load, open: () => new Lookups(reader, me.tenant) };
}

test('concurrent requests share a read, and the later one knows that it may be out of date', async () => {
  const world = await openLookups();
  const { clock, load, open, run, there } = world;
  const [first, second] = [open(), open()];
  delayNextRead(world, 20);
  const loading = load(first);
  await clock.advance(10);
  await there.put('a', 2);
  expect(await run(Promise.all([loading, load(second)]))).toEqual(['1', '1']);
  expect([first.hasCached, second.hasCached]).toEqual([false, true]);
  await run(second.load());
  expect([await load(second), second.hasCached]).toEqual(['2', false]);
});

test.each([
  ['ONE', '1'],
  ['QUORUM', '1'],
  ['LINEARIZABLE', '2'],
])('with a minimum of %s, a lookup is at most a second old', async (level, withinSecond) => {
  const settings = { minimumReadLevel: level, ...(level !== 'ONE' && { defaultReadLevel: level }) };
  const { clock, load, open, run, here, there } = await openLookups(settings);
  const lookUp = () => run(load(open()));
  expect(await lookUp()).toBe('1');
  await there.put('a', 2, {}, { level: 'LINEARIZABLE' });
  expect(await lookUp()).toBe(withinSecond);
  await clock.advance(1_001);
  expect(await lookUp()).toBe('2');
  await here.put('a', 3, {}, { level: 'LINEARIZABLE' });
  expect(await lookUp()).toBe('3');
});
