import { AsyncLocalStorage } from 'node:async_hooks';
import { expect, test } from '@jest/globals';
import { silentLog as log } from '../../src/base/runtime/log.ts';
import { repeat } from '../../src/base/runtime/loop.ts';
import { IdleScheduler, defaultIdleOptions } from '../../src/base/runtime/idle-scheduler.ts';
import { ManualClock } from '../support/manual-clock.ts';

/** Starts loops with these intervals and advances until the scheduler is idle. */
async function startIdleLoops(intervals: number[], task = () => undefined) {
  const hand = new ManualClock();
  const rest = new IdleScheduler(hand.ahead(0));
  const runs = intervals.map(() => 0);
  const loops = intervals.map((everyMs, nth) =>
    repeat({ clock: rest.clock, log, name: 'test', everyMs }, async () => {
      runs[nth] += 1;
      task();
    }),
  );
  const runsIn = async (forMs: number) => {
    runs.fill(0);
    await hand.advance(forMs);
    return [...runs];
  };
  const before = await runsIn(defaultIdleOptions.afterMs);
  await runsIn(2 * defaultIdleOptions.everyMs);
  return { hand, rest, runs, loops, runsIn, before };
}

test('when idle, fast loops share one timer and slow loops keep their interval', async () => {
  const { hand, before, runsIn } = await startIdleLoops([100, 500, 10_000]);
  expect(before).toEqual([300, 60, 3]);
  const { fired } = hand;
  expect(await runsIn(30_000)).toEqual([10, 10, 3]);
  expect(hand.fired - fired).toBe(13);
});

test('a request runs idle loops immediately and restores their intervals', async () => {
  const { rest, runs, runsIn } = await startIdleLoops([100, 500]);
  runs.fill(0);
  rest.onRequest();
  expect(runs).toEqual([1, 1]);
  expect(await runsIn(defaultIdleOptions.afterMs)).toEqual([300, 60]);
});

test('stayActiveWhile prevents idling while its condition is true', async () => {
  const { rest, runsIn } = await startIdleLoops([100]);
  let isBusy = true;
  rest.stayActiveWhile(() => isBusy);
  await runsIn(defaultIdleOptions.everyMs);
  expect(await runsIn(60_000)).toEqual([600]);
  isBusy = false;
  await runsIn(100);
  expect(await runsIn(30_000)).toEqual([10]);
});

test('a loop that is stopped while idle does not run again', async () => {
  const { rest, loops, runs, runsIn } = await startIdleLoops([100, 500]);
  loops[0].stop();
  expect(await runsIn(30_000)).toEqual([0, 10]);
  rest.onRequest();
  expect(runs).toEqual([0, 11]);
});

test('a loop is not part of the trace of the request that wakes it', async () => {
  const trace = new AsyncLocalStorage();
  const seen = [];
  const { rest } = await startIdleLoops([100], () => void seen.push(trace.getStore()));
  seen.length = 0;
  trace.run('request', rest.onRequest);
  expect(seen).toEqual([undefined]);
});
