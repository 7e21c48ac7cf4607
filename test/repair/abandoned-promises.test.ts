import { expect, test } from '@jest/globals';
import { AbandonedPromises } from '../../src/replication/repair/abandoned-promises.ts';
import { createMetrics } from '../../src/base/runtime/metrics.ts';
import { ManualClock } from '../support/manual-clock.ts';

/** Watches a replica that accepts the finishing round `lateMs` after the majority. */
function watched(lateMs: number): Promise<boolean> {
  const clock = new ManualClock();
  let acceptsMs = Infinity;
  const watching = new AbandonedPromises({ clock, metrics: createMetrics() }).watch({
    name: 'key',
    promised: 7,
    settle: async () => void (acceptsMs = clock.monotonicMs() + lateMs),
    retry: async () =>
      clock.monotonicMs() >= acceptsMs ? { status: 'joined' } : { status: 'refused', promised: 7 },
  });
  return clock.settled(watching);
}

test.each([0, 100])('a replica that accepts %d ms after the majority is repaired', async (ms) => {
  expect(await watched(ms)).toBe(true);
});

test('a replica that never accepts is not repaired', async () => {
  expect(await watched(Infinity)).toBe(false);
});
