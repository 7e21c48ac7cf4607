import type { LevelName } from '../../../src/data/metadata/levels.ts';
import { rangesIn, withRanges } from '../../../src/data/topology/range-edits.ts';
import { setPaused } from '../../../src/data/topology/record.ts';
import { RING_SIZE } from '../../../src/replication/placement/token.ts';
import { checkChanges } from '../checkers/changes.ts';
import { Client } from '../client.ts';
import { finalState } from '../final-state.ts';
import type { Scenario } from '../scenario.ts';
import type { FeedOptions } from '../world/gateway.ts';
import type { World } from '../world/world.ts';
import { cutting } from './cutting.ts';
import { createAudience, dismiss, listen, stay, type Audience } from './subscribers.ts';

const keyspace = 'board';
export const clientOptions = { keyspace, tenant: 't', read: 'QUORUM', write: 'QUORUM' } as const;
const keys = ['k1', 'k2', 'k3'];
/** The level of each subscriber. At ALL, a change is missed if any replica's log withholds it. */
const levels: readonly LevelName[] = ['ONE', 'QUORUM', 'ALL'];

const audiences = new WeakMap<World, Audience>();

/** Time for gateways to find the moved databases. */
const movedMs = 3_000;

/** Log retention in half of the runs, so that some subscribers resume too late. */
const trimAfterMs = 2_500;

/** Varies the feed settings: some feeds get a short warm-up window, a tiny cache or a short queue. */
function feedOptions(world: World, gateway: string): FeedOptions {
  const random = world.randomFor(`feed ${gateway}`);
  return {
    settings: {
      warmUpWindowMs: random.next() < 0.3 ? 300 : 15_000,
      maxKeys: random.next() < 0.2 ? 2 : 10_000,
      queueEvents: random.next() < 0.15 ? 6 : 1_000,
    },
    trimAfterMs: world.randomFor('trim').next() < 0.5 ? trimAfterMs : undefined,
  };
}

/** Tests the change feed with subscribers that are slow, disconnect and resume through other gateways. */
export const changes: Scenario = {
  name: 'changes',
  guarantee: 'changes',
  checker:
    'no missed write without a gap, no unwritten value, no key regresses, the last event is the final state',
  setting: {
    open: { share: 0.3, maxMs: 600 },
    feed: feedOptions,
  },
  faults: {
    crash: 1,
    freeze: 1,
    isolate: 1,
    oneWay: 1,
    gatewayCrash: 2,
    everyMs: 250,
    lastMs: 300,
  },
  repairEveryMs: 60,
  async setup(world) {
    audiences.set(world, createAudience());
    await world.createKeyspace('t', keyspace, {});
    await world.createKeyspace('u', keyspace, {});
  },
  clients: (world) => clients(world, () => undefined),
  afterwards: (world) => dismiss(world, audiences.get(world)!),
  check: (world) => check(world, () => undefined),
};

/** Like `changes`, but each subscriber follows one key, so replicas filter out the other keys. */
export const changesOfKeys: Scenario = {
  ...changes,
  name: 'changes-of-keys',
  guarantee: 'changes, with one key per subscriber',
  checker: 'as changes, per key',
  clients: (world) => clients(world, keyOf),
  check: (world) => check(world, keyOf),
};

/** Like `changes`, but halfway through, all databases move by dump and their transaction ids restart. */
export const changesMoved: Scenario = {
  ...changes,
  name: 'changes-moved',
  guarantee: 'changes, with databases that are moved',
  checker: 'as changes',
  faults: { crash: 1, gatewayCrash: 1, everyMs: 500, lastMs: 200 },
  async clients(world) {
    await clients(world, () => undefined);
    const { trustsDumps = false } = world.options.defects;
    for (const server of world.servers) server.move(trustsDumps);
    world.note('all databases are moved');
    await world.sleep(movedMs);
    await posts(world);
  },
};

const whileCutting = cutting(changesOfKeys);

/** A gap excuses every earlier write, so the clients write again after all ranges have moved. */
export const changesRelocated: Scenario = {
  ...whileCutting,
  name: 'changes-relocated',
  guarantee: 'changes, with keys that split and move to other replicas',
  setting: { ...whileCutting.setting, replicas: 6, initialMembers: 6 },
  async clients(world) {
    await whileCutting.clients(world);
    await relocate(world);
    await posts(world);
  },
};

/** Moves every range to one random point. Gives up after 30 seconds, because faults can block a move. */
async function relocate(world: World): Promise<void> {
  const space = world.keyspaces.find(({ tenant, name }) => tenant === 't' && name === keyspace)!;
  const point = Math.floor(world.randomFor('relocation').next() * RING_SIZE);
  const isThere = (record) => rangesIn(record, space).every((range) => range.point === point);
  const step = (found) => {
    if (found.change) return setPaused(found, false);
    const moved = rangesIn(found, space).map((range) => ({ ...range, point }));
    return isThere(found) ? undefined : withRanges(found, space, moved);
  };
  for (const endMs = world.schedule.nowMs + 30_000; world.schedule.nowMs < endMs;) {
    const gateway = world.gateways[0]!;
    const { manager } = gateway.assembled.topology!;
    const record = await gateway.ask(() => manager.change(step)).catch(() => undefined);
    if (record && !record.change && isThere(record)) return;
    await world.sleep(1_000);
  }
}

/** Returns the key that a subscriber follows, or undefined for all keys. */
type KeyOf = (subscriber: number) => string | undefined;

function keyOf(subscriber: number): string | undefined {
  return keys[subscriber];
}

/** Starts the next subscriber of `changes-of-keys` at the first gateway. Returns its key once it is live. */
export async function followNextKey(world: World, consistency: LevelName): Promise<string> {
  const audience = audiences.get(world)!;
  const key = keyOf(audience.subscribers.length)!;
  await stay(world, audience, world.gateways[0]!, { keyspace, key, consistency });
  return key;
}

function clients(world: World, keyOf: KeyOf): Promise<unknown> {
  // Not awaited: subscribers outlive the writers, so that the last events count.
  for (const [number, consistency] of levels.entries())
    void listen(world, audiences.get(world)!, { keyspace, key: keyOf(number), consistency });
  return posts(world);
}

function posts(world: World): Promise<unknown> {
  return Promise.all(['t', 't', 't', 'u'].map((tenant) => post(world, tenant)));
}

function check(world: World, keyOf: KeyOf): readonly string[] {
  const space = world.keyspaces.find(({ tenant, name }) => tenant === 't' && name === keyspace)!;
  const [state] = finalState(world, space).values();
  const final = new Map([...(state ?? [])].map(([key, { values }]) => [key, values]));
  const own = world.history.operations.filter(({ key }) => key.startsWith('t/'));
  const operations = own.map((item) => ({ ...item, key: item.key.slice(2) }));
  const { subscribers } = audiences.get(world)!;
  return subscribers.flatMap((item, number) => {
    const key = keyOf(number);
    if (key === undefined) return checkChanges(operations, item, final);
    const own = new Map([...final].filter(([name]) => name === key));
    return checkChanges(
      operations.filter((operation) => operation.key === key),
      item,
      own,
    );
  });
}

async function post(world: World, tenant: string): Promise<void> {
  const client = new Client(world, { ...clientOptions, tenant });
  for (let done = 0; done < 16; done += 1) {
    await client.think(60);
    const key = client.pick(keys);
    const roll = client.random.next();
    if (roll < 0.1) client.forget(key);
    if (roll < 0.25) await client.read(key);
    else if (roll < 0.9) await client.write(key, world.newValue());
    else await client.delete(key);
  }
}
