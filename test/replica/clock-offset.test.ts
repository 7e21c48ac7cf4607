import { describe, expect, test } from '@jest/globals';
import { updateClockOffset } from '../../src/replication/replica/postgres/connection/clock-offset.ts';

/** Returns a reading from a server that is `aheadMs` ahead. `there` and `back` are the one-way delays in ms. */
const answer = (aheadMs: number, there: number, back: number, sentMs = 1_000_000) => ({
  sentMs,
  receivedMs: sentMs + there + back,
  serverMs: sentMs + there + aheadMs,
});

describe('the clock offset estimate', () => {
  test('is not made worse by a slow round trip', () => {
    const known = updateClockOffset(undefined, answer(50, 1, 1));
    expect(updateClockOffset(known, answer(50, 0, 2_000))).toBe(known);
    expect(updateClockOffset(known, answer(50, 2_000, 0))).toBe(50);
  });

  test('never exceeds the true offset', () => {
    const ways = [0, 3, 600, 2_000];
    for (const there of ways) {
      for (const back of ways) {
        expect(updateClockOffset(undefined, answer(50, there, back))).toBeLessThanOrEqual(50);
      }
    }
  });

  test('follows a clock step in either direction', () => {
    const known = updateClockOffset(undefined, answer(0, 1, 1));
    expect(updateClockOffset(known, answer(-3_600_000, 1, 1))).toBe(-3_600_001);
    expect(updateClockOffset(known, answer(3_600_000, 1, 1))).toBe(3_599_999);
  });
});
