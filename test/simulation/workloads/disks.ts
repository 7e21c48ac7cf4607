import { Client } from '../client.ts';
import type { Scenario } from '../scenario.ts';
import { Disks } from '../world/disks.ts';
import type { Faults } from '../world/nemesis.ts';
import type { World } from '../world/world.ts';
import { linearizable } from './linearizable.ts';
import { quorum } from './quorum.ts';

/** Longer than any request, so requests that relied on a lost disk end before the replica votes again. */
const identity = { settleMs: 1_000, callMs: 400 };

const faults: Faults = {
  crash: 1,
  isolate: 1,
  oneWay: 1,
  gatewayCrash: 1,
  newDisk: 4,
  oldDisk: 6,
  everyMs: 250,
  lastMs: 300,
};

/** Like `quorum`, but disks are wiped or restored from older copies. */
export const quorumDisks: Scenario = {
  ...quorum,
  name: 'quorum-disks',
  guarantee: 'QUORUM, through lost disks and older copies',
  setting: { identity },
  faults,
  clients: (world) => quorum.clients(world, 120),
  async afterwards(world) {
    await waitForVotes(world, 'orders', 'k1');
    await quorum.afterwards?.(world);
  },
};

/** Like `quorum`, but some host names resolve to lagging standbys, as after a switchover. */
export const quorumStandbys: Scenario = {
  ...quorum,
  name: 'quorum-standbys',
  guarantee: 'QUORUM, with host names that resolve to standbys',
  setting: { weather: { loss: 0.01, tail: 0.1, nearMs: 5, farMs: 60, duplicate: 0.01 } },
  faults: { standby: 4, gatewayCrash: 1, everyMs: 150, lastMs: 3_000 },
  clients: (world) => quorum.clients(world, 200),
};

/** Like `linearizable`, with disk faults. A replica that lost its promises must not vote. */
export const linearizableDisks: Scenario = {
  ...linearizable,
  name: 'linearizable-disks',
  guarantee: 'LINEARIZABLE, through lost disks and older copies',
  setting: { ...linearizable.setting, identity },
  faults,
  setup: (world) => linearizable.setup(world).then(() => loseAcceptedWrite(world)),
  clients: (world) => linearizable.clients(world, 250),
};

/**
 * Lets A and B accept a write, wipes A, and reads while only A and C are reachable. That read must fail, because
 * neither has the write. Random faults seldom get there, because repair and later writes refill a disk too soon.
 */
export async function loseAcceptedWrite(world: World): Promise<void> {
  const { network, gateways, servers } = world;
  const [keyspace, key, level] = ['locks', 'quiet', 'LINEARIZABLE'] as const;
  await waitForVotes(world, keyspace, key);
  const [a, b, c] = world.owners(world.keyspaces[0]!, key);
  const isolate = (replica: string): void => {
    network.heal();
    for (const { name } of gateways) network.cut(name, replica);
  };
  const client = new Client(world, { keyspace, read: level, write: level, blind: true });
  isolate(c!);
  await client.insist(() => client.write(key, world.newValue()));
  new Disks(world).lose(
    servers.find(({ id }) => id === a)!,
    false,
  );
  isolate(b!);
  for (let attempt = 0; attempt < 4; attempt += 1) await client.read(key);
  network.heal();
  // A write survives only one loss at a time, so A must vote again before the random faults start.
  await waitForVotes(world, keyspace, key);
  await client.read(key);
}

/** Waits until a read at ALL shows that every replica votes again. */
async function waitForVotes(world: World, keyspace: string, key: string): Promise<void> {
  const client = new Client(world, { keyspace, read: 'ALL', write: 'ALL' });
  await client.insist(() => client.read(key));
}
