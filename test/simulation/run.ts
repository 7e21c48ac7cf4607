import type { Defects } from './controls/defects.ts';
import type { Operation } from './history.ts';
import { hangs } from './checkers/hangs.ts';
import { defaultSetting, type Scenario, type Violations } from './scenario.ts';
import { Stage, type Script } from './scripts/stage.ts';
import { AntiEntropy } from './world/anti-entropy.ts';
import { Moves } from './world/moves.ts';
import { Nemesis } from './world/nemesis.ts';
import { Stuck } from './world/schedule.ts';
import { World } from './world/world.ts';
import { hasRestoredStrays } from './final-state.ts';

export interface RunOptions {
  readonly seed: number;
  readonly operationsMax?: number;
  readonly trace?: 'none' | 'hash' | 'lines';
  readonly defects?: Defects;
  /** Replaces the scenario's clients and faults. */
  readonly script?: Script | undefined;
}

export interface RunResult {
  /** Everything that went wrong, including late responses, unexplained errors and a run that hangs. */
  readonly violations: Violations;
  /** The violations that the scenario's `check` found. */
  readonly findings: Violations;
  readonly history: readonly Operation[];
  readonly operations: number;
  /** See `World.cacheHits`. */
  readonly cacheHits: number;
  readonly events: number;
  readonly traceHash: string;
  readonly trace: readonly string[];
}

/** Maximum virtual run time. A client that is still waiting then counts as hung. */
const limitMs = 300_000;
/** Time for in-flight repairs and forwarded writes to finish after the clients stop. */
const quietMs = 6_000;

/** Runs one scenario on one seed and checks the result. */
export async function runScenario(scenario: Scenario, options: RunOptions): Promise<RunResult> {
  const world = new World({
    ...defaultSetting,
    ...scenario.setting,
    ...scenario.vary?.(options.seed, scenario.setting ?? {}),
    seed: options.seed,
    operationsMax: options.operationsMax ?? Infinity,
    trace: options.trace ?? 'none',
    defects: options.defects ?? {},
  });
  const violations: string[] = [];
  let findings: Violations = [];
  const { stackTraceLimit } = Error;
  // Injected faults create thousands of errors per second, and their stack traces are useless.
  Error.stackTraceLimit = 0;
  try {
    await world.schedule.run(runPhases(scenario, world, options.script), limitMs);
    findings = scenario.check(world);
    violations.push(...hangs(world.history.operations), ...findings);
  } catch (error) {
    const isStuck = error instanceof Stuck;
    const why = error instanceof Error ? error.message : String(error);
    // Setup runs without faults, so any error there is a violation.
    violations.push(`the run ${isStuck ? 'hangs' : 'failed'}: ${why}`);
    if (isStuck) violations.unshift(...hangs(world.history.operations));
  } finally {
    Error.stackTraceLimit = stackTraceLimit;
    world.cleanup.dispose();
  }
  return {
    violations: [...world.problems, ...violations],
    findings,
    history: world.history.operations,
    operations: world.operations,
    cacheHits: world.cacheHits,
    events: world.schedule.events,
    traceHash: world.trace.hash(),
    trace: world.trace.lines,
  };
}

async function runPhases(scenario: Scenario, world: World, script?: Script): Promise<void> {
  await world.begin();
  await scenario.setup(world);
  const moves = new Moves(world);
  const repair = new AntiEntropy(world);
  if (script) await script(new Stage(world, repair, moves));
  else await runClients(scenario, world, repair, moves);
  world.stopFaults();
  await world.sleep(quietMs);
  // A pending fault may have started since the first call.
  world.stopFaults();
  await moves.settle();
  if (scenario.movesEveryMs !== undefined && !scenario.withoutAntiEntropy)
    await repairRestoredRows(world);
  if (scenario.healsWithinMs !== undefined) await world.sleep(scenario.healsWithinMs);
  else if (!scenario.withoutAntiEntropy) await repair.settle();
  if (!scenario.afterwards) return;
  world.afterwards();
  await scenario.afterwards(world);
  if (!scenario.withoutAntiEntropy) await repair.settle();
}

/** Runs the scenario's clients under random faults, repairs and moves. */
async function runClients(
  scenario: Scenario,
  world: World,
  repair: AntiEntropy,
  moves: Moves,
): Promise<void> {
  const nemesis = scenario.faults && new Nemesis(world, scenario.faults, repair);
  world.startFaults();
  const { repairEveryMs, repairLoops = 2 } = scenario;
  if (repairEveryMs !== undefined) repair.start(repairEveryMs, repairLoops);
  void nemesis?.run();
  if (scenario.movesEveryMs !== undefined) void moves.run(scenario.movesEveryMs);
  await scenario.clients(world);
  nemesis?.stop();
  moves.stop();
  repair.stop();
}

/**
 * Runs the gateways' own anti-entropy, which most scenarios disable, to find restored misplaced rows. Hints then move
 * them.
 */
async function repairRestoredRows(world: World): Promise<void> {
  if (!world.keyspaces.some((keyspace) => hasRestoredStrays(world, keyspace))) return;
  const { repair, cluster } = world.gateways[0]!.assembled;
  // Only voting replicas are scanned, and a killed gateway keeps its readmission lease for a minute.
  for (let second = 0; second < 120 && !cluster.members.every(({ votes }) => votes); second += 1)
    await world.sleep(1_000);
  for (const keyspace of await repair.keyspaces())
    await repair.antiEntropy.pass(keyspace, { bystanders: keyspace.voters?.() });
  await world.sleep(30_000);
}
