import { expect, test } from '@jest/globals';
import { axisMax, dotPath, linePath, trimIdleStart } from '../../console/src/cluster/plot.ts';

test('an axis ends at a round number that covers the peak', () => {
  expect([0, 0.2, 0.55, 1, 2.1, 81, 1234].map(axisMax)).toEqual([1, 0.2, 0.6, 1, 4, 100, 2000]);
});

test('a line breaks at gaps, and keeps a lone sample', () => {
  expect(linePath([0, 2, null, 1, null], 2)).toBe('M0.0 100.0h0L25.0 0.0M75.0 50.0h0');
  expect(linePath([null, null], 1)).toBe('');
});

test('only a sample between two gaps becomes a dot', () => {
  expect(dotPath([1, 2, null, 1, null], 2)).toBe('M75.0 50.0h0');
});

test('the time axis starts at the last step before the first request', () => {
  const trimmed = (counts) =>
    trimIdleStart(
      counts.map((requests) => ({ requests })),
      2,
    ).map(({ requests }) => requests);
  expect(trimmed([0, 0, 0, 5, 0, 1])).toEqual([0, 5, 0, 1]);
  expect(trimmed([5, 0, 0])).toEqual([5, 0, 0]);
  expect(trimmed([0, 0, 0, 0])).toEqual([0, 0, 0, 0]);
});
