import { checkCausal } from '../checkers/causal.ts';
import { Client } from '../client.ts';
import type { Scenario } from '../scenario.ts';
import type { World } from '../world/world.ts';

const keyspace = 'shelves';
const keys = ['k1', 'k2'];
/** These keys are too long to fit in a token together. */
export const bulk = ['a', 'b', 'c', 'd', 'e'].map((name) => name.padEnd(1_000, 'x'));

/** Sessions alternate between single keys and bulk requests whose keys a token cannot list. */
export const sessionBulk: Scenario = {
  name: 'session-bulk',
  guarantee: 'SESSION, through pages and many keys',
  checker: 'as session, where some reads are ranges or getMany, and some writes putMany',
  faults: {
    crash: 1,
    freeze: 1,
    isolate: 1,
    oneWay: 3,
    gatewayCrash: 1,
    everyMs: 200,
    lastMs: 400,
  },
  repairEveryMs: 150,
  async setup(world) {
    await world.createKeyspace('t', keyspace, {});
  },
  clients: (world) =>
    Promise.all([visit(world), visit(world), visit(world), glance(world), glance(world)]),
  check(world) {
    const shown = world.history.operations.filter(({ key }) => keys.includes(key));
    return checkCausal(shown, { travels: true, ofReads: true });
  },
};

async function visit(world: World): Promise<void> {
  const habits = { read: 'SESSION', write: 'SESSION', session: true, pages: true } as const;
  const client = new Client(world, { keyspace, bulk, ...habits });
  for (let done = 0; done < 16; done += 1) {
    await client.think(20);
    const key = client.pick(keys);
    const roll = client.random.next();
    if (roll < 0.1) client.forget(key);
    if (roll < 0.5) await client.read(key);
    else if (roll < 0.95) await client.write(key, world.newValue());
    else await client.delete(key);
  }
}

/** Runs new sessions. Their first read determines what the second must return. */
async function glance(world: World): Promise<void> {
  for (let done = 0; done < 6; done += 1) {
    const habits = { read: 'SESSION', write: 'SESSION', session: true } as const;
    const client = new Client(world, { keyspace, ...habits });
    await client.think(40);
    for (const key of client.random.next() < 0.5 ? keys : keys.toReversed()) await client.read(key);
  }
}
