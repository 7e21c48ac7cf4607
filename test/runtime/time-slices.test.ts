import { expect, test } from '@jest/globals';
import { mapInSlices } from '../../src/base/runtime/time-slices.ts';

test.each([
  ['cheap items run without a pause', 1, ['abcd'], 'abcd'],
  ['costly items let others run between them', 15, ['abcd'], 'ab|cd'],
  ['requests share a slice, and take turns', 15, ['abcd', 'wxyz', 'mn'], 'ab|wx|mn|cd|yz'],
])('%s', async (_, costMs, requests, expected) => {
  let [nowMs, steps] = [0, ''];
  const clock = {
    monotonicMs: () => nowMs,
    endOfTick: (task) =>
      setImmediate(() => {
        steps += '|';
        task();
      }),
  };
  const transform = (item) => {
    nowMs += costMs;
    steps += item;
    return item.toUpperCase();
  };
  const results = await Promise.all(requests.map((all) => mapInSlices(clock, [...all], transform)));
  expect(steps).toBe(expected);
  expect(results.flat().join('')).toBe(requests.join('').toUpperCase());
});
