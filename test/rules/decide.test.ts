import { expect, test } from '@jest/globals';
import { compileRules } from '../../src/data/rules/compile.ts';
import { decide } from '../../src/data/rules/decide.ts';
import { explainAccess } from '../../src/data/rules/explain.ts';
import { JsonInput } from '../../src/data/rules/json-input.ts';
import { matchPattern, parsePattern } from '../../src/data/rules/pattern.ts';

const json = (value) => new JsonInput(JSON.stringify(value));
const compile = (...conditions) =>
  compileRules(
    conditions.map((when) => ({ keys: 'p/{id}', allow: ['UPDATE'], when })),
    { isLww: false },
  );
const stored = json({
  owner: 'ada',
  n: 1,
  tags: ['a', 1],
  constructor: 1,
  at: '2020-01-01T00:00:00Z',
});
const lookups = {
  member: { exists: true, value: json({ role: 'owner' }) },
  nobody: { exists: false, value: null },
  conflict: { exists: true, value: undefined },
};
const request = {
  ...{ claims: { sub: 'ada' }, nowMs: Date.UTC(2026, 0), lookup: (_keyspace, key) => lookups[key] },
  ...{ operation: 'UPDATE', key: 'p/1', values: [stored], newValue: stored },
};
const verdictOf = (when, overrides) => decide(compile(when), request, { ...request, ...overrides });

test.each([
  ['a/{x}', 'a/b', { x: 'b' }],
  ['a/{x}', 'a/', undefined],
  ['a/{x}', 'a/b/', undefined],
  ['a/{x}', 'ab/c', undefined],
  ['a/{x}/**', 'a/b/c/d', { x: 'b' }],
  ['a/{x}/**', 'a/b/', { x: 'b' }],
  ['a/{x}/**', 'a/b', undefined],
  ['**', 'a', {}],
])('pattern %s on key %s', (pattern, key, expected) => {
  const captures = matchPattern(
    parsePattern(pattern, () => false),
    key,
  );
  expect(captures && Object.fromEntries(captures)).toEqual(expected);
});

test.each([
  "value.owner == auth.sub && id == '1' && key == 'p/1'",
  'newValue.n + 1 == 2 && 2 * value.n == 2.0',
  "key.contains('/') && value.owner.indexOf('d') == 1 && key.split('/').all(x, !x.contains('/'))",
  'value == newValue && value.constructor == 1',
  "value.tags.all(tag, tag in newValue.tags) && value.exists(name, name == 'n')",
  "timestamp(value.at) + duration('1h') < now",
  "get('m', 'member').role == 'owner' && get('m', 'nobody') == null && exists('m', 'conflict')",
  "value.missing || value.owner == 'ada'",
])('%s allows', (when) => expect(verdictOf(when)).toBe('ALLOW'));

test.each(['value.missing', '!value.missing', 'value.owner', "get('m', 'conflict') != 1"])(
  'the error in %s denies',
  (when) => expect(verdictOf(when)).toBe('DENY'),
);

test.each([
  ["auth.sub == 'ada' || value.ok", 'ALLOW'],
  ["value.ok && auth.sub == 'bob'", 'DENY'],
  ['auth.missing', 'DENY'],
  ['!has(value.locked)', 'UNDECIDED'],
  ['auth.missing || value.ok', 'UNDECIDED'],
  ["!exists('m', 'unread')", 'UNDECIDED'],
])('with unknown inputs, %s is %s', (when, verdict) => {
  expect(verdictOf(when, { values: undefined })).toBe(verdict);
});

test('each version needs some rule that allows it', () => {
  const values = [json({ a: true }), json({ b: true })];
  expect(decide(compile('value.a', 'value.b'), request, { ...request, values })).toBe('ALLOW');
  expect(decide(compile('value.a'), request, { ...request, values })).toBe('DENY');
});

test.each([
  ['value.all(x, x == 0)', 1_000, undefined],
  ['value.all(x, x == 0)', 1_001, /Cannot loop over 1001 items/],
  ['value.all(x, x in newValue)', 10, undefined],
  ['value.all(x, x in newValue)', 1_000, /too costly/],
])('%s over %i items is bounded', (when, length, error) => {
  const [values, newValue] = [[json(Array(length).fill(0))], json(Array(50_000).fill(0))];
  const { allowed, rules } = explainAccess(compile(when), { ...request, values, newValue });
  expect([allowed, rules[0].error]).toEqual([!error, error && expect.stringMatching(error)]);
});

test.each(['contains(value.part)', 'indexOf(value.part) < 0', 'split(value.part) != []'])(
  '%s is refused if it could take quadratic time',
  (call) => {
    const values = [json({ text: 'a'.repeat(40_000), part: 'a'.repeat(20_000) })];
    const { rules } = explainAccess(compile(`value.text.${call}`), { ...request, values });
    expect(rules[0].error).toMatch(/too costly/);
  },
);

test('an explanation does not allow a write that would not be checked that way', () => {
  const rules = compileRules([{ keys: '**', allow: ['CREATE'], when: 'newValue.n == 1' }], {
    isLww: false,
  });
  const explain = (overrides) =>
    explainAccess(rules, { ...request, operation: 'CREATE', ...overrides });
  const denied = (error) => ({ allowed: false, rules: [{ error: expect.stringMatching(error) }] });
  expect(explain({ values: [] }).allowed).toBe(true);
  expect(explain({})).toMatchObject(denied(/is an UPDATE/));
  expect(explain({ values: [], newValue: undefined })).toMatchObject(denied(/no new value/));
});

test('one key gets at most ten lookups, across all rules', () => {
  const conditions = Array.from({ length: 11 }, (_, index) => `exists('m', '${index}')`);
  const withMember = (member) => {
    const lookup = (_keyspace, key) => ({ exists: key === member, value: null });
    return decide(compile(...conditions), { ...request, lookup }, request);
  };
  expect([withMember('9'), withMember('10')]).toEqual(['ALLOW', 'DENY']);
});
