import type { Keyspace } from '../../../../src/data/metadata/keyspaces/keyspace.ts';
import { activityOf, checkApplication } from '../../checkers/application/application.ts';
import {
  modelNames,
  server,
  type Fields,
  type Subject,
} from '../../checkers/application/history.ts';
import { findOverlaps, findReusedKeys } from '../../checkers/application/triggers.ts';
import type { Scenario } from '../../scenario.ts';
import { AntiEntropy } from '../../world/anti-entropy.ts';
import type { Gateway } from '../../world/gateway.ts';
import { Moves } from '../../world/moves.ts';
import { Nemesis, type Faults } from '../../world/nemesis.ts';
import type { World } from '../../world/world.ts';
import { geographyOf, initialCopies } from '../regions/geography.ts';
import { Application } from './application.ts';
import { crossRetries, raceCascade, strandMove, trimUnreadLogs } from './episodes.ts';
import { resendLateCreations } from './late-creations.ts';
import { openLivePage } from './live-page.ts';
import { addKeepsake, importOf, readInEveryWay, repeatWrite, work } from './operations.ts';
import { reuseCountedId } from './reused-id.ts';
import type { Stage } from './schema.ts';
import { SimulatedDriver, tenant } from './simulated-driver.ts';
import { Team } from './team.ts';
import { trapsOf } from './traps.ts';
import { allModels, triggersOf } from './triggers.ts';
import { undoDeletion } from './undo-deletion.ts';
import { Cards } from './cards.ts';
import { Marks, readMarks } from './marks.ts';

/** Longer than a model with `@generated` IDs keeps a tombstone. */
const skipMs = 32 * 86_400_000;
const [stepsPerPhase, cardRounds] = [10, 8];

interface Run {
  readonly app: Application;
  /** The team that works in the first phase. */
  readonly team: Team;
  readonly cards: Cards;
  /** A task that nobody changes, so that it keeps the field that a push removes. */
  readonly keepsake: Subject;
  /** The team's records, from before that phase. */
  readonly backup: ReadonlyMap<Subject, Fields>;
  /** The number of tombstones that were purged. */
  purged: number;
}

const runs = new WeakMap<World, Run>();

/** Each combination of these occurs within 20 successive seeds. */
function traitsOf(seed: number) {
  return {
    minimumWriteLevel: seed % 2 === 0 ? 'QUORUM' : 'ONE',
    hasRegions: seed % 5 === 0,
    isWide: seed % 5 === 4,
    losesDisks: seed % 4 >= 2,
  } as const;
}

/** Users work on shared boards through the GraphQL engine, in two phases with faults. Tombstones age in between. */
export const application: Scenario = {
  name: 'application',
  guarantee: 'a typed application loses and leaks nothing',
  checker:
    'records are valid; acknowledged writes are visible; children follow their parents; nothing hidden is shown; queries take each match once; a derived ID has one record; last states reach their triggers; a revert finds the deleted records; a late creation undoes no deletion; a reused ID has only its later increments',
  setting: {
    weather: { loss: 0.005, tail: 0.05, nearMs: 6, farMs: 100, duplicate: 0.02 },
    requestMs: 600,
    identity: { settleMs: 1_000, callMs: 400 },
    link: (link, { world, process }) => trapsOf(world).wrap(link, process),
  },
  vary: (seed) => ({
    ...(traitsOf(seed).hasRegions && geographyOf({ eu: 3, us: 2 })),
    ...(traitsOf(seed).isWide && { replicas: 12 }),
    withoutHints: seed % 3 === 0,
  }),
  withoutAntiEntropy: true,
  setup,
  async clients(world) {
    const app = applicationOf(world);
    await firstPhase(world);
    for (const episode of [crossRetries, strandMove, raceCascade, trimUnreadLogs]) {
      await recover(world);
      if (world.admit()) await episode(app, world);
    }
    await recover(world);
    await app.insistOnPush('withoutDraft');
  },
  async afterwards(world) {
    await secondPhase(world);
    if (world.admit()) await undoDeletion(applicationOf(world), world);
    await recover(world);
    if (world.admit()) await resendLateCreations(applicationOf(world), world);
    await recover(world);
    if (world.admit()) await reuseCountedId(applicationOf(world), world);
  },
  check(world) {
    const { app, purged } = runs.get(world)!;
    const { calls } = triggersOf(world);
    const idle = [
      ...activityOf(app.history),
      ['purges', purged],
      [
        'writes of marks',
        app.history.marks.flatMap(({ writes }) => writes).filter((write) => write.acknowledged)
          .length,
      ],
      ['queries of cards', app.history.tallies.length],
      ['calls of triggers', calls.length],
    ].filter(([, count]) => count === 0);
    return [
      ...checkApplication(app.history),
      ...findOverlaps(calls),
      ...findReusedKeys(calls),
      ...idle.map(([name]) => `too few ${name}`),
    ];
  },
};

export async function setup(world: World, { isScaled = false } = {}): Promise<void> {
  const { minimumWriteLevel, losesDisks } = traitsOf(world.options.seed);
  const hasRegions = world.options.regions !== undefined;
  const driver = new SimulatedDriver(world, {
    triggers: (gateway) => triggersOf(world).handlersAt(gateway),
  });
  const app = new Application(driver, world.randomFor('application'), {
    ...{ minimumWriteLevel, hasRegions, isScaled, draftField: 'draft' },
    regions: hasRegions ? initialCopies(world).regions : undefined,
  });
  app.history.mayLoseDisks = losesDisks;
  await app.insistOnPush('first');
  const [{ assembled }] = world.gateways;
  for (const name of allModels)
    world.keyspaces.push(await assembled.directory.reload(tenant, name));
  const team = new Team(app);
  await team.fill(2);
  const backup = new Map<Subject, Fields>();
  for (const subject of team.subjects) {
    const record = await app.client.read({ user: server, level: 'ALL' }, subject, 'get');
    if (record) backup.set(subject, record);
  }
  const cards = new Cards(app);
  await cards.fill();
  runs.set(world, { app, team, cards, backup, purged: 0, keepsake: (await addKeepsake(app))! });
}

export function firstPhase(
  world: World,
  alongside: readonly Promise<unknown>[] = [],
): Promise<void> {
  const { app, team } = runs.get(world)!;
  return withFaults(world, [work(team, stepsPerPhase), pushSoon(app, 'withRank'), ...alongside]);
}

/** `before` runs just before the faults start, and `alongside` starts further activities. */
export async function secondPhase(
  world: World,
  { before = async () => undefined, alongside = (): Promise<unknown>[] => [] } = {},
): Promise<void> {
  const run = runs.get(world)!;
  const { app } = run;
  app.confirmRemoval();
  await readInEveryWay(app, run.keepsake);
  // The purge skips more time than a tombstone is kept for a trigger.
  await triggersOf(world).audit(app);
  run.purged = await purgeTombstones(world, app);
  const next = new Team(app);
  await next.fill(1);
  const closePage = openLivePage(world, app.driver);
  await before();
  await withFaults(world, [work(next, stepsPerPhase), restore(run), ...alongside()]);
  await new Moves(world).settle();
  await recover(world);
  // About one seed in 500 draws no retry.
  if (activityOf(app.history).get('repeated writes') === 0) await repeatWrite(next);
  await app.audit('final audit', { level: 'ALL', withinMs: 40_000 });
  while (!(await readMarks(app, app.history.marks, { level: 'ALL' }))) await world.sleep(700);
  world.problems.push(...(await closePage()));
  await triggersOf(world).audit(app);
}

export const applicationOf = (world: World): Application => runs.get(world)!.app;

async function withFaults(world: World, activities: readonly Promise<unknown>[]): Promise<void> {
  const { losesDisks } = traitsOf(world.options.seed);
  const faults: Faults = {
    ...{ crash: 1, freeze: 1, isolate: 1, strand: 3, oneWay: 1, gatewayCrash: 1 },
    ...(world.options.regions && { regionCut: 2, regionOneWay: 1 }),
    ...(losesDisks && { newDisk: 3 }),
    ...{ everyMs: 700, lastMs: 1_000 },
  };
  const nemesis = new Nemesis(world, faults, new AntiEntropy(world));
  world.startFaults();
  void nemesis.run();
  await Promise.all([
    ...activities,
    runs.get(world)!.cards.work(cardRounds),
    new Marks(applicationOf(world), runs.get(world)!.cards.lastingId).work(),
  ]);
  nemesis.stop();
  world.stopFaults();
}

/** Waits until every gateway can read from every replica, so that the next fault is the only one. */
export async function recover(world: World): Promise<void> {
  const readsAll = (gateway: Gateway): Promise<boolean> =>
    gateway
      .ask((store) => store.get({ tenant }, { keyspace: 'Board', key: 'any' }, { level: 'ALL' }))
      .then(Boolean, () => false);
  world.stopFaults();
  // A replica that is no member yet may have lost its disk too, and a real plan would refuse to add it.
  while (world.servers.some(({ replica }) => replica.identityStore.latest.status !== 'admitted'))
    await world.sleep(200);
  for (const index of world.gateways.keys())
    while (!(await readsAll(world.gateways[index]!))) await world.sleep(200);
}

async function pushSoon(app: Application, stage: Stage): Promise<void> {
  await app.think(2_000);
  await app.push(stage);
}

/** Lets every tombstone so far grow old, and purges those that no cascade needs. Returns their number. */
export async function purgeTombstones(world: World, app: Application): Promise<number> {
  app.clearOutbox();
  world.schedule.skippedMs += skipMs;
  const { antiEntropy, reaper, viewOf } = app.pick(world.gateways).assembled.repair;
  const purge = async (keyspace: Keyspace): Promise<number> => {
    await antiEntropy.pass(viewOf(keyspace), {});
    // A cascade's deletion can take two passes.
    const passes = [await reaper.reap(viewOf(keyspace)), await reaper.reap(viewOf(keyspace))];
    return passes.reduce((sum, { collected }) => sum + collected, 0);
  };
  const counts = await Promise.all(
    world.keyspaces.filter((item) => item.tenant === tenant).map(purge),
  );
  return counts.reduce((sum, count) => sum + count, 0);
}

/** Imports the first team's backup, over whatever has become of its records. No child comes before its parent. */
async function restore({ app, team, backup }: Run): Promise<void> {
  for (const model of modelNames) {
    const imports = [...backup]
      .filter(([subject]) => subject.model === model)
      .map(([subject, record]) => app.insist(importOf(team, subject, record)));
    if ((await Promise.all(imports)).includes(false)) return;
  }
}
