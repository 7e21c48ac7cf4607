import { expect, test } from '@jest/globals';
import { releaseMemoryWhenIdle, watchHeap, type Heap } from '../../src/base/runtime/heap.ts';
import { ManualClock } from '../support/manual-clock.ts';
import { runProgram } from '../support/process.ts';

const megabyte = 1_048_576;

test('memory is released once after load ends, never during load or a short pause', async () => {
  const clock = new ManualClock();
  const now = { bytes: 60 * megabyte, busy: 0, collected: 0 };
  const heap: Heap = {
    bytes: () => now.bytes,
    cpuLoad: () => now.busy,
    collect() {
      now.collected += 1;
      now.bytes = 80 * megabyte;
    },
  };
  releaseMemoryWhenIdle(clock, heap);
  Object.assign(now, { bytes: 300 * megabyte, busy: 0.4 });
  await clock.advance(60_000);
  expect(now.collected).toBe(0);
  for (const busy of [0.01, 0.4, 0.01]) {
    now.busy = busy;
    await clock.advance(55_000);
  }
  expect(now.collected).toBe(0);
  await clock.advance(5_000);
  expect(now.collected).toBe(1);
  now.bytes = 120 * megabyte; // typical for an idle gateway
  await clock.advance(120_000);
  expect(now.collected).toBe(1);
});

test('a heap is full only if a collection does not help, and collections take a fifth of the time', () => {
  const now = { ms: 0, live: 50, garbage: 20, collections: 0 };
  const isFull = watchHeap(
    { monotonicMs: () => now.ms },
    {
      limitBytes: 100,
      usedBytes: () => now.live + now.garbage,
      collect: () =>
        Object.assign(now, { ms: now.ms + 10, garbage: 0, collections: now.collections + 1 }),
    },
  );
  const after = (change) => (Object.assign(now, change), [isFull(), now.collections]);
  expect(after({})).toEqual([false, 0]);
  expect(after({ garbage: 30 })).toEqual([false, 1]);
  expect(after({ live: 80, ms: 49 })).toEqual([true, 1]);
  expect(after({ ms: 50 })).toEqual([true, 2]);
  expect(after({ live: 50, garbage: 30, ms: 100 })).toEqual([false, 3]);
});

async function returnedMegabytes(...args: string[]): Promise<number> {
  const program = runProgram('test/runtime/become-idle.ts', args);
  const [, before, after] = await program.waitForOutput(/(\d+) MB, then (\d+) MB/);
  expect(await program.ended).toBe(0);
  return Number(before) - Number(after);
}

test('a collection reduces the resident memory of a real process', async () => {
  expect(await returnedMegabytes()).toBeGreaterThan(100);
});

test('control: an ordinary collection leaves the freed pages resident', async () => {
  expect(await returnedMegabytes('ordinary')).toBeLessThan(100);
});
