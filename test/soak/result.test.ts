import { expect, test } from '@jest/globals';
import { allFaultKinds } from './fault-kinds.ts';
import { readOptions } from './options.ts';
import { emptyResult, failuresOf, type RoundResult } from './result.ts';

const everything = readOptions(['--everything']);
const complete: RoundResult = {
  ...emptyResult,
  operations: 10,
  activity: new Map([['committed transfers', 3]]),
  faults: new Map(allFaultKinds.map((kind) => [kind, 1])),
};

function violatedIn(group: string): RoundResult {
  const verdict = { group, checker: 'any', operations: 1, violations: ['wrong'], tookMs: 0 };
  return { ...complete, verdicts: [verdict] };
}

test('--everything turns on rules, the application, regions and every fault', () => {
  expect(everything).toMatchObject({
    rules: true,
    application: true,
    regions: true,
    kinds: allFaultKinds,
  });
  expect(readOptions([]).kinds).not.toContain('region cut off');
  expect(() => readOptions(['--faults', 'region cut off'])).toThrow('requires --regions');
  expect(() => readOptions(['--everything', '--faults', 'topology'])).toThrow('cannot be combined');
});

test('--everything fails on a violation, an idle workload or a fault that never ran', () => {
  expect(failuresOf(complete, everything)).toEqual([]);
  expect(failuresOf(violatedIn('rules'), everything)).toEqual(['1 violations']);
  const activity = new Map([['committed transfers', 0]]);
  const faults = new Map([...complete.faults].filter(([kind]) => kind !== 'full disk'));
  expect(failuresOf({ ...complete, activity, faults }, everything)).toEqual([
    '"committed transfers" never happened',
    'the fault "full disk" never ran',
  ]);
});

test.each([
  ['--rules', 'rules'],
  ['--regions', 'regional'],
])('the control of %s passes only if its own checkers find a violation', (flag, group) => {
  const options = readOptions(['--control', flag]);
  expect(failuresOf(violatedIn(group), options)).toEqual([]);
  expect(failuresOf(violatedIn('carts'), options)).toHaveLength(1);
});
