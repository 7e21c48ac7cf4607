import { apiShapeOf } from '../../../data/models/aliases.ts';
import type { Model } from '../../../data/models/model.ts';
import { recordTypeOf } from '../../../data/models/record-type.ts';
import type { Members } from '../../../data/models/validation/misfit.ts';
import type { Requester } from '../../../data/rules/scope.ts';
import { lookupKeyspaces } from '../../../data/rules/compile.ts';
import { type AccessExplanation, explainAccess } from '../../../data/rules/explain.ts';
import { JsonInput } from '../../../data/rules/json-input.ts';
import { matchPattern } from '../../../data/rules/pattern.ts';
import { plural } from '../../../base/runtime/plural.ts';
import type { Flags } from '../args.ts';
import type { CliContext } from '../context.ts';
import { exitCodes } from '../exit-codes.ts';
import { printable } from '../output/printable.ts';
import { type YamlFile, readYamlFile } from '../yaml-file.ts';
import { type Case, type CaseFile, parseCaseFile, type Subject } from './case-file.ts';
import { findFieldDenial, recordAfter, toStoredRecord } from './model-cases.ts';
import { describeRequest, formatRuleResults } from './format.ts';

interface TestRun {
  readonly file: YamlFile;
  readonly suite: CaseFile;
  readonly subjects: ReadonlyMap<string, Subject>;
  readonly nowMs: number;
}

interface CaseResult extends AccessExplanation {
  readonly name: string;
  readonly keyspace: string;
  readonly request: string;
  readonly passed: boolean;
  /** Why a field refuses a request that the model's rules allow. */
  readonly denial: string | undefined;
}

/** Runs `quorate rules test`. */
export async function testRules(
  flags: Flags,
  ctx: CliContext,
  [path = '']: readonly string[],
): Promise<number> {
  const file = await readYamlFile(path, ctx);
  const { suite, subjects } = await parseCaseFile(file, ctx.env);
  const run = { file, suite, subjects, nowMs: ctx.clock.nowMs() };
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
  const { keyspace, rules, model } = subjectOfCase(testCase, index, run);
  const read = createReader(run, index);
  const stored = read(keyspace, key);
  const message = findMistake(testCase, { rules, ...(model && { model }) }, stored !== undefined);
  if (message !== undefined) throw file.error({ path: ['cases', index], message });
  const requester = { claims: auth ?? {}, nowMs: testCase.now ?? suite.now ?? run.nowMs };
  const { given, newValue } = writeOfCase(testCase, index, run, { model, stored, requester });
  const access = {
    ...{ ...requester, operation, key, newValue: toInput(newValue) },
    values: [toInput(stored) ?? []].flat(),
    recordType: model && recordTypeOf(model.shape),
    lookup: createLookup(run, read),
  };
  const explanation = explainAccess(rules, access);
  const denial =
    model && explanation.allowed ? findFieldDenial(model, testCase, given, access) : undefined;
  const allowed = explanation.allowed && denial === undefined;
  return {
    ...{ name: testCase.name ?? `Case ${index + 1}`, keyspace },
    request: describeRequest(operation, key, auth?.sub),
    passed: allowed === (testCase.expect === 'allow'),
    ...{ ...explanation, allowed, denial },
  };
}

interface Situation {
  readonly model: Model | undefined;
  readonly stored: unknown;
  readonly requester: Pick<Requester, 'claims' | 'nowMs'>;
}

/** Returns the fields that a write of a model names, and the value that the rules see. */
function writeOfCase(testCase: Case, index: number, run: TestRun, situation: Situation) {
  const { model, stored, requester } = situation;
  if (!model || !isWrite(testCase.operation)) return { given: {}, newValue: testCase.newValue };
  const given = toRecord(run, model, testCase.newValue ?? {}, ['cases', index, 'newValue']);
  const records = { stored: stored as Members | undefined, given };
  return { given, newValue: recordAfter(model, records, requester) };
}

function isWrite(operation: Case['operation']): boolean {
  return operation === 'CREATE' || operation === 'UPDATE';
}

function subjectOfCase(testCase: Case, index: number, { suite, subjects, file }: TestRun) {
  const names = [...subjects.keys()];
  const keyspace =
    testCase.keyspace ?? suite.keyspace ?? (names.length === 1 ? names[0] : undefined);
  const subject = keyspace === undefined ? undefined : subjects.get(keyspace);
  if (keyspace !== undefined && subject) return { keyspace, ...subject };
  const kind = suite.schema === undefined ? 'a keyspace that has rules' : 'a model';
  throw file.error({
    path: ['cases', index, 'keyspace'],
    message: `must be ${kind} (${names.join(', ') || 'there are none'}); got ${keyspace ?? 'nothing'}`,
  });
}

type Reader = (keyspace: string, key: string) => unknown;

/** Returns a function that reads a key from the case's fixtures, or else the file's. It returns undefined for no value. */
function createReader(run: TestRun, index: number): Reader {
  const layers = [
    { path: ['cases', index], data: run.suite.cases[index]?.data },
    { path: [], data: run.suite.data },
  ];
  return (keyspace, key) => {
    const layer = layers.find(
      ({ data }) =>
        data && Object.hasOwn(data, keyspace) && Object.hasOwn(data[keyspace] ?? {}, key),
    );
    const value = layer?.data?.[keyspace]?.[key] ?? undefined;
    const { model } = run.subjects.get(keyspace) ?? {};
    if (!layer || !model || value === undefined) return value;
    return toRecord(run, model, value, [...layer.path, 'data', keyspace, key]);
  };
}

/** A compiled rule names a model by its keyspace. */
function createLookup({ subjects }: TestRun, read: Reader): Requester['lookup'] {
  return (keyspace, key) => {
    const [name = keyspace, subject] =
      [...subjects].find(([, one]) => one.model?.name === keyspace) ?? [];
    const value = toInput(read(name, key));
    return {
      exists: value !== null,
      value,
      recordType: subject?.model && recordTypeOf(subject.model.shape),
    };
  };
}

function toRecord({ file }: TestRun, model: Model, value: unknown, path: readonly PropertyKey[]) {
  const record = toStoredRecord(model, value);
  if (typeof record === 'string') throw file.error({ path, message: record });
  return record;
}

function toInput(value: unknown): JsonInput | null {
  return value === undefined || value === null ? null : new JsonInput(JSON.stringify(value));
}

/** Detects a request that no client can make. Its denial would prove nothing about the rules. */
function findMistake(testCase: Case, { rules, model }: Subject, exists: boolean) {
  const { operation, key, field, newValue = null } = testCase;
  const hasField =
    model && apiShapeOf(model).fields.some((one) => one.name === field && !one.aliasOf);
  if (field !== undefined && (operation !== 'READ' || !hasField))
    return `"field" applies only to a READ, and must name a field of the model; got ${field}`;
  if (!isWrite(operation))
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
  if (reader && !model && newValue === null)
    return `newValue is required, because rules[${reader.index}] reads it`;
  return undefined;
}

/** Rejects fixtures that no rule can see. With a misspelled keyspace, every denial would pass. */
function checkDataKeyspaces({ file, suite, subjects }: TestRun): void {
  const known = new Set(
    // A rule of a model looks up only models, and may have the former name of one.
    [...subjects].flatMap(([name, { rules, model }]) =>
      model ? name : [name, ...lookupKeyspaces(rules)],
    ),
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
  const { name, position, request, keyspace, allowed, rules, denial } = result;
  const outcome = allowed ? 'deny, but it is allowed' : 'allow, but it is denied';
  const title = printable(`FAIL ${position}: ${name}`);
  return `${title}\n  ${request} in ${printable(keyspace)}: expected ${outcome}.\n${denial ? `  ${denial}\n` : formatRuleResults(rules)}\n`;
}

function formatSummary({ passed, failed }: { passed: number; failed: number }): string {
  return failed === 0
    ? `${plural(passed, 'case')} passed.\n`
    : `${failed} of ${plural(passed + failed, 'case')} failed.\n`;
}
