import { expect, test } from '@jest/globals';
import fc from 'fast-check';
import { intersectBounds, planScan, rangesOf } from '../../src/security/access/scan-plan.ts';
import { keyAfter, prefixBounds } from '../../src/replication/placement/key-bounds.ts';
import { compileRules } from '../../src/data/rules/compile.ts';
import { decide } from '../../src/data/rules/decide.ts';
import { matchPattern } from '../../src/data/rules/pattern.ts';

const requester = {
  claims: { sub: 'a', org: { id: 'b' } },
  nowMs: 0,
  lookup: (_keyspace, key) => ({ exists: key === 'b', value: null }),
};
const compile = (rules) =>
  compileRules(
    rules.map(([keys, when]) => ({ keys, when, allow: ['READ'] })),
    { isLww: false },
  );
const plan = (rules, bounds) => planScan(rules, requester, { operation: 'READ', bounds });
const contains = (bounds, key) => !!intersectBounds(bounds, { from: key, to: keyAfter(key) });

test.each([
  ['u/{x}/**', 'auth.sub == x', '', [{ from: 'u/a/', to: 'u/a0' }]],
  ['{x}/{y}', "value.ok && x == auth.org['id']", '', [{ from: 'b/', to: 'b0' }]],
  ['u/{x}', 'auth.sub == x', 'u/', [{ from: 'u/a', to: 'u/a\u0001' }]],
  ['u/{x}/**', 'auth.sub == x || auth.admin', '', [{ from: 'u/', to: 'u0' }]],
  ['u/{x}/**', 'auth.missing == x', '', []],
  ['u/{x}/**', "exists('m', x)", 'u/a/', []],
])('%s when %s narrows the prefix "%s"', (keys, when, prefix, expected) => {
  expect(rangesOf(plan(compile([[keys, when]]), prefixBounds(prefix)))).toEqual(expected);
});

test('a plan contains every allowed key, and a decided rule allows every key that it matches', () => {
  const text = fc.string({ unit: fc.constantFrom('a', 'b', '/', '0'), maxLength: 5 });
  const rule = fc.tuple(
    fc.constantFrom('{x}', '{x}/**', 'a/{x}', '{x}/b', '{y}/{x}/**', 'a//{x}'),
    fc.constantFrom(
      'true',
      'x == auth.sub',
      'x != auth.sub',
      "exists('m', x)",
      "key.endsWith('b')",
      'value.ok',
    ),
  );
  const bounds = fc.oneof(
    text.map(prefixBounds),
    text.map((from) => ({ from, to: keyAfter(from) })),
    fc.record({ from: text, to: text }),
  );
  const keys = [1, 2, 3, 4].reduce(
    (all) => [...new Set([...all, ...all.flatMap((key) => [...'ab/0'].map((end) => key + end))])],
    [...'ab/0'],
  );
  const property = fc.property(
    fc.array(rule, { minLength: 1, maxLength: 3 }),
    bounds,
    (source, within) => {
      const rules = compile(source);
      const candidates = plan(rules, within);
      const ranges = rangesOf(candidates);
      const wrong = keys
        .filter((key) => contains(within, key))
        .filter((key) => {
          const verdict = decide(rules, requester, { operation: 'READ', key });
          const isPromised = candidates.some(
            ({ isDecided, bounds, rule }) =>
              isDecided && contains(bounds, key) && matchPattern(rule.pattern, key),
          );
          const isScanned = ranges.filter((range) => contains(range, key)).length === 1;
          return (verdict !== 'DENY' && !isScanned) || (isPromised && verdict !== 'ALLOW');
        });
      expect(wrong).toEqual([]);
    },
  );
  fc.assert(property, { seed: 36, numRuns: 300 });
});
