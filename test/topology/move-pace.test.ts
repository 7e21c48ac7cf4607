import { expect, test } from '@jest/globals';
import { MovePace, nextPart } from '../../src/topology/move-pace.ts';
import { HandClock } from '../support/hand-clock.ts';

/** Replicas that answer in so many ms; how long is rested after each 10 ms of work, at half of the time. */
function world() {
  const clock = new HandClock();
  const answers = { usualMs: 4, nowMs: 4 };
  const pace = {
    figures: () => ({ p50: answers.usualMs }),
    latestMedian: () => answers.nowMs,
  };
  const members = () => [{ id: 'a', pace: () => pace }];
  const copyPace = new MovePace({ clock, share: 0.5, members });
  copyPace.begin();
  const rested = async () => {
    await clock.advance(250);
    const startMs = clock.monotonicMs();
    await clock.settled(copyPace.rest(10));
    return clock.monotonicMs() - startMs;
  };
  return { answers, rested };
}

test('half of the time is left to requests, and more as soon as replicas answer late', async () => {
  const { answers, rested } = world();
  expect(await rested()).toBe(10);
  answers.nowMs = 9;
  expect([await rested(), await rested()]).toEqual([30, 30]);
  answers.nowMs = 4;
  const [first, ...later] = [await rested(), await rested(), await rested()];
  expect(first).toBeLessThan(30);
  expect(later).toEqual(later.toSorted((a, b) => b - a));
});

test('it never stops altogether, and goes back to its whole share', () => {
  let part = 1;
  for (let nth = 0; nth < 20; nth += 1) part = nextPart(part, 100);
  expect(part).toBeGreaterThan(0);
  for (let nth = 0; nth < 40; nth += 1) part = nextPart(part, 1);
  expect(part).toBe(1);
  expect(nextPart(0.5, 1.3)).toBe(0.5);
});
