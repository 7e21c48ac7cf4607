import { describe, expect, test } from '@jest/globals';
import { RequestError } from '../../console/src/api/client.ts';
import { departedKeys } from '../../console/src/keys/departed-keys.ts';
import { appliesTo, locateError } from '../../console/src/rules/rule-error.ts';
import { ruleName, sameRules, toDraftRule } from '../../console/src/rules/rule.ts';
import { parseIdentity } from '../../console/src/view-as/identity.ts';
import { compileRules } from '../../src/data/rules/compile.ts';

test("a rule has the same name as in the gateway's errors", () => {
  const rules = ['true', '1 +'].map((when) => ({ keys: 'a', allow: ['READ'], when }));
  expect(() => compileRules(rules, { isLww: false })).toThrow(ruleName(1));
});

describe('parseIdentity', () => {
  test.each([
    ['', '', undefined],
    ['a"b', ' ', '{"sub":"a\\"b"}'],
    ['ada', '\ufeff{"plan": "pro"}\r\n', '{"plan":"pro","sub":"ada"}'],
    ['ada', '{"sub": "ada"}', '{"sub":"ada"}'],
  ])('accepts %j with claims %j', (sub, claims, json) => {
    expect(parseIdentity({ sub, claims })).toEqual({ json });
  });

  test.each([
    ['ada', '{plan}', 'Invalid JSON'],
    ['ada', '[]', 'must be a JSON object'],
    ['ada', 'null', 'must be a JSON object'],
    ['ada', '{"sub": "bob"}', 'differs from the user ID'],
    ['', '{"plan": "pro"}', 'Enter a user ID'],
  ])('refuses %j with claims %j', (sub, claims, problem) => {
    expect(parseIdentity({ sub, claims })).toEqual({ problem: expect.stringContaining(problem) });
  });
});

test('rules differ by order, but not by the order of operations or by a blank condition', () => {
  const a = { keys: 'a', allow: ['READ', 'DELETE'], when: null };
  const b = { keys: 'b', allow: ['READ'], when: 'true' };
  expect(sameRules([a], [{ ...a, allow: ['DELETE', 'READ'], when: ' \n' }])).toBe(true);
  expect(sameRules([a, b], [b, a])).toBe(false);
  expect(sameRules([b], [{ ...b, when: 'false' }])).toBe(false);
});

test('an error stays with its rule until the refused part is edited', () => {
  const rule = { keys: 'a', allow: ['READ'], when: 'true &&\n  nope' };
  const sent = [rule, rule].map(toDraftRule);
  const refusal = (details) => new RequestError('BAD_USER_INPUT', 'Refused.', details);
  const error = locateError(refusal({ rule: 1, part: 'when', line: 2, column: 3 }), sent);
  expect(rule.when.slice(error.position.offset)).toBe('nope');
  expect(sent.map((one) => appliesTo(error, one))).toEqual([false, true]);
  expect(appliesTo(error, { ...sent[1], keys: 'b' })).toBe(true);
  expect(appliesTo(error, { ...sent[1], when: 'true' })).toBe(false);
  expect(locateError(refusal({ field: 'rules' }), sent)).toBeUndefined();
  // An older gateway sends no `problem`.
  expect(error.message).toBe('Refused.');
  expect(locateError(refusal({ rule: 1, part: 'when', problem: 'No.' }), sent).message).toBe('No.');
});

test('a key that may have moved to the next page has not left the view', () => {
  expect(departedKeys(['b', 'c', 'd'], ['a', 'c'], false)).toEqual(['b', 'd']);
  expect(departedKeys(['b', 'c', 'd'], ['a', 'c'], true)).toEqual(['b']);
});
