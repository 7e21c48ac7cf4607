import { expect, test } from '@jest/globals';
import fc from 'fast-check';
import { RawJson } from '../../../src/base/json/raw.ts';
import { parseExact, stringifyExact } from '../../../src/base/json/exact-values.ts';
import { sameJson } from '../../../src/base/json/equal.ts';

test.each([
  '9007199254740993',
  '-12345678901234567890123',
  '0.1000000000000000000001',
  '12345678.123456789',
  '1e400',
  '1E-400',
])('%s keeps its digits, which a double would change', (number) => {
  const text = `{"a":[${number}]}`;
  expect(stringifyExact(parseExact(text))).toBe(text);
  expect(JSON.stringify(JSON.parse(text))).not.toBe(text);
});

test('a number that a double holds is a plain number', () => {
  const parsed = parseExact('[1.0, 1e3, 0.1, 9007199254740991, 0.30000000000000004, "1e400"]');
  expect(parsed).toEqual([1, 1000, 0.1, 2 ** 53 - 1, 0.1 + 0.2, '1e400']);
});

test('no number changes its value in a round trip', () => {
  const number = fc.stringMatching(/^-?(0|[1-9]\d{0,24})(\.\d{1,24})?([eE][+-]?\d{1,3})?$/);
  fc.assert(fc.property(number, (text) => sameJson(stringifyExact(parseExact(text)), text)));
});

test('plain values are printed like JSON.stringify prints them', () => {
  fc.assert(
    fc.property(fc.jsonValue(), (value) => stringifyExact(value) === JSON.stringify(value)),
  );
});

test('RawJson, bigint, dates and repeated objects nest', () => {
  const shared = { id: 2n ** 64n };
  const value = { raw: [new RawJson('{"n": 1.50}')], a: shared, b: shared, at: new Date(0) };
  expect(stringifyExact(value)).toBe(
    '{"raw":[{"n": 1.50}],"a":{"id":18446744073709551616},"b":{"id":18446744073709551616},"at":"1970-01-01T00:00:00.000Z"}',
  );
});

test('a member named __proto__ survives', () => {
  const text = '{"__proto__":{"n":1e400}}';
  expect(stringifyExact(parseExact(text))).toBe(text);
});

const circular = {};
circular.self = circular;

test.each([
  [undefined, '"value", which is undefined'],
  [{ a: { b: undefined } }, '"value.a.b", which is undefined'],
  [new Array(1), '"value[0]", which is undefined'],
  [{ a: [NaN] }, '"value.a[0]", which is NaN'],
  [-Infinity, 'which is -Infinity'],
  [{ f() {} }, 'which is a function'],
  [Symbol('s'), 'which is a symbol'],
  [new Map([[1, 2]]), 'an instance of Map'],
  [{ total: Promise.resolve(1) }, 'an instance of Promise'],
  [Buffer.from('a'), 'an instance of Uint8Array'],
  [new Date(NaN), 'an invalid Date'],
  [circular, '"value.self", which is a circular reference'],
])('refuses a value that JSON would change (%#)', (value, message) => {
  expect(() => stringifyExact(value)).toThrow(message);
});

test('the depth limit counts the levels inside RawJson', () => {
  const nest = (depth, value) => (depth === 0 ? value : [nest(depth - 1, value)]);
  expect(stringifyExact(nest(499, new RawJson('[]')))).toHaveLength(1_000);
  expect(() => stringifyExact(nest(500, new RawJson('[]')))).toThrow('nested too deeply');
  expect(() => stringifyExact(nest(501, 1))).toThrow('nested too deeply');
});
