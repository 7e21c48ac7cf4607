import { expect, test } from '@jest/globals';
import fc from 'fast-check';
import { maxClockLeadUs, HybridClock } from '../../src/base/runtime/hybrid-clock.ts';
import { systemClock } from '../../src/base/runtime/clock.ts';

const startUs = 1_800_000_000_000_000;
/** Steps of a gateway: its clock is set, it observes a stamp, or it writes over one. */
const steps = fc.array(
  fc.record({
    act: fc.constantFrom('set', 'observe', 'stamp'),
    // Up to three times the maximum clock lead, in either direction.
    us: fc.integer({ min: startUs - 3 * maxClockLeadUs, max: startUs + 3 * maxClockLeadUs }),
  }),
);

test('stamps are unique, and later than their argument and all stamps observed within the lead limit', () => {
  fc.assert(
    fc.property(steps, (history) => {
      let nowUs = startUs;
      const clock = new HybridClock({ ...systemClock, nowMs: () => nowUs / 1_000 });
      const given = new Set<number>();
      let followed = 0;
      for (const { act, us } of history) {
        if (act === 'set') nowUs = us;
        if (act === 'observe') clock.observe(us);
        if (act !== 'set' && us <= nowUs + maxClockLeadUs) followed = Math.max(followed, us);
        if (act !== 'stamp') continue;
        const stamp = clock.stampAfter(us);
        expect(stamp).toBeGreaterThan(us);
        expect(stamp).toBeGreaterThan(followed);
        expect(given.has(stamp)).toBe(false);
        given.add(stamp);
      }
    }),
  );
});

test('a stamp that is too far ahead does not advance later stamps or write ids', () => {
  const nowUs = startUs;
  const clock = new HybridClock({ ...systemClock, nowMs: () => nowUs / 1_000 });
  expect(clock.stampAfter(startUs + 2 * maxClockLeadUs)).toBeGreaterThan(
    startUs + 2 * maxClockLeadUs,
  );
  expect(clock.stampAfter(0)).toBeLessThan(startUs + 1_000);
  clock.observe(startUs + maxClockLeadUs);
  expect(clock.stampAfter(0)).toBeGreaterThan(startUs + maxClockLeadUs);
  expect(clock.tick()).toBeLessThan(startUs + 1_000);
});

// If `tokenStamp` returned the current time, every response would need a newly signed token.
test('tokenStamp is reused until a later stamp is observed, and is never earlier than its argument', () => {
  let nowUs = startUs;
  const clock = new HybridClock({ ...systemClock, nowMs: () => nowUs / 1_000 });
  const [first = 0, second = 0, third = 0] = [0, 1, 2].map(() => clock.stampAfter(0));
  const told = clock.tokenStamp(first);
  expect(told).toBeGreaterThanOrEqual(third);
  nowUs += 5_000;
  const later = clock.stampAfter(0);
  expect([second, third].map((met) => clock.tokenStamp(met))).toEqual([told, told]);
  expect(clock.tokenStamp(later)).toBeGreaterThanOrEqual(later);
});
