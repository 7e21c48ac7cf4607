import { describe, expect, test } from '@jest/globals';
import fc from 'fast-check';
import { TokenBucket } from '../../src/base/runtime/token-bucket.ts';

interface Request {
  readonly afterMs: number;
  readonly amount: number;
}

const requests = fc.array(
  fc.record({
    afterMs: fc.double({ min: 0, max: 400, noNaN: true }),
    amount: fc.double({ min: 0.1, max: 30, noNaN: true }),
  }),
  { minLength: 1, maxLength: 200 },
);
const shape = fc.record({
  perSecond: fc.double({ min: 0.1, max: 1_000, noNaN: true }),
  burst: fc.double({ min: 1, max: 100, noNaN: true }),
});

/** Sends the requests in order and returns the time and amount of those admitted. */
function run(bucket: TokenBucket, list: readonly Request[]): { atMs: number; amount: number }[] {
  const taken: { atMs: number; amount: number }[] = [];
  let atMs = 0;
  for (const { afterMs, amount } of list) {
    atMs += afterMs;
    if (bucket.waitMs(amount, atMs) > 0) continue;
    bucket.take(amount);
    taken.push({ atMs, amount });
  }
  return taken;
}

describe('a token bucket', () => {
  // Without the upper bound of `#fill`, an idle hour would let a whole hour through at once.
  test('admits at most its burst, its rate and one amount in any interval', () => {
    fc.assert(
      fc.property(shape, requests, ({ perSecond, burst }, list) => {
        const taken = run(new TokenBucket({ perSecond, burst }, 0), list);
        for (const [from, first] of taken.entries()) {
          const sums = taken.slice(from).reduce((sum, { atMs, amount }) => {
            const max = burst + (perSecond * (atMs - first.atMs)) / 1_000 + amount + 1e-6;
            expect(sum + amount).toBeLessThanOrEqual(max);
            return sum + amount;
          }, 0);
          expect(sums).toBeGreaterThan(0);
        }
      }),
    );
  });

  test('admits a caller that has waited for `waitMs`', () => {
    fc.assert(
      fc.property(shape, requests, ({ perSecond, burst }, list) => {
        const bucket = new TokenBucket({ perSecond, burst }, 0);
        let atMs = 0;
        for (const { afterMs, amount } of list) {
          atMs += afterMs;
          atMs += bucket.waitMs(amount, atMs);
          expect(bucket.waitMs(amount, atMs)).toBe(0);
          bucket.take(amount);
        }
      }),
    );
  });

  test('admits an amount above its capacity when full, and carries the debt', () => {
    const bucket = new TokenBucket({ perSecond: 10, burst: 10 }, 0);
    expect(bucket.waitMs(50, 0)).toBe(0);
    bucket.take(50);
    expect(bucket.waitMs(1, 0)).toBe(4_100);
    expect(bucket.waitMs(1, 4_100)).toBe(0);
  });

  test('adds no tokens when the clock stops or goes backwards', () => {
    const bucket = new TokenBucket({ perSecond: 1, burst: 1 }, 1_000);
    bucket.take(1);
    expect([bucket.waitMs(1, 500), bucket.waitMs(1, 1_000)]).toEqual([1_000, 1_000]);
  });
});
