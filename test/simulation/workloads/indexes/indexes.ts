import type { KeyspaceSettings } from '../../../../src/data/metadata/keyspaces/keyspace.ts';
import type { Store } from '../../../../src/data/service/store.ts';
import { checkCountAtRest, checkCounts, type Count } from '../../checkers/indexes/counts.ts';
import { memberOf, type Index } from '../../checkers/indexes/filter.ts';
import type { Scan } from '../../checkers/indexes/history.ts';
import { checkIndexes } from '../../checkers/indexes/indexes.ts';
import type { Scenario } from '../../scenario.ts';
import type { World } from '../../world/world.ts';
import { caller } from '../writer.ts';
import { IndexClient, type Space } from './client.ts';
import { randomCount } from './counts.ts';
import { byStatus, byTag, byTeam, byVotes, pick } from './data.ts';
import { administer, Failure } from './driver.ts';
import { IndexFaults } from './faults.ts';
import { SimulatedDriver, toFailure } from './simulated-driver.ts';

const keys = Array.from({ length: 8 }, (_, index) => `k${index}`);
/** Gets its first index during the faults. No query runs before that, because reads repair what they find. */
const quietKeyspace = 'quiet';
const kinds: Readonly<Record<string, Partial<KeyspaceSettings>>> = {
  merge: { conflicts: 'MERGE' },
  [quietKeyspace]: { conflicts: 'MERGE' },
  'merge-leader': { conflicts: 'MERGE', replication: 'LEADER' },
  siblings: {},
  lww: { conflicts: 'LAST_WRITE_WINS' },
  leader: { replication: 'LEADER' },
};
const isBusy = ({ keyspace }: Space): boolean => keyspace !== quietKeyspace;
const stepsPerClient = 10;
/** Below these totals, a run has shown too little to pass. */
const minScans = 20;
const minObligations = 15;
const minCounts = 3;

interface Run {
  readonly faults: IndexFaults;
  readonly spaces: readonly Space[];
  /** The number of replicas that a key can do without. */
  readonly minority: number;
  readonly counts: ReadonlyMap<Space, Count[]>;
  readonly violations: string[];
}

export const runs = new WeakMap<World, Run>();

/** Each seed uses two MERGE keyspaces and one of another kind. Indexes are created and dropped while clients use them. */
export const indexes: Scenario = {
  name: 'indexes',
  guarantee: 'find',
  checker:
    'a key that matches throughout is returned, once and in order; rows match and are fresh; a count lies between the certain and the possible matches; at rest, every level equals a plain filter',
  setting: {
    weather: { loss: 0.01, tail: 0.1, nearMs: 8, farMs: 80, duplicate: 0.03 },
    open: { share: 0.05, maxMs: 100 },
    requestMs: 1_000,
    retireEveryMs: 500,
    identity: { settleMs: 2_000, callMs: 400 },
  },
  vary(seed, { initialMembers }) {
    const members = seed % 2 === 0 ? 5 : 3;
    return {
      ...(initialMembers
        ? { initialMembers: members, replicas: members + 1 }
        : { replicas: members }),
      // Hints would hide most differences between replicas within a second.
      withoutHints: seed % 3 > 0,
    };
  },
  faults: {
    ...{ crash: 1, freeze: 1, isolate: 1, strand: 2, gatewayCrash: 1 },
    ...{ everyMs: 1_500, lastMs: 600 },
  },
  repairEveryMs: 200,
  repairLoops: 1,
  setup,
  async clients(world) {
    const run = runs.get(world)!;
    void run.faults.splitGateways(run.minority);
    const working = run.spaces
      .filter(isBusy)
      .flatMap((space) => [
        work(world, run, space),
        work(world, run, space),
        count(world, run, space),
      ]);
    await Promise.all([...working, changeIndexes(world, run)]);
  },
  async afterwards(world) {
    const run = runs.get(world)!;
    await waitForReadmission(world);
    for (const space of run.spaces) {
      for (const index of space.existing)
        run.violations.push(...(await verify(world, space, index)));
      run.violations.push(...(await newClient(world, run, space).compareAtRest()));
      run.violations.push(...(await countAtRest(world, run, space)));
    }
  },
  check(world) {
    const run = runs.get(world)!;
    const { spaces, violations } = run;
    const verdicts = spaces.map(checkIndexes);
    const miscounts = [...run.counts].flatMap(([space, counts]) => checkCounts(space, counts));
    const counts = [...run.counts.values()].flat().length;
    const scans = completeScans(run);
    const obligations = verdicts.reduce((sum, verdict) => sum + verdict.obligations, 0);
    const isShortened = world.options.operationsMax < Infinity;
    const isEnough = isShortened || (scans.length >= minScans && obligations >= minObligations);
    const tooFew = `too few finds succeeded: ${scans.length} (minimum ${minScans}), which had to return ${obligations} keys (minimum ${minObligations})`;
    return [
      ...verdicts.flatMap((verdict) => verdict.violations),
      ...miscounts,
      ...violations,
      ...(isEnough ? [] : [tooFew]),
      ...(isShortened || counts >= minCounts
        ? []
        : [`too few counts succeeded: ${counts} (minimum ${minCounts})`]),
    ];
  },
};

async function setup(world: World): Promise<void> {
  const random = world.randomFor('keyspaces');
  const { replicas, initialMembers: members = replicas, skewMaxMs } = world.options;
  // With three of five, keys have different primaries.
  const replicationFactor = random.next() < 0.7 ? members : 3;
  const other = pick(random, ['siblings', 'siblings', 'lww', 'lww', 'leader', 'merge-leader']);
  const spaces: Space[] = [];
  for (const keyspace of ['merge', other, quietKeyspace]) {
    const settings = { ...kinds[keyspace], replicationFactor };
    const { conflicts, replication } = await world.createKeyspace('t', keyspace, settings);
    const history = { writes: [], scans: [], diskLosses: [], skewMs: 2 * skewMaxMs + 1 };
    const space = { keyspace, conflicts, keys, hasLeader: replication === 'LEADER' };
    spaces.push({ ...space, indexes: [], existing: new Set(), ...history });
  }
  const minority = Math.floor(replicationFactor / 2);
  const counts = new Map(spaces.map((space): [Space, Count[]] => [space, []]));
  const run = { faults: new IndexFaults(world, spaces), spaces, minority, counts, violations: [] };
  runs.set(world, run);
  for (const space of spaces.filter(isBusy)) {
    const client = newClient(world, run, space);
    await Promise.all(keys.map((key) => client.write(key, 'ALL', 'team')));
    for (const index of [byTeam, byTag, byStatus]) await createIndex(world, space, index);
  }
}

function completeScans({ spaces }: Run): readonly Scan[] {
  return spaces.flatMap(({ scans }) => scans).filter(({ isComplete }) => isComplete);
}

function newClient(world: World, { faults }: Run, space: Space): IndexClient {
  const driver = new SimulatedDriver(world, faults);
  return new IndexClient(driver, space, world.randomFor(`client ${world.newProcess()}`));
}

async function work(world: World, run: Run, space: Space): Promise<void> {
  const client = newClient(world, run, space);
  const random = world.randomFor(`pauses ${world.newProcess()}`);
  // Make up for steps that fell into an outage.
  const maxSteps = () => stepsPerClient * (completeScans(run).length < 2 * minScans ? 6 : 1);
  for (let done = 0; done < maxSteps(); done += 1) {
    await world.sleep(random.next() * 300 * world.options.slowness);
    await client.step();
  }
}

async function count(world: World, run: Run, space: Space): Promise<void> {
  const driver = new SimulatedDriver(world, run.faults);
  const random = world.randomFor(`counts ${world.newProcess()}`);
  const counts = run.counts.get(space)!;
  // Make up for counts that fell into an outage.
  const maxSteps = () => stepsPerClient * (counts.length < minCounts ? 6 : 1);
  for (let done = 0; done < maxSteps() && world.admit(); done += 1) {
    await world.sleep(random.next() * 1_000 * world.options.slowness);
    const result = await randomCount(driver, space, random);
    if (result) counts.push(result);
  }
}

async function countAtRest(world: World, run: Run, space: Space): Promise<readonly string[]> {
  const random = world.randomFor(`counts ${world.newProcess()}`);
  const rows = await newClient(world, run, space).readAll();
  const result = await randomCount(new SimulatedDriver(world, run.faults), space, random);
  if (!result || rows instanceof Failure)
    return [`after the faults ended, a count of ${space.keyspace} failed`];
  return checkCountAtRest(space, result, rows);
}

/** Creates and drops indexes while one gateway has a stale directory and a replica is down or wiped. */
async function changeIndexes(world: World, run: Run): Promise<void> {
  const random = world.randomFor('index changes');
  const pause = () => world.sleep(random.next() * 1_500 * world.options.slowness);
  await pause();
  run.faults.hideDirectory(3_000 + random.next() * 4_000);
  const clients = run.spaces.map((space) => ({ space, client: newClient(world, run, space) }));
  const members = byVotes.fields.map(memberOf);
  const recentKeys = (space: Space) => (isBusy(space) ? keys.slice(-3) : keys);
  await Promise.all(
    clients.flatMap(({ space, client }) =>
      recentKeys(space).map((key) => client.writeConcurrently(key, members)),
    ),
  );
  run.faults.loseReplica();
  const changing = clients.map(async ({ space, client }) => {
    await createIndex(world, space, byVotes);
    for (const key of recentKeys(space)) {
      // The build takes a while if its gateway cannot reach every replica.
      for (let attempt = 0; attempt < (isBusy(space) ? 1 : 8); attempt += 1) {
        await client.lookFor(key, byVotes);
        if (space.scans.at(-1)?.isComplete) break;
        await world.sleep(300);
      }
    }
    // These go through gateways that have never written to the keyspace with an index.
    if (!isBusy(space)) return client.step().then(() => client.step());
    await pause();
    space.existing.delete(byStatus);
    const args = { keyspace: space.keyspace, index: byStatus.name };
    await change(world, (store) => store.dropIndex(caller, args));
  });
  await Promise.all(changing);
  run.faults.loseReplica();
}

export async function createIndex(world: World, space: Space, index: Index): Promise<void> {
  space.indexes.push(index);
  world.note(`index ${index.name} of ${space.keyspace} is to be created`);
  await change(world, (store) => store.createIndex(caller, space.keyspace, index));
  space.existing.add(index);
}

function change(world: World, send: (store: Store) => Promise<unknown>): Promise<void> {
  // The last gateway may be cut off from the directory.
  return administer(world, (attempt) => world.gateways[attempt % 2]!.ask(send).catch(toFailure));
}

/** A killed gateway keeps its lease on readmitting a wiped replica for a minute. */
export async function waitForReadmission(world: World): Promise<void> {
  const members = () => world.gateways.flatMap(({ assembled }) => assembled.cluster.members);
  for (let second = 0; second < 120 && !members().every(({ votes }) => votes); second += 1)
    await world.sleep(1_000);
}

/** Waits until every replica has built the index, and returns the differences that `verifyIndex` reports. */
async function verify(world: World, { keyspace }: Space, index: Index): Promise<readonly string[]> {
  const subject = `after the faults ended, verifyIndex of ${keyspace}.${index.name}`;
  const { store } = world.gateways[0]!;
  let pending = '';
  for (let second = 0; second < 90; second += 1) {
    const pages = [await store.verifyIndex(caller, { keyspace, index: index.name })];
    for (let last = pages[0]!; last.hasNextPage; pages.push(last))
      last = await store.verifyIndex(caller, {
        keyspace,
        index: index.name,
        after: last.endCursor,
      });
    pending = pages.flatMap(({ uncheckedReplicas }) => uncheckedReplicas).join(', ');
    const differences = pages.flatMap((page) => page.differences);
    if (differences.length > 0) return [`${subject} reports ${JSON.stringify(differences)}`];
    if (pending === '') return [];
    await world.sleep(1_000);
  }
  return [`${subject} cannot check ${pending}`];
}
