import { performance } from 'node:perf_hooks';
import { setTimeout as pause } from 'node:timers/promises';
import { afterEach, describe, expect, jest, test } from '@jest/globals';
import { systemClock } from '../../src/base/runtime/clock.ts';

const timers = (): number =>
  process.getActiveResourcesInfo().filter((name) => name === 'Timeout').length;

test.each([
  ['done', () => Promise.resolve()],
  ['failed', () => Promise.reject(new Error('as planned'))],
])('sleep cancels its timer when the work is %s', async (_, begin) => {
  const before = timers();
  const work = begin();
  const slept = systemClock.sleep(60_000, work);
  expect(timers()).toBe(before + 1);
  await Promise.race([work, slept]).catch(() => undefined);
  expect(timers()).toBe(before);
});

describe("when Node's timer fires before the monotonic clock has reached its time", () => {
  const delayMs = 2;
  afterEach(() => void jest.restoreAllMocks());

  /** Starts a timer while the monotonic clock stands still, and reports its runs before and after the clock moves on. */
  async function countRuns(start, meanwhile = (_started) => undefined) {
    const startMs = performance.now();
    const now = jest.spyOn(performance, 'now').mockReturnValue(startMs);
    let runs = 0;
    const started = start(() => (runs += 1));
    now.mockReturnValue(startMs + delayMs - 0.1);
    // Node runs timers in the order of their times, so a stall cannot end these pauses first.
    await pause(5 * delayMs);
    const early = runs;
    meanwhile(started);
    now.mockReturnValue(startMs + delayMs);
    await pause(5 * delayMs);
    return { early, total: runs };
  }

  test.each([
    ['after', (task) => systemClock.after(delayMs, task)],
    ['sleep', (task) => systemClock.sleep(delayMs).then(task)],
  ])('%s waits for the rest', async (_, start) => {
    expect(await countRuns(start)).toEqual({ early: 0, total: 1 });
  });

  test('the rest of the wait can be canceled', async () => {
    const runs = await countRuns(
      (task) => systemClock.after(delayMs, task),
      (cancel) => cancel(),
    );
    expect(runs).toEqual({ early: 0, total: 0 });
  });

  test('control: setTimeout runs its task early', async () => {
    expect(await countRuns((task) => setTimeout(task, delayMs))).toEqual({ early: 1, total: 1 });
  });
});
