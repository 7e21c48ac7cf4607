import { expect, test } from '@jest/globals';
import { SharedConnections } from '../../src/replication/replica/postgres/batching/shared-connections.ts';
import { createSlot } from '../../src/replication/replica/postgres/batching/slot.ts';
import { ManualClock } from '../support/manual-clock.ts';

test.each([
  ['close if their statements are quick', 5, 1],
  ['stay open while their statements are slow', 400, 4],
])('spare connections %s', async (_, elapsedMs, open) => {
  const clock = new ManualClock();
  const shared = new SharedConnections({ clock });
  const slots = Array.from({ length: 4 }, () => ({
    ...createSlot(),
    connection: { close: async () => {} },
  }));
  shared.join({ lane: 'read', slots });
  for (const { connection } of slots) shared.onOpened(connection, 'read');
  for (let second = 0; second < 90; second++) {
    for (const { connection } of shared.openSlots)
      for (const durationMs of [1, elapsedMs]) shared.observe(connection, durationMs);
    await clock.advance(1_000);
  }
  expect(shared.openSlots).toHaveLength(open);
  await clock.advance(40_000);
  expect(shared.openSlots).toHaveLength(1);
});
