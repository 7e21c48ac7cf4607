import type { Control } from './controls/controls.ts';
import { runScenario, type RunOptions, type RunResult } from './run.ts';
import type { Scenario } from './scenario.ts';
import { scenarios } from './scenarios.ts';

/**
 * The number of seeds that a search tries. A control that is caught on one seed in ten escapes it less than once in a
 * billion searches. A rarer control needs a script.
 */
export const searchedSeeds = 200;

/** A seed on which the broken product fails its checker, and the intact product passes it. */
export interface Catch {
  readonly seed: number;
  readonly violation: string;
}

/**
 * Searches from `firstSeed` for a seed that catches the control. A script must catch it on the first. Throws if there is
 * none, or if the intact product fails there too: only the pair shows that the checker found the planted defect.
 */
export async function catchControl(
  control: Control,
  firstSeed: number,
  seeds = control.script ? 1 : searchedSeeds,
): Promise<Catch> {
  for (let seed = firstSeed; seed < firstSeed + seeds; seed += 1) {
    const violation = findCatch(control, await runControl(control, { seed }));
    if (violation === undefined) continue;
    await checkIntact(control, seed);
    return { seed, violation };
  }
  const subject = control.script ? 'Its script does not catch' : `None of ${seeds} seeds catches`;
  throw new Error(`${subject} "${control.name}". ${howToReplay(control, firstSeed)}`);
}

/** Runs the control's scenario or script on the broken product, unless `options` has other defects. */
export function runControl(control: Control, options: RunOptions): Promise<RunResult> {
  const { scenario, script, defects } = control;
  return runScenario(scenarioNamed(scenario), { script, defects: defects(), ...options });
}

/**
 * Returns the first violation that counts as catching the control. A defect can also delay requests or make them fail.
 * That does not show that the checker works, so it counts only if the control names it.
 */
export function findCatch(
  { violation }: Control,
  { violations, findings }: Pick<RunResult, 'violations' | 'findings'>,
): string | undefined {
  if (violation) return violations.find((message) => violation.test(message));
  return findings.find(isDefect);
}

/** A run in which too little happened shows no defect. */
const isDefect = (violation: string): boolean => !violation.startsWith('too few ');

/** Scenarios and seeds on which the intact product has passed. Many controls share one. */
const passed = new Set<string>();

async function checkIntact(control: Control, seed: number): Promise<void> {
  const run = `${control.scenario} ${seed} ${control.script ? control.name : ''}`;
  if (passed.has(run)) return;
  const violation = (await runControl(control, { seed, defects: {} })).violations.find(isDefect);
  if (violation !== undefined)
    throw new Error(
      `The intact product fails: ${violation}\n${howToReplay(control, seed, ' --intact')}`,
    );
  passed.add(run);
}

function howToReplay({ scenario, name }: Control, seed: number, flags = ''): string {
  const args = `--scenario ${scenario} --control '${name.replaceAll("'", "'\\''")}' --seed ${seed}`;
  return `To see the run: npm run simulate -- ${args}${flags} --trace trace.txt`;
}

export function scenarioNamed(name: string): Scenario {
  const found = scenarios.find((scenario) => scenario.name === name);
  if (found) return found;
  const names = scenarios.map((scenario) => scenario.name).join(', ');
  throw new Error(`Unknown scenario "${name}". Available scenarios: ${names}.`);
}
