import type { Defects } from './controls/defects.ts';
import type { Operation } from './history.ts';
import { hangs } from './checkers/hangs.ts';
import { usual, type Scenario, type Violations } from './scenario.ts';
import { AntiEntropy } from './world/anti-entropy.ts';
import { Moves } from './world/moves.ts';
import { Nemesis } from './world/nemesis.ts';
import { Stuck } from './world/schedule.ts';
import { World } from './world/world.ts';
import { hasRestoredStrays } from './final-state.ts';

/** One run, from its seed. */
export interface RunOptions {
  readonly seed: number;
  readonly operationsMax?: number;
  readonly trace?: 'none' | 'hash' | 'lines';
  readonly defects?: Defects;
}

export interface RunResult {
  readonly violations: Violations;
  readonly history: readonly Operation[];
  readonly operations: number;
  readonly events: number;
  readonly traceHash: string;
  readonly trace: readonly string[];
}

/** The longest run, in virtual ms: a client that is not done by then hangs. */
const limitMs = 300_000;
/** The longest background work of the product: repairs and forwards that are under way when clients stop. */
const quietMs = 6_000;

/** Runs one scenario from one seed, and checks what came of it. */
export async function runScenario(scenario: Scenario, options: RunOptions): Promise<RunResult> {
  const world = new World({
    ...usual,
    ...scenario.setting,
    seed: options.seed,
    operationsMax: options.operationsMax ?? Infinity,
    trace: options.trace ?? 'none',
    defects: options.defects ?? {},
  });
  const violations: string[] = [];
  const { stackTraceLimit } = Error;
  // Thousands of replicas fail in every second of a run, as they should; where in the code is of no use.
  Error.stackTraceLimit = 0;
  try {
    await world.schedule.run(live(scenario, world), limitMs);
    violations.push(...hangs(world.history.operations), ...scenario.check(world));
  } catch (error) {
    const isStuck = error instanceof Stuck;
    const why = error instanceof Error ? error.message : String(error);
    // Nothing may fail in calm weather, where the workload is set up.
    violations.push(`the run ${isStuck ? 'hangs' : 'breaks off'}: ${why}`);
    if (isStuck) violations.unshift(...hangs(world.history.operations));
  } finally {
    Error.stackTraceLimit = stackTraceLimit;
  }
  return {
    violations: [...world.problems, ...violations],
    history: world.history.operations,
    operations: world.operations,
    events: world.schedule.events,
    traceHash: world.trace.hash(),
    trace: world.trace.lines,
  };
}

async function live(scenario: Scenario, world: World): Promise<void> {
  await world.begin();
  await scenario.setup(world);
  const moves = new Moves(world);
  const repair = new AntiEntropy(world);
  const nemesis = scenario.faults && new Nemesis(world, scenario.faults, repair);
  world.storm();
  const { repairEveryMs, repairLoops = 2 } = scenario;
  if (repairEveryMs !== undefined) repair.start(repairEveryMs, repairLoops);
  void nemesis?.run();
  if (scenario.movesEveryMs !== undefined) void moves.run(scenario.movesEveryMs);
  await scenario.clients(world);
  nemesis?.stop();
  moves.stop();
  repair.stop();
  world.calm();
  await world.sleep(quietMs);
  // A fault that was about to end may have begun after the calm.
  world.calm();
  await moves.settle();
  if (scenario.movesEveryMs !== undefined && !scenario.withoutAntiEntropy)
    await leadRestoredStrays(world);
  if (scenario.healsWithinMs !== undefined) await world.sleep(scenario.healsWithinMs);
  else if (!scenario.withoutAntiEntropy) await repair.settle();
  if (!scenario.afterwards) return;
  world.afterwards();
  await scenario.afterwards(world);
  if (!scenario.withoutAntiEntropy) await repair.settle();
}

/** The gateways' own anti-entropy, which most scenarios switch off, finds such rows; hints then take them away. */
async function leadRestoredStrays(world: World): Promise<void> {
  if (!world.keyspaces.some((keyspace) => hasRestoredStrays(world, keyspace))) return;
  const { repair, cluster } = world.gateways[0]!.assembled;
  // Only a replica that votes is searched, and a killed gateway keeps its lease on the readmission for a minute.
  for (let second = 0; second < 120 && !cluster.members.every(({ votes }) => votes); second += 1)
    await world.sleep(1_000);
  for (const keyspace of await repair.keyspaces()) await repair.antiEntropy.pass(keyspace, {});
  await world.sleep(30_000);
}
