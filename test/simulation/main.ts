import { writeFileSync } from 'node:fs';
import { runSeed } from '../support/seed.ts';
import { catchControl, scenarioNamed, type CaughtControl } from './catch.ts';
import { controls, type Control } from './controls/controls.ts';
import { printHistory } from './history.ts';
import { parseOptions, usage, type Options } from './options.ts';
import { findPin, pinKey, readPins, writePins } from './pins.ts';
import { Progress, type Output } from './progress.ts';
import { runScenario, type RunOptions, type RunResult } from './run.ts';
import type { Scenario } from './scenario.ts';
import { scenarios } from './scenarios.ts';
import { shrink } from './shrink.ts';
import { markdownTable } from './table.ts';

const output: Output = {
  isTerminal: process.stdout.isTTY,
  write: (text) => void process.stdout.write(text),
};

async function main(): Promise<boolean> {
  const options = parseOptions(process.argv.slice(2), runSeed);
  if (options.help) {
    output.write(usage);
    return true;
  }
  if (options.pin) return pinControls(options);
  if (options.controls) return runControls(options);
  if (options.table) {
    output.write(`${markdownTable([])}\n`);
    return true;
  }
  const chosen = options.scenario === undefined ? scenarios : [scenarioNamed(options.scenario)];
  output.write(`seed ${options.seed}, ${options.runs} run(s) each\n`);
  let clean = true;
  for (const scenario of chosen) clean = (await runSeeds(scenario, options)) && clean;
  return clean;
}

/** Runs one scenario on successive seeds and stops at the first failure. */
async function runSeeds(scenario: Scenario, options: Options): Promise<boolean> {
  const progress = new Progress(output, scenario.name, options.runs);
  const startMs = performance.now();
  let operations = 0;
  let cacheHits = 0;
  for (let run = 0; run < options.runs; run += 1) {
    const how = runOptions(options, options.seed + run);
    const result = await runScenario(scenario, how);
    operations += result.operations;
    cacheHits += result.cacheHits;
    if (run === options.runs - 1) saveArtifacts(result, options);
    if (result.violations.length > 0) {
      progress.end(`${scenario.name}: FAILED at seed ${how.seed}`);
      await explain(scenario, { how, result, options });
      return false;
    }
    progress.step();
  }
  const seconds = (performance.now() - startMs) / 1000;
  const speed = `${seconds.toFixed(1)} s, ${(options.runs / seconds).toFixed(0)} runs/s`;
  progress.end(
    `${scenario.name.padEnd(16)} ok: ${options.runs} runs, ${operations} operations, ${cacheHits} cache hits, ${speed}`,
  );
  return true;
}

/** Prints the violations, the shortest failing prefix found, and a command to reproduce it. */
async function explain(
  scenario: Scenario,
  failed: { how: RunOptions; result: RunResult; options: Options },
): Promise<void> {
  const { how, result, options } = failed;
  const short =
    how.operationsMax === undefined
      ? await shrink(scenario, how, result)
      : { operationsMax: how.operationsMax, result };
  saveArtifacts(short.result, options);
  const sentences = short.result.violations
    .slice(0, 5)
    .map((sentence) => `  ${sentence.slice(0, 1_000)}\n`);
  output.write(sentences.join(''));
  output.write(
    `  ${result.operations} operations; the first ${short.operationsMax} are enough to fail. To reproduce:\n`,
  );
  const control = options.control === undefined ? '' : ` --control '${options.control}'`;
  const named = control === '' ? ` --scenario ${scenario.name}` : control;
  output.write(
    `  npm run simulate --${named} --seed ${how.seed} --operations ${short.operationsMax} --trace trace.txt --history history.jsonl\n`,
  );
}

function chosenControls({ control: name, scenario }: Options): readonly Control[] {
  const chosen = controls.filter(
    (control) =>
      (name === undefined || control.name.includes(name)) &&
      (scenario ?? control.scenario) === control.scenario,
  );
  if (chosen.length === 0) throw new Error(`No control matches "${name ?? ''}".`);
  return chosen;
}

/** Updates pins.json after each control, so an interrupted search keeps its results. Drops the pins of removed controls. */
async function pinControls(options: Options): Promise<boolean> {
  const keys = controls.map(pinKey);
  const pins = Object.fromEntries(Object.entries(readPins()).filter(([key]) => keys.includes(key)));
  const chosen = chosenControls(options);
  let failed = 0;
  for (const control of chosen) {
    const key = pinKey(control);
    try {
      const seed = await findPin(control, pins[key]);
      if (seed !== pins[key]) output.write(`${key}: ${pins[key] ?? 'no pin'} -> ${seed}\n`);
      pins[key] = seed;
    } catch (error) {
      failed += 1;
      output.write(`${key}: FAILED. ${error instanceof Error ? error.message : String(error)}\n`);
    }
    writePins(pins);
  }
  output.write(`${chosen.length - failed} of ${chosen.length} controls pinned\n`);
  return failed === 0;
}

/** Runs the negative controls. Each must be caught within its seed limit. */
async function runControls(options: Options): Promise<boolean> {
  const { control: name } = options;
  const chosen = chosenControls(options);
  const [only] = chosen;
  if (only && options.operationsMax !== undefined) return replay(only, options);
  const firstSeed = name === undefined && options.runs > 1 ? 1 : options.seed;
  const caught: CaughtControl[] = [];
  for (const control of chosen) {
    const progress = new Progress(output, control.scenario, control.within);
    const item = await catchControl(control, firstSeed, () => progress.step());
    const verdict =
      item.seeds === undefined
        ? `NOT CAUGHT within ${control.within} seeds`
        : `caught at seed ${firstSeed + item.seeds - 1} (bound ${control.within})`;
    progress.end(`${control.scenario.padEnd(16)} ${control.name}: ${verdict}`);
    if (item.seeds !== undefined) output.write(`${' '.repeat(17)}${item.sentence.slice(0, 160)}\n`);
    caught.push(item);
  }
  if (options.table) output.write(`\n${markdownTable(caught)}\n`);
  const missed = caught.filter(({ seeds }) => seeds === undefined).length;
  output.write(`${caught.length - missed} of ${caught.length} controls caught\n`);
  return missed === 0;
}

/** Runs one control on one seed and saves its history and trace. */
async function replay(control: Control, options: Options): Promise<boolean> {
  const scenario = scenarioNamed(control.scenario);
  const how = { ...runOptions(options, options.seed), defects: control.defects() };
  const result = await runScenario(scenario, how);
  saveArtifacts(result, options);
  for (const sentence of result.violations.slice(0, 5))
    output.write(`  ${sentence.slice(0, 1_000)}\n`);
  return result.violations.length === 0;
}

function runOptions({ operationsMax, trace }: Options, seed: number): RunOptions {
  return {
    seed,
    ...(operationsMax === undefined ? {} : { operationsMax }),
    trace: trace === undefined ? 'none' : 'lines',
  };
}

function saveArtifacts(result: RunResult, { history, trace }: Options): void {
  if (history !== undefined) writeFileSync(history, `${printHistory(result.history)}\n`);
  if (trace !== undefined) writeFileSync(trace, result.trace.join(''));
}

main().then(
  (clean) => process.exit(clean ? 0 : 1),
  (error: unknown) => {
    output.write(`${error instanceof Error ? error.message : String(error)}\n`);
    process.exit(2);
  },
);
