import type { Control } from './controls/controls.ts';
import { runScenario, type RunResult } from './run.ts';
import type { Scenario } from './scenario.ts';
import { scenarios } from './scenarios.ts';

/** Result of running one control. */
export interface CaughtControl {
  readonly control: Control;
  /** Number of seeds tried, or undefined if the control was not caught. */
  readonly seeds: number | undefined;
  /** The first violation reported. */
  readonly sentence: string;
}

/** Runs a control on successive seeds until a checker catches it or its seed limit is reached. */
export async function catchControl(
  control: Control,
  firstSeed: number,
  onRun: () => void = () => undefined,
): Promise<CaughtControl> {
  const scenario = scenarioNamed(control.scenario);
  for (let run = 0; run < control.within; run += 1) {
    const seed = firstSeed + run;
    const result = await runScenario(scenario, { seed, defects: control.defects() });
    onRun();
    const sentence = findCatch(control, result);
    if (sentence !== undefined) return { control, seeds: run + 1, sentence };
  }
  return { control, seeds: undefined, sentence: '' };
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
  return findings.find((message) => !message.startsWith('too few '));
}

export function scenarioNamed(name: string): Scenario {
  const found = scenarios.find((scenario) => scenario.name === name);
  if (found) return found;
  const names = scenarios.map((scenario) => scenario.name).join(', ');
  throw new Error(`Unknown scenario "${name}". Available scenarios: ${names}.`);
}
