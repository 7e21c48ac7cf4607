import { describe, expect, test } from '@jest/globals';
import fc from 'fast-check';
import { LatencyHistogram } from '../../src/replication/placement/latency-histogram.ts';
import { isSlow } from '../../src/replication/placement/relative-latency.ts';

function recordOf(latencies: readonly number[], atMs = 0): LatencyHistogram {
  const record = new LatencyHistogram();
  for (const latencyMs of latencies) record.observe(latencyMs, atMs);
  return record;
}

/** Returns the exact quantile. */
function quantileOf(values: readonly number[], share: number): number {
  const sorted = values.toSorted((a, b) => a - b);
  return sorted[Math.max(0, Math.ceil(share * sorted.length - 1e-9) - 1)]!;
}

describe('a latency histogram', () => {
  test('estimates percentiles within 5 percent for any samples', () => {
    const latency = fc.double({ min: 0.05, max: 50_000, noNaN: true });
    fc.assert(
      fc.property(fc.array(latency, { minLength: 1, maxLength: 300 }), (latencies) => {
        const figures = recordOf(latencies).percentiles(0)!;
        for (const [share, found] of [
          [0.5, figures.p50],
          [0.95, figures.p95],
          [0.99, figures.p99],
        ] as const) {
          const truth = quantileOf(latencies, share);
          expect(found).toBeGreaterThan(truth * 0.95);
          expect(found).toBeLessThan(truth * 1.05);
        }
      }),
    );
  });

  test('gives samples almost no weight after a minute', () => {
    const record = recordOf(Array.from({ length: 1_000 }, () => 500));
    for (let index = 0; index < 100; index += 1) record.observe(2, 60_000);
    expect(record.percentiles(60_000)!.p50).toBeLessThan(2.1);
    expect(record.sampleCount(60_000)).toBeLessThan(125);
    expect(record.sampleCount(600_000)).toBe(0);
    expect(record.percentiles(600_000)).toBeUndefined();
  });

  test('reports a percentile only with enough samples', () => {
    expect(recordOf([1, 2, 3]).p95(0, 20)).toBeUndefined();
    expect(recordOf(Array.from({ length: 20 }, () => 3)).p95(0, 20)).toBeCloseTo(3, 0);
  });

  test('has a recent median that follows changes quickly and ignores one outlier', () => {
    const record = recordOf(Array.from({ length: 1_000 }, () => 2));
    record.observe(500, 1);
    expect(record.recentMedian()).toBe(2);
    for (let index = 0; index < 7; index += 1) record.observe(500, 2);
    expect(record.recentMedian()).toBe(500);
    record.clearRecent();
    expect(record.recentMedian()).toBeUndefined();
  });
});

describe('a replica is flagged as slow', () => {
  test('relative to faster ones, and never without data or if all are equal', () => {
    expect(isSlow(false, 500, 2)).toBe(true);
    expect(isSlow(false, 500, 400)).toBe(false);
    expect(isSlow(false, 9, 1)).toBe(false); // Nine times slower, but negligible in absolute terms.
    expect(isSlow(false, 500, undefined)).toBe(false);
    expect(isSlow(true, undefined, 2)).toBe(false);
  });

  test('with hysteresis, so that it does not flap', () => {
    let slow = false;
    let changes = 0;
    // Oscillate around the 25 ms threshold. Without hysteresis, every step would flip.
    for (let index = 0; index < 100; index += 1) {
      const now = isSlow(slow, index % 2 ? 24 : 26, 2);
      if (now !== slow) changes += 1;
      slow = now;
    }
    expect(changes).toBe(1);
    expect(isSlow(true, 11, 2)).toBe(false);
  });
});
