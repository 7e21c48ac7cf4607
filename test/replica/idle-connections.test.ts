import { expect, test } from '@jest/globals';
import type { Connection } from '../../src/replication/replica/postgres/connection/connection.ts';
import {
  createSlot,
  idleTimeoutMs,
  takeIdleConnections,
} from '../../src/replication/replica/postgres/batching/slot.ts';

const nowMs = 1_000_000;

/** Returns slots with these idle times. Undefined gives a slot with no connection. */
function slotsOf(...idleTimesMs: readonly (number | undefined)[]) {
  return idleTimesMs.map((ms, nth) => {
    const connection = ms === undefined ? undefined : ({ nth } as unknown as Connection);
    return { ...createSlot(), connection, sentMs: nowMs - (ms ?? 0) };
  });
}

test.each([
  { idleMs: [idleTimeoutMs, idleTimeoutMs, idleTimeoutMs], closed: [1, 2] },
  { idleMs: [undefined, idleTimeoutMs, idleTimeoutMs], closed: [2] }, // The first open connection stays.
  { idleMs: [0, idleTimeoutMs - 1, idleTimeoutMs, undefined], closed: [2] },
  { idleMs: [idleTimeoutMs], closed: [] },
])('with idle times $idleMs, closes $closed', ({ idleMs, closed }) => {
  const slots = slotsOf(...idleMs);
  const open = slots.filter(({ connection }) => connection).length;
  expect(takeIdleConnections(slots, nowMs)).toEqual(closed.map((nth) => ({ nth })));
  expect(slots.filter(({ connection }) => connection)).toHaveLength(open - closed.length);
});

test('never closes a connection with a batch in flight', () => {
  const slots = slotsOf(0, 10 * idleTimeoutMs);
  slots[1]!.batch = [];
  expect(takeIdleConnections(slots, nowMs)).toEqual([]);
});
