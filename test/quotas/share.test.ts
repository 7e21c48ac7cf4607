import { describe, expect, test } from '@jest/globals';
import fc from 'fast-check';
import { localShare, integerShare } from '../../src/security/quotas/share.ts';

describe('the shares of a limit', () => {
  const demands = fc.array(fc.double({ min: 0, max: 10_000, noNaN: true }), {
    minLength: 1,
    maxLength: 12,
  });
  const parts = (limit: number, asked: readonly number[], of = localShare): number[] =>
    asked.map((own) => {
      const others = asked.reduce((sum, one) => sum + one, 0) - own;
      return of({ limit, own, others, gateways: asked.length });
    });
  const sum = (numbers: readonly number[]): number => numbers.reduce((one, two) => one + two, 0);

  test('are non-negative and add up to the limit for any demand', () => {
    fc.assert(
      fc.property(fc.double({ min: 1, max: 1e6, noNaN: true }), demands, (limit, asked) => {
        const found = parts(limit, asked);
        expect(sum(found) / limit).toBeCloseTo(1, 6);
        for (const part of found) expect(part).toBeGreaterThanOrEqual(0);
      }),
    );
  });

  test('cover the demand of each gateway while the total is below the limit', () => {
    fc.assert(
      fc.property(demands, fc.double({ min: 0, max: 1e5, noNaN: true }), (asked, spare) => {
        const found = parts(sum(asked) + spare, asked);
        for (const [nth, part] of found.entries())
          expect(part).toBeGreaterThanOrEqual((asked[nth] ?? 0) - 1e-6);
      }),
    );
  });

  test('are integers for counts, and let each gateway take one more while any is free', () => {
    const counts = fc.array(fc.nat(50), { minLength: 1, maxLength: 8 });
    fc.assert(
      fc.property(counts, fc.nat(300), (open, limit) => {
        const found = parts(limit, open, integerShare);
        const used = sum(open);
        for (const [nth, part] of found.entries()) {
          expect(Number.isInteger(part)).toBe(true);
          if (used < limit) expect(part).toBeGreaterThan(open[nth] ?? 0);
        }
        // All at once in the same second, they can be one each too many, and no more.
        expect(sum(found)).toBeLessThanOrEqual(Math.max(limit, used) + open.length);
      }),
    );
  });
});
