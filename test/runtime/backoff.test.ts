import { expect, test } from '@jest/globals';
import { backoffMs } from '../../src/base/runtime/backoff.ts';
import { seededRandom } from '../../src/base/runtime/random.ts';

const backoff = { initialMs: 100, maxMs: 1_000 };

test('the delay doubles up to the maximum, and stays finite after any number of retries', () => {
  const delays = [0, 1, 2, 3, 4, 5_000].map((retry) => backoffMs(backoff, retry));
  expect(delays).toEqual([100, 200, 400, 800, 1_000, 1_000]);
});

test('jitter spreads the delay over its upper half', () => {
  const random = seededRandom(1);
  const delays = Array.from({ length: 200 }, () => backoffMs(backoff, 2, random));
  expect(Math.min(...delays)).toBeGreaterThanOrEqual(200);
  expect(Math.min(...delays)).toBeLessThan(220);
  expect(Math.max(...delays)).toBeGreaterThan(380);
  expect(Math.max(...delays)).toBeLessThan(400);
});
