import { expect, test } from '@jest/globals';
import { compileRules } from '../../src/data/rules/compile.ts';
import { decide } from '../../src/data/rules/decide.ts';
import { JsonInput } from '../../src/data/rules/json-input.ts';
import { nextChange } from '../../src/data/rules/time-effects.ts';

const nowMs = Date.parse('2030-01-01T10:00:00Z');
const hourMs = 3_600_000;
const iso = (ms) => new Date(nowMs + ms).toISOString();
const value = new JsonInput(
  JSON.stringify({ at: iso(5_000), ms: nowMs + 7_000, slots: [iso(-1), iso(9_000), iso(8_000)] }),
);
const lookup = () => ({ exists: true, value });
const at = 'timestamp(value.at)';

test.each([
  [`${at} <= now`, 5_000],
  [`${at} < now`, 5_001],
  [`${at} == now`, 5_000],
  [`now - ${at} < duration('1h')`, hourMs + 5_000],
  [`now + duration('1s') >= ${at} && now < ${at}`, 4_000],
  [`(now - ${at}).getHours() < 100`, 100 * hourMs + 5_000],
  ['int(now) * 1000 < value.ms', 7_000],
  ['now.getHours() < 17', 7 * hourMs],
  ['now.getDayOfWeek() in [0, 6]', 86 * hourMs],
  ['int(now) / 60 % 2 == 0', 60_000],
  ['value.slots.all(s, timestamp(s) <= now)', 9_000],
  ["now < timestamp(get('other', key).at)", 5_000],
  [`now > ${at} - duration('1h')`, Infinity],
  ['now < timestamp(value.missing)', Infinity],
  ['has(value.missing) && now.getSeconds() < 30', Infinity],
  ['now.getMinutes() < 30', 8 * 60_000, false],
  [`[now][0] > ${at}`, 8, false],
])('%s keeps its verdict for %d ms', (...[when, inMs, isCertain = true]) => {
  const rules = compileRules([{ keys: '**', allow: ['READ'], when }], { isLww: false });
  const requester = { claims: {}, nowMs, lookup, peek: lookup };
  const access = { operation: 'READ', key: 'k', values: [value] };
  expect(nextChange(rules, requester, access)).toEqual({ atMs: nowMs + inMs, isCertain });
  if (inMs === Infinity) return;
  const [first, last, next] = [0, inMs - 1, inMs].map((ms) =>
    decide(rules, { ...requester, nowMs: nowMs + ms }, access),
  );
  expect([last, next !== first]).toEqual([first, isCertain]);
});
