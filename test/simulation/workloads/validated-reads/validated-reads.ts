import type { Random } from '../../../../src/base/runtime/random.ts';
import type { KeyspaceSettings } from '../../../../src/data/metadata/keyspaces/keyspace.ts';
import type { LevelName } from '../../../../src/data/metadata/levels.ts';
import {
  mergeAt,
  moveTo,
  rangesIn,
  splitAt,
  withRanges,
} from '../../../../src/data/topology/range-edits.ts';
import { checkCounts, type Count } from '../../checkers/indexes/counts.ts';
import { writesIn, type Scan } from '../../checkers/indexes/history.ts';
import { checkIndexes } from '../../checkers/indexes/indexes.ts';
import type { Scenario } from '../../scenario.ts';
import { calm } from '../../world/network.ts';
import type { World } from '../../world/world.ts';
import { IndexClient, type Space, type View } from '../indexes/client.ts';
import { randomCount } from '../indexes/counts.ts';
import { byRange, byTag, byTeam, byVotes, domains, pick } from '../indexes/data.ts';
import { IndexFaults } from '../indexes/faults.ts';
import { createIndex, waitForReadmission } from '../indexes/indexes.ts';
import { countHits, pagesOf, randomViews } from '../indexes/views.ts';
import { recordKeyspace } from '../transactions/faults.ts';
import { journal, ledger, PinnedDriver } from './drivers.ts';

/** They form one partition, so a gateway that reads only by key has its polls filtered. */
export const keys = Array.from({ length: 6 }, (_, index) => `0000000a-k${index}`);
const kinds: readonly (readonly [string, Partial<KeyspaceSettings>])[] = [
  ['siblings', {}],
  [ledger, { minimumWriteLevel: 'LINEARIZABLE' }],
  ['lww', { conflicts: 'LAST_WRITE_WINS' }],
  ['merge', { conflicts: 'MERGE' }],
  [ledger, { replication: 'LEADER' }],
];
/** Indexes of gateways. The writing one starts without a cache, like a gateway of an older release. */
export const places = { reading: 0, writing: 1, relating: 2 } as const;
const writesPerClient = 10;
/** Clients continue, up to `maxWrites` each, until this many pages have come from a cache. */
const minHits = 10;
const maxWrites = 150;

interface Run {
  readonly space: Space;
  readonly faults: IndexFaults;
  readonly views: View[];
  readonly counts: Count[];
  readonly violations: string[];
  isWriting: boolean;
}

export const runs = new WeakMap<World, Run>();

/** Clients repeat a few reads through one gateway, while others write through another. Each seed has one keyspace. */
export const validatedReads: Scenario = {
  name: 'validated-reads',
  guarantee: 'getMany, range, find and counts from the cache',
  checker:
    'as for find: pages have every key that matches throughout, and fresh rows; a later field of a query is no older than an earlier one',
  setting: {
    ...{ replicas: 4, initialMembers: 3, requestMs: 1_000, retireEveryMs: 1_000 },
    weather: { loss: 0.003, tail: 0.15, nearMs: 4, farMs: 60, duplicate: 0.02 },
    open: { share: 0.05, maxMs: 100 },
    identity: { settleMs: 2_000, callMs: 400 },
  },
  vary: (seed) => ({
    withoutHints: seed % 3 > 0,
    ...(hasRanges(seed) && { replicas: 6, initialMembers: 5 }),
    // A small cache evicts all the time.
    readCache: (name) =>
      name === 'g2' ? { maxBytes: 0 } : seed % 7 === 0 ? { maxBytes: 60_000 } : {},
    ...(kindOf(seed)[0] === ledger && { transactions: {} }),
  }),
  faults: {
    ...{ crash: 1, freeze: 1, strand: 1, oneWay: 1, gatewayCrash: 1, clockStep: 1 },
    ...{ everyMs: 1_500, lastMs: 400 },
  },
  movesEveryMs: 2_000,
  repairEveryMs: 200,
  repairLoops: 1,
  setup,
  async clients(world) {
    const run = runs.get(world)!;
    void cutOffWriter(world);
    if (hasRanges(world.options.seed)) void editRanges(world, run);
    const readers = [read(world, run), read(world, run), readRelations(world, run)];
    // A further client's polls can hide a missing one, so most runs have none.
    if (world.options.seed % 4 === 0) readers.push(count(world, run));
    await Promise.all([write(world, run), write(world, run), disturb(world, run)]);
    run.isWriting = false;
    await Promise.all(readers);
  },
  async afterwards(world) {
    const run = runs.get(world)!;
    await waitForReadmission(world);
    const { client } = newClient(world, run, places.reading);
    run.violations.push(...(await client.compareAtRest(run.views)));
  },
  check(world) {
    const { space, counts, violations } = runs.get(world)!;
    const hits = countHits([space]);
    const isEnough = hits >= minHits || world.options.operationsMax < Infinity;
    const tooFew = `too few pages came from a cache: ${hits} (minimum ${minHits})`;
    const found = [...checkIndexes(space).violations, ...checkCounts(space, counts)];
    return [...found, ...violations, ...(isEnough ? [] : [tooFew])];
  },
};

function kindOf(seed: number) {
  return kinds[seed % kinds.length]!;
}

/** In these runs, the keyspace has ranges, on more replicas than it has copies. */
function hasRanges(seed: number): boolean {
  return seed % 2 === 1;
}

async function setup(world: World): Promise<void> {
  const [keyspace, settings] = kindOf(world.options.seed);
  const placed = hasRanges(world.options.seed) ? ({ partitioner: 'RANGE' } as const) : {};
  const { conflicts } = await world.createKeyspace('t', keyspace, { ...settings, ...placed });
  const hasLeader = keyspace === ledger;
  if (hasLeader) {
    await world.createKeyspace('t', journal, settings);
    // The simulator's anti-entropy copies the transactions' records too.
    const [directory] = world.keyspaces;
    world.keyspaces.push({ ...directory!, name: recordKeyspace, storageName: recordKeyspace });
  }
  const space: Space = {
    ...{ keyspace, conflicts, keys, hasLeader, indexes: [], existing: new Set() },
    ...{ writes: [], scans: [], diskLosses: [], skewMs: 2 * world.options.skewMaxMs + 1 },
  };
  const views = randomViews(world.randomFor('views'));
  const faults = new IndexFaults(world, [space]);
  const run = { space, faults, views, counts: [], violations: [], isWriting: true };
  runs.set(world, run);
  const { client } = newClient(world, run, places.writing);
  // The other keys enter the pages later.
  await Promise.all(keys.slice(2).map((key) => client.write(key, 'ALL', 'team')));
  for (const index of [byTeam, byTag]) await createIndex(world, space, index);
}

interface Actor {
  readonly client: IndexClient;
  readonly driver: PinnedDriver;
  readonly random: Random;
}

export function newClient(world: World, { space, faults }: Run, place: number): Actor {
  const driver = new PinnedDriver(world, faults, place);
  const random = world.randomFor(`client ${world.newProcess()}`);
  return { driver, random, client: new IndexClient(driver, space, random) };
}

/** Each write is followed at once by a read through the other gateway, which may have a poll in flight. */
async function write(world: World, run: Run): Promise<void> {
  const writer = newClient(world, run, places.writing);
  const { client, random } = newClient(world, run, places.reading);
  const limit = () => (countHits([run.space]) < minHits ? maxWrites : writesPerClient);
  for (let done = 0; done < limit(); done += 1) {
    await world.sleep(random.next() * 300);
    // A write at ONE may stay on one replica, until repair or another read spreads it.
    await writeAnyKey(writer, random.next() < 0.2 ? 'ONE' : 'QUORUM');
    await client.read(pick(random, run.views));
  }
}

function writeAnyKey({ client, random }: Actor, level: LevelName): Promise<void> {
  return client.write(pick(random, keys), level, pick(random, ['team', 'rank', 'tags', 'votes']));
}

/** Sometimes writes in its session, so that a cached page lacks what the session must see. */
async function read(world: World, run: Run): Promise<void> {
  const reader = newClient(world, run, places.reading);
  const { client, random } = reader;
  while (run.isWriting) {
    await world.sleep(random.next() * 60);
    const scan = await client.read(pick(random, run.views));
    if (scan?.session !== undefined && random.next() < 0.1) await writeAnyKey(reader, 'SESSION');
  }
}

/** Repeats counts that need only keys: of the whole keyspace, of one index range, and of several. */
async function count(world: World, run: Run): Promise<void> {
  const { driver, random } = newClient(world, run, places.reading);
  const teams = domains['team']!;
  const ofTeams = (values: typeof teams) => [{ member: 'team', values, isNegated: false }];
  const filters = [[], ofTeams(teams.slice(0, 1)), ofTeams(teams)];
  while (run.isWriting) {
    await world.sleep(random.next() * 150);
    const result = await randomCount(driver, run.space, random, pick(random, filters));
    if (result) run.counts.push(result);
  }
}

/**
 * Runs queries whose first field polls, whose second shows later writes, and whose third is like a relation of the
 * second. No other client uses the gateway, because its polls would hide a missing one.
 */
async function readRelations(world: World, run: Run): Promise<void> {
  const reader = newClient(world, run, places.relating);
  const { client, random } = reader;
  const writer = newClient(world, run, places.writing);
  const view = { ...pick(random, run.views), level: 'QUORUM' } as const;
  while (run.isWriting) {
    await world.sleep(random.next() * 400);
    await client.read(view);
    await asOneQuery(reader, run.space, async (readField) => {
      await readField(view);
      for (let writes = 0; writes < 2; writes += 1) await writeAnyKey(writer, 'QUORUM');
      await readField(pagesOf(random, byRange, ['QUORUM']));
      await readField(view);
    });
  }
}

/** A field may share an earlier poll, so it must be only as recent as the query and the writes that were shown. */
export function asOneQuery(
  { client, driver }: Actor,
  space: Space,
  fields: (readField: (field: View) => Promise<void>) => Promise<void>,
): Promise<void> {
  let start = driver.tick();
  const readField = async (field: View): Promise<void> => {
    const scan = await client.read(field);
    if (!scan) return;
    scan.pages.forEach((page, at) => (scan.pages[at] = { ...page, start }));
    start = Math.max(start, latestWriteShown(space, scan));
  };
  return driver.asOneQuery(() => fields(readField));
}

function latestWriteShown({ writes }: Space, { pages }: Scan): number {
  const shown = writesIn(pages.flatMap(({ rows }) => rows.flatMap(({ values }) => values)));
  return Math.max(0, ...writes.filter(({ id }) => shown.includes(id)).map(({ start }) => start));
}

/** Builds an index, and in half of the runs loses a replica or restores an older copy of one. */
async function disturb(world: World, { space, faults, views }: Run): Promise<void> {
  const random = world.randomFor('disturbances');
  const roll = random.next();
  await world.sleep(random.next() * 1_500);
  if (roll < 0.2) await faults.restoreReplica(random.next() * 1_000);
  else if (roll < 0.5) faults.loseReplica();
  await createIndex(world, space, byVotes);
  views.push(pagesOf(random, byVotes));
}

/** Splits, merges and moves ranges whenever no other change is in progress. */
async function editRanges(world: World, run: Run): Promise<void> {
  const random = world.randomFor('ranges');
  const keyspace = world.keyspaces.find(({ name }) => name === run.space.keyspace)!;
  while (run.isWriting) {
    // A round may call the function several times.
    const [at, roll, point] = [
      pick(random, keys),
      random.next(),
      Math.floor(random.next() * 2 ** 32),
    ];
    const { manager } = pick(random, world.gateways).assembled.topology!;
    const edited = (ranges) => {
      if (!ranges.some(({ from }) => from === at)) return splitAt(ranges, at);
      return roll < 0.8 ? moveTo(ranges, at, point) : mergeAt(ranges, at);
    };
    if (!manager.current?.change)
      manager
        .change((found) =>
          found.change ? undefined : withRanges(found, keyspace, edited(rangesIn(found, keyspace))),
        )
        .catch(() => undefined);
    await world.sleep(100 + random.next() * 400);
  }
}

/** Keeps the writing gateway from one replica after another, so that only some of a page's witnesses log a write. */
async function cutOffWriter(world: World): Promise<void> {
  const { network, gateways, servers } = world;
  const random = world.randomFor('cuts of the writer');
  while (network.weather !== calm) {
    const ends = [gateways[places.writing]!.name, pick(random, servers).id] as const;
    network.cut(...ends);
    await world.sleep(random.next() * 1_500);
    network.reconnect(...ends);
    await world.sleep(random.next() * 500);
  }
}
