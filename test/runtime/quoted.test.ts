import { expect, test } from '@jest/globals';
import { quoted } from '../../src/runtime/quoted.ts';

test('a text is quoted as JSON does it, whichever code unit stands in it', () => {
  const texts = Array.from({ length: 2 ** 16 }, (_, unit) => `a${String.fromCharCode(unit)}`);
  expect(['', ...texts].filter((text) => quoted(text) !== JSON.stringify(text))).toEqual([]);
});
