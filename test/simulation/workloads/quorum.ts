import { checkQuorum } from '../checkers/quorum.ts';
import { checkSiblings } from '../checkers/siblings.ts';
import { Client } from '../client.ts';
import { finalState } from '../final-state.ts';
import type { Scenario } from '../scenario.ts';
import type { World } from '../world/world.ts';

const keyspace = 'orders';
const keys = ['k1', 'k2'];

/** Tests QUORUM. Once a read returns a partial write, later reads must return it too. */
export const quorum: Scenario = {
  name: 'quorum',
  guarantee: 'QUORUM',
  checker: 'every read reflects all writes done before it and never goes back, over all clients',
  faults: {
    crash: 1,
    freeze: 1,
    isolate: 1,
    oneWay: 3,
    gatewayCrash: 2,
    everyMs: 150,
    lastMs: 400,
  },
  repairEveryMs: 60,
  async setup(world) {
    await world.createKeyspace('t', keyspace, {});
  },
  clients: (world, thinkMs = 25) =>
    Promise.all(Array.from({ length: 4 }, () => order(world, thinkMs))),
  async afterwards(world) {
    const client = new Client(world, { keyspace, read: 'QUORUM', write: 'QUORUM' });
    for (const key of keys) await client.read(key);
  },
  check(world) {
    const space = world.keyspaces.find(({ name }) => name === keyspace)!;
    const { operations } = world.history;
    return [...checkQuorum(operations), ...checkSiblings(operations, finalState(world, space))];
  },
};

/**
 * Tests the write-back of QUORUM reads. Random faults seldom need it, because gateways prefer the same replicas, and
 * repair soon spreads a write. Here a write reaches one replica, a read finds it there, and the next read cannot.
 */
export const quorumPartial: Scenario = {
  ...quorum,
  name: 'quorum-partial',
  guarantee: 'QUORUM, after a write that reached one replica',
  setting: { withoutHints: true },
  faults: undefined,
  repairEveryMs: undefined,
  clients: readPartialWrites,
};

/** In a batch of this size, all replicas but one send only digests. */
export const quorumBatches: Scenario = {
  ...quorum,
  name: 'quorum-batches',
  guarantee: 'QUORUM, in batches of keys',
  clients: (world) =>
    Promise.all([order(world, 25), order(world, 25), readBatches(world), readBatches(world)]),
};

async function readBatches(world: World): Promise<void> {
  const client = new Client(world, { keyspace, read: 'QUORUM', write: 'QUORUM' });
  for (let done = 0; done < 24; done += 1) {
    await client.think(25);
    // New keys keep the cache from shortening the batch.
    const others = Array.from({ length: 8 }, () => `absent ${world.newValue()}`);
    await client.readAmong(client.pick(keys), others);
  }
}

async function readPartialWrites(world: World): Promise<void> {
  const { network, gateways } = world;
  const options = { keyspace, read: 'QUORUM', write: 'QUORUM', pages: true } as const;
  const clientAt = (place: number) => new Client(world, { ...options, places: [place] });
  const cut = (place: number, replica: string) => network.cut(gateways[place]!.name, replica);
  const [writer, firstReader, secondReader] = [clientAt(0), clientAt(1), clientAt(2)];
  for (let round = 0; round < 12; round += 1) {
    const key = writer.pick(keys);
    const [holder, ...others] = world.owners(world.keyspaces[0]!, key);
    for (const other of others) cut(0, other);
    await writer.write(key, world.newValue());
    await firstReader.read(key);
    cut(2, holder!);
    await secondReader.read(key);
    network.heal();
    // The gateways need time to see that the replicas are back.
    await world.sleep(1_000);
  }
}

async function order(world: World, thinkMs: number): Promise<void> {
  const client = new Client(world, { keyspace, read: 'QUORUM', write: 'QUORUM', pages: true });
  for (let done = 0; done < 24; done += 1) {
    await client.think(thinkMs);
    const key = client.pick(keys);
    const roll = client.random.next();
    if (roll < 0.05) client.forget(key);
    if (roll < 0.6) await client.read(key);
    else if (roll < 0.95) await client.write(key, world.newValue());
    else await client.delete(key);
  }
}
