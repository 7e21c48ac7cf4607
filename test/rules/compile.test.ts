import { expect, test } from '@jest/globals';
import { compileRules, usesNewerConditions } from '../../src/data/rules/compile.ts';

const valid = { keys: 'posts/{id}', allow: ['READ', 'CREATE', 'UPDATE'] };

function errorOf(rule, isLww = false) {
  try {
    compileRules([valid, { ...valid, ...rule }], { isLww });
  } catch (error) {
    return error;
  }
}

test.each([
  [{ when: 'auth.sub ==' }, 'when', 1, 12, /Unexpected token/],
  [{ when: 'true &&\n  usr == id' }, 'when', 2, 3, /Unknown variable: usr\. Use one of: .*, id\./],
  [{ when: 'id + 1 == 2' }, 'when', 1, 1, /string \+ int/],
  [{ when: 'auth != null' }, 'when', 1, 1, /write has\(auth.sub\)/],
  [{ when: 'id' }, 'when', 1, 1, /must be true or false/],
  [{ when: ' ' }, 'when', 1, 1, /is empty/],
  [{ when: "true && id.matches('(a+)+')" }, 'when', 1, 9, /"matches" is not available/],
  [{ when: 'cel.bind(a, id + id, a == a)' }, 'when', 1, 1, /"bind" is not available/],
  [{ when: "now.getHours('Europe/Paris') > 8" }, 'when', 1, 1, /time zone/],
  [{ when: 'value.a.all(x, value.b.all(y, x == y))' }, 'when', 1, 16, /cannot be nested/],
  [{ when: "value.a.all(x, exists('m', x))" }, 'when', 1, 16, /loop cannot look up/],
  [{ when: 'value.a.all(x)' }, 'when', 1, 13, /Write this loop as/],
  [{ when: "has(value['a'])" }, 'when', 1, 1, /must end with a field/],
  [{ when: "has(get('m', id).a) && id > 1" }, 'when', 1, 24, /string > int/],
  [{ when: 'value.a ? true : id' }, 'when', 1, 18, /must be true or false/],
  [{ when: "exists('m', 1)" }, 'when', 1, 13, /must be a string/],
  [{ when: `[[1]]${'.map(a, a + a + a + a)'.repeat(4)} == []` }, 'when', 1, 1, /too often/],
  [{ when: 'exists(id, id)' }, 'when', 1, 1, /keyspace name in quotes/],
  [{ when: Array(11).fill("exists('m', id)").join('||') }, 'when', 1, 171, /limit 10/],
  [{ when: Array(150).fill('true').join('||') }, 'when', 1, 1, /too complex/],
  [{ when: `id == '${'a'.repeat(2_000)}'` }, 'when', 1, 2_001, /too long/],
  [{ allow: ['READ'], when: 'true || newValue.a' }, 'when', 1, 9, /only in CREATE and UPDATE/],
  [{ allow: ['CREATE'], when: 'value.a' }, 'when', 1, 1, /Use "newValue"/],
  [{ allow: [] }, 'allow', 1, 1, /at least one/],
  [{ keys: '' }, 'keys', 1, 1, /is empty/],
  [{ keys: 'a/*' }, 'keys', 1, 3, /"\*\*" as the last segment/],
  [{ keys: '**/a' }, 'keys', 1, 1, /"\*\*" as the last segment/],
  [{ keys: 'a/cart-{id}' }, 'keys', 1, 8, /whole segment/],
  [{ keys: '{a}/{a}' }, 'keys', 1, 5, /appears twice/],
  [{ keys: 'a/{auth}' }, 'keys', 1, 3, /reserved/],
])('invalid rule %# is refused with its position', (rule, part, line, column, message) => {
  const error = errorOf(rule);
  expect(error.code).toBe('BAD_USER_INPUT');
  expect(error.message).toMatch(message);
  const problem = error.message.slice(error.message.indexOf(': ') + 2);
  expect(error.details).toEqual({ field: 'rules', rule: 1, part, line, column, problem });
});

test('a LAST_WRITE_WINS keyspace refuses write rules that depend on the stored state', () => {
  for (const rule of [
    { when: 'value.a' },
    { allow: ['CREATE'] },
    { allow: ['DELETE'], when: 'value.a' },
  ])
    expect([errorOf(rule, true)?.code, errorOf(rule, false)]).toEqual([
      'BAD_USER_INPUT',
      undefined,
    ]);
  for (const rule of [{ when: 'newValue.a' }, { allow: ['READ'], when: 'value.a' }])
    expect(errorOf(rule, true)).toBeUndefined();
});

test.each([
  ["has(value.a) && timestamp(value.at) + duration('1h') < now", false],
  ['invalid ==', false],
  ["has(get('m', id).a)", true],
  ['int(now) > 0', true],
  ['uint(value.n) > 0u', true],
  ["duration(value.ttl) > duration('1h')", true],
])('whether %s locks out earlier releases is %s', (when, expected) => {
  expect(usesNewerConditions([valid, { ...valid, when }])).toBe(expected);
});

test('there are at most 100 rules', () => {
  expect(compileRules(Array(100).fill(valid), { isLww: false })).toHaveLength(100);
  expect(() => compileRules(Array(101).fill(valid), { isLww: false })).toThrow(/limit 100/);
});
