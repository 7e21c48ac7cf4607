import { checkSessions } from '../checkers/regions.ts';
import { checkBoundedReads, checkBounds, checkExpiry } from '../checkers/staleness.ts';
import { Client } from '../client.ts';
import type { Scenario } from '../scenario.ts';
import type { World } from '../world/world.ts';
import { index } from './regions/clients.ts';
import { geographyOf, initialCopies } from './regions/geography.ts';
import { createIndexedKeyspace } from './regions/regions.ts';

const keyspace = 'catalog';
const keys = ['k1', 'k2'];
const expiringKey = 'offer';
const ttlSeconds = 1;
/** The maximum difference between two gateways' cluster time. */
const clockErrorMs = 100;
const boundsMs = [0, 150, 400, 400, 2_000, 2_000];

/** Readers with different bounds share the gateways' caches. Clocks are up to 30 s off and step, and responses are slow. */
export const staleness: Scenario = {
  name: 'staleness',
  guarantee: 'maxStalenessMs in leaderless keyspaces',
  checker:
    "a read reflects every write older than its receipt's staleness and its gateway's own writes, within the bound; sessions hold; nothing expired",
  setting: {
    readsClocks: true,
    skewMaxMs: 30_000,
    weather: { loss: 0.02, tail: 0.25, nearMs: 5, farMs: 300, duplicate: 0.03 },
  },
  vary: (seed) => (seed % 4 === 0 ? geographyOf({ eu: 3, us: 2 }) : {}),
  faults: { crash: 1, freeze: 2, isolate: 1, oneWay: 2, clockStep: 3, everyMs: 400, lastMs: 400 },
  repairEveryMs: 100,
  setup: (world) =>
    createIndexedKeyspace(world, keyspace, {
      ...(world.options.regions && initialCopies(world)),
      conflicts: world.options.seed % 3 === 0 ? 'MERGE' : 'SIBLINGS',
    }),
  async clients(world) {
    const writers = Promise.all([
      write(world),
      write(world),
      write(world),
      visit(world),
      writeExpiring(world),
    ]);
    const state = { isWriting: true };
    const readers = boundsMs.map((boundMs) => read(world, boundMs, state));
    await writers;
    state.isWriting = false;
    await Promise.all(readers);
  },
  check({ history: { operations } }) {
    const lasting = operations.filter(({ key }) => keys.includes(key));
    return [
      ...checkBounds(operations),
      ...checkBoundedReads(lasting),
      ...checkSessions(lasting, false),
      ...checkExpiry(
        operations.filter(({ key }) => key === expiringKey),
        ttlSeconds * 1_000 + clockErrorMs,
      ),
    ];
  },
};

async function write(world: World): Promise<void> {
  const client = new Client(world, { keyspace, index, read: 'QUORUM', write: 'QUORUM' });
  for (let step = 0; step < 10; step += 1) {
    await client.think(100);
    const key = client.pick(keys);
    if (client.random.next() < 0.85) await client.write(key, world.newValue());
    else await client.delete(key);
  }
}

/** A session whose history is often newer than the cached results that its bound would allow. */
async function visit(world: World): Promise<void> {
  const habits = { read: 'SESSION', write: 'SESSION', session: true, pages: true } as const;
  const client = new Client(world, { keyspace, index, maxStalenessMs: 2_000, ...habits });
  for (let step = 0; step < 16; step += 1) {
    await client.think(50);
    const key = client.pick(keys);
    if (client.random.next() < 0.7) await client.read(key);
    else await client.write(key, world.newValue());
  }
}

/** Writes through one gateway, so that the others keep the value in their caches until it has expired. */
async function writeExpiring(world: World): Promise<void> {
  const levels = { read: 'QUORUM', write: 'QUORUM' } as const;
  const client = new Client(world, { keyspace, index, ttlSeconds, places: [0], ...levels });
  for (let step = 0; step < 2; step += 1) {
    await client.write(expiringKey, world.newValue());
    await world.sleep(1_800);
  }
}

async function read(world: World, maxStalenessMs: number, state: { isWriting: boolean }) {
  const levels = { read: 'ONE', write: 'ONE' } as const;
  const client = new Client(world, { keyspace, index, maxStalenessMs, pages: true, ...levels });
  while (state.isWriting) {
    await client.think(50);
    const level = client.pick(['ONE', 'QUORUM'] as const);
    if (!(await client.read(client.pick([...keys, expiringKey]), level))) return;
  }
}
