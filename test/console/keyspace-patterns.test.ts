import { expect, test } from '@jest/globals';
import { parsePatterns } from '../../console/src/tenants/keyspace-patterns.ts';

test.each([
  [' ', undefined],
  ['carts, shop-*,', ['carts', 'shop-*']],
  ['"all", allowed', ['all', 'allowed']],
])('%j limits an API key to %j', (text, patterns) => {
  expect(parsePatterns(text)).toEqual({ patterns });
});

test.each(['all', ' All ', 'carts, any', ' , '])('%j is refused as ambiguous', (text) => {
  expect(parsePatterns(text)).toEqual({
    problem: expect.stringContaining('Leave the field empty'),
  });
});
