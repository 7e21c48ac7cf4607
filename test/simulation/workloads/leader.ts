import { reinstate, relieve } from '../../../src/data/topology/leaders/election.ts';
import { checkLinearizable } from '../checkers/linearizable.ts';
import { checkStaleness } from '../checkers/staleness.ts';
import { Client } from '../client.ts';
import type { Scenario } from '../scenario.ts';
import type { World } from '../world/world.ts';
import { linearizableDisks, loseAcceptedWrite } from './disks.ts';
import { contend, linearizable } from './linearizable.ts';
import { resolveLinearizable } from './resolve.ts';

const keyspace = 'locks';
/** Mild enough for most writes to use a leader. Under heavy loss, every round needs a prepare. */
const weather = { loss: 0.02, tail: 0.15, nearMs: 8, farMs: 200, duplicate: 0.05 };

/** Writes one key through its leader while leaders fail, are voted out, are moved and return. */
export const leader: Scenario = {
  ...linearizable,
  name: 'leader',
  guarantee: 'LEADER',
  setting: { initialMembers: 3, gateways: 3, weather, requestMs: 700 },
  faults: {
    crash: 2,
    freeze: 2,
    isolate: 1,
    oneWay: 2,
    gatewayCrash: 1,
    everyMs: 700,
    lastMs: 600,
  },
  repairEveryMs: 30,
  repairLoops: 2,
  async setup(world) {
    await world.createKeyspace('t', keyspace, { replication: 'LEADER' });
  },
  clients: (world, thinkMs = 50) =>
    withOperator(
      world,
      Promise.all(Array.from({ length: 6 }, () => contend(world, thinkMs, { count: 20 }))),
    ),
  check: (world) => checkLinearizable(world.history.operations),
};

/** A leader that lost its record of a ballot must not issue that ballot again. */
export const leaderDisks: Scenario = {
  ...leader,
  name: 'leader-disks',
  guarantee: 'LEADER, through lost disks and older copies',
  setting: { ...linearizableDisks.setting, ...leader.setting },
  faults: linearizableDisks.faults!,
  setup: (world) => leader.setup(world).then(() => loseAcceptedWrite(world)),
  clients: (world) => leader.clients(world, 150),
};

/** Turns leaders on and off during writes. Gateways learn of each change seconds apart. */
export const leaderSwitched: Scenario = {
  ...leader,
  name: 'leader-switched',
  guarantee: 'LINEARIZABLE, while `replication` changes',
  setup: linearizable.setup,
  async clients(world) {
    const switching = async (): Promise<void> => {
      for (const [index, replication] of (['LEADER', 'LEADERLESS', 'LEADER'] as const).entries()) {
        await world.gateways[index]!.ask((store) =>
          store.updateKeyspace({ tenant: 't' }, keyspace, { replication }),
        ).catch(() => undefined);
        await world.sleep(2_500);
      }
    };
    await Promise.all([switching(), leader.clients(world, 150)]);
  },
};

/** Runs four busy clients per gateway. They queue for the key, and gateways hold it in time slices. */
export const leaderCrowd: Scenario = {
  ...leader,
  name: 'leader-crowd',
  guarantee: 'LEADER, where `compareAndSet` takes turns',
  setting: {
    ...leader.setting,
    weather: { loss: 0.003, tail: 0.02, nearMs: 2, farMs: 60, duplicate: 0.05 },
  },
  clients(world) {
    const crowd = async (_: unknown, index: number): Promise<void> => {
      const level = 'LINEARIZABLE';
      const client = new Client(world, {
        keyspace,
        read: level,
        write: level,
        places: [index % 3],
      });
      for (let [done, last] = [0, null as number | null]; done < 16; done += 1) {
        await client.think(2);
        const value = world.newValue();
        const answer = await client.cas('k1', last, value);
        if (answer?.status === 'ok') last = answer.applied ? value : (answer.shown?.[0] ?? null);
      }
    };
    return withOperator(world, Promise.all(Array.from({ length: 12 }, crowd)));
  },
};

/** Resolves unknown outcomes of writes through a leader. */
export const resolveLeader: Scenario = {
  ...resolveLinearizable,
  name: 'resolve-leader',
  guarantee: 'outcomes of writes through a leader, resolved',
  setting: { ...leader.setting, gateways: 4 },
  repairEveryMs: 30,
  async setup(world) {
    await world.createKeyspace('t', 'payments', { replication: 'LEADER' });
  },
};

/** One writer writes increasing values while other clients read from followers. */
export const followers: Scenario = {
  ...leader,
  name: 'followers',
  guarantee: '`maxStalenessMs`',
  checker:
    'no read lacks a write that is older than its receipt says; no receipt is past its bound',
  repairEveryMs: 400,
  clients(world) {
    const work = async (maxStalenessMs?: number): Promise<void> => {
      const client = new Client(world, {
        keyspace,
        read: 'ONE',
        write: 'LINEARIZABLE',
        blind: true,
        maxStalenessMs,
      });
      for (let done = 0; done < 30; done += 1) {
        await client.think(60);
        await (maxStalenessMs === undefined
          ? client.write('k1', world.newValue())
          : client.read('k1'));
      }
    };
    return withOperator(world, Promise.all([work(), work(0), work(100), work(300), work(2_000)]));
  },
  check: (world) => checkStaleness(world.history.operations),
};

/** Moves leaders off replicas and back, through any gateway, until the clients finish. */
export async function withOperator(world: World, clients: Promise<unknown>): Promise<void> {
  const random = world.randomFor('leaders');
  const pick = <T>(all: readonly T[]): T => all[Math.floor(random.next() * all.length)]!;
  const done = clients.then(() => true);
  while (
    !(await Promise.race([done, world.sleep(random.next() * 1_200 * world.options.slowness)]))
  ) {
    const { id } = pick(world.servers);
    pick(world.gateways)
      .assembled.topology!.manager.changeLeaders(
        (found) => reinstate(found, id) ?? relieve(found, { replica: id }),
      )
      .catch(() => undefined);
  }
}
