import { readFileSync, writeFileSync } from 'node:fs';
import { findCatch, scenarioNamed } from './catch.ts';
import type { Control } from './controls/controls.ts';
import { runScenario } from './run.ts';

/**
 * For each control, a seed on which the broken product fails its checker and the intact product passes it. Only the
 * pair shows that the checker found the planted defect, and not one of the product's own.
 */
export type Pins = Readonly<Record<string, number>>;

const file = new URL('pins.json', import.meta.url);
const howToPin = 'Run "npm run simulate -- --pin" and commit test/simulation/pins.json.';

/** The key of a control in pins.json. */
export const pinKey = ({ scenario, name }: Control): string => `${scenario}: ${name}`;

export const readPins = (): Pins => JSON.parse(readFileSync(file, 'utf8')) as Pins;

export function writePins(pins: Pins): void {
  const sorted = Object.entries(pins).toSorted(([a], [b]) => (a < b ? -1 : 1));
  writeFileSync(file, `${JSON.stringify(Object.fromEntries(sorted), null, 2)}\n`);
}

/** Throws unless the control is caught on this seed and the intact product passes on it. Never tries another seed. */
export async function checkPin(control: Control, seed: number | undefined): Promise<void> {
  if (seed === undefined)
    throw new Error(`Control "${pinKey(control)}" has no pinned seed. ${howToPin}`);
  await checkIntact(control.scenario, seed);
  if (!(await isCaught(control, seed)))
    throw new Error(`Stale pin: seed ${seed} does not catch "${pinKey(control)}". ${howToPin}`);
}

/**
 * Returns the current pin if it still catches the control, or else the first seed within the control's bound that does.
 * Throws if there is none, or if the intact product fails on that seed: a search must not step over a real defect.
 */
export async function findPin(control: Control, current: number | undefined): Promise<number> {
  const seeds = Array.from({ length: control.within }, (_, index) => index + 1);
  for (const seed of new Set([current ?? 1, ...seeds])) {
    if (!(await isCaught(control, seed))) continue;
    await checkIntact(control.scenario, seed);
    return seed;
  }
  throw new Error(`No seed from 1 to ${control.within} catches "${pinKey(control)}".`);
}

async function isCaught(control: Control, seed: number): Promise<boolean> {
  const options = { seed, defects: control.defects() };
  const result = await runScenario(scenarioNamed(control.scenario), options);
  return findCatch(control, result) !== undefined;
}

/** Scenarios and seeds on which the intact product has passed. Many controls share one. */
const passed = new Set<string>();

async function checkIntact(scenario: string, seed: number): Promise<void> {
  const args = `--scenario ${scenario} --seed ${seed}`;
  if (passed.has(args)) return;
  const [violation] = (await runScenario(scenarioNamed(scenario), { seed })).violations;
  if (violation !== undefined)
    throw new Error(
      `The intact product fails: ${violation}\nReproduce it with "npm run simulate -- ${args}".`,
    );
  passed.add(args);
}
