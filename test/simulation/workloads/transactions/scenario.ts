import type { Random } from '../../../../src/base/runtime/random.ts';
import type { KeyspaceSettings } from '../../../../src/data/metadata/keyspaces/keyspace.ts';
import { leftovers } from '../../final-state.ts';
import type { Scenario, Violations } from '../../scenario.ts';
import type { World } from '../../world/world.ts';
import { withOperator } from '../leader.ts';
import { recordKeyspace, storedIntents, TransactionFaults, withSlowRecordReads } from './faults.ts';
import { SimulatedDriver } from './simulated-driver.ts';

export interface Workload {
  /** One step of each client. */
  readonly clients: readonly ((random: Random) => Promise<void>)[];
  /** Reads the final state. Runs after the faults have ended and the sweeper has had its time. */
  close(): Promise<void>;
  check(): Violations;
}

export interface Definition extends Pick<Scenario, 'name' | 'guarantee' | 'checker'> {
  readonly keyspaces: Readonly<Record<string, Partial<KeyspaceSettings>>>;
  readonly open: (driver: SimulatedDriver, world: World) => Workload | Promise<Workload>;
}

interface Run {
  readonly faults: TransactionFaults;
  readonly workload: Workload;
}

const minSteps = 7;
/** Clients continue up to this limit while the run has shown too little. */
const maxSteps = 200;
const thinkMs = 150;
const sweepWithinMs = 20_000;

const conditions = {
  setting: {
    ...{ replicas: 4, initialMembers: 3, requestMs: 1_500 },
    weather: { loss: 0.01, tail: 0.08, nearMs: 8, farMs: 150, duplicate: 0.03 },
    open: { share: 0.03, maxMs: 300 },
    link: withSlowRecordReads,
  },
  vary: (seed) => ({
    transactions: { removesRecords: seed % 2 === 1 },
    // A clock that is seconds ahead makes a gateway abort live transactions.
    skewMaxMs: seed % 3 === 0 ? 3_000 : 200,
    withoutHints: seed % 5 === 0,
  }),
  faults: {
    ...{ crash: 2, freeze: 2, isolate: 1, strand: 2, oneWay: 2, clockStep: 1 },
    ...{ everyMs: 1_200, lastMs: 700 },
  },
  movesEveryMs: 600,
  repairEveryMs: 60,
} satisfies Partial<Scenario>;

/** Runs a workload during gateway kills, replica faults, clock steps, elections and moves. */
export function transactionScenario({ keyspaces, open, ...names }: Definition): Scenario {
  const runs = new WeakMap<World, Run>();
  return {
    ...names,
    ...conditions,
    async setup(world) {
      for (const [name, settings] of Object.entries(keyspaces))
        await world.createKeyspace('t', name, settings);
      // The simulator's anti-entropy copies the records too.
      const [directory] = world.keyspaces;
      world.keyspaces.push({ ...directory!, name: recordKeyspace, storageName: recordKeyspace });
      const faults = new TransactionFaults(world);
      runs.set(world, { faults, workload: await open(new SimulatedDriver(world, faults), world) });
    },
    async clients(world) {
      const { faults, workload } = runs.get(world)!;
      const working = workload.clients.map(async (step, number) => {
        const random = world.randomFor(`transaction client ${number}`);
        const limit = () =>
          isShortened(world) || faults.missing.length === 0 ? minSteps : maxSteps;
        for (let done = 0; done < limit(); done += 1) {
          await world.sleep(random.next() * 2 * thinkMs);
          await step(random);
        }
      });
      await withOperator(world, Promise.all(working));
      await faults.stop();
    },
    async afterwards(world) {
      world.problems.push(...(await waitForSweeper(world)));
      await runs.get(world)!.workload.close();
    },
    check(world) {
      const { faults, workload } = runs.get(world)!;
      return [
        ...workload.check(),
        ...world.keyspaces.flatMap((keyspace) => leftovers(world, keyspace)),
        ...(isShortened(world) ? [] : faults.missing),
      ];
    },
  };
}

function isShortened({ options }: World): boolean {
  return options.operationsMax < Infinity;
}

/** No client reads or writes meanwhile, so only the gateways' background work can finish an intent. */
export async function waitForSweeper(world: World): Promise<Violations> {
  const untilMs = world.schedule.nowMs + sweepWithinMs;
  while (storedIntents(world).length > 0 && world.schedule.nowMs < untilMs) await world.sleep(250);
  return storedIntents(world).map(
    ({ replica, key, transaction }) =>
      `after the faults ended, ${replica} still holds an intent of ${transaction} on ${key}`,
  );
}
