import { writeFileSync } from 'node:fs';
import { runSeed } from '../support/seed.ts';
import { catchControl, findCatch, runControl, scenarioNamed } from './catch.ts';
import { controls, type Control } from './controls/controls.ts';
import { printHistory } from './history.ts';
import { parseOptions, usage, type Options } from './options.ts';
import { Progress, type Output } from './progress.ts';
import { runScenario, type RunOptions, type RunResult } from './run.ts';
import type { Scenario } from './scenario.ts';
import { scenarios } from './scenarios.ts';
import { shrink } from './shrink.ts';
import { markdownTable } from './table.ts';
import { takePathCounts } from './paths.ts';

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
  if (options.controls) return runControls(options);
  if (options.table) {
    output.write(`${markdownTable()}\n`);
    return true;
  }
  const chosen = options.scenario === undefined ? scenarios : [scenarioNamed(options.scenario)];
  const runs = options.runs ?? (options.isSeedGiven ? 1 : 100);
  output.write(`seed ${options.seed}, ${runs} run(s) each\n`);
  let clean = true;
  for (const scenario of chosen) clean = (await runSeeds(scenario, runs, options)) && clean;
  return clean;
}

/** Runs one scenario on successive seeds and stops at the first failure. */
async function runSeeds(scenario: Scenario, runs: number, options: Options): Promise<boolean> {
  const progress = new Progress(output, scenario.name, runs);
  const startMs = performance.now();
  let operations = 0;
  let cacheHits = 0;
  takePathCounts();
  for (let run = 0; run < runs; run += 1) {
    const how = runOptions(options, options.seed + run);
    const result = await runScenario(scenario, how);
    operations += result.operations;
    cacheHits += result.cacheHits;
    if (run === runs - 1) saveArtifacts(result, options);
    if (result.violations.length > 0) {
      progress.end(`${scenario.name}: FAILED at seed ${how.seed}`);
      await explain(scenario, { how, result, options });
      return false;
    }
    progress.step();
  }
  const seconds = (performance.now() - startMs) / 1000;
  const speed = `${seconds.toFixed(1)} s, ${(runs / seconds).toFixed(0)} runs/s`;
  progress.end(
    `${scenario.name.padEnd(16)} ok: ${runs} runs, ${operations} operations, ${cacheHits} cache hits, ${speed}`,
  );
  output.write(`${' '.repeat(17)}${takePathCounts()}\n`);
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
  output.write(
    `  npm run simulate -- --scenario ${scenario.name} --seed ${how.seed} --operations ${short.operationsMax} --trace trace.txt --history history.jsonl\n`,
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

/** Runs the negative controls. Each must be caught. */
async function runControls(options: Options): Promise<boolean> {
  const chosen = chosenControls(options);
  const isReplay = (options.trace ?? options.history ?? options.operationsMax) !== undefined;
  if (isReplay || options.intact) return replay(chosen[0]!, options);
  let caught = 0;
  for (const control of chosen) {
    output.write(`${control.scenario.padEnd(16)} ${control.name}: `);
    try {
      const { seed, violation } = await catchControl(control, options.seed);
      const rate = options.runs
        ? `, and on ${await countCatches(control, options)} of ${options.runs}`
        : '';
      output.write(`caught on seed ${seed}${rate}\n${' '.repeat(17)}${violation.slice(0, 160)}\n`);
      caught += 1;
    } catch (error) {
      output.write(`FAILED. ${error instanceof Error ? error.message : String(error)}\n`);
    }
  }
  output.write(`${caught} of ${chosen.length} controls caught\n`);
  return caught === chosen.length;
}

/** Shows whether a control needs a script, and whether its script holds on every seed. */
async function countCatches(control: Control, { seed: first, runs = 0 }: Options): Promise<number> {
  let count = 0;
  for (let seed = first; seed < first + runs; seed += 1) {
    if (control.script) await catchControl(control, seed);
    else if (findCatch(control, await runControl(control, { seed })) === undefined) continue;
    count += 1;
  }
  return count;
}

/** Runs one control on one seed and saves its history and trace. */
async function replay(control: Control, options: Options): Promise<boolean> {
  const how = runOptions(options, options.seed);
  const result = await runControl(control, options.intact ? { ...how, defects: {} } : how);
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
