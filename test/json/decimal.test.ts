import { expect, test } from '@jest/globals';
import fc from 'fast-check';
import * as decimal from '../../src/base/json/decimal.ts';

test.each([
  ['+01.50', '1.50'],
  ['.5', '0.5'],
  ['5.', '5'],
  ['-0.00', '0.00'],
  ['1.50e1', '15.0'],
  ['15E-3', '0.015'],
  ['0e9999', '0'],
  ['1e99', `1${'0'.repeat(99)}`],
  ...['', '.', '-', 'e5', ' 1', '1,5', 'NaN', '0x1', '1e100', '1e-101'].map((text) => [
    text,
    undefined,
  ]),
])('the plain form of "%s" is %s', (text, plain) => {
  expect(decimal.parseDecimal(text)).toBe(plain);
});

test('order and arithmetic agree with those of integers', () => {
  const operand = fc.tuple(
    fc.oneof(fc.bigInt(-120n, 120n), fc.bigInt(-(2n ** 70n), 2n ** 70n)),
    fc.nat(3),
  );
  const plain = (units, scale) => decimal.parseDecimal(`${units}e-${scale}`);
  fc.assert(
    fc.property(operand, operand, ([x, xScale], [y, yScale]) => {
      const scale = Math.max(xScale, yScale);
      const [left, right] = [x * 10n ** BigInt(scale - xScale), y * 10n ** BigInt(scale - yScale)];
      const [a, b] = [plain(x, xScale), plain(y, yScale)];
      expect(decimal.compareDecimals(a, b)).toBe(Math.sign(Number(left - right)));
      expect(decimal.addDecimals(a, b)).toBe(plain(left + right, scale));
      expect(decimal.multiplyDecimals(a, b)).toBe(plain(x * y, xScale + yScale));
    }),
    { numRuns: 500 },
  );
});

test('a quotient rounds half away from zero', () => {
  const eighths = ['1', '-1', '-0.001'].map((text) => decimal.divideDecimal(text, 8, 2));
  expect(eighths).toEqual(['0.13', '-0.13', '0.000']);
});
