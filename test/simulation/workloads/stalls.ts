import { Client, type ClientOptions } from '../client.ts';
import type { Scenario } from '../scenario.ts';
import type { World } from '../world/world.ts';
import { contend, linearizable } from './linearizable.ts';
import { moving } from './moving.ts';

const keyspace = 'locks';
/** Enough keys that a whole move can happen between two operations on one key. */
const keys = ['k1', 'k2', 'k3', 'k4', 'k5', 'k6'];
/** Keys written only once, so a row that returns to a replica is identical to the one that left. */
export const resting = ['r1', 'r2', 'r3', 'r4'];

export const clientOptions: ClientOptions = {
  keyspace,
  read: 'LINEARIZABLE',
  write: 'LINEARIZABLE',
  blind: true,
};

const clientOf = (world: World): Client => new Client(world, clientOptions);

/** Reads each write back immediately, because the handover soon repairs a write that the copy missed. */
async function readBack(world: World, key: string): Promise<void> {
  const client = clientOf(world);
  for (let done = 0; done < 20; done += 1) {
    await client.think(150);
    await client.write(key, world.newValue());
    await client.read(key);
  }
}

const stalls: Scenario = {
  name: 'stalls',
  guarantee: 'LINEARIZABLE, one copy, through stalls as long as a move',
  checker: linearizable.checker,
  withoutAntiEntropy: true,
  async setup(world) {
    const levels = {
      minimumWriteLevel: 'LINEARIZABLE',
      defaultWriteLevel: 'LINEARIZABLE',
    } as const;
    await world.createKeyspace('t', keyspace, { replicationFactor: 1, ...levels });
    for (const key of resting) await clientOf(world).write(key, world.newValue());
  },
  clients: (world) =>
    Promise.all([
      ...['o1', 'o2'].map((key) => readBack(world, key)),
      ...[1, 2, 3].map(() => contend(world, 150, { count: 20, keys })),
    ]),
  async afterwards(world) {
    for (const key of [...keys, ...resting]) await clientOf(world).read(key);
  },
  check: linearizable.check,
};

const moved = moving(stalls, { initialMembers: 1, others: 1 });

/**
 * Stalls a statement, a consensus round or the mover for a whole move. With one copy, no other replica masks a late
 * action. With skewed clocks, the stalled ballot may still be the greatest.
 */
export const stallsMoving: Scenario = {
  ...moved,
  setting: {
    ...moved.setting,
    weather: { loss: 0, tail: 0.1, nearMs: 10, farMs: 100, duplicate: 0 },
    skewMaxMs: 20_000,
    requestMs: 15_000,
    // Exempt the topology record, so that the move can proceed.
    open: { share: 0.1, maxMs: 8_000, spares: 'current' },
    stalls: { share: 0.2, maxMs: 12_000 },
  },
};
