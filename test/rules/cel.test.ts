import { expect, test } from '@jest/globals';
import { compileCondition } from '../../src/data/rules/condition.ts';
import { JsonInput } from '../../src/data/rules/json-input.ts';
import { Scope } from '../../src/data/rules/scope.ts';

const value = new JsonInput(
  JSON.stringify({ n: 2, none: null, ttl: '90m', list: ['a', 2, null], roles: { ada: { w: 1 } } }),
);

/** Returns the boolean result, or the message of the error. */
function evaluate(text) {
  const scope = new Scope({
    claims: { sub: 'ada' },
    nowMs: Date.parse('2028-12-31T23:59:58.250Z'),
    lookup: (_keyspace, key) => ({ exists: key === 'a', value: key === 'a' ? value : null }),
  });
  const condition = compileCondition(text, []);
  scope.enter({ key: 'k', captures: new Map(), value, newValue: null }, condition);
  return condition.evaluate(scope);
}

const [maxInt, minInt] = ['9223372036854775807', '-9223372036854775808'];

test.each([
  // Strings consist of code points, and only ASCII letters change case.
  "'\u212aÉ-Q'.lowerAscii() == '\u212aÉ-q' && 'ıß-q'.upperAscii() == 'ıß-Q'",
  "'😀ab'.substring(1) == 'ab' && 'a😀b'.substring(1, 2) == '😀' && 'ab'.substring(2) == ''",
  "'😀😀a'.indexOf('a') == 2 && 'a'.indexOf('b') == -1 && size('a😀') == 2",
  "'a😀'.split('') == ['a', '😀'] && 'a,,b'.split(',') == ['a', '', 'b']",
  "'\\u0085 a\\nb\\u3000'.trim() == 'a\\nb' && size('\\ufeffa'.trim()) == 2 && ' '.trim() == ''",
  "'\\uffff' < '😀' && b'a' < b'b' && b'é' == bytes('é') && string(b'\\xc3\\xa9') == 'é'",
  // Conversions and arithmetic.
  "int('-007') == -7 && int('+1') == 1 && int(-2.9) == -2 && int(3u) == 3 && uint('4') == 4u",
  "double('.5') == 0.5 && double('1E3') == 1000.0 && double('-Infinity') < -1e308",
  `int('${minInt}') == ${minInt} && -7 / 2 == -3 && -7 % 2 == -1`,
  "double('NaN') != double('NaN') && !(double('NaN') <= 1.0) && 1.0 / 0.0 == double('inf')",
  "value.n == 2u && value.n in [1, 2] && value.list[1u] == 2 && value.n != '2'",
  'type(value.n) == double && type(null) == null_type && type(now) == google.protobuf.Timestamp',
  // Maps have typed keys, and no special names.
  "{'constructor': 1}.constructor == 1 && size({'__proto__': 1}) == 1",
  "!(dyn('1') in {1: true}) && {2: true}[value.n] && {1: 0}.all(k, k == 1)",
  // Times are in UTC, with nanoseconds.
  "timestamp('2028-02-29T01:30:00+01:30') == timestamp('2028-02-29T00:00:00Z')",
  "timestamp('2028-01-01T00:00:00.000000002-00:00') - timestamp(1830297600) == duration('2ns')",
  "int(timestamp('1969-12-31T23:59:59.5Z')) == -1 && timestamp(now) == now",
  "string(now) == '2028-12-31T23:59:58.25Z' && string(timestamp(0)) == '1970-01-01T00:00:00Z'",
  'now.getDayOfYear() == 365 && now.getMonth() == 11 && now.getMilliseconds() == 250',
  "(duration('2s') + now).getFullYear() == 2029 && duration(value.ttl) == duration('1.5h')",
  "string(duration('-1.5s')) == '-1.5s' && duration('0') == duration('1s') - duration('1000ms')",
  "duration('-0.5s') + duration('-0.5s') == duration('-1s') && duration('2s').getMilliseconds() == 2000",
  // Macros.
  "has(get('m', 'a').n) && !has(get('m', 'a').x) && !has(get('m', 'b').n)",
  "has(value.roles[auth.sub].w) && has({'a': 1}.a)",
  '[0, 1].exists(x, 1 / x == 1) && ![0, 1].all(x, 1 / x == 2) && [1, 2].exists_one(x, x > 1)',
  '[1, 2, 3].map(x, x > 1, x * 2) == [4, 6] && [1].all(int, int == 1)',
  '(1 / 0 == 1 || true) && !(1 / 0 == 1 && false)',
  // In a plain keyspace, null is a value.
  "has(value.none) && 'none' in value && value.none == null",
])('%s is true', (text) => expect(evaluate(text)).toBe(true));

const calls = (name, ...texts) => texts.map((text) => `${name}(dyn('${text}'))`);

test.each([
  ...calls('int', '', ' 1', '0b1', '0X1', '1.0', '1e3', '9223372036854775808'),
  ...calls('uint', '', '-0', '18446744073709551616'),
  ...calls('double', '', '0x10', '0b1', '1 ', '1e999', '.'),
  ...calls('bool', '', 'yes'),
  ...calls('timestamp', '2027-02-29T00:00:00Z', '2027-01-01T24:00:00Z', '2027-01-01T00:00:60Z'),
  ...calls('timestamp', '2027-01-01T00:00:00.000', '2027-01-01 00:00:00Z', 'see you on 5 May 2027'),
  ...calls('timestamp', '2027-01-01T00:00:00+0100', '0001-01-01T00:00:00+01:00'),
  ...calls('duration', '', 's', '.s', '1', '1d', '1h 1m', '1h-1m', '2562048h'),
  ...['int(dyn(1e19))', `int(dyn(${maxInt}.0))`, 'int(0.0 / 0.0)', 'uint(dyn(-0.5))'],
  ...[`${maxInt} + 1`, `-(0 + ${minInt})`, `${minInt} / -1`, `${minInt} % -1`, `${maxInt}0`],
  ...['0u - 1u', '1 % 0', 'value.n % 2', "string(dyn(b'\\xff'))", "'😀'.substring(2)"],
  ...["timestamp('9999-12-31T23:59:59Z') + duration('1s')", 'now - timestamp(-62135596800)'],
  ...["{'a': 1, 'a': 2}", '{1: 1, 1u: 2}', '{1.5: 1}', 'value.list[-1]', 'value.list[dyn(0.5)]'],
  ...['value.x == null', 'has(value.x.y)', 'value.ttl < now', 'value.none < 1', 'value.ttl.length'],
  ...['[0, 1].all(x, 1 / x == 1)', '[1, 0].exists_one(x, 1 / x == 1)', 'value.n.all(x, true)'],
])('%s is an error', (text) => {
  expect(evaluate(`[${text}].size() == 1`)).toEqual(expect.any(String));
});

test.each(['value.ttl.startsWith(1)', "duration('1h') + now > duration('1h')"])(
  '%s, which earlier releases stored, still compiles and denies',
  (text) => expect(evaluate(text)).toMatch(/No such overload/),
);
