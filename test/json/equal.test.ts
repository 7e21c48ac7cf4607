import { describe, expect, test } from '@jest/globals';
import fc from 'fast-check';
import { sameJson } from '../../src/base/json/equal.ts';

describe('sameJson compares numbers by value', () => {
  test.each([
    ['10.0', '10'],
    ['10', '1e1'],
    ['0.1E+2', '10'],
    ['-0', '0'],
    ['0e999', '-0.00'],
    ['1e400', '10e399'],
    ['1e-400', '0.1e-399'],
    ['9007199254740993.0', '9007199254740993'],
    ['{"a":[1.50],"b":2}', '{ "b": 2.0, "a": [1.5] }'],
    [`1${'0'.repeat(200_000)}`, '1e200000'],
    [`1e${'0'.repeat(100_000)}1`, '10'],
    [`10e${'9'.repeat(100_000)}`, `1e1${'0'.repeat(100_000)}`],
  ])('%.40s is %.40s', (a, b) => {
    expect(sameJson(a, b)).toBe(true);
    expect(sameJson(b, a)).toBe(true);
  });

  test.each([
    ['9007199254740992', '9007199254740993'],
    ['1e400', '1e401'],
    ['1e-400', '0'],
    ['0.1', '0.10000000000000000001'],
    ['1', '-1'],
    ['10', '"10"'],
    ['1', 'true'],
    ['"a"', '"b"'],
    ['[1]', '[10]'],
    ['1e99999999999999999999', '1e99999999999999999998'],
  ])('%s is not %s', (a, b) => {
    expect(sameJson(a, b)).toBe(false);
    expect(sameJson(b, a)).toBe(false);
  });

  test('for any position of the decimal point and exponent', () => {
    const whole = fc.bigInt({ min: -(10n ** 40n), max: 10n ** 40n });
    fc.assert(
      fc.property(whole, fc.nat(50), (number, shift) => {
        const text = String(number);
        expect(sameJson(`${text}${'0'.repeat(shift)}e-${shift}`, text)).toBe(true);
        expect(sameJson(`[${text}.${'0'.repeat(shift + 1)}]`, `[${text}]`)).toBe(true);
        expect(sameJson(String(number + 1n), text)).toBe(false);
      }),
    );
  });

  test('for exponents of any size', () => {
    const exponents = fc.oneof(
      fc.bigInt({ min: -(10n ** 40n), max: 10n ** 40n }),
      // Exponents near the limit of safe integers.
      fc
        .tuple(fc.constantFrom(13n, 14n, 15n, 16n, 30n), fc.integer({ min: -60, max: 60 }))
        .map(([digits, more]) => 10n ** digits + BigInt(more)),
    );
    fc.assert(
      fc.property(exponents, fc.nat(50), fc.boolean(), (size, shift, isNegative) => {
        const exponent = isNegative ? -size : size;
        const shifted = `1${'0'.repeat(shift)}e${exponent - BigInt(shift)}`;
        expect(sameJson(shifted, `1e${exponent}`)).toBe(true);
        expect(sameJson(`0.${'0'.repeat(shift)}1e${exponent + BigInt(shift + 1)}`, shifted)).toBe(
          true,
        );
        expect(sameJson(shifted, `1e${exponent + 1n}`)).toBe(false);
      }),
    );
  });
});
