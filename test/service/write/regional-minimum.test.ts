import { describe, expect, test } from '@jest/globals';
import { me } from '../../support/bench.ts';
import { at, twoRegions } from './two-regions.ts';

const linearizable = { level: 'LINEARIZABLE' };
const args = { ...at, value: '1' };

describe.each([
  ['put', (store) => store.put(me, args, linearizable)],
  [
    'compareAndSet',
    (store) => store.compareAndSet(me, { ...args, expect: { absent: true } }, linearizable),
  ],
])('a LINEARIZABLE %s, where eu alone is a majority', (_, write) => {
  const regionsWith = (level) =>
    twoRegions({ minimumWriteLevel: level, defaultWriteLevel: level }, { eu: 3, us: 1 });

  test.each([
    ['EACH_QUORUM', 'WRITE_UNCERTAIN'],
    ['ALL', 'WRITE_UNCERTAIN'],
    ['QUORUM', 'acknowledged'],
  ])('in a cut, with a minimum of %s, ends as %s', async (level, result) => {
    const { bench, eu, cut } = await regionsWith(level);
    cut();
    const outcome = write(eu.store).then(
      () => 'acknowledged',
      ({ code }) => code,
    );
    expect(await bench.run(outcome)).toBe(result);
  });

  test('is in every region when it is acknowledged', async () => {
    const { bench, eu, us, cut } = await regionsWith('EACH_QUORUM');
    await bench.run(write(eu.store).then(cut));
    expect(await us.values()).toEqual([1]);
  });
});
