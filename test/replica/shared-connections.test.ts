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

test.each([
  ['the same instance', {}, [2, 2]],
  ['a new incarnation', { incarnation: 'second' }, [1, 0]],
  ['a restarted server', { boot: '2' }, [1, 0]],
  ["another replica's database", { incarnation: 'other', name: 'b' }, [2, 2]],
  ["another cluster's database", { incarnation: 'other', cluster: 'other' }, [2, 2]],
])(
  'the connections that stay open, during a batch and after it, on finding %s',
  (_, change, open) => {
    const shared = new SharedConnections({ clock: new ManualClock() });
    const identity = { incarnation: 'first', boot: '1', name: 'a', cluster: 'ours' };
    const slots = [[], undefined].map((batch) => ({
      batch,
      connection: { identity, close: async () => {} },
    }));
    shared.join({ lane: 'read', slots });
    shared.onIdentified({ ...identity, ...change });
    const duringBatch = shared.openSlots.length;
    slots[0].batch = undefined;
    shared.closeIfOutdated(slots[0]);
    expect([duringBatch, shared.openSlots.length]).toEqual(open);
  },
);
