import { expect, test } from '@jest/globals';
import {
  createSlot,
  needsLastConnection,
  occupy,
  vacate,
} from '../../src/replication/replica/postgres/batching/slot.ts';

const [large, small] = [true, false].map((isLarge) => ({ kind: {}, isLarge }));

test.each([
  [1, 1],
  [2, 2],
  [4, 3],
])('of %i connections, large calls get %i', (connections, expected) => {
  const slots = Array.from({ length: connections }, createSlot);
  for (const slot of slots) if (!needsLastConnection(slots, large)) occupy(slot, [small, large], 0);
  expect(slots.filter(({ batch }) => batch)).toHaveLength(expected);
  expect(needsLastConnection(slots, small)).toBe(false);
  vacate(slots[0]);
  expect(needsLastConnection(slots, large)).toBe(false);
});
