import { expect, test } from '@jest/globals';
import { mapInSlices } from '../../src/runtime/time-slices.ts';

test.each([
  ['cheap items run without a pause', 1, 'abcd'],
  ['costly items let others run between them', 15, 'ab|cd'],
])('%s', async (_, costMs, expected) => {
  let [nowMs, steps] = [0, ''];
  const clock = { monotonicMs: () => nowMs, sleep: async () => void (steps += '|') };
  const results = await mapInSlices(clock, [...'abcd'], (item) => {
    nowMs += costMs;
    steps += item;
    return item.toUpperCase();
  });
  expect([steps, results.join('')]).toEqual([expected, 'ABCD']);
});
