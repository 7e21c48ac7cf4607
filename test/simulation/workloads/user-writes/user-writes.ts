import type { Cell } from '../../../../src/replication/causality/cell.ts';
import { StoreError } from '../../../../src/base/errors.ts';
import { toEntry } from '../../../../src/data/service/entry.ts';
import { checkUserWrites, type Post } from '../../checkers/user-writes.ts';
import type { Scenario } from '../../scenario.ts';
import { GatewayKilled, type Gateway } from '../../world/gateway.ts';
import type { World } from '../../world/world.ts';
import { geographyOf } from '../regions/geography.ts';
import { catchUp, Device, type Request, type Run } from './device.ts';
import { localLevels, Race } from './race.ts';
import { creation, deletion, importing, update } from './requests.ts';
import { apiOf, keyspace, schemas } from './schema.ts';

const layouts: readonly Readonly<Record<string, number>>[] = [
  { eu: 3, us: 3 },
  { eu: 3, us: 2 },
  { eu: 3, us: 1, ap: 1 },
];
/** Longer than idempotency records are retained. */
const skipMs = 16 * 60_000;
const concurrentRaces = 3;

const runs = new WeakMap<World, Run>();
const earlyRaces = new WeakMap<World, readonly Race[]>();

/** Half of the seeds push a schema that adds a directive or removes one. */
function pushOf({ options: { seed } }: World) {
  const weaker = seed % 16 < 4 ? 'chosenIds' : 'mutable';
  return seed % 2 === 0 ? ({ weaker, adds: seed % 4 === 0 } as const) : undefined;
}

/**
 * Users and a WRITER race for a few records, and repeat their creations much later. Some races cut a region off, in
 * addition to the random faults. Afterward, every region must serve its users alone.
 */
export const userWrites: Scenario = {
  name: 'user-writes',
  guarantee: "a user's write runs at its own level, if immutable fields decide its rule",
  checker:
    'a record keeps its owner and its immutable fields; no denied write takes effect; counters keep their bounds; nothing is lost or applied twice; a region serves alone',
  setting: {
    weather: { loss: 0.01, tail: 0.1, nearMs: 6, farMs: 120, duplicate: 0.03 },
    requestMs: 900,
  },
  vary: (seed) => ({ ...geographyOf(layouts[seed % layouts.length]!), withoutHints: seed % 5 > 0 }),
  faults: {
    regionCut: 1,
    regionOneWay: 1,
    crash: 1,
    freeze: 1,
    isolate: 1,
    strand: 3,
    oneWay: 1,
    gatewayCrash: 1,
    everyMs: 1_200,
    lastMs: 900,
  },
  repairEveryMs: 300,
  setup,
  async clients(world) {
    const run = runs.get(world)!;
    const races = startRaces(world, run);
    earlyRaces.set(world, races);
    await Promise.all([play(races), pushDuringFaults(world, run)]);
    if (!pushOf(world)) await playLate(world, run);
  },
  async afterwards(world) {
    const run = runs.get(world)!;
    if (pushOf(world)) await playAfterPush(world, run);
    await restoreSchema(world, run);
    await serveAlone(world, run);
    await Promise.all(
      [...new Set(run.writes.map(({ id }) => id))].map(async (id) => {
        const text = (await readEverywhere(world, world.gateways[0]!, id)).live[0]?.value;
        if (text) run.final.set(id, JSON.parse(text));
      }),
    );
  },
  check: (world) => checkUserWrites(runs.get(world)!),
};

async function setup(world: World): Promise<void> {
  const run: Run = {
    writes: [],
    views: [],
    final: new Map(),
    mutableFrom: Infinity,
    skippedMs: 0,
    hasGeneratedIds: true,
  };
  runs.set(world, run);
  const api = apiOf(world.gateways[0]!);
  const push = pushOf(world);
  await api.push(push?.adds ? weaken(world, run) : schemas.strict);
  await Promise.all(world.gateways.map((gateway) => apiOf(gateway).schemas.reload('t')));
  const [created] = await Promise.all(world.gateways.map((each) => apiOf(each).keyspace(keyspace)));
  world.keyspaces.push(created);
  // A gateway's first round also claims a proposer number, and would miss the cuts that aim at it.
  const warmUp = ({ store, name: key }: Gateway) =>
    store.delete({ tenant: 't' }, { keyspace, key }, { level: 'LINEARIZABLE' });
  await Promise.all(world.gateways.map(warmUp));
  // Expired records count too, because time is 0.
  const recordIn = (cell: Cell) => toEntry(created, '', { cell, nowMs: 0 }).live[0]?.value;
  world.onStored = ({ storageName, key: id }, cell) => {
    const text = storageName === created.storageName && recordIn(cell);
    if (text) run.views.push({ id, post: JSON.parse(text) as Post });
  };
}

/** Returns the run, once every gateway has the schema under which users write without consensus. */
export async function withStrictSchema(world: World): Promise<Run> {
  const run = runs.get(world)!;
  await restoreSchema(world, run);
  return run;
}

/** Returns the run's weaker schema, and records what no longer holds once its push has started. */
function weaken(world: World, run: Run): string {
  const { weaker } = pushOf(world)!;
  if (weaker === 'mutable') run.mutableFrom = Math.min(run.mutableFrom, world.history.tick());
  else run.hasGeneratedIds = false;
  return schemas[weaker];
}

function startRaces(world: World, run: Run): Race[] {
  return Array.from({ length: concurrentRaces }, () => new Race(world, run));
}

function play(races: readonly Race[]): Promise<unknown> {
  return Promise.all(races.map((race, index) => race.play({ cuts: index === 0 })));
}

async function playLate(world: World, run: Run): Promise<void> {
  run.skippedMs += skipMs;
  for (const gateway of world.gateways) catchUp(gateway, run);
  const replays = (earlyRaces.get(world) ?? []).map((race) => race.replay());
  await Promise.all([...replays, play(startRaces(world, run))]);
}

async function pushDuringFaults(world: World, run: Run): Promise<void> {
  const push = pushOf(world);
  const device = new Device(world, run, undefined);
  // An interrupted push holds its lease for 15 seconds, which makes a run slow.
  if (!push || device.chance(0.5)) return;
  await device.think(2_000);
  const gateway = device.chance(0.8) ? world.gateways[0]! : device.pick(world.gateways);
  await tryPush(world, gateway, push.adds ? schemas.strict : weaken(world, run));
}

/**
 * The random faults seldom let a push finish, so it is repeated without them. The races then start while the other
 * gateways still have the earlier schema, and the stored records are not yet prepared.
 */
async function playAfterPush(world: World, run: Run): Promise<void> {
  await readEverywhere(world, world.gateways[0]!, 'any');
  const sdl = pushOf(world)!.adds ? schemas.strict : weaken(world, run);
  await tryPush(world, world.gateways[0]!, sdl);
  world.startFaults();
  await playLate(world, run);
  world.stopFaults();
}

async function tryPush(world: World, gateway: Gateway, sdl: string): Promise<boolean> {
  try {
    await gateway.ask(() => apiOf(gateway).push(sdl, { force: true }));
    world.note(`push through ${gateway.name}: ok`);
    return true;
  } catch (error) {
    if (!(error instanceof StoreError || error instanceof GatewayKilled)) throw error;
    world.note(`push through ${gateway.name}: ${error.message}`);
    return false;
  }
}

/** Returns once every gateway has the strict schema and working connections, and the stored records are prepared. */
async function restoreSchema(world: World, run: Run): Promise<void> {
  const { gateways } = world;
  for (const gateway of gateways) catchUp(gateway, run);
  if (pushOf(world))
    while (!(await tryPush(world, gateways[0]!, schemas.strict))) await world.sleep(1_000);
  const restore = async (gateway: Gateway): Promise<void> => {
    const api = apiOf(gateway);
    await readEverywhere(world, gateway, 'any');
    await api.schemas.reload('t');
    while (!(await api.keyspace(keyspace)).fixedFields?.includes('isShared'))
      await world.sleep(1_000);
  };
  await Promise.all(gateways.map(restore));
  run.hasGeneratedIds = true;
}

async function readEverywhere(world: World, { store }: Gateway, key: string) {
  for (; ; await world.sleep(300)) {
    const reading = store.get({ tenant: 't' }, { keyspace, key }, { level: 'ALL' });
    const found = await reading.catch(() => undefined);
    if (found) return found.entry;
  }
}

/** Cuts all regions apart. Their users create, edit and delete records, and edit one that consensus has written. */
async function serveAlone(world: World, run: Run): Promise<void> {
  const writer = new Device(world, run, undefined);
  const id = `old-${world.newValue()}`;
  await writer.submit(importing(writer, id, 'ada'));
  await world.sleep(1_000);
  const heal = world.gateways.map(({ region }) => world.network.cutRegion(region!, 'both'));
  world.note('all regions are cut off');
  const work = async (home: number): Promise<void> => {
    const [author, moderator] = ['ada', 'moderator'].map((user) => new Device(world, run, user));
    const send = (device: Device, request: Request) => {
      device.home = home;
      const facts = { ...request.facts, isCutOff: true, isAnyLevel: true };
      return device.submit({ ...request, isGeneric: false, facts });
    };
    const level = author.pick(localLevels.slice(1));
    const created = await send(
      author,
      creation(author, { key: `key ${id} ${home}`, topic: 'a', level }),
    );
    await send(author, update(author, id, author.pick(localLevels), {}));
    await send(moderator, update(moderator, id, moderator.pick(localLevels), {}));
    if (!created) return;
    await send(author, update(author, created.id, level, {}));
    await send(author, deletion(author, created.id, level));
  };
  await Promise.all([work(0), work(1)]);
  for (const undo of heal) undo();
}
