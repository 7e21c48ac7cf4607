import { expect, test } from '@jest/globals';
import { dyn } from '../../src/data/rules/cel/static-type.ts';
import { compileRules } from '../../src/data/rules/compile.ts';
import { decide } from '../../src/data/rules/decide.ts';
import { JsonInput } from '../../src/data/rules/json-input.ts';

const record = new JsonInput('{"owner":"ada","place":{"city":"Oslo"},"status":"open"}');
const requester = { claims: { sub: 'ada' }, nowMs: 0, recordType: dyn, lookup: () => undefined };

test.each([
  ['value.owner == auth.sub && newValue.owner == auth.sub', 'ALLOW'],
  ["(newValue == null ? value : newValue)['owner'] == auth.sub", 'ALLOW'],
  ["value.place.city == 'Oslo' && has(value.owner)", 'ALLOW'],
  ["value.status == 'open' || value.owner == auth.sub", 'ALLOW'],
  ["value.status == 'open' && value.owner != auth.sub", 'DENY'],
  ["value.status == 'open'", 'UNDECIDED'],
  ['value.closedAt == null', 'UNDECIDED'],
  ['!has(value.closedAt)', 'UNDECIDED'],
  ["!('closedAt' in value)", 'UNDECIDED'],
  ['size(value) < 9', 'UNDECIDED'],
  ["value.all(name, name != 'closedAt')", 'UNDECIDED'],
  ['value == newValue', 'UNDECIDED'],
  ['value != {} && {} != value', 'UNDECIDED'],
  ['!(value in [{}])', 'UNDECIDED'],
  ['!(1 in value)', 'UNDECIDED'],
])('with only the fixed fields known, %s is %s', (when, verdict) => {
  const rules = compileRules([{ keys: '**', allow: ['UPDATE'], when }], { isLww: false });
  const access = { operation: 'UPDATE', key: 'k', values: [record], newValue: record };
  expect(decide(rules, requester, { ...access, knownFields: ['owner', 'place'] })).toBe(verdict);
});
