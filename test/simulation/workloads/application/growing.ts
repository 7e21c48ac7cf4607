import type { Keyspace } from '../../../../src/data/metadata/keyspaces/keyspace.ts';
import {
  rangesOfSplitKeys,
  type KeyRange,
} from '../../../../src/replication/placement/key-range.ts';
import { leftovers } from '../../final-state.ts';
import type { Scenario } from '../../scenario.ts';
import { Cuts } from '../../world/cuts.ts';
import { Moves } from '../../world/moves.ts';
import type { World } from '../../world/world.ts';
import { crossingMs } from '../regions/geography.ts';
import { crossRetries, raceCascade, strandMove, trimUnreadLogs } from './episodes.ts';
import { OpenPages } from './pages.ts';
import { application, applicationOf, firstPhase, recover, secondPhase, setup } from './scenario.ts';

const cutsEveryMs = 400;
const editsPerPhase = 12;
/** Time for a round on the topology record to end, so that no change starts after a phase. */
const roundMs = 1_000;

const twoRegions = {
  replicas: 7,
  initialMembers: 5,
  regions: {
    replicas: ['eu', 'eu', 'eu', 'us', 'us', 'eu', 'us'],
    gateways: ['eu', 'us', 'eu'],
    crossingMs,
  },
};

/** The application on a cluster that grows, while its models split, move and change their partitioners. */
export const applicationGrowing: Scenario = {
  ...application,
  name: 'application-growing',
  guarantee: `${application.guarantee}, while its cluster grows and its models move`,
  checker: `${application.checker}; open pages stay live`,
  setting: {
    ...application.setting,
    replicas: 6,
    initialMembers: 3,
    requestMs: 900,
    moverLeaseMs: 2_500,
  },
  vary: undefined,
  setup: (world) => setup(world, { isScaled: true }),
  async clients(world) {
    const app = applicationOf(world);
    const moves = new Moves(world);
    const pages = new OpenPages(app, world);
    await pages.open();
    await moves.grow(world.servers.length - app.pick([0, 1]));
    if (app.chance(0.5)) await moves.settle().then(() => scatter(world));
    await firstPhase(world, [whileCutting(world, pages.edit(editsPerPhase))]);
    await moves.settle();
    await recover(world);
    // The operator may have canceled the growth, and a delayed request can cancel the next one too.
    do {
      await moves.grow(world.servers.length - 1);
      await moves.settle();
    } while (!hasGrown(world) && world.problems.length === 0);
    await pages.close();
    for (const episode of [crossRetries, app.pick([strandMove, raceCascade]), trimUnreadLogs]) {
      if (world.admit()) await episode(app, world);
      await recover(world);
    }
    await app.insistOnPush('withoutDraft');
    await moves.settle();
  },
  async afterwards(world) {
    const pages = new OpenPages(applicationOf(world), world);
    await pages.open();
    await secondPhase(world, {
      before: () => scatter(world),
      alongside: () => [whileCutting(world, pages.edit(editsPerPhase)), growSoon(world)],
    });
    await pages.close();
  },
  check(world) {
    const { topology } = world.gateways[0]!.assembled.cluster;
    return [
      ...application.check(world),
      ...world.keyspaces.flatMap((keyspace) => leftovers(world, keyspace, true)),
      ...(hasGrown(world) && topology.ranges ? [] : ['too few moves']),
    ];
  },
};

export const applicationGrowingInRegions: Scenario = {
  ...applicationGrowing,
  name: 'application-growing-regions',
  guarantee: `${applicationGrowing.guarantee}, in two regions`,
  setting: { ...applicationGrowing.setting, ...twoRegions },
};

function hasGrown({ gateways, options }: World): boolean {
  return gateways[0]!.assembled.cluster.topology.members.length > options.initialMembers!;
}

function idsOf(world: World, { name }: Keyspace): string[] {
  const { subjects } = applicationOf(world).history;
  return [...subjects.values()].flatMap(({ model, id }) => (model === name && id ? id : []));
}

/** Adds the last replica, if it is missing. That replaces the balancer's change, in whichever stage it is. */
async function growSoon(world: World): Promise<void> {
  await applicationOf(world).think(5_000);
  void new Moves(world).tryToGrow(world.servers.length);
  await world.sleep(roundMs);
}

/** Starts one automatic change that splits and moves every model, or hashes it. */
function scatter(world: World): Promise<void> {
  const app = applicationOf(world);
  const recut = (keyspace: Keyspace): readonly KeyRange[] => {
    if (!keyspace.model?.partitionBy && app.chance(0.25)) return [];
    const splitKeys = idsOf(world, keyspace).filter(() => app.chance(0.3));
    return rangesOfSplitKeys(splitKeys, String(app.random.next()));
  };
  const models = world.keyspaces.filter(({ model }) => model);
  return new Moves(world).recut(models.map((keyspace) => [keyspace, recut(keyspace)]));
}

/** Makes further changes, and pauses or cancels some, until `work` has finished. */
async function whileCutting(world: World, work: Promise<void>): Promise<void> {
  const cuts = new Cuts(world, (keyspace) => idsOf(world, keyspace));
  void cuts.run(cutsEveryMs);
  await work;
  cuts.stop();
  await world.sleep(roundMs);
}
