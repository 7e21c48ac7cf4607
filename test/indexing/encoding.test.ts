import { describe, expect, test } from '@jest/globals';
import fc from 'fast-check';
import { encodeValue, parseValue } from '../../src/replication/indexing/encoding.ts';
import { compareKeys } from '../../src/replication/placement/key-order.ts';

const pieces = [
  '\0',
  '\u0001',
  '\u0002',
  '\u0003',
  '\u0004',
  '0',
  'a',
  '\uffff',
  '😀',
  '\u{10ffff}',
];
const strings = fc.array(fc.constantFrom(...pieces), { maxLength: 3 }).map((all) => all.join(''));
const digits = fc.stringMatching(/^[019]{1,20}$/);
const numbers = fc
  .tuple(
    fc.boolean(),
    fc.bigInt(0n, 10n ** 18n),
    fc.option(digits),
    fc.option(fc.integer({ min: -400, max: 400 })),
  )
  .map(([isNegative, whole, fraction, exponent]) =>
    [isNegative ? '-' : '', whole, fraction && `.${fraction}`, exponent && `e${exponent}`]
      .filter((part) => part !== null && part !== 0)
      .join(''),
  );
const scalars = fc.oneof(
  fc.constantFrom('null', 'true', 'false', '0', '-0.0', '1', '10e-1', '-1', '-1.5', '1.5'),
  numbers,
  strings.map((text) => JSON.stringify(text)),
);

const encode = (text) => encodeValue(parseValue(text));
const rankOf = (text) => ({ n: 0, f: 1, t: 2, '"': 4 })[text[0]] ?? 3;

function scaled(text) {
  const [, whole, fraction = '', exponent = '0'] = /^(-?\d+)(?:\.(\d+))?(?:e(.+))?$/.exec(text);
  return BigInt(whole + fraction) * 10n ** BigInt(500 + Number(exponent) - fraction.length);
}

/** The documented order, computed without the encoding. */
function compareValues(a, b) {
  if (rankOf(a) !== rankOf(b)) return Math.sign(rankOf(a) - rankOf(b));
  if (rankOf(a) === 4)
    return Buffer.compare(Buffer.from(JSON.parse(a)), Buffer.from(JSON.parse(b)));
  if (rankOf(a) !== 3) return 0;
  return scaled(a) < scaled(b) ? -1 : Number(scaled(a) > scaled(b));
}

function checkOrder(encoder) {
  const pairs = fc.tuple(scalars, scalars);
  const property = fc.property(pairs, pairs, fc.boolean(), (a, other, sharesFirst) => {
    const b = sharesFirst ? [a[0], other[1]] : other;
    const expected = compareValues(a[0], b[0]) || compareValues(a[1], b[1]);
    const [x, y] = [a, b].map((fields) => fields.map(encoder).join(''));
    return Math.sign(compareKeys(x, y)) === expected;
  });
  fc.assert(property, { numRuns: 1_000 });
}

describe('encodeValue', () => {
  test('concatenated values sort field by field', () => {
    expect(() => checkOrder(encode)).not.toThrow();
  });

  test('control: the check rejects an encoding that goes through doubles', () => {
    expect(() => checkOrder((text) => encodeValue(JSON.parse(text)))).toThrow();
  });

  test('never produces NUL or the key separator', () => {
    fc.assert(
      fc.property(scalars, (text) => {
        expect([...encode(text)].filter((char) => char < '\u0002')).toEqual([]);
      }),
    );
  });

  test.each([
    ['9007199254740992', '9007199254740993'],
    ['0.1', '0.10000000000000000001'],
    ['1e400', '1e401'],
    ['0', '1e-400'],
    ['-1.55', '-1.5'],
  ])('%s sorts before %s', (lower, higher) => {
    expect(compareKeys(encode(lower), encode(higher))).toBeLessThan(0);
  });

  test('a printed double has the same encoding on the fast and the exact path', () => {
    const property = fc.property(fc.double({ noNaN: true, noDefaultInfinity: true }), (number) => {
      const [[fast], [exact]] = [`[${number}]`, `[${number}, 1e400]`].map(parseValue);
      expect(typeof fast).toBe('number');
      expect(encodeValue(fast)).toBe(encodeValue(exact));
    });
    fc.assert(property);
  });

  test('the stored format does not change', () => {
    expect(['null', 'false', 'true', '-12.5', '0', '1200', '"a\\u0000"'].map(encode)).toEqual([
      '1',
      '2',
      '3',
      '44998874:',
      '5',
      '6500312.',
      '7a\u00030\u0002',
    ]);
  });

  test.each([
    ['{}', 'OBJECT'],
    ['[1]', 'LIST'],
    ['"\\ud800"', 'INVALID_STRING'],
    ['1e5000', 'TOO_LONG'],
    [`1e${'9'.repeat(400)}`, 'TOO_LONG'],
  ])('%.20s is left out as %s', (text, reason) => {
    expect(encode(text)).toEqual({ reason });
  });
});
