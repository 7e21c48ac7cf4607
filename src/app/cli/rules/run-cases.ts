import { type RuleSet, lookupKeyspaces } from '../../../data/rules/compile.ts';
import { type AccessExplanation, explainAccess } from '../../../data/rules/explain.ts';
import { JsonInput } from '../../../data/rules/json-input.ts';
import { matchPattern } from '../../../data/rules/pattern.ts';
import { plural } from '../../../base/runtime/plural.ts';
import type { Flags } from '../args.ts';
import type { CliContext } from '../context.ts';
import { exitCodes } from '../exit-codes.ts';
import { printable } from '../output/printable.ts';
import { type YamlFile, readYamlFile } from '../yaml-file.ts';
import { type Case, type CaseFile, parseCaseFile } from './case-file.ts';
import { compileSource } from './compile-source.ts';
import { describeRequest, formatRuleResults } from './format.ts';

interface TestRun {
  readonly file: YamlFile;
  readonly suite: CaseFile;
  readonly ruleSets: ReadonlyMap<string, RuleSet>;
  readonly nowMs: number;
}

interface CaseResult extends AccessExplanation {
  readonly name: string;
  readonly keyspace: string;
  readonly request: string;
  readonly passed: boolean;
}

/** Runs `quorate rules test`. */
export async function testRules(
  flags: Flags,
  ctx: CliContext,
  [path = '']: readonly string[],
): Promise<number> {
  const file = await readYamlFile(path, ctx);
  const { suite, keyspaces } = parseCaseFile(file, ctx.env);
  const ruleSets = new Map(
    [...keyspaces].map(([name, source]) => [name, compileSource(source, source)]),
  );
  const run = { file, suite, ruleSets, nowMs: ctx.clock.nowMs() };
  checkDataKeyspaces(run);
  const cases = suite.cases.map((testCase, index) => ({
    position: file.locate(['cases', index]),
    ...runCase(testCase, index, run),
  }));
  const failures = cases.filter(({ passed }) => !passed);
  const counts = { passed: cases.length - failures.length, failed: failures.length };
  if (flags['json'] === true) ctx.print(`${JSON.stringify({ ...counts, cases }, undefined, 2)}\n`);
  else ctx.print(failures.map(formatFailure).join('') + formatSummary(counts));
  return failures.length === 0 ? exitCodes.ok : exitCodes.noMatch;
}

function runCase(testCase: Case, index: number, run: TestRun): CaseResult {
  const { suite, file } = run;
  const { operation, key, auth } = testCase;
  const { keyspace, rules } = rulesOfCase(testCase, index, run);
  const read = createReader([testCase.data, suite.data]);
  const [value, newValue] = [read(keyspace, key), toInput(testCase.newValue)];
  const message = findMistake(testCase, rules, value !== null);
  if (message !== undefined) throw file.error({ path: ['cases', index], message });
  const explanation = explainAccess(rules, {
    ...{ operation, key, newValue, values: value ? [value] : [] },
    claims: auth ?? {},
    nowMs: testCase.now ?? suite.now ?? run.nowMs,
    lookup: (...ref) => ({ exists: read(...ref) !== null, value: read(...ref) }),
  });
  const request = describeRequest(operation, key, auth?.sub);
  const passed = explanation.allowed === (testCase.expect === 'allow');
  return { name: testCase.name ?? `Case ${index + 1}`, keyspace, request, passed, ...explanation };
}

function rulesOfCase(testCase: Case, index: number, { suite, ruleSets, file }: TestRun) {
  const names = [...ruleSets.keys()];
  const keyspace =
    testCase.keyspace ?? suite.keyspace ?? (names.length === 1 ? names[0] : undefined);
  const rules = keyspace === undefined ? undefined : ruleSets.get(keyspace);
  if (keyspace === undefined || !rules)
    throw file.error({
      path: ['cases', index, 'keyspace'],
      message: `must be a keyspace that has rules (${names.join(', ') || 'there are none'}); got ${keyspace ?? 'nothing'}`,
    });
  return { keyspace, rules };
}

/** Returns a function that reads a key from the first layer of fixtures that mentions it. */
function createReader(
  layers: readonly Case['data'][],
): (keyspace: string, key: string) => JsonInput | null {
  return (keyspace, key) => {
    const values = layers
      .flatMap((data) => (data && Object.hasOwn(data, keyspace) ? [data[keyspace] ?? {}] : []))
      .find((candidate) => Object.hasOwn(candidate, key));
    return toInput(values?.[key]);
  };
}

function toInput(value: unknown): JsonInput | null {
  return value === undefined || value === null ? null : new JsonInput(JSON.stringify(value));
}

/** Detects a request that no client can make. Its denial would prove nothing about the rules. */
function findMistake(testCase: Case, rules: RuleSet, exists: boolean): string | undefined {
  const { operation, key, newValue = null } = testCase;
  if (operation === 'READ' || operation === 'DELETE')
    return newValue === null ? undefined : 'newValue applies only to CREATE and UPDATE';
  if (exists !== (operation === 'UPDATE'))
    return exists
      ? `"${key}" is in "data", so a write is an UPDATE; got CREATE`
      : `"${key}" is not in "data", so a write is a CREATE; got UPDATE`;
  const reader = rules.find(
    ({ allow, pattern, condition }) =>
      allow.includes(operation) &&
      condition?.variables.has('newValue') &&
      matchPattern(pattern, key),
  );
  if (reader && newValue === null)
    return `newValue is required, because rules[${reader.index}] reads it`;
  return undefined;
}

/** Rejects fixtures that no rule can see. With a misspelled keyspace, every denial would pass. */
function checkDataKeyspaces({ file, suite, ruleSets }: TestRun): void {
  const known = new Set(
    [...ruleSets].flatMap(([name, rules]) => [name, ...lookupKeyspaces(rules)]),
  );
  const blocks = [
    { path: [], data: suite.data },
    ...suite.cases.map(({ data }, index) => ({ path: ['cases', index], data })),
  ];
  const message = `is not a keyspace that the rules use; expected one of: ${[...known].join(', ')}`;
  const problems = blocks.flatMap(({ path, data = {} }) =>
    Object.keys(data)
      .filter((name) => !known.has(name))
      .map((name) => ({ path: [...path, 'data', name], message })),
  );
  if (problems.length > 0) throw file.error(...problems);
}

function formatFailure(result: CaseResult & { readonly position: string }): string {
  const { name, position, request, keyspace, allowed, rules } = result;
  const outcome = allowed ? 'deny, but it is allowed' : 'allow, but it is denied';
  const title = printable(`FAIL ${position}: ${name}`);
  return `${title}\n  ${request} in ${printable(keyspace)}: expected ${outcome}.\n${formatRuleResults(rules)}\n`;
}

function formatSummary({ passed, failed }: { passed: number; failed: number }): string {
  return failed === 0
    ? `${plural(passed, 'case')} passed.\n`
    : `${failed} of ${plural(passed + failed, 'case')} failed.\n`;
}
