import { expect, test } from '@jest/globals';
import { memoize } from '../../src/base/runtime/memoize.ts';

test('a result is computed once for an object and a function, and no copy inherits it', () => {
  let calls = 0;
  const twice = memoize(({ n }) => ((calls += 1), 2 * n));
  const square = memoize(({ n }) => n * n);
  const three = { n: 3 };
  expect([twice(three), square(three), twice(three), calls]).toEqual([6, 9, 6, 1]);
  expect(twice({ ...three, n: 4 })).toBe(8);
  expect(Reflect.ownKeys(three)).toEqual(['n']);
});
