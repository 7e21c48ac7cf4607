/**
 * Prints the summary of a CI run: `close.ts STEP_TIMES STEPS_FAILED [REPORT JEST_EXIT_CODE]...`, with one pair for
 * each Jest run. The time of each test file comes first, and the last line is "N passed, N failed".
 * Exits with 1 when anything failed or no test passed.
 */
import { readFileSync } from 'node:fs';
import { relative } from 'node:path';
import { stripVTControlCharacters } from 'node:util';

interface TestReport {
  readonly status: string;
  readonly fullName: string;
  readonly failureMessages?: readonly string[];
}

interface FileReport {
  readonly name: string;
  readonly status: string;
  readonly startTime: number;
  readonly endTime: number;
  readonly assertionResults: readonly TestReport[];
}

interface Run {
  readonly files: readonly FileReport[] | undefined;
  readonly exitCode: string | undefined;
}

interface Outcome {
  readonly status: string;
  readonly title: string;
  readonly message?: string | undefined;
}

/** A long log is often cut to its end, so the summary repeats the start of each failure's message. */
const maxMessageChars = 1_000;

function readReport(path: string): readonly FileReport[] | undefined {
  try {
    return (JSON.parse(readFileSync(path, 'utf8')) as { testResults: FileReport[] }).testResults;
  } catch {
    return undefined;
  }
}

const failure = (title: string): Outcome => ({ status: 'failed', title });
const hasFailed = ({ status }: { status: string }): boolean => status === 'failed';

/** A file that fails outside its tests, for example while it loads, counts as one failure. */
function outcomesOfFile(file: FileReport): readonly Outcome[] {
  const path = relative(process.cwd(), file.name);
  const tests = file.assertionResults.map(({ status, fullName, failureMessages }) => ({
    status,
    title: `${path}: ${fullName}`,
    message: failureMessages?.[0],
  }));
  return hasFailed(file) && !tests.some(hasFailed) ? [...tests, failure(path)] : tests;
}

/** A run without a report, or one that fails although all its tests passed, counts as one failure. */
function outcomesOfRun({ files, exitCode }: Run): readonly Outcome[] {
  const outcomes = files?.flatMap(outcomesOfFile);
  if (!outcomes) return [failure('Jest wrote no report')];
  if (exitCode === '0' || outcomes.some(hasFailed)) return outcomes;
  return [...outcomes, failure(`Jest exited with code ${exitCode ?? 'unknown'}`)];
}

function printFileTimes(files: readonly FileReport[]): void {
  const times = files.map(({ name, startTime, endTime }) => ({ name, ms: endTime - startTime }));
  for (const { name, ms } of times.toSorted((a, b) => b.ms - a.ms))
    console.log(`${(ms / 1_000).toFixed(1).padStart(7)} s  ${relative(process.cwd(), name)}`);
}

const [, , stepTimes = '', stepsFailed = '0', ...pairs] = process.argv;
const runs = pairs.flatMap((path, index) =>
  index % 2 === 0 ? [{ files: readReport(path), exitCode: pairs[index + 1] }] : [],
);
const outcomes = runs.flatMap(outcomesOfRun);
const failures = outcomes.filter(hasFailed);
const skipped = outcomes.filter(({ status }) => status !== 'passed' && status !== 'failed');
const passed = outcomes.length - failures.length - skipped.length;
const failed = failures.length + Number(stepsFailed);

printFileTimes(runs.flatMap(({ files }) => files ?? []));
console.log(`\n== summary\n${stepTimes}`);
for (const { title } of skipped) console.log(`skipped: ${title}`);
for (const { title, message } of failures) {
  console.log(`failed: ${title}`);
  if (message === undefined) continue;
  console.log(stripVTControlCharacters(message).slice(0, maxMessageChars).replaceAll(/^/gm, '  '));
}
if (skipped.length > 0) console.log(`${skipped.length} skipped`);
if (passed === 0) console.log('no test passed');
console.log(`${passed} passed, ${failed} failed`);
process.exitCode = failed === 0 && passed > 0 ? 0 : 1;
