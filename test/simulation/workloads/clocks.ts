import { revisionOf } from '../../../src/data/service/entry.ts';
import { StoreError } from '../../../src/base/errors.ts';
import { checkInOrder } from '../checkers/in-order.ts';
import { checkLocks, type Acquisition } from '../checkers/locks.ts';
import { Client } from '../client.ts';
import type { Scenario } from '../scenario.ts';
import { GatewayKilled } from '../world/gateway.ts';
import type { World } from '../world/world.ts';

const ttlSeconds = 1;
/** Gateways measure the clocks before faults start, when a round trip takes at most 5 ms. */
const clockErrorMs = 10;
const lockKeyspaces = ['locks', 'led-locks'];
const acquired = new WeakMap<World, Acquisition[]>();

/** Gateway clocks are up to 30 s off and step while clients work; one replica's clock is an hour off. */
export const clocks: Scenario = {
  name: 'clocks',
  guarantee: 'TTL locks and LAST_WRITE_WINS under skewed clocks',
  checker: 'a lock has one holder until it expires, and its revision grows; a later write wins',
  setting: {
    readsClocks: true,
    skewMaxMs: 30_000,
    weather: { loss: 0.02, tail: 0.1, nearMs: 10, farMs: 100, duplicate: 0.05 },
    // Expired and released locks are retired and collected between holders.
    antiEntropyEveryMs: 500,
    tombstoneGraceMs: 300,
    retireEveryMs: 300,
  },
  faults: { crash: 1, freeze: 1, isolate: 1, oneWay: 1, clockStep: 3, everyMs: 300, lastMs: 500 },
  async setup(world) {
    acquired.set(world, []);
    const random = world.randomFor('replica clock');
    const { process } = world.servers[Math.floor(random.next() * world.servers.length)]!;
    process.skewMs = random.next() < 0.5 ? 3_600_000 : -3_600_000;
    await world.createKeyspace('t', 'locks', {});
    await world.createKeyspace('t', 'led-locks', { replication: 'LEADER' });
    await world.createKeyspace('t', 'profiles', { conflicts: 'LAST_WRITE_WINS' });
  },
  clients: (world) =>
    Promise.all([
      ...[...lockKeyspaces, ...lockKeyspaces].map((keyspace) => contend(world, keyspace)),
      ...['k1', 'k2'].map((key) => overwrite(world, key)),
    ]),
  check: (world) => [
    ...checkLocks(acquired.get(world) ?? []),
    ...checkInOrder(world.history.operations),
  ],
};

/** Takes the lock through any gateway, and then either releases it or lets it expire. */
async function contend(world: World, keyspace: string): Promise<void> {
  const client = new Client(world, { keyspace, read: 'LINEARIZABLE', write: 'LINEARIZABLE' });
  const swap = (args) =>
    client
      .gateway()
      .ask((store) => store.compareAndSet(client.caller, { keyspace, key: 'lock', ...args }, {}))
      .catch((error: unknown) => {
        if (error instanceof StoreError || error instanceof GatewayKilled) return undefined;
        throw error;
      });
  for (let attempt = 0; attempt < 12 && world.admit(); attempt += 1) {
    await client.think(200);
    const holder = world.newValue();
    const startMs = world.schedule.nowMs;
    const result = await swap({ expect: { absent: true }, value: String(holder), ttlSeconds });
    // A slow request may be acknowledged when its lock has already expired.
    if (!result?.applied || result.entry.live[0]?.value !== String(holder)) continue;
    const acquisition = {
      ...{ key: keyspace, holder, startMs, endMs: world.schedule.nowMs },
      revision: revisionOf(result.entry.cell),
      heldUntilMs: startMs + ttlSeconds * 1_000 - clockErrorMs,
    };
    acquired.get(world)?.push(acquisition);
    if (client.random.next() < 0.5) continue;
    await client.think(100);
    acquisition.heldUntilMs = Math.min(acquisition.heldUntilMs, world.schedule.nowMs);
    await swap({ expect: { value: String(holder) }, value: undefined });
  }
}

/** The only writer of its key. It sends no session and no context, so only the clocks order its writes. */
async function overwrite(world: World, key: string): Promise<void> {
  const habits = { keyspace: 'profiles', read: 'QUORUM', write: 'QUORUM', blind: true } as const;
  const client = new Client(world, habits);
  for (let done = 0; done < 10; done += 1) {
    await client.think(100);
    await client.write(key, world.newValue());
    await world.sleep(clockErrorMs);
    await client.read(key);
  }
}
