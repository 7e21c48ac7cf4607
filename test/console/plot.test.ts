import { expect, test } from '@jest/globals';
import { axisMax, linePath } from '../../console/src/cluster/plot.ts';

test('an axis ends at a round number that covers the peak', () => {
  expect([0, 0.2, 0.55, 1, 2.1, 81, 1234].map(axisMax)).toEqual([1, 0.2, 0.6, 1, 4, 100, 2000]);
});

test('a line breaks at gaps, and keeps a lone sample', () => {
  expect(linePath([0, 2, null, 1, null], 2)).toBe('M0.0 100.0h0L25.0 0.0M75.0 50.0h0');
  expect(linePath([null, null], 1)).toBe('');
});
