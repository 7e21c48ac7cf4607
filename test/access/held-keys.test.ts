import { expect, test } from '@jest/globals';
import { HeldKeys } from '../../src/security/access/feed/held-keys.ts';

test('keys beyond an incomplete scan are unknown until a change shows their state', () => {
  const keys = new HeldKeys();
  keys.add('a');
  keys.truncateAfter('m');
  const states = () => ['a', 'b', 'z'].map((key) => keys.has(key));
  expect(states()).toEqual([true, false, undefined]);
  keys.remove('z');
  expect(states()).toEqual([true, false, false]);
});

test('a key that was evicted is unknown, never hidden', () => {
  const keys = new HeldKeys();
  for (let index = 0; index <= 10_000; index += 1) keys.add(`k${index}`);
  expect([keys.isComplete, keys.has('k0')]).toEqual([false, undefined]);
});

test('keys that would overfill the shared pool become unknown, and the others stay', () => {
  const pool = { bytes: 0, maxBytes: 100_000 };
  const [first, second] = [new HeldKeys(1_000, pool), new HeldKeys(1_000, pool)];
  for (const keys of [first, second])
    for (let n = 0; n < 40; n++) keys.add(String(n).padEnd(1_000, 'k'));
  expect([first.isComplete, second.isComplete]).toEqual([true, false]);
  first.forget();
  second.forget();
  expect(pool.bytes).toBe(0);
});
