import { expect, test } from '@jest/globals';
import { BookmarkScheduler } from '../../../src/data/feed/subscription/bookmarks.ts';
import { ManualClock } from '../../support/manual-clock.ts';

test('10,000 subscriptions share one timer, and each bookmark is sent after one period', () => {
  const clock = new ManualClock();
  const bookmarks = new BookmarkScheduler(clock, 30_000);
  const events: number[] = [];
  for (let index = 0; index < 10_000; index += 1) {
    if (index % 10 === 0) clock.pass(1);
    const at = clock.monotonicMs();
    bookmarks.schedule(() => events.push(clock.monotonicMs() - at));
    expect(clock.timers).toBe(1);
  }
  clock.pass(29_000);
  expect(events).toEqual([]);
  clock.pass(2_000);
  expect(events).toHaveLength(10_000);
  expect(Math.min(...events)).toBeGreaterThanOrEqual(30_000);
  expect(Math.max(...events)).toBeLessThanOrEqual(30_201);
  // The timer fires once per 100 ms slot, instead of once for each of the 1,000 start times.
  expect(clock.fired).toBeLessThanOrEqual(12);
  expect(clock.timers).toBe(0);
});

test('a canceled task does not run, and canceling the last one stops the timer', () => {
  const clock = new ManualClock();
  const bookmarks = new BookmarkScheduler(clock, 300);
  const events: string[] = [];
  const stop = bookmarks.schedule(() => events.push('a'));
  clock.pass(1);
  const stopToo = bookmarks.schedule(() => events.push('b'));
  stop();
  expect(clock.timers).toBe(1);
  clock.pass(400);
  expect(events).toEqual(['b']);
  stopToo(); // Canceling a task that has already run does nothing.
  bookmarks.schedule(() => events.push('c'))();
  expect(clock.timers).toBe(0);
});
