import { expect, test } from '@jest/globals';
import { VisibleKeys } from '../../src/data/feed/live/visible-keys.ts';

test('keys beyond an incomplete scan are unknown until a change shows their state', () => {
  const keys = new VisibleKeys();
  keys.record('a', true);
  keys.truncateAfter('m');
  const states = () => ['a', 'b', 'z'].map((key) => keys.wasVisible(key));
  expect(states()).toEqual([true, false, undefined]);
  keys.record('z', false);
  expect(states()).toEqual([true, false, false]);
});

test('a key that was evicted is unknown, never hidden', () => {
  const keys = new VisibleKeys();
  for (let index = 0; index <= 10_000; index += 1) keys.record(`k${index}`, true);
  expect([keys.isComplete, keys.wasVisible('k0')]).toEqual([false, undefined]);
});

test('keys that would overfill the shared pool become unknown, and the others stay', () => {
  const pool = { bytes: 0, maxBytes: 100_000 };
  const [first, second] = [new VisibleKeys(1_000, pool), new VisibleKeys(1_000, pool)];
  for (const keys of [first, second])
    for (let n = 0; n < 40; n++) keys.record(String(n).padEnd(1_000, 'k'), true);
  expect([first.isComplete, second.isComplete]).toEqual([true, false]);
  first.forget();
  second.forget();
  expect(pool.bytes).toBe(0);
});
