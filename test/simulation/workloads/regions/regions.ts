import type { KeyspaceSettings } from '../../../../src/data/metadata/keyspaces/keyspace.ts';
import { checkChanges, type Subscriber } from '../../checkers/changes.ts';
import {
  checkRegionalQuorums,
  checkServedLocally,
  checkSessions,
  withoutSecondAttempts,
} from '../../checkers/regions.ts';
import { checkSiblings } from '../../checkers/siblings.ts';
import { Client } from '../../client.ts';
import { finalState } from '../../final-state.ts';
import { valuesIn, type Operation } from '../../history.ts';
import type { Scenario } from '../../scenario.ts';
import type { World } from '../../world/world.ts';
import { createAudience, dismiss, listen, type Audience } from '../subscribers.ts';
import { caller, finalValues } from '../writer.ts';
import { serveAlone } from './alone.ts';
import { clientsOf, index, keysOf, type Space } from './clients.ts';
import { crossingMs, geographyOf, initialCopies } from './geography.ts';

/** Replicas per region. In the last layout, the keys of one region have different primaries and a fallback. */
const layouts: readonly Readonly<Record<string, number>>[] = [
  { eu: 3, us: 3 },
  { eu: 3, us: 2 },
  { eu: 3, us: 1, ap: 1 },
  { eu: 2, us: 3, ap: 2 },
  { eu: 4, us: 3 },
];
const conflicts: Readonly<Record<Space, KeyspaceSettings['conflicts']>> = {
  siblings: 'SIBLINGS',
  merge: 'MERGE',
  lww: 'LAST_WRITE_WINS',
  threads: 'SIBLINGS',
};
/** Each seed uses one of these pairs of keyspaces. */
const pairs: readonly (readonly Space[])[] = [
  ['merge', 'lww'],
  ['siblings', 'threads'],
];

interface Run {
  readonly spaces: readonly Space[];
  readonly audience: Audience;
  /** The subscribers as they were when the audience was dismissed. */
  readonly subscribers: Subscriber[];
  readonly alone: Operation[];
}
const runs = new WeakMap<World, Run>();

/** Clients move between regions and mix all quorum and session levels, while regions are cut off from each other. */
export const regions: Scenario = {
  name: 'regions',
  guarantee: 'LOCAL_QUORUM, EACH_QUORUM and sessions across regions',
  checker:
    'a read reflects every quorum that its own intersects, and its session; no write is lost or applied twice; a region serves alone',
  setting: {
    weather: { loss: 0.02, tail: 0.15, nearMs: 6, farMs: 150, duplicate: 0.03 },
    requestMs: 700,
  },
  vary: (seed) => ({
    ...geographyOf(layouts[seed % layouts.length]!),
    // Hints would hide most differences between replicas within a second.
    withoutHints: seed % 3 > 0,
  }),
  faults: {
    ...{ regionCut: 2, regionOneWay: 2, crash: 1, freeze: 1, isolate: 1, strand: 2, oneWay: 3 },
    ...{ gatewayCrash: 1, everyMs: 300, lastMs: 900 },
  },
  repairEveryMs: 100,
  setup: (world) => setUpKeyspaces(world, pairs[world.options.seed % pairs.length]!),
  clients(world) {
    subscribe(world);
    return Promise.all(runs.get(world)!.spaces.flatMap((space) => clientsOf(world, space)));
  },
  async afterwards(world) {
    const { spaces, audience, subscribers, alone } = runs.get(world)!;
    await Promise.all([dismiss(world, audience), reconnect(world, spaces[0]!)]);
    // A subscriber that is waiting for an event stays connected, so ignore what it receives from now on.
    subscribers.push(...structuredClone(audience.subscribers));
    const space = spaces[Math.floor(world.randomFor('alone').next() * spaces.length)]!;
    alone.push(...(await serveAlone(world, space)));
    await readEverything(world, space, new Set(alone.map(({ key }) => key)));
    await Promise.all(spaces.map((name) => readEverything(world, name, keysOf[name])));
  },
  check(world) {
    const { spaces, alone } = runs.get(world)!;
    return [
      ...spaces.flatMap((space) => checkKeyspace(world, space)),
      ...checkServedLocally(alone, 2 * crossingMs),
    ];
  },
};

export async function setUpKeyspaces(world: World, spaces: readonly Space[]): Promise<void> {
  runs.set(world, { spaces, audience: createAudience(), subscribers: [], alone: [] });
  for (const name of spaces)
    await createIndexedKeyspace(world, name, {
      ...initialCopies(world),
      conflicts: conflicts[name],
    });
}

/** Starts a subscriber that resumes in any region, if the run has the SIBLINGS keyspace. */
export function subscribe(world: World): void {
  const { spaces, audience } = runs.get(world)!;
  if (spaces.includes('siblings'))
    void listen(world, audience, { keyspace: 'siblings', consistency: 'LOCAL_QUORUM' });
}

/** Creates a keyspace with an index that contains every key, and waits until all gateways can query it. */
export async function createIndexedKeyspace(
  world: World,
  keyspace: string,
  settings: Partial<KeyspaceSettings>,
): Promise<void> {
  await world.createKeyspace(caller.tenant, keyspace, settings);
  await world.gateways[0]!.store.createIndex(caller, keyspace, { name: index, fields: ['/none'] });
  for (const { store } of world.gateways) {
    const query = () => store.find(caller, { keyspace, index, first: 1 }, { level: 'ALL' });
    while (!(await query().catch(() => undefined))) await world.sleep(200);
  }
}

/** Replaces the connections that the faults broke. */
async function reconnect(world: World, keyspace: Space): Promise<void> {
  for (const { name } of world.gateways) {
    const client = new Client(world, { keyspace, read: 'ALL', write: 'ALL', gateways: [name] });
    await client.insist(() => client.read(keysOf[keyspace][0]));
  }
}

async function readEverything(
  world: World,
  keyspace: Space,
  keys: Iterable<string>,
): Promise<void> {
  const client = new Client(world, { keyspace, read: 'EACH_QUORUM', write: 'EACH_QUORUM' });
  for (const key of keys) await client.insist(() => client.read(key));
}

function checkKeyspace(world: World, space: Space): readonly string[] {
  const keyspace = world.keyspaces.find(({ name }) => name === space)!;
  const keys: readonly string[] = keysOf[space];
  const shared = withoutSecondAttempts(
    world.history.operations.filter(({ key }) => keys.includes(key)),
  );
  const alone = world.history.operations.filter(({ key }) => key.startsWith(`alone/${space}/`));
  const { length: replicationFactor } = world.owners(keyspace, keysOf[space][0]);
  const final = finalState(world, { ...keyspace, replicationFactor });
  const [state = new Map()] = final.values();
  const held = new Map(keys.map((key) => [key, state.get(key)?.values ?? []]));
  const { subscribers } = runs.get(world)!;
  return [
    ...checkRegionalQuorums([...shared, ...alone]),
    ...checkSessions(shared, space === 'threads'),
    ...checkSessions(alone, false),
    ...checkSiblings([...shared, ...alone], final),
    ...(space === 'merge' ? checkTotal(world) : []),
    ...(space === 'siblings'
      ? subscribers.flatMap((item) => checkChanges(shared, item, held))
      : []),
  ];
}

/** Checks that the shared counter includes each applied increment once. */
function checkTotal(world: World): readonly string[] {
  const [document = {}] = finalValues(world, 'merge', 'counter') as readonly { total?: number }[];
  const applied = new Set(valuesIn(JSON.stringify(document))).size;
  const { total = 0 } = document;
  return total === applied ? [] : [`the counter is ${total} after ${applied} increments`];
}
