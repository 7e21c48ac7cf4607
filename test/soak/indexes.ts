import { seededRandom } from '../../src/base/runtime/random.ts';
import type { Index } from '../simulation/checkers/indexes/filter.ts';
import { checkIndexes } from '../simulation/checkers/indexes/indexes.ts';
import { IndexClient, type Space } from '../simulation/workloads/indexes/client.ts';
import { byStatus, byTag, byTeam, byVotes, pick } from '../simulation/workloads/indexes/data.ts';
import { administer } from '../simulation/workloads/indexes/driver.ts';
import { countHits, randomViews } from '../simulation/workloads/indexes/views.ts';
import { runChecker, type Verdict } from './checks.ts';
import { pause, repeat, type RoundContext } from './client.ts';
import type { Fault } from './faults.ts';
import { HttpDriver } from './index-driver.ts';
import { checkDamageIsReported, verifyIndexes } from './index-verification.ts';
import { count, type Activity, type FinishedRound, type Part } from './part.ts';

const kinds = {
  'find-merge': { conflicts: 'MERGE' },
  'find-siblings': { conflicts: 'SIBLINGS' },
  'find-lww': { conflicts: 'LAST_WRITE_WINS' },
  'find-leader': { conflicts: 'SIBLINGS', replication: 'LEADER' },
} as const;

/** Keyspaces of the main workload that get an index during the run. Their keys change far more often. */
const busyKeyspaces = ['orders', 'accounts', 'profiles'];
const byValue: Index = { name: 'byValue', fields: [''] };

const keys = Array.from({ length: 12 }, (_, index) => `k${index}`);
/** Keeps this workload a small share of the load. */
const pauseMs = 100;
/** Each gateway must see a view several times before it can serve it from its cache. */
const readsPerView = 5;
/** Allows for cluster time to follow a clock step. */
const skewMs = 1_000;

const documents = {
  createKeyspace:
    'mutation ($input: CreateKeyspaceInput!) { result: createKeyspace(input: $input) { name } }',
  createIndex:
    'mutation ($keyspace: String!, $input: IndexInput!) { result: createIndex(keyspace: $keyspace, input: $input) { name } }',
  dropIndex:
    'mutation ($keyspace: String!, $name: String!) { result: dropIndex(keyspace: $keyspace, name: $name) }',
};

interface IndexedSpace {
  readonly group: keyof typeof kinds;
  readonly space: Space;
  readonly client: IndexClient;
}

/** Runs the simulator's index workload and checkers for one round, in keyspaces of its own. */
export class IndexSoak implements Part {
  readonly #arena: RoundContext;
  readonly #round: number;
  readonly #admin: HttpDriver;
  readonly #parts: readonly IndexedSpace[];

  constructor(arena: RoundContext, round: number, hasRegions: boolean) {
    this.#arena = arena;
    this.#round = round;
    this.#admin = new HttpDriver(arena, seededRandom(arena.seed), false);
    this.#parts = (Object.keys(kinds) as IndexedSpace['group'][]).map((group, at) => {
      const { conflicts } = kinds[group];
      const space: Space = {
        ...{
          keyspace: `${group}-${round}`,
          conflicts,
          keys,
          skewMs,
          hasRegions,
          hasLeader: group === 'find-leader',
        },
        ...{ indexes: [], existing: new Set(), writes: [], scans: [], diskLosses: [] },
      };
      const random = seededRandom(arena.seed * 2_003 + at);
      const driver = new HttpDriver(arena, random, conflicts === 'MERGE');
      return { group, space, client: new IndexClient(driver, space, random) };
    });
  }

  /** Creates the keyspaces, their keys and their first indexes. Call before the faults start. */
  async prepare(): Promise<void> {
    const preparing = this.#parts.map(async ({ group, space, client }) => {
      const input = { name: space.keyspace, ...kinds[group] };
      await this.#administer(documents.createKeyspace, { input });
      for (const key of keys) await client.write(key, 'QUORUM', 'team');
      for (const index of [byTeam, byTag, byStatus]) await this.#create(space, index);
    });
    await Promise.all(preparing);
  }

  /** Runs the clients until the round is over. Once a fault is in progress, it creates and drops indexes. */
  async run(faults: readonly Fault[]): Promise<void> {
    const working = this.#parts.map(({ client }) =>
      repeat(this.#arena, () => client.step(), pauseMs),
    );
    await Promise.all([...working, this.#repeatViews(), this.#changeIndexes(faults)]);
  }

  /** Call once the cluster is at rest. It ends by damaging an index on one member. */
  async check({ cluster, faults, members }: FinishedRound): Promise<readonly Verdict[]> {
    const gateway = this.#arena.gateways[0]!;
    const losses = faults
      .filter(({ kind }) => kind === 'wiped disk' || kind === 'older copy of a disk')
      .map(({ startNs, endNs = Infinity }) => ({ start: startNs, end: endNs }));
    const verdicts: Verdict[] = [];
    const add = async (group: string, checker: string, operations: number, check: Check) => {
      verdicts.push(await runChecker({ group, operations }, checker, check));
    };
    for (const { group, space, client } of this.#parts) {
      space.diskLosses.push(...losses);
      await add(group, 'index verify', 1, () => verifyIndexes(gateway, space.keyspace));
      await add(
        group,
        'find',
        space.scans.filter(({ isComplete }) => isComplete).length,
        async () => {
          const { violations, obligations } = checkIndexes(space);
          const tooFew = obligations > 0 ? [] : ['no find that succeeded had to return a key'];
          return [...violations, ...tooFew, ...(await client.compareAtRest())];
        },
      );
    }
    for (const keyspace of busyKeyspaces)
      await add(keyspace, 'index verify', 1, () => verifyIndexes(gateway, keyspace));
    const { group, space } = this.#parts[0]!;
    await add(group, 'index verify reports damage', 1, () =>
      checkDamageIsReported(gateway, { cluster, replica: members[0]!, keyspace: space.keyspace }),
    );
    return verdicts;
  }

  activity(): Activity {
    const writes = this.#parts.flatMap(({ space }) => space.writes);
    const scans = this.#parts.flatMap(({ space }) => space.scans);
    return new Map([
      ['indexed writes', count(writes, ({ status }) => status === 'ok')],
      ['index queries', count(scans, ({ isComplete }) => isComplete)],
      ['pages from a cache', countHits(this.#parts.map(({ space }) => space))],
    ]);
  }

  /** Repeats a few reads of each keyspace in turn, while its client keeps writing. */
  async #repeatViews(): Promise<void> {
    const random = seededRandom(this.#arena.seed * 2_011);
    const readers = this.#parts.map(({ space }) => {
      const driver = new HttpDriver(this.#arena, random, space.conflicts === 'MERGE');
      return { client: new IndexClient(driver, space, random), views: randomViews(random) };
    });
    const step = async (): Promise<void> => {
      const { client, views } = pick(random, readers);
      const view = pick(random, views);
      for (let reads = 0; reads < readsPerView; reads += 1) await client.read(view);
    };
    await repeat(this.#arena, step, pauseMs);
  }

  async #changeIndexes(faults: readonly Fault[]): Promise<void> {
    while (!faults.some(({ endNs }) => endNs === undefined) && !this.#arena.isOver())
      await pause(20);
    await Promise.all(this.#parts.map(({ space }) => this.#create(space, byVotes)));
    for (const keyspace of this.#round === 1 ? busyKeyspaces : [])
      await this.#administer(documents.createIndex, { keyspace, input: byValue });
    for (const { space } of this.#parts) {
      space.existing.delete(byStatus);
      await this.#administer(documents.dropIndex, {
        keyspace: space.keyspace,
        name: byStatus.name,
      });
    }
  }

  async #create(space: Space, index: Index): Promise<void> {
    space.indexes.push(index);
    await this.#administer(documents.createIndex, { keyspace: space.keyspace, input: index });
    space.existing.add(index);
  }

  #administer(document: string, input: object): Promise<void> {
    return administer(this.#admin, () => this.#admin.send(document, input));
  }
}

type Check = () => Promise<readonly string[]>;
