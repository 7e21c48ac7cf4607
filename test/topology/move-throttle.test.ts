import { expect, test } from '@jest/globals';
import { MoveThrottle, nextRate } from '../../src/data/topology/move-throttle.ts';
import { ManualClock } from '../support/manual-clock.ts';

/** Sets up a throttle with adjustable latencies. `rested` returns the delay after 10 ms of work. */
function world() {
  const clock = new ManualClock();
  const answers = { usualMs: 4, nowMs: 4, p99: 10 };
  const pace = {
    latencies: () => ({ p50: answers.usualMs, p99: answers.p99 }),
    latestMedian: () => answers.nowMs,
  };
  const members = () => [{ id: 'a', statsFor: () => pace }];
  const copyPace = new MoveThrottle({ clock, share: 0.5, members });
  copyPace.reset();
  const rested = async () => {
    await clock.advance(1_000);
    const startMs = clock.monotonicMs();
    await clock.settled(copyPace.wait(10));
    return clock.monotonicMs() - startMs;
  };
  return { answers, rested };
}

test.each([
  ['median', { nowMs: 9 }],
  ['p99', { p99: 20 }],
])(
  'the throttle starts slowly, reaches its share, and backs off when %s latency rises',
  async (_, late) => {
    const { answers, rested } = world();
    const rests = [];
    for (let nth = 0; nth < 13; nth += 1) rests.push(await rested());
    expect(rests[0]).toBeGreaterThan(50);
    expect(rests).toEqual(rests.toSorted((a, b) => b - a));
    expect(rests.at(-1)).toBe(10);
    Object.assign(answers, late);
    expect([await rested(), await rested(), await rested()]).toEqual([30, 70, 70]);
    Object.assign(answers, { nowMs: 4, p99: 10 });
    const [first, ...later] = [await rested(), await rested(), await rested()];
    expect(first).toBeLessThan(70);
    expect(later).toEqual(later.toSorted((a, b) => b - a));
  },
);

test('the rate has a floor and recovers fully', () => {
  let part = 1;
  for (let nth = 0; nth < 20; nth += 1) part = nextRate(part, 100);
  expect(part).toBeGreaterThan(0);
  for (let nth = 0; nth < 40; nth += 1) part = nextRate(part, 1);
  expect(part).toBe(1);
  expect(nextRate(0.5, 1.3)).toBe(0.5);
});
