import type { LevelName } from '../../../../src/data/metadata/levels.ts';
import { Client, type ClientOptions } from '../../client.ts';
import type { Gateway } from '../../world/gateway.ts';
import type { World } from '../../world/world.ts';

export const index = 'everything';
/** The keys of each keyspace. No two keyspaces share a key, so a history can be split by key. */
export const keysOf = {
  siblings: ['s1', 's2'],
  merge: ['m1', 'counter'],
  lww: ['w1'],
  /** Written only at levels that store dependencies. */
  threads: ['t1', 't2'],
} as const;
export type Space = keyof typeof keysOf;

/** These keys are too long to fit in a token together. */
export const bulk = ['a', 'b', 'c', 'd', 'e'].map((name) => name.padEnd(1_000, 'x'));
const quorums: readonly LevelName[] = [
  ...(['LOCAL_QUORUM', 'LOCAL_QUORUM', 'LOCAL_QUORUM', 'LOCAL_QUORUM'] as const),
  ...(['QUORUM', 'EACH_QUORUM'] as const),
];
const sessionLevels: readonly LevelName[] = ['READ_YOUR_WRITES', 'SESSION', 'SESSION', 'SESSION'];
const writeLevels: readonly LevelName[] = [...quorums, 'ONE', 'SESSION'];
const steps = 14;

/** A client that uses the gateways of one region, and moves to a random region on some attempts. */
class Traveler extends Client {
  /** Keeps the client working after its last step. */
  readonly continues: () => boolean;
  #region: string | undefined;

  constructor(
    world: World,
    keyspace: Space,
    options: Partial<ClientOptions>,
    continues: () => boolean,
  ) {
    super(world, {
      ...{ keyspace, index, read: 'LOCAL_QUORUM', write: 'LOCAL_QUORUM', pages: true },
      // A region that is being added or removed has no local quorum.
      alsoExpects: world.options.initialMembers === undefined ? [] : ['LEVEL_NOT_ALLOWED'],
      ...options,
    });
    this.continues = continues;
  }

  override gateway(): Gateway {
    const { gateways } = this.world;
    if (this.#region === undefined || this.random.next() < 0.3)
      this.#region = this.pick(gateways).region;
    return this.pick(gateways.filter(({ region }) => region === this.#region));
  }

  /** A token does not record reads at ONE, so only clients without a session use that level. */
  readLevel(): LevelName {
    const weak: readonly LevelName[] = this.options.session ? sessionLevels : ['ONE'];
    return this.pick([...quorums, ...weak]);
  }
}

/** Starts the clients of one keyspace. */
export function clientsOf(
  world: World,
  space: Space,
  continues = () => false,
): readonly Promise<void>[] {
  const client = (options: Partial<ClientOptions>) =>
    new Traveler(world, space, options, continues);
  switch (space) {
    case 'siblings':
    case 'merge':
      return [{ retries: 2 }, { retries: 2, session: true }, { session: true }, {}].map((options) =>
        edit(client(options), space),
      );
    case 'lww':
      return [
        overwrite(client({ retries: 2, session: true, blind: true, isSoleWriter: true })),
        ...[true, false].map((session) => watch(client({ session }))),
      ];
    case 'threads':
      return [{ bulk }, { bulk, retries: 2 }, {}].map((options) =>
        converse(client({ ...options, session: true })),
      );
  }
}

async function edit(client: Traveler, space: Space): Promise<void> {
  const { world } = client;
  for (let step = 0; step < steps || client.continues(); step += 1) {
    await client.think(40);
    const key = client.pick<string>(keysOf[space]);
    const roll = client.random.next();
    const level = client.pick(writeLevels);
    if (roll < 0.55) await client.read(key, client.readLevel());
    else if (key === 'counter') await client.increment(key, world.newValue(), level);
    else if (roll < 0.92) await client.write(key, world.newValue(), level);
    else await client.delete(key, level);
  }
}

/** The only writer of its key. Its session orders its writes, so the last one must win. */
async function overwrite(client: Traveler): Promise<void> {
  const { world } = client;
  const [key] = keysOf.lww;
  for (let step = 0; step < steps || client.continues(); step += 1) {
    await client.think(40);
    const roll = client.random.next();
    const level = client.pick(writeLevels);
    const operation = await (roll < 0.3
      ? client.read(key, client.readLevel())
      : roll < 0.9
        ? client.write(key, world.newValue(), level)
        : client.delete(key, level));
    // No token records an attempt without a response. Wait until every clock has passed its timestamp.
    if (operation?.retries) await world.sleep(2 * world.options.skewMaxMs);
  }
}

async function watch(client: Traveler): Promise<void> {
  for (let step = 0; step < steps || client.continues(); step += 1) {
    await client.think(80);
    await client.read(keysOf.lww[0], client.readLevel());
  }
}

async function converse(client: Traveler): Promise<void> {
  for (let step = 0; step < steps || client.continues(); step += 1) {
    await client.think(40);
    const key = client.pick(keysOf.threads);
    const roll = client.random.next();
    if (roll < 0.55) await client.read(key, roll < 0.08 ? 'CAUSAL' : 'SESSION');
    else if (roll < 0.95) await client.write(key, client.world.newValue(), 'SESSION');
    else await client.delete(key, 'SESSION');
  }
}
