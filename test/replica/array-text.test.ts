import { expect, test } from '@jest/globals';
import { formatArray } from '../../src/replication/replica/postgres/connection/array-text.ts';

test('formats primitives as a Postgres array literal and rejects objects', () => {
  const strings = ['', 'a', 'NULL', '{,}', 'a "b"', 'c\\d', 'ä\n'];
  expect(formatArray(strings)).toBe('{"","a","NULL","{,}","a \\"b\\"","c\\\\d","ä\n"}');
  expect(formatArray([1, -2.5, 3n, true, null, undefined])).toBe('{1,-2.5,3,true,NULL,NULL}');
  expect(formatArray([])).toBe('{}');
  expect(() => formatArray([{}])).toThrow('primitive values');
});
