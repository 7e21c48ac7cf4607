import { expect, test } from '@jest/globals';
import { shouldSendBatch } from '../../src/replication/replica/postgres/batching/in-flight.ts';
import { Pacing } from '../../src/replication/replica/postgres/batching/pacing.ts';
import {
  createSlot,
  inFlightBatches,
  type Slot,
} from '../../src/replication/replica/postgres/batching/slot.ts';
import { ManualClock } from '../support/manual-clock.ts';

const openPacing = () =>
  new Pacing({ clock: new ManualClock(), connectMs: 1_000 }, () => undefined);

/** Sends one call per millisecond over eight connections, and returns the longest time that one was queued. */
function longestWaitMs(roundTripMs: number, isPaced: boolean): number {
  const pacing = openPacing();
  pacing.observe(roundTripMs);
  const slots = Array.from({ length: 8 }, () => ({ ...createSlot(), connection: {} }) as Slot);
  let [calls, longestMs] = [0, 0];
  for (let nowMs = 0; nowMs < 10 * roundTripMs; nowMs += 1) {
    for (const slot of slots) if (nowMs - slot.sentMs >= roundTripMs) slot.batch = undefined;
    calls += 1;
    const queued = { calls, maxBatchSize: 256, isBatchable: true };
    const inFlight = inFlightBatches(slots);
    const free = slots.find(({ batch }) => !batch);
    const sends = () =>
      isPaced ? pacing.shouldSend(slots, queued, nowMs) : shouldSendBatch(inFlight, queued, nowMs);
    if (!free || (inFlight.length > 0 && !sends())) continue;
    Object.assign(free, { batch: Array(calls).fill({ kind: {} }), sentMs: nowMs });
    longestMs = Math.max(longestMs, calls - 1);
    calls = 0;
  }
  return longestMs;
}

test.each([80, 300])('a call waits under a fifth of a round trip of %i ms', (roundTripMs) => {
  expect(longestWaitMs(roundTripMs, true)).toBeLessThan(roundTripMs / 5);
});

test('control: without pacing, it waits for more than half of one', () => {
  expect(longestWaitMs(300, false)).toBeGreaterThan(150);
});

test('timeouts count against a distant replica only after it had time to connect and respond', () => {
  const pacing = openPacing();
  pacing.onConnecting(0);
  expect([pacing.expectedMs(9_000), pacing.expectedMs(10_000)]).toEqual([Infinity, 0]);
  pacing.observe(300);
  expect(pacing.expectedMs(20_000)).toBe(600);
});
