import { expect, test } from '@jest/globals';
import fc from 'fast-check';
import { parseClaims } from '../../../src/app/cli/rules/claims.ts';
import { formatRules } from '../../../src/app/cli/rules/format.ts';
import { parseRuleList } from '../../../src/app/cli/rules/rules-file.ts';
import { YamlFile } from '../../../src/app/cli/yaml-file.ts';
import { printable } from '../../../src/app/cli/output/printable.ts';

test('"rules set" reads back exactly what "rules get" prints, which is safe for a terminal', () => {
  const unit = fc.constantFrom(...'a1 !{*:#\'"\\\n\t\u001b\u00a0\u202e\ufffd', '😀');
  const text = fc.string({ unit, minLength: 1 });
  fc.assert(
    fc.property(text, text, (keys, when) => {
      const rules = [{ keys, allow: ['READ', 'DELETE'], when }];
      const yaml = formatRules(rules);
      expect(parseRuleList(new YamlFile('f', yaml)).rules).toEqual(rules);
      for (const line of yaml.split('\n')) expect(printable(line)).toBe(line);
    }),
    { numRuns: 300 },
  );
});

test.each([
  ['pro', 'pro'],
  ['', ''],
  ['a=b', 'a=b'],
  ['true', true],
  ['null', null],
  ['-2.5', -2.5],
  ['["a"]', ['a']],
  ['{"a":1}', { a: 1 }],
  ['"7"', '7'],
  ['007', '007'],
  ['1.10', '1.10'],
  ['Infinity', 'Infinity'],
  ['12345678901234567890', '12345678901234567890'],
])('--claim k=%s is %j', (text, value) => {
  expect(parseClaims({ sub: '1', claim: [`k=${text}`] })).toEqual({ sub: '1', k: value });
});
