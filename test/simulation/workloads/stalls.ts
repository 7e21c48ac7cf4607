import { Client } from '../client.ts';
import type { Scenario } from '../scenario.ts';
import type { World } from '../world/world.ts';
import { contend, linearizable } from './linearizable.ts';
import { moving } from './moving.ts';

const keyspace = 'locks';
/** So many that a move can go by between two operations on one of them. */
const keys = ['k1', 'k2', 'k3', 'k4', 'k5', 'k6'];
/** Written once and left alone: a row that comes back to a replica is the very row that had left it. */
const resting = ['r1', 'r2', 'r3', 'r4'];

const clientOf = (world: World): Client =>
  new Client(world, { keyspace, read: 'LINEARIZABLE', write: 'LINEARIZABLE', blind: true });

/** Reads each write at once: the hand-over soon brings one that the copy has missed. */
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
  promise: 'LINEARIZABLE, one copy, through stalls as long as a move',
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

const moved = moving(stalls, { founders: 1, others: 1 });

/**
 * A statement, a round of consensus or the mover stands still while a whole move goes by, and then goes on. With
 * one copy no other replica makes up for what it does then; with clocks far apart its ballot may still be the greatest.
 */
export const stallsMoving: Scenario = {
  ...moved,
  setting: {
    ...moved.setting,
    weather: { loss: 0, tail: 0.1, nearMs: 10, farMs: 100, duplicate: 0 },
    skewMaxMs: 20_000,
    requestMs: 15_000,
    // Not on the record of the topology: the move must go on meanwhile.
    open: { share: 0.1, maxMs: 8_000, spares: 'current' },
    stalls: { share: 0.2, maxMs: 12_000 },
  },
};
