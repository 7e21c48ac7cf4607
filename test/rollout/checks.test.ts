import { expect, test } from '@jest/globals';
import { featureLevels } from '../../src/replication/replica/gateway-level.ts';
import {
  checkCounter,
  checkDetected,
  checkFormatRefused,
  checkNothingLost,
  checkRefusal,
  checkSame,
  checkSucceeded,
} from './checks.ts';
import { features } from './features.ts';
import { Report } from './report.ts';

test('a changed, missing or extra key is found, and so is an empty snapshot', () => {
  const before = { a: [1], b: [2] };
  expect(checkSame(before, { b: [2], a: [1] })).toEqual([]);
  for (const after of [{ a: [1], b: [3] }, { a: [1] }, { ...before, c: [] }])
    expect(checkSame(before, after)).toHaveLength(1);
  expect(checkSame({}, {})).toHaveLength(1);
});

test('a lost write is found, and so is a run without writes', () => {
  expect(checkNothingLost(['a'], ['a', 'unacknowledged'])).toEqual([]);
  expect(checkNothingLost(['a', 'b'], ['a'])).toEqual(['Write b is lost.']);
  expect(checkNothingLost([], [])).toHaveLength(1);
});

test('a lost or repeated increment is found', () => {
  const counts = [4, 5, 6, 7].map((n) => checkCounter({ acknowledged: 5, unknown: 1 }, n).length);
  expect(counts).toEqual([1, 0, 0, 1]);
  expect(checkCounter({ acknowledged: 0, unknown: 0 }, 0)).toHaveLength(1);
});

test('an accepted feature is found, and so is a refusal for another reason', () => {
  const refusal =
    'Cannot push a schema: a gateway of an earlier version is connected. Upgrade or stop all older gateways.';
  expect(checkRefusal(refusal)).toEqual([]);
  expect(checkRefusal(undefined)).toHaveLength(1);
  expect(checkRefusal('Cannot push a schema: 1 of 2 replicas responded.')).toHaveLength(1);
});

test('an old command that restores a newer backup is found, and so is one that crashes', () => {
  expect(checkFormatRefused({ code: 1, output: 'made by a later version' })).toEqual([]);
  expect(checkFormatRefused({ code: 0, output: 'restored' })).toHaveLength(1);
  expect(checkFormatRefused({ code: 1, output: 'TypeError' })).toHaveLength(1);
  expect([0, 1].map((code) => checkSucceeded({ code, output: '' }).length)).toEqual([0, 1]);
});

test('a violation or an exception fails the report', async () => {
  const report = new Report(() => undefined);
  await report.check('passes', async () => []);
  await report.check('violates', async () => ['lost']);
  await report.check('throws', () => Promise.reject(new Error('crashed')));
  expect([report.passed, report.failed]).toEqual([1, 2]);
});

test('a control fails if the fault that it planted goes unnoticed', () => {
  expect(checkDetected(['a: lost', 'b: lost'], ['a'])).toEqual([]);
  expect(checkDetected(['b: lost'], ['a'])).toHaveLength(1);
  expect(checkDetected([], ['a', 'b'])).toHaveLength(2);
});

test('the rollout tries a feature of every gateway level', () => {
  const tried = new Set(features.map(({ level }) => level));
  expect(tried).toEqual(new Set(Object.values(featureLevels)));
});
