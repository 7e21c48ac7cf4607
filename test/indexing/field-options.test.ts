import { describe, expect, test } from '@jest/globals';
import fc from 'fast-check';
import { createMatcher } from '../../packages/client/src/sync/index-order.ts';
import { parseValue } from '../../src/replication/indexing/encoding.ts';
import { positionIn, select } from '../../src/replication/indexing/selection.ts';
import { termsOf, uniqueTermsOf } from '../../src/replication/indexing/terms.ts';
import { compareKeys } from '../../src/replication/placement/key-order.ts';
import { runSeed } from '../support/seed.ts';

const plain = { id: 'i', name: 'i', fields: ['/n'] };
const text = JSON.stringify;

describe('decimal fields', () => {
  const index = { ...plain, decimalFields: ['/n'] };
  // Few distinct digits make equal values and long common prefixes likely.
  const digits = fc.string({ unit: fc.constantFrom('0', '0', '1', '9'), maxLength: 100 });
  const decimal = fc
    .tuple(fc.constantFrom('', '-'), fc.constantFrom('0', '1', '9007199254740992'), digits, digits)
    .map(([sign, start, whole, part]) => `${sign}${start}${whole}${part && `.${part}`}`);
  const units = (value) => {
    const [whole, fraction = ''] = value.split('.');
    return BigInt(whole + fraction.padEnd(100, '0'));
  };
  const checkOrder = (definition) => {
    const property = fc.property(decimal, decimal, (a, b) => {
      const expected = Math.sign(Number(units(a) - units(b)));
      const [[one], [other]] = [a, b].map((n) => uniqueTermsOf(definition, { n }));
      expect(Math.sign(compareKeys(one, other))).toBe(expected);
      const selects = (conditions) =>
        positionIn(select(definition, conditions), 'k', [text({ n: a })]) !== undefined;
      expect([{ to: text(b) }, { equal: [text(b)] }, { from: text(b) }].map(selects)).toEqual([
        expected < 0,
        expected === 0,
        expected >= 0,
      ]);
      expect([`i:${createMatcher(['/n'], {}, definition)('k', [{ n: a }]).term}`]).toEqual(
        termsOf(definition, { n: a }),
      );
    });
    fc.assert(property, { seed: runSeed, numRuns: 2_000, endOnFailure: true });
  };

  test('terms, claims and bounds compare as exact arithmetic does, in the client too', () => {
    checkOrder(index);
  });

  test('control: an index without the option does not', () => {
    expect(() => checkOrder(plain)).toThrow('Property failed');
  });

  test('a number as an argument equals its spellings, and a prefix is refused', () => {
    expect(positionIn(select(index, { equal: ['1.5'] }), 'k', ['{"n":"1.50"}'])).toBeDefined();
    expect(() => select(index, { prefix: '1' })).toThrow('orders this field as numbers');
  });
});

test.each([
  ['/n', '7', false, '{}', '{"n":7}'],
  ['/n', '7', false, '{"n":0}', '{"n":0}'],
  ['/n', '7', false, '{"n":null}', '{}'],
  ['/n', '7', true, '{"n":null}', '{"n":7}'],
  ['/n/*', '["a","b"]', true, '{}', '{"n":["a","b"]}'],
  ['/n/*', '["a","b"]', true, '{"n":[]}', '{}'],
  ...['null', '5', '1e400', '"x"', '[]'].map((other) => ['/n', '7', true, other, '{}']),
])(
  '%s with the default %s (for null: %s) indexes %s like %s',
  (field, value, replacesNull, a, b) => {
    const without = { ...plain, fields: [field] };
    const index = { ...without, defaults: [{ field, value, replacesNull }] };
    for (const compute of [termsOf, uniqueTermsOf])
      expect(compute(index, parseValue(a))).toEqual(compute(without, parseValue(b)));
    const defaults = [{ field, value: JSON.parse(value), replacesNull }];
    expect(createMatcher([field], {}, { defaults })('k', [JSON.parse(a)])).toEqual(
      createMatcher([field], {})('k', [JSON.parse(b)]),
    );
  },
);
